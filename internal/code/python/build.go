package python

import (
	"cmp"
	"context"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/diskcache"
	"github.com/elasticcode/flow/messages"
)

// builder builds one environment, in the order that ../DESIGN.md gives.
type builder struct {
	inherit func(name string) bool // Host.Inherit
	*environment
	needs    needs
	checkout build.Checkout
	progress func(string)
	lock     *os.File // the environment's
	scratch  string   // a directory of the build's own, removed after it
	install  []string // argv before what is to be installed
	tool     string   // "uv" while install runs the node's copy of uv
	site     string   // the environment's folder with the project's packages, unless they run from the checkout
	secrets  build.Secrets
	apart    *build.Isolation
}

func (b *builder) build(ctx context.Context, s *Installer) error {
	if err := os.RemoveAll(b.scratch); err != nil {
		return err
	}
	if err := os.MkdirAll(b.scratch, 0o700); err != nil {
		return err
	}
	if err := b.apart.Begin(); err != nil {
		return err
	}
	if b.needs.Requirements == "" && !b.needs.project {
		// Nothing is installed: an environment without pip is made in a moment, and needs nothing from anywhere.
		return b.run(ctx, b.needs.Interpreter.Path, "-m", "venv", "--without-pip", "--symlinks", b.dir)
	}
	select {
	case s.Installs <- struct{}{}:
	default:
		b.progress("waiting for other environments to install their packages")
		select {
		case s.Installs <- struct{}{}:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	defer func() { <-s.Installs }()
	if err := b.makeInstaller(ctx, s); err != nil {
		return err
	}
	if err := b.declareOwnPackage(); err != nil {
		return err
	}
	if b.needs.Requirements != "" {
		if err := b.installRequirements(ctx); err != nil {
			return err
		}
	}
	if b.needs.project {
		return b.installProject(ctx)
	}
	return nil
}

// makeInstaller creates the environment and chooses its installer: the uv on PATH, the node's own
// copy of uv, or else pip.
func (b *builder) makeInstaller(ctx context.Context, s *Installer) error {
	python := b.needs.Interpreter.Path
	if uv, err := exec.LookPath("uv"); err == nil && !s.PipOnly && !b.secretConfiguresPip() {
		b.install = []string{uv, "pip", "install", "--python", b.interpreter(), "--compile-bytecode"}
		return b.run(ctx, uv, "venv", "--python", python, b.dir)
	}
	if err := b.run(ctx, python, "-m", "venv", "--without-pip", "--symlinks", b.dir); err != nil {
		return err
	}
	if !s.PipOnly {
		if tool := s.UVTool(ctx, b.progress); tool != "" {
			b.useUV(tool)
			return nil
		}
	}
	if b.needs.needsUV { // pip could install an unrelated package with the same name
		return messages.Errorf(messages.Unavailable, "build environment", b.checkout.Module.Name, "only uv reads the indexes and sources in [tool.uv], and this node cannot download uv").
			WithHint("add uv to the node's PATH")
	}
	return b.usePip(ctx)
}

// secretConfiguresPip reports whether a build secret is one of pip's variables. The uv on PATH would
// ignore it, and could install a public package instead of a private one with the same name.
func (b *builder) secretConfiguresPip() bool {
	for variable := range b.secrets.Values {
		if strings.HasPrefix(variable, "PIP_") {
			return true
		}
	}
	return false
}

// usePip selects the interpreter's pip as the installer. If there is none, it adds pip to the
// environment, which takes ten times as long to set up.
func (b *builder) usePip(ctx context.Context) error {
	python := b.needs.Interpreter.Path
	b.tool = ""
	if b.quietly(ctx, python, "-c", pipInstallsElsewhere) == nil {
		b.install = []string{python, "-c", pipLauncher, b.interpreter(), "install"}
		return nil
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	b.install = []string{b.interpreter(), "-m", "pip", "install"}
	if err := b.run(ctx, b.interpreter(), "-m", "ensurepip", "--default-pip"); err != nil {
		return messages.Errorf(messages.Unavailable, "build environment", b.checkout.Module.Name, "cannot install packages: this node's Python %s has no pip: %v", b.needs.Interpreter.Version, err).
			WithHint("install uv, or pip")
	}
	return nil
}

// pipLauncher runs the interpreter's pip in an environment.
//
//go:embed pip_launcher.py
var pipLauncher string

// pipInstallsElsewhere succeeds when the interpreter's pip has the option --python.
const pipInstallsElsewhere = `import pip, sys; sys.exit([int(n) for n in pip.__version__.split(".")[:2]] < [22, 3])`

// quietly runs a step whose failure is no news.
func (b *builder) quietly(ctx context.Context, argv ...string) error {
	silent := *b
	silent.progress = func(string) {}
	return silent.run(ctx, argv...)
}

func (b *builder) installRequirements(ctx context.Context) error {
	var argv []string
	for _, list := range []struct{ flag, name, text string }{{"-r", RequirementsFile, b.needs.Requirements}, {"-c", constraintsFile, b.needs.Constraints}} {
		if list.text == "" {
			continue
		}
		file := filepath.Join(b.scratch, list.name)
		if err := diskcache.WriteIn(b.scratch, list.name, list.text+"\n"); err != nil {
			return err
		}
		argv = append(argv, list.flag, file)
	}
	b.progress("installing requirements")
	dir, err := b.besideRequirements()
	if err != nil {
		return err
	}
	return b.runInstaller(ctx, nil, filepath.Join(dir, filepath.FromSlash(b.needs.Folder)), argv...)
}

// editable is a requirement that is run from where it lies.
var editable = regexp.MustCompile(`(?m)^\s*(-e|--editable)\b`)

// besideRequirements gives the repository's files, some of which requirements may name. Folders are built where they
// lie, and a build that runs apart may not write into the checkout: it gets a copy, which goes with the build.
func (b *builder) besideRequirements() (string, error) {
	if b.needs.Build != nil && editable.MatchString(b.needs.Requirements) { // they must lead to the files that workers use
		return b.copyForBuild()
	}
	if b.apart == nil || standAlone(b.needs.Requirements) && standAlone(b.needs.Constraints) || editable.MatchString(b.needs.Requirements) {
		return b.checkout.Dir, nil
	}
	dir := filepath.Join(b.scratch, "folders")
	if err := os.RemoveAll(dir); err != nil { // an earlier step can leave a link there
		return "", err
	}
	if err := diskcache.CopyFiles(b.checkout.Dir, dir); err != nil {
		return "", fmt.Errorf("cannot copy the local directories listed in the requirements: %w", err)
	}
	return dir, nil
}

func (b *builder) run(ctx context.Context, argv ...string) error {
	return b.runIn(ctx, b.scratch, argv...)
}

func (b *builder) runIn(ctx context.Context, dir string, argv ...string) error {
	return b.runAs(ctx, "", nil, dir, argv...)
}

// runAs runs a step with more variables. If name is not empty, errors use it instead of the program's name.
func (b *builder) runAs(ctx context.Context, name string, env []string, dir string, argv ...string) error {
	settings := append([]string{
		"PIP_DISABLE_PIP_VERSION_CHECK=1", "PIP_NO_INPUT=1", "PIP_PROGRESS_BAR=off", "PYTHONUNBUFFERED=1", "NO_COLOR=1",
		"PIP_USER=0", "PIP_REQUIRE_VIRTUALENV=0", // what a pip.conf says of these is for the user's own packages
	}, env...)
	if !editable.MatchString(b.needs.Requirements) {
		settings = append(settings, "UV_NO_EDITABLE=1") // uv would link workspace members to a copy that is removed
	}
	if os.Getenv("PIP_RETRIES") == "" { // a node without network is to find out soon
		settings = append(settings, "PIP_RETRIES=1")
	}
	if len(b.secrets.Values) > 0 { // private packages must stay out of the shared caches
		settings = append(settings, "PIP_NO_CACHE_DIR=1", "UV_NO_CACHE=1")
	}
	if b.apart != nil { // the cache and the environment are separate mounts
		settings = append(settings, "UV_LINK_MODE=copy")
	}
	c, err := b.apart.Command(build.Command{Dir: dir, Env: build.Environ(b.inherit, settings...), Secrets: b.secrets.Variables(), Argv: argv,
		Lock: b.lock, Progress: b.progress, Mask: b.secrets.Mask})
	if err != nil {
		return err
	}
	c.Name = cmp.Or(name, c.Name)
	return c.Run(ctx)
}
