package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// A shell runs the scripts of stages.
type shell struct {
	bin     string        // gets the logs, and the links to environments
	cache   string        // holds the environments
	timeout time.Duration // of one job; it only stops a job that hangs
}

// bash returns a command that runs a script under a reaper.
func bash(ctx context.Context, script, argument string) *exec.Cmd {
	c := exec.CommandContext(ctx, "/proc/self/exe", "bash", "-euo", "pipefail", "-c", script, "stage", argument)
	c.Args[0] = reaperName
	c.Cancel = func() error { return c.Process.Signal(syscall.SIGTERM) }
	return c
}

func outputOf(ctx context.Context, script, argument string) (string, error) {
	out, err := bash(ctx, script, argument).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s: %w\n%s", script, err, exit.Stderr)
	}
	return string(out), err
}

func (s shell) execute(ctx context.Context, j job) result {
	timeout := s.timeout
	if j.stage.heavy { // it could use all CPUs, but shares them with other jobs
		timeout += timeout / 2
	}
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("timed out after %v", timeout))
	defer cancel()
	name := strings.NewReplacer("/", "-", " ", "/").Replace(j.String())
	if j.repeat {
		name += ".repeat"
	}
	r := result{job: j, log: filepath.Join(s.bin, "logs", name+".log")}
	if r.err = os.MkdirAll(filepath.Dir(r.log), 0o755); r.err != nil {
		return r
	}
	began := time.Now()
	if j.stage.key == "" {
		r.err = r.runScript(ctx, j.item)
	} else {
		r.err = s.install(ctx, j.stage, func(dir string) error { return r.runScript(ctx, dir) })
	}
	r.wall = time.Since(began)
	return r
}

// runScript runs the job's script, and records its output and CPU time.
func (r *result) runScript(ctx context.Context, argument string) error {
	log, err := os.Create(r.log)
	if err != nil {
		return err
	}
	defer log.Close()
	c := bash(ctx, r.stage.script, argument)
	c.Stdout, c.Stderr = log, log
	failure := c.Run()
	if c.ProcessState != nil {
		r.cpu = c.ProcessState.UserTime() + c.ProcessState.SystemTime()
	}
	if failure != nil && ctx.Err() != nil {
		failure = context.Cause(ctx)
	}
	output, err := os.ReadFile(r.log)
	r.summary = summarize(string(output))
	return errors.Join(failure, err)
}

// install links bin/env/NAME to the environment of the stage NAME-env. All clones share the
// environments, so it calls fill only if none has the stage's script and key.
func (s shell) install(ctx context.Context, st stage, fill func(dir string) error) error {
	key, err := outputOf(ctx, st.key, "")
	if err != nil {
		return err
	}
	name := strings.TrimSuffix(st.name, "-env")
	dir := filepath.Join(s.cache, fmt.Sprintf("%s-%.6x", name, sha256.Sum256([]byte(st.script+key))))
	link, ready := filepath.Join(s.bin, "env", name), filepath.Join(dir, ".ready")
	if err := errors.Join(os.MkdirAll(s.cache, 0o755), os.MkdirAll(filepath.Dir(link), 0o755)); err != nil {
		return err
	}
	lock, err := os.Create(dir + ".lock")
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return err
	}
	if _, err := os.Stat(ready); err != nil {
		if err := os.RemoveAll(dir); err != nil {
			return err
		}
		if err := fill(dir); err != nil {
			return err
		}
		if err := os.WriteFile(ready, nil, 0o644); err != nil {
			return err
		}
	}
	if target, _ := os.Readlink(link); target == dir {
		return nil
	}
	os.Remove(link)
	return os.Symlink(dir, link)
}
