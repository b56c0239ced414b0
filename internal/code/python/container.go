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
	"github.com/elasticcode/flow/messages"
)

// PrepareInContainer prepares a checkout to run in e.Container, whose interpreter installs the requirements.
func (s *Installer) PrepareInContainer(ctx context.Context, p *messages.Processor, c build.Checkout, progress func(string), e *messages.Environment) (err error) {
	e.Paths, e.ModulePath, e.Overrides = SearchPath(c), c.Module.FileToLoad(), p.GetOverrides()
	e.Interpreter = cmp.Or(p.GetPython(), "python3")
	e.Packages, err = s.containedPackages(ctx, p, c, e, progress)
	if e.Packages != "" {
		e.Paths = append(e.Paths, filepath.Join(e.Packages, "packages"))
	}
	return err
}

// containedPackages installs the requirements and the project with the image's pip. It returns the
// directory, or "" if there is nothing to install.
func (s *Installer) containedPackages(ctx context.Context, p *messages.Processor, c build.Checkout, e *messages.Environment, progress func(string)) (string, error) {
	n, err := s.needsOf(p, build.Interpreter{Path: e.Interpreter, Version: e.Container.Image}, c)
	if err != nil {
		return "", err
	}
	if n.project {
		whole := n
		whole.Package = cmp.Or(n.Package, ".") + "/" // so its key differs from that of the requirements alone
		dir, err := s.recordedContained(ctx, whole, c, e, progress)
		if err == nil || ctx.Err() != nil {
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
	return s.recordedContained(ctx, n, c, e, progress)
}

// indexVariables are the node's variables that configure pip's indexes without referring to local
// files.
var indexVariables = []string{"PIP_INDEX_URL", "PIP_EXTRA_INDEX_URL", "PIP_TRUSTED_HOST", "PIP_NO_INDEX", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"}

// pipVariables returns pip's environment in a container. The node's variables are passed by name
// for the engine to look up, because they may contain passwords and command lines are public.
func (s *Installer) pipVariables(home string) []string {
	variables := []string{"HOME=" + home, "PIP_NO_CACHE_DIR=1", "PIP_RETRIES=" + cmp.Or(os.Getenv("PIP_RETRIES"), "1")}
	for _, v := range build.Environ(s.Inherit) {
		if name, _, _ := strings.Cut(v, "="); slices.Contains(indexVariables, strings.ToUpper(name)) && s.Secrets.Values[name] == "" {
			variables = append(variables, name)
		}
	}
	return variables
}

// installContained installs packages once for all commits with the same requirements.
func (s *Installer) installContained(ctx context.Context, n needs, c build.Checkout, e *messages.Environment, progress func(string)) (string, error) {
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
	if n.Commit != "" { // local packages are built in place, and the checkout is read-only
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
	name := "flow-build-" + key
	remove := func() {
		_, _ = build.Engine{Path: e.Container.Engine}.Run(context.WithoutCancel(ctx), build.EngineTimeout, "rm", "--force", name)
	}
	remove() // left over from an interrupted build
	apart := s.Isolation(dir, []string{dir}, []string{c.Dir})
	container, err := apart.Container(e.Container)
	if err != nil {
		return "", build.Failure(c, err)
	}
	argv := container.Run(name, filepath.Join(sources, filepath.FromSlash(n.Folder)), []string{dir}, []string{c.Dir}, s.pipVariables(dir), e.Interpreter)
	if len(s.Secrets.Values) > 0 { // in a file, because variables such as DOCKER_HOST would affect the engine itself
		file := dir + ".env"
		defer os.Remove(file)
		if err := s.Secrets.WriteFile(file); err != nil {
			return "", build.Failure(c, err)
		}
		argv = slices.Insert(argv, slices.Index(argv, "--name"), "--env-file", file)
	}
	argv = append(argv, "-m", "pip", "install", "--disable-pip-version-check", "--no-input", "--target", filepath.Join(dir, "packages"),
		"--requirement", filepath.Join(dir, "requirements.txt"), "--constraint", filepath.Join(dir, "constraints.txt"))
	if n.project {
		argv = append(argv, filepath.Join(sources, filepath.FromSlash(n.Package)))
	}
	install := build.Command{Dir: dir, Env: build.Environ(nil), Lock: hold.File, Progress: progress, Mask: s.Secrets.Mask, Name: "pip", Argv: argv}
	if err := install.Run(ctx); err != nil {
		remove()
		return "", build.Failure(c, err)
	}
	if err := errors.Join(apart.End(), diskcache.SyncTree(dir), diskcache.WriteIn(dir, diskcache.ReadyMark, "")); err != nil {
		return "", build.Failure(c, err)
	}
	return dir, s.MarkUsed(dir)
}
