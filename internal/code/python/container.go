package python

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/diskcache"
	"github.com/elasticcode/flow/internal/worker/container"
	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

// PrepareInContainer prepares a checkout to run in e.Container, whose interpreter installs the requirements.
func (s *Installer) PrepareInContainer(ctx context.Context, engine build.Engine, p *messages.Processor, c build.Checkout, progress func(string), e *messages.Environment) (err error) {
	e.Paths, e.ModulePath, e.Overrides = SearchPath(c), c.Module.FileToLoad(), p.GetOverrides()
	e.Interpreter = interpreterInImage(p)
	e.Packages, err = s.containedPackages(ctx, engine, p, c, e, progress)
	if e.Packages != "" {
		e.Paths = append(e.Paths, filepath.Join(e.Packages, "packages"))
	}
	return err
}

// containedPackages installs the requirements and the project with the image's pip. It returns the
// directory, or "" if there is nothing to install.
func (s *Installer) containedPackages(ctx context.Context, engine build.Engine, p *messages.Processor, c build.Checkout, e *messages.Environment, progress func(string)) (string, error) {
	n, err := s.needsOf(p, build.Interpreter{Path: e.Interpreter, Version: e.Container.Image}, c)
	if err != nil {
		return "", err
	}
	if n.project {
		whole := n
		whole.Package = cmp.Or(n.Package, ".") + "/" // so its key differs from that of the requirements alone
		dir, err := s.recordedContained(ctx, engine, whole, c, e, progress)
		if err == nil || ctx.Err() != nil || errors.Is(err, contract.ErrEngineDown) {
			return dir, err
		}
		// The image may have all the project's dependencies but no tools to build it.
		s.Logger.Warn("cannot install a project in its image; it runs from its checkout", "module", c.Module.Name, "error", err)
		progress("the repository cannot be installed in the image: running it from its checkout")
		n.project = false
	}
	if n.Requirements == "" {
		return "", nil
	}
	return s.recordedContained(ctx, engine, n, c, e, progress)
}

// indexVariables are the node's variables that configure pip's indexes without referring to local
// files.
var indexVariables = []string{"PIP_INDEX_URL", "PIP_EXTRA_INDEX_URL", "PIP_TRUSTED_HOST", "PIP_NO_INDEX", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"}

// pipVariables returns pip's environment in a container. The node's variables are passed by name
// for the engine to look up, because they may contain passwords and command lines are public.
func (s *Installer) pipVariables() []string {
	variables := []string{"PIP_NO_CACHE_DIR=1", "PIP_RETRIES=" + cmp.Or(os.Getenv("PIP_RETRIES"), "1")}
	for _, v := range build.Environ(s.Inherit) {
		if name, _, _ := strings.Cut(v, "="); slices.Contains(indexVariables, strings.ToUpper(name)) && s.Secrets.Values[name] == "" {
			variables = append(variables, name)
		}
	}
	return variables
}

// installContained installs packages once for all commits with the same requirements.
func (s *Installer) installContained(ctx context.Context, engine build.Engine, n needs, c build.Checkout, e *messages.Environment, progress func(string)) (string, error) {
	key := n.key()
	dir := filepath.Join(s.Dir, "environments", key)
	waiting, cancel := context.WithTimeoutCause(ctx, build.Timeout, fmt.Errorf("timed out after %v: an earlier installation of the same packages is still running on this node", build.Timeout))
	defer cancel()
	hold, err := s.Lock(waiting, "environment-"+key)
	if err != nil {
		return "", messages.Errorf(messages.Unavailable, "install packages", c.Module.Name, "%v", err)
	}
	defer hold.Unlock()
	if _, err := os.Stat(filepath.Join(dir, diskcache.ReadyMark)); err == nil {
		return dir, s.MarkUsed(dir)
	}
	if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(filepath.Join(dir, "packages"), 0o755)); err != nil {
		return "", build.Failure(c, err)
	}
	sources := c.Dir
	// Local packages are built in place, but the checkout is read-only. The image's user cannot even read it.
	if n.Commit != "" || e.Container.User == container.ImageUser {
		sources = filepath.Join(dir, "sources")
		defer os.RemoveAll(sources)
		if err := diskcache.CopyFiles(c.Dir, sources); err != nil {
			return "", build.Failure(c, err)
		}
	}
	if n.project && n.Local != "" {
		n.Requirements += "\n" + project{folder: n.Package, requires: n.Local}.requiresFrom(n.Folder)
	}
	// Python would not find an editable package in pip's --target, which is no site directory.
	for name, text := range map[string]string{"requirements.txt": editable.ReplaceAllString(n.Requirements, ""), "constraints.txt": n.Constraints + "\n" + n.recorded} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text+"\n"), 0o600); err != nil {
			return "", build.Failure(c, err)
		}
	}
	progress("installing packages in " + e.Container.Image)
	pip := []string{"-m", "pip", "install", "--disable-pip-version-check", "--no-input", "--target", filepath.Join(dir, "packages"),
		"--requirement", filepath.Join(dir, "requirements.txt"), "--constraint", filepath.Join(dir, "constraints.txt")}
	if n.project {
		pip = append(pip, filepath.Join(sources, filepath.FromSlash(n.Package)))
	}
	step := imageBuild{engine: engine, container: e.Container, interpreter: e.Interpreter, arguments: pip,
		output: dir, checkout: c.Dir, workDir: filepath.Join(sources, filepath.FromSlash(n.Folder)), lock: hold.File, progress: progress}
	if err := s.buildInImage(ctx, step); err != nil {
		if outage := engine.Outage(ctx); outage != nil {
			return "", outage
		}
		return "", build.Failure(c, err)
	}
	if err := errors.Join(diskcache.SyncTree(dir), diskcache.WriteIn(dir, diskcache.ReadyMark, "")); err != nil {
		return "", build.Failure(c, err)
	}
	return dir, s.MarkUsed(dir)
}
