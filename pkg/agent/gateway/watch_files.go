// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"sync/atomic"
	"time"
)

// watchInterval is the time between two checks of the files. The checks compare contents, since a mounted
// Secret changes by a symlink.
const watchInterval = 5 * time.Second

// WatchFiles calls use with the contents of the files, and again whenever they change, until ctx ends. It
// returns only the first error. Later errors are logged, and the previous contents stay in use.
func WatchFiles(ctx context.Context, log *slog.Logger, use func(contents [][]byte) error, files ...string) error {
	return watchFiles(ctx, log, watchInterval, use, files)
}

func watchFiles(
	ctx context.Context, log *slog.Logger, every time.Duration, use func([][]byte) error, files []string,
) error {
	last, err := readFiles(files)
	if err != nil {
		return err
	}
	if err := use(last); err != nil {
		return err
	}
	go func() {
		for ticker := time.NewTicker(every); ; {
			select {
			case <-ctx.Done():
				ticker.Stop()
				return
			case <-ticker.C:
			}
			// Files may be replaced one after another. If they do not match yet, a later check will see them
			// complete.
			now, err := readFiles(files)
			if err != nil || slices.EqualFunc(now, last, bytes.Equal) {
				continue
			}
			last = now
			if err := use(now); err != nil {
				log.Error("Cannot use the changed files", "files", files, "error", err)
				continue
			}
			log.Info("Reloaded changed files", "files", files)
		}
	}()
	return nil
}

func readFiles(files []string) ([][]byte, error) {
	contents := make([][]byte, len(files))
	for i, file := range files {
		var err error
		if contents[i], err = os.ReadFile(file); err != nil {
			return nil, err
		}
	}
	return contents, nil
}

// Certificates holds the gateway's certificate and, optionally, the authority for client certificates. Both
// can be replaced at any time.
type Certificates struct{ current atomic.Pointer[tls.Config] }

// Replace expects the certificate, its key and, optionally, the authority for client certificates, all in
// PEM.
func (c *Certificates) Replace(contents [][]byte) error {
	pair, err := tls.X509KeyPair(contents[0], contents[1])
	if err != nil {
		return fmt.Errorf("read the certificate of the gateway and its key: %w", err)
	}
	config := &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12}
	if len(contents) > 2 {
		config.ClientAuth, config.ClientCAs = tls.RequireAndVerifyClientCert, x509.NewCertPool()
		if !config.ClientCAs.AppendCertsFromPEM(contents[2]) {
			return errors.New("the file of the clients' certificate authority contains no certificate")
		}
	}
	c.current.Store(config)
	return nil
}

// TLSConfig returns the configuration for Serve. Each new connection uses the latest certificate.
func (c *Certificates) TLSConfig() *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS12,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return c.current.Load(), nil },
	}
}
