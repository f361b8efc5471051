// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/gomodule/redigo/redis"
	"github.com/spf13/cobra"
	"golang.org/x/term"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
	"github.com/deepfabric/elasticell-operator/pkg/tools/cli"
)

func (a *app) redis() *cobra.Command {
	var name, user string
	c := &cobra.Command{
		Use:   "redis [COMMAND [ARGUMENT...]]",
		Short: "Send commands to a cluster, or open a prompt",
		Long: "Send a Redis command to a cluster, or open a prompt. This uses redis-cli if it is installed.\n" +
			"TLS and the password come from the cluster's Secrets if you may read them.",
		Example: "  kubectl cell redis\n  kubectl cell redis set greeting hello",
	}
	c.Flags().StringVar(&name, "name", "", "the cluster, if there are several")
	c.Flags().StringVar(&user, "login", "", "the Redis user; by default one who may write")
	c.Flags().SetInterspersed(false) // what follows the command is Redis' own
	_ = c.RegisterFlagCompletionFunc("name", a.completeClusters)
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := a.connect(); err != nil {
			return err
		}
		defer a.dialer.Close()
		var err error
		if name == "" {
			if name, err = a.clusterName(c.Context(), nil); err != nil {
				return err
			}
		}
		cluster, err := a.Cells.DeepfabricV1alpha1().CellClusters(a.namespace).Get(c.Context(),
			name, metav1.GetOptions{})
		if err != nil {
			return capture.ExplainError(err, "get", "cellclusters", a.namespace)
		}
		access, err := cli.FindRedisAccess(c.Context(), a.Kube, cluster, user)
		if err != nil {
			return err
		}
		if access.NeedsPassword {
			if err := a.askPassword(access); err != nil {
				return err
			}
		}
		if program, err := exec.LookPath("redis-cli"); err == nil {
			return a.runRedisCLI(c.Context(), program, name, access, args)
		}
		return a.runPrompt(c.Context(), name, access, args)
	}
	return c
}

// passwordVariable is the environment variable from which redis-cli reads the password.
const passwordVariable = "REDISCLI_AUTH"

// askPassword takes the password from the environment or asks for it.
func (a *app) askPassword(access *cli.RedisAccess) error {
	if access.Password = os.Getenv(passwordVariable); access.Password != "" {
		return nil
	}
	if !isTerminal(a.In) {
		return fmt.Errorf("the cluster requires a password that could not be read from its Secret; set %s",
			passwordVariable)
	}
	fmt.Fprintf(a.ErrOut, "Password of Redis user %q: ", access.User)
	password, err := term.ReadPassword(int(a.In.(*os.File).Fd()))
	fmt.Fprintln(a.ErrOut)
	access.Password = string(password)
	return err
}

// runRedisCLI runs redis-cli on a socket that only this user can open. It needs no certificates, since TLS ends here.
func (a *app) runRedisCLI(ctx context.Context, program, name string, access *cli.RedisAccess, args []string) error {
	dir, err := os.MkdirTemp("", "cell-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	socket := filepath.Join(dir, name)
	listener, err := net.Listen("unix", socket)
	if err != nil {
		return err
	}
	defer listener.Close()
	go a.serveSocket(ctx, listener, access)
	flags := []string{"-s", socket}
	if access.User != "" && access.Password != "" {
		flags = append(flags, "--user", access.User)
	}
	c := exec.CommandContext(ctx, program, append(flags, args...)...)
	c.Stdin, c.Stdout, c.Stderr = a.In, a.Out, a.ErrOut
	c.Env = append(os.Environ(), passwordVariable+"="+access.Password)
	if access.Password == "" {
		c.Env = os.Environ()
	}
	return c.Run()
}

func (a *app) serveSocket(ctx context.Context, listener net.Listener, access *cli.RedisAccess) {
	for {
		local, err := listener.Accept()
		if err != nil {
			return // the listener was closed
		}
		go func() {
			defer local.Close()
			remote, err := access.Dial(ctx, a.dialer.Dial)
			if err != nil {
				fmt.Fprintln(a.ErrOut, "error:", err)
				return
			}
			defer remote.Close()
			go func() {
				_, _ = io.Copy(remote, local)
				_ = remote.Close()
			}()
			_, _ = io.Copy(local, remote)
		}()
	}
}

// runPrompt sends one command, or those that the user types.
func (a *app) runPrompt(ctx context.Context, name string, access *cli.RedisAccess, args []string) error {
	remote, err := access.Dial(ctx, a.dialer.Dial)
	if err != nil {
		return err
	}
	c := redis.NewConn(remote, 0, 0)
	defer c.Close()
	if access.Password != "" {
		login := []any{access.Password}
		if access.User != "" {
			login = []any{access.User, access.Password}
		}
		if _, err := c.Do("AUTH", login...); err != nil {
			return fmt.Errorf("log in as %q: %w", access.User, err)
		}
	}
	if len(args) > 0 {
		return cli.Send(c, args, a.Out)
	}
	if !isTerminal(a.In) {
		lines := bufio.NewReader(a.In)
		return cli.Prompt(c, func() (string, error) {
			line, err := lines.ReadString('\n')
			if errors.Is(err, io.EOF) && line != "" {
				return line, nil // the last line has no end
			}
			return line, err
		}, a.Out)
	}
	in := int(a.In.(*os.File).Fd())
	before, err := term.MakeRaw(in)
	if err != nil {
		return err
	}
	defer func() { _ = term.Restore(in, before) }()
	t := term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{a.In, a.Out}, name+"> ")
	return cli.Prompt(c, t.ReadLine, t)
}
