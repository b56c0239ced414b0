package code

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// pinnedImage returns the digest reference of the image that a processor's functions run in.
func (s *Source) pinnedImage(ctx context.Context, p *messages.Processor, language string) (string, error) {
	engine, err := findEngine(ctx)
	if err != nil {
		return "", err
	}
	return engine.pin(ctx, imageOf(p, language))
}

// reader returns the processor to use for parsing its code. Its own interpreter may exist only in
// the image.
func reader(p *messages.Processor) *messages.Processor {
	if !p.GetUseContainer() {
		return p
	}
	return &messages.Processor{}
}

// contain prepares a checkout to run in an image. The image's interpreter installs the
// requirements.
func (s *Source) contain(ctx context.Context, p *messages.Processor, c checkout, image string, progress func(string), e *messages.Environment) error {
	engine, err := findEngine(ctx)
	if err != nil {
		return err
	}
	progress("looking for image " + image)
	if _, err := engine.pin(ctx, image); err != nil {
		return err
	}
	e.Container = &messages.Container{Engine: engine.path, Image: image, User: engine.user}
	if c.module.language == messages.Python {
		e.Paths, e.ModulePath, e.Overrides = environment{}.paths(c), c.module.byFile(), p.GetOverrides()
		e.Interpreter = cmp.Or(p.GetPython(), "python3")
		e.Packages, err = s.containedPackages(ctx, p, c, e, progress)
		if e.Packages != "" {
			e.Paths = append(e.Paths, filepath.Join(e.Packages, "packages"))
		}
		return err
	}
	code, err := s.languageOf(ctx, reader(&messages.Processor{UseContainer: true}), c.module)
	if err != nil {
		return err
	}
	if err := code.prepare(ctx, p, c, progress, e); err != nil {
		return err
	}
	if e.Interpreter = cmp.Or(p.GetPython(), "node"); c.module.language == messages.Shell {
		e.Interpreter, e.Shell = "python3", "bash"
	}
	return nil
}

// containedPackages installs the requirements and the project with the image's pip. It returns the
// directory, or "" if there is nothing to install.
func (s *Source) containedPackages(ctx context.Context, p *messages.Processor, c checkout, e *messages.Environment, progress func(string)) (string, error) {
	n, err := s.needsOf(p, interpreter{Path: e.Interpreter, Version: e.Container.Image}, c)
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
		s.config.Logger.Warn("cannot install a project in its image; it runs from its checkout", "module", c.module.name, "error", err)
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
func (s *Source) pipVariables(home string) []string {
	variables := []string{"HOME=" + home, "PIP_NO_CACHE_DIR=1", "PIP_RETRIES=" + cmp.Or(os.Getenv("PIP_RETRIES"), "1")}
	for _, v := range buildEnvironment(s.config.Inherit) {
		if name, _, _ := strings.Cut(v, "="); slices.Contains(indexVariables, strings.ToUpper(name)) && s.secrets.Values[name] == "" {
			variables = append(variables, name)
		}
	}
	return variables
}

// installContained installs packages once for all commits with the same requirements.
func (s *Source) installContained(ctx context.Context, n needs, c checkout, e *messages.Environment, progress func(string)) (string, error) {
	key := n.key()
	dir := filepath.Join(s.config.Dir, "environments", key)
	waiting, cancel := context.WithTimeoutCause(ctx, buildLimit, fmt.Errorf("timed out after %v: an earlier installation of the same packages is still running on this node", buildLimit))
	defer cancel()
	hold, err := s.locks.lock(waiting, "environment-"+key)
	if err != nil {
		return "", messages.Errorf(messages.Unavailable, "install packages", c.module.name, "%v", err)
	}
	defer hold.unlock()
	if _, err := os.Stat(filepath.Join(dir, ready)); err == nil {
		return dir, s.use(dir)
	}
	if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(filepath.Join(dir, "packages"), 0o755)); err != nil {
		return "", buildFailure(c, err)
	}
	sources := c.dir
	if n.Commit != "" { // local packages are built in place, and the checkout is read-only
		sources = filepath.Join(dir, "sources")
		defer os.RemoveAll(sources)
		if err := copyFiles(c.dir, sources); err != nil {
			return "", buildFailure(c, err)
		}
	}
	if n.project && n.Local != "" {
		n.Requirements += "\n" + project{folder: n.Package, requires: n.Local}.requiresFrom(n.Folder)
	}
	// Python would not find an editable package in pip's --target, which is no site directory.
	for name, text := range map[string]string{"requirements.txt": editable.ReplaceAllString(n.Requirements, ""), "constraints.txt": n.Constraints + "\n" + n.recorded} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text+"\n"), 0o600); err != nil {
			return "", buildFailure(c, err)
		}
	}
	progress("installing packages in " + e.Container.Image)
	name := "flow-build-" + key
	remove := func() {
		_, _ = engine{path: e.Container.Engine}.ask(context.WithoutCancel(ctx), engineTimeout, "rm", "--force", name)
	}
	remove() // left over from an interrupted build
	apart := s.apart(dir, []string{dir}, []string{c.dir})
	container, err := apart.contained(e.Container)
	if err != nil {
		return "", buildFailure(c, err)
	}
	argv := container.Run(name, filepath.Join(sources, filepath.FromSlash(n.Folder)), []string{dir}, []string{c.dir}, s.pipVariables(dir), e.Interpreter)
	if len(s.secrets.Values) > 0 { // in a file, because variables such as DOCKER_HOST would affect the engine itself
		file := dir + ".env"
		defer os.Remove(file)
		if err := s.secrets.writeFile(file); err != nil {
			return "", buildFailure(c, err)
		}
		argv = slices.Insert(argv, slices.Index(argv, "--name"), "--env-file", file)
	}
	argv = append(argv, "-m", "pip", "install", "--disable-pip-version-check", "--no-input", "--target", filepath.Join(dir, "packages"),
		"--requirement", filepath.Join(dir, "requirements.txt"), "--constraint", filepath.Join(dir, "constraints.txt"))
	if n.project {
		argv = append(argv, filepath.Join(sources, filepath.FromSlash(n.Package)))
	}
	install := command{dir: dir, env: buildEnvironment(nil), lock: hold.file, progress: progress, mask: s.secrets.Mask, name: "pip", argv: argv}
	if err := install.run(ctx); err != nil {
		remove()
		return "", buildFailure(c, err)
	}
	if err := errors.Join(apart.end(), syncTree(dir), writeIn(dir, ready, "")); err != nil {
		return "", buildFailure(c, err)
	}
	return dir, s.use(dir)
}
