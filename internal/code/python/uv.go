package python

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/diskcache"
)

const (
	// UVPackage installs Python packages on nodes that have no uv of their own.
	UVPackage = "uv==0.14.1"
	// uvTimeout limits the install of uv. After a failure, builds use pip for uvRetryDelay.
	uvTimeout    = 2 * time.Minute
	uvRetryDelay = time.Hour
)

// uvLauncher runs uv with pip's settings.
//
//go:embed uv_launcher.py
var uvLauncher string

// UVTool returns the folder of the node's own copy of uv, or "" if uv cannot be installed. All
// processors share it, so it is installed with the node's Python and without any build secrets.
func (s *Installer) UVTool(ctx context.Context, progress func(string)) string {
	python, err := s.FindInterpreter(ctx, nil)
	if err != nil {
		return ""
	}
	key := diskcache.Key("tool", python.Platform, UVPackage)
	dir := filepath.Join(s.Dir, "tools", key)
	hold, err := s.Lock(ctx, "environment-"+key)
	if err != nil {
		return ""
	}
	defer hold.Unlock()
	if _, err := os.Stat(filepath.Join(dir, diskcache.ReadyMark)); err != nil {
		if s.Now().Sub(time.Unix(s.uvFailed.Load(), 0)) < uvRetryDelay {
			return ""
		}
		progress("installing " + UVPackage)
		if err := s.installUV(ctx, python, dir, hold.File); err != nil {
			if ctx.Err() == nil {
				s.uvFailed.Store(s.Now().Unix())
				s.Logger.Warn("cannot install uv; Python packages are installed with pip", "error", err)
				progress("cannot install uv")
			}
			return ""
		}
	}
	if s.MarkUsed(dir) != nil {
		return ""
	}
	return dir
}

// installUV fills dir with uv. A failure leaves nothing behind.
func (s *Installer) installUV(ctx context.Context, python build.Interpreter, dir string, lock *os.File) error {
	ctx, cancel := context.WithTimeoutCause(ctx, uvTimeout, fmt.Errorf("timed out after %v", uvTimeout))
	defer cancel()
	home := dir + ".build"
	b := builder{inherit: s.Inherit, progress: func(string) {}, lock: lock, scratch: home, apart: s.Isolation(home, []string{home, dir}, nil)}
	err := errors.Join(os.RemoveAll(dir), os.RemoveAll(home), os.MkdirAll(dir, 0o700), os.Mkdir(home, 0o700))
	if err == nil {
		err = b.run(ctx, python.Path, "-m", "pip", "install", "--target", dir, "--only-binary", ":all:", "--no-deps", "--no-compile", "--no-cache-dir", UVPackage)
	}
	if err == nil {
		err = errors.Join(b.apart.End(), diskcache.SyncTree(dir))
	}
	if err == nil {
		err = diskcache.WriteIn(dir, diskcache.ReadyMark, "")
	}
	if err != nil {
		err = errors.Join(err, os.RemoveAll(dir))
	}
	return errors.Join(err, os.RemoveAll(home))
}

// useUV selects the uv in a tool folder as the installer. uv is started from Python, because
// isolation reveals only the installation of the program that it starts, and uv needs Python.
func (b *builder) useUV(tool string) {
	if b.apart != nil {
		b.apart.ReadOnly = append(b.apart.ReadOnly, tool)
	}
	// Workers usually cannot write to their environment, so each would otherwise compile its imports.
	b.install = []string{b.needs.Interpreter.Path, "-I", "-S", "-c", uvLauncher, filepath.Join(tool, "bin", "uv"), "pip", "install", "--python", b.interpreter(), "--compile-bytecode"}
	if !b.needs.needsUV {
		b.install = append(b.install, "--index-strategy", "unsafe-best-match") // pip's rule for several indexes
	}
	b.tool = "uv"
}

// runInstaller installs packages. uv is stricter than pip, and lacks some of its settings, so pip
// repeats what the node's copy of uv fails to install.
func (b *builder) runInstaller(ctx context.Context, env []string, dir string, args ...string) error {
	recorded, err := b.recordFlags()
	if err != nil {
		return err
	}
	err = b.runAs(ctx, b.tool, env, dir, slices.Concat(b.install, recorded, args)...)
	if err == nil || b.tool == "" || ctx.Err() != nil || isNoPackage(err) {
		return err
	}
	if b.needs.needsUV {
		return err // pip could install an unrelated package with the same name
	}
	b.progress("uv did not install the packages: trying pip")
	if err := b.usePip(ctx); err != nil {
		return err
	}
	return b.runInstaller(ctx, env, dir, args...)
}
