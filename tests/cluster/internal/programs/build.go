// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package programs

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/host"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/render"
)

// Cache is the folder of the programs for one set of versions.
type Cache struct {
	Dir   string
	tools string
}

// Open returns the cache for the versions in the tools folder. If base is empty, the cache is below the
// user's cache folder.
func Open(tools, base string) (*Cache, error) {
	if base == "" {
		user, err := os.UserCacheDir()
		if err != nil {
			return nil, fmt.Errorf("find cache folder: %w: set XDG_CACHE_HOME or HOME", err)
		}
		base = filepath.Join(user, "cell-operator", "bin")
	}
	key, err := versionKey(os.DirFS(tools))
	if err != nil {
		return nil, fmt.Errorf("read versions in %s: %w", tools, err)
	}
	return &Cache{Dir: filepath.Join(base, key), tools: tools}, nil
}

// Missing returns those of the named programs that are not built yet.
func (c *Cache) Missing(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return exists(filepath.Join(c.Dir, name))
	})
}

// Build builds those of the named programs that are missing. If two processes build at the same time, the
// second waits and then finds the work done.
func (c *Cache) Build(ctx context.Context, names []string, progress io.Writer) error {
	if len(c.Missing(names)) == 0 {
		return nil
	}
	if err := os.MkdirAll(c.Dir, 0o755); err != nil {
		return fmt.Errorf("make cache folder: %w", err)
	}
	unlock, err := host.Lock(ctx, c.Dir+".lock", func() {
		fmt.Fprintln(progress, "waiting for another build to end")
	})
	if err != nil {
		return err
	}
	defer unlock()
	c.install(ctx, progress)
	missing := c.Missing(names)
	done := 0
	for _, module := range modules() {
		var programs []program
		for _, p := range allPrograms {
			if p.module == module && slices.Contains(missing, p.name) {
				programs = append(programs, p)
			}
		}
		if len(programs) == 0 {
			continue
		}
		begin := time.Now()
		fmt.Fprintf(progress, "building %s; %d of %d programs are built\n", nameList(programs), done, len(missing))
		if err := c.buildModule(ctx, module, programs, progress); err != nil {
			return err
		}
		done += len(programs)
		fmt.Fprintf(progress, "built %s in %.1f s\n", nameList(programs), time.Since(begin).Seconds())
	}
	return nil
}

// install installs the programs of tools/conda.yaml, if micromamba is on the PATH. That takes seconds, and
// building them up to 20 minutes. What it cannot install is built.
func (c *Cache) install(ctx context.Context, progress io.Writer) {
	list := filepath.Join(c.tools, "conda.yaml")
	installed := filepath.Join(c.Dir, "conda")
	if _, err := exec.LookPath("micromamba"); err != nil || exists(installed) || !exists(list) {
		return
	}
	fmt.Fprintln(progress, "installing Kubernetes and Helm with micromamba")
	output, err := exec.CommandContext(ctx, "micromamba", "create", "--yes", "--quiet", "--prefix="+installed,
		"--file="+list).CombinedOutput()
	if err != nil {
		os.RemoveAll(installed)
		fmt.Fprintf(progress, "micromamba could not install them, so they are built: %v\n%s\n", err,
			bytes.TrimSpace(output))
		return
	}
	for _, name := range c.Missing(All()) {
		if program := filepath.Join(installed, "bin", name); exists(program) {
			// A program without a link is built.
			_ = os.Symlink(program, filepath.Join(c.Dir, name))
		}
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func modules() []string {
	var list []string
	for _, p := range allPrograms {
		if !slices.Contains(list, p.module) {
			list = append(list, p.module)
		}
	}
	return list
}

func nameList(programs []program) string {
	names := make([]string, 0, len(programs))
	for _, p := range programs {
		names = append(names, p.name)
	}
	return strings.Join(names, ", ")
}

// buildModule builds several programs of a module together, because they share most of the work. Each program
// appears in the cache only when it is complete.
func (c *Cache) buildModule(ctx context.Context, module string, programs []program, progress io.Writer) error {
	dir := filepath.Join(c.tools, module)
	out, err := os.MkdirTemp(c.Dir, "building-")
	if err != nil {
		return fmt.Errorf("build %s: %w", module, err)
	}
	defer os.RemoveAll(out)
	flags, err := linkerFlags(dir, module)
	if err != nil {
		return err
	}
	target := out + "/"
	if len(programs) == 1 {
		target += programs[0].name
	}
	var packages []string
	for _, p := range programs {
		packages = append(packages, p.pkg)
	}
	far := &buildProgress{begin: time.Now()}
	defer far.reportRegularly(func(text string) { fmt.Fprintln(progress, " ", text) })()
	stale, err := runGo(ctx, dir,
		append([]string{"list", "-mod=readonly", "-deps", "-f={{if .Stale}}{{.ImportPath}}{{end}}"}, packages...)...)
	if err != nil {
		return fmt.Errorf("list the packages of %s: %w", nameList(programs), err)
	}
	far.expect(strings.Fields(stale))
	args := append([]string{"build", "-v", "-mod=readonly", "-buildvcs=false", "-ldflags=" + flags, "-o=" + target},
		packages...)
	cmd := newGoCommand(ctx, dir, args...)
	cmd.Stderr = far
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("build %s in %s: %w\n%s", nameList(programs), dir, err,
			strings.TrimSpace(far.messages.String()))
	}
	if module == kwokModule {
		if err := copyStages(ctx, dir, filepath.Join(c.Dir, render.KwokStages)); err != nil {
			return err
		}
	}
	for _, p := range programs {
		if err := os.Rename(filepath.Join(out, p.name), filepath.Join(c.Dir, p.name)); err != nil {
			return fmt.Errorf("build %s: %w", p.name, err)
		}
	}
	return nil
}

// newGoCommand returns a call of the go command in the folder of a module.
func newGoCommand(ctx context.Context, dir string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off")
	return cmd
}

// runGo runs the go command in the folder of a module and returns its output.
func runGo(ctx context.Context, dir string, args ...string) (string, error) {
	cmd := newGoCommand(ctx, dir, args...)
	var stdout, stderr strings.Builder
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("go %s in %s: %w\n%s", args[0], dir, err, strings.TrimSpace(stderr.String()))
	}
	return stdout.String(), nil
}

// linkerFlags omits the symbol tables. It also sets the version of Kubernetes' programs, which refuse to work
// together as v0.0.0.
func linkerFlags(dir, module string) (string, error) {
	const small = "-s -w"
	if module != kubernetesModule {
		return small, nil
	}
	version, err := kubernetesVersion(os.DirFS(dir), "go.mod")
	if err != nil {
		return "", err
	}
	parts := strings.SplitN(strings.TrimPrefix(version, "v"), ".", 3)
	const pkg = " -X k8s.io/component-base/version."
	return small + pkg + "gitVersion=" + version + pkg + "gitMajor=" + parts[0] + pkg + "gitMinor=" + parts[1], nil
}

// copyStages copies the rules for fake nodes and pods from KWOK's module. With them, nodes and pods become
// ready at once.
func copyStages(ctx context.Context, dir, target string) error {
	root, err := runGo(ctx, dir, "list", "-m", "-f={{.Dir}}", kwokPath)
	if err != nil {
		return fmt.Errorf("find KWOK's stages: %w", err)
	}
	var all []string
	for _, pattern := range []string{
		"node/fast/node-*.yaml", "node/heartbeat-with-lease/node-*.yaml", "pod/fast/pod-*.yaml",
	} {
		files, err := filepath.Glob(filepath.Join(strings.TrimSpace(root), "kustomize/stage", pattern))
		if err != nil || len(files) == 0 {
			return fmt.Errorf("find KWOK's stages: nothing matches %s in %s", pattern, root)
		}
		for _, file := range files {
			data, err := os.ReadFile(file)
			if err != nil {
				return fmt.Errorf("read KWOK's stages: %w", err)
			}
			all = append(all, string(data))
		}
	}
	if err := os.WriteFile(target, []byte(strings.Join(all, "\n---\n")), 0o644); err != nil {
		return fmt.Errorf("write KWOK's stages: %w", err)
	}
	return nil
}
