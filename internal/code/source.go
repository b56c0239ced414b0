package code

import (
	"context"
	"fmt"
	"log/slog"
	"path"
	"time"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/diskcache"
	"github.com/elasticcode/flow/internal/code/gitrepo"
	"github.com/elasticcode/flow/internal/code/golang"
	"github.com/elasticcode/flow/internal/code/module"
	"github.com/elasticcode/flow/internal/code/python"
	"github.com/elasticcode/flow/internal/code/saves"
	"github.com/elasticcode/flow/internal/code/storedrepo"
	"github.com/elasticcode/flow/internal/state/commitlevel"
	"github.com/elasticcode/flow/messages"
)

// Config says where a Source keeps what it builds and what it admits.
type Config struct {
	Dir    string // mirrors, checkouts and environments are made in it
	Logger *slog.Logger
	Python string         // interpreter for processors that name none; empty: python3
	Allow  []string       // patterns of repositories that are admitted; none: all
	Deny   []string       // patterns of repositories that are refused, whatever Allow says
	Listed gitrepo.Listed // nil: the network says nothing of repositories

	// Stored reads the repositories that the network stores. It is nil outside a network.
	Stored storedrepo.Reader
	// CodeStore returns the store for the context of a call of Prepare. It and its result can be nil.
	CodeStore func(context.Context) CodeStore
	// StartFailed reports whether Prepare is called, with this context, because a worker could not start. It can be nil.
	StartFailed func(context.Context) bool
	// BuildSecrets decrypts a processor's build secrets, which are given as VARIABLE=NAME.
	BuildSecrets func(ctx context.Context, secrets []string) (build.Secrets, error)
	// Node is the node's name, and ProcessorOf returns the processor's ID for the context of a call of
	// Prepare. Both label containers. ProcessorOf can be nil.
	Node        string
	ProcessorOf func(context.Context) string
	// PipOnly selects pip for all Python packages, even if uv is available.
	PipOnly bool

	// Inherit says which variables of the node's environment builds get, which run code of packages; nil: all
	// but the node's own settings.
	Inherit func(name string) bool
	// Separate keeps builds apart from the node; nil: they run as it does.
	Separate build.Separate

	Retention diskcache.Retention // of checkouts and environments
	Now       func() time.Time    // nil: time.Now
}

func (c *Config) defaults() {
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Python == "" {
		c.Python = "python3"
	}
	if c.Now == nil {
		c.Now = time.Now
	}
}

// Source gets code ready to run. Its methods may be called from many goroutines.
type Source struct {
	mirrors      *gitrepo.Mirrors
	host         build.Host // a value, so that each copy of the Source has its own
	python       *python.Toolchain
	modules      *diskcache.Memo[moduleText]
	codeStore    func(context.Context) CodeStore
	buildSecrets func(ctx context.Context, secrets []string) (build.Secrets, error)
	startFailed  func(context.Context) bool
	noDebugging  bool
}

// New makes a Source.
func New(config Config) (*Source, error) {
	if config.Dir == "" {
		return nil, fmt.Errorf("cannot create source cache: no directory is set")
	}
	config.defaults()
	cache, err := diskcache.New(config.Dir, config.Retention, config.Logger, config.Now)
	if err != nil {
		return nil, fmt.Errorf("cannot create source cache: %w", err)
	}
	mirrors := gitrepo.New(cache, config.Allow, config.Deny)
	mirrors.Listed, mirrors.Stored = config.Listed, config.Stored
	host := build.NewHost(cache, config.Inherit, config.Separate)
	host.Node, host.ProcessorOf = config.Node, config.ProcessorOf
	return &Source{
		mirrors:      mirrors,
		host:         *host,
		python:       &python.Toolchain{DefaultInterpreter: config.Python, PipOnly: config.PipOnly},
		modules:      new(diskcache.Memo[moduleText]),
		codeStore:    config.CodeStore,
		buildSecrets: config.BuildSecrets,
		startFailed:  config.StartFailed,
	}, nil
}

// Retire removes unused checkouts and environments, as described at [diskcache.Cache.Retire].
func (s *Source) Retire(ctx context.Context, inUse []messages.Environment) error {
	return s.host.Retire(ctx, withoutWorkingFiles(inUse))
}

// Inspect gives the commit that a processor names and the public functions of
// its module there. It reads the module's syntax tree and runs no user code. For a
// processor that is apart, it reads no path and nothing over ssh unless a pattern allows it.
func (s *Source) Inspect(ctx context.Context, p *messages.Processor) (string, []*messages.Function, error) {
	if name, ok := messages.BuiltinOf(p.GetGitrepo()); ok {
		return s.inspectBuiltin(ctx, p, name)
	}
	var commit string
	var read moduleText
	err := s.mirrorsFor(p).WithMirror(ctx, p.GetGitrepo(), func(m *gitrepo.Mirror) (err error) {
		if commit, err = m.Resolve(ctx, p); err != nil {
			return err
		}
		read, err = s.cachedModule(m, commit, p)
		return err
	})
	found, text := read.Module, read.text
	if err != nil {
		return "", nil, err
	}
	found.Edition = commitlevel.Edition(found.Table, p.GetCommitEdition())
	if err := checkBuild(p, found); err != nil {
		return "", nil, err
	}
	image, err := s.requestedImage(ctx, p, found.Language)
	if err != nil {
		return "", nil, err
	}
	if p.GetApp() != "" { // its workers report the functions
		return messages.PinnedCommitIn(image.Reference, commit, p.GetOverrides()), nil, s.checkAppOverrides(ctx, p, image, found)
	}
	parser := p
	if save := s.saveOf(p, commit); save != nil && save.IsLive() { // the node's interpreter may be too old for the syntax
		parser = &messages.Processor{Python: save.Interpreter}
	}
	code, err := s.parserIn(ctx, parser, image, found)
	if err != nil {
		return "", nil, err
	}
	functions, err := code.Functions(ctx, p, found, commit, text)
	if err != nil {
		return "", nil, err
	}
	for _, f := range functions {
		f.Edition, f.NodeConcurrency = found.Edition, found.Table.GetConcurrency()
	}
	return messages.PinnedCommitIn(image.Reference, commit, p.GetOverrides()), functions, nil
}

func (s *Source) cachedModule(m *gitrepo.Mirror, commit string, p *messages.Processor) (moduleText, error) {
	save := s.saveOf(p, commit)
	return s.modules.Get(diskcache.Key(m.Key(), commit, p.GetModule(), p.GetModulepath(), p.GetApp(), save != nil), func() (moduleText, int, error) {
		read, err := readModule(m, commit, p, save)
		return read, len(read.text) + 100*len(read.Programs), err
	})
}

func readModule(m *gitrepo.Mirror, commit string, p *messages.Processor, save *saves.Save) (read moduleText, err error) {
	tree, err := m.Tree(commit)
	if err != nil {
		return read, err
	}
	if read.Module, err = finderOf(save)(tree, p); err != nil || read.Programs != nil || save != nil && save.App != "" {
		return read, err
	}
	read.text, err = gitrepo.ReadFile(tree, read.File)
	return read, err
}

// prepare makes a processor's code ready to run: the commit it resolved to
// (or, when there is none yet, resolves to now), checked out, with an
// environment for it. What is there already is taken as it is. progress
// is told what is done, line by line, from the calling goroutine
// or, while a command runs, from another.
func (s *Source) prepare(ctx context.Context, p *messages.Processor, progress func(line string)) (messages.Environment, error) {
	if name, ok := messages.BuiltinOf(p.GetGitrepo()); ok {
		return s.prepareBuiltin(ctx, p, name)
	}
	if save := s.saveOf(p, messages.RepositoryCommit(p.GetResolvedCommit())); save != nil && save.App != messages.AppGo {
		return (&savedCode{source: s, processor: p, save: save}).prepare(ctx, progress)
	}
	return s.prepareCommit(ctx, p, progress)
}

// checkOut checks out a processor's commit, and returns the part of its environment that needs no build.
func (s *Source) checkOut(ctx context.Context, p *messages.Processor, find gitrepo.ModuleFinder, progress func(string)) (build.Checkout, messages.Environment, error) {
	c, err := s.mirrors.ForSubmodules(ctx, p).Checkout(ctx, p, find, progress)
	if err != nil {
		return c, messages.Environment{}, err
	}
	if err := checkBuild(p, c.Module); err != nil {
		return c, messages.Environment{}, err
	}
	c.Module.Edition = commitlevel.Edition(c.Module.Table, p.GetCommitEdition())
	e := messages.Environment{Language: c.Module.Language, Edition: c.Module.Edition, Dir: c.Dir, Commit: c.Commit, Module: c.Module.Name, Notes: c.Notes}
	e.Debug = s.debugSession(p, c.Commit)
	e.EarlyVariables = commitlevel.StartsWithVariables(p)
	e.EarlySecrets, e.Strict = commitlevel.StartsWithSecrets(p), commitlevel.IsStrict(p)
	if table := c.Module.Table; table != nil {
		e.Root, e.Concurrency = path.Dir(table.File), int(table.Concurrency)
	}
	e.FixedHashes, e.Functions = s.needsFixedHashes(ctx, p, c), s.functionsWithBlobs(ctx, p, c)
	if p.GetApp() != "" {
		e.Module, e.App, e.AppOptions, e.AppPrefix = p.Module, p.App, p.AppOptions, p.AppPrefix
	}
	e.DescribeClasses = !p.HasManifest() && (e.Language == messages.Python || e.Language == messages.NodeJS)
	if p.GetManageSockets() {
		e.Manifest, err = s.moduleManifest(ctx, p, c)
	}
	return c, e, err
}

// buildCommit checks out a processor's commit, and builds its environment.
func (s *Source) buildCommit(ctx context.Context, p *messages.Processor, progress func(string)) (build.Checkout, messages.Environment, error) {
	c, e, err := s.checkOut(ctx, p, findCode, progress)
	if err == nil {
		err = checkSibling(p, c.Commit)
	}
	if err != nil {
		return c, messages.Environment{}, err
	}
	e, err = s.buildCheckout(ctx, p, c, e, progress)
	return c, e, err
}

// buildCheckout completes the environment that checkOut has returned.
func (s *Source) buildCheckout(ctx context.Context, p *messages.Processor, c build.Checkout, e messages.Environment, progress func(string)) (messages.Environment, error) {
	s, err := s.withSecrets(ctx, p)
	if err != nil {
		return messages.Environment{}, err
	}
	if e.Language == messages.Go {
		err := s.prepareGo(ctx, p, c, progress, &e)
		return e, err
	}
	if image := messages.PinnedImage(p.GetResolvedCommit()); image != "" {
		return e, s.contain(ctx, p, c, image, progress, &e)
	}
	code, err := s.languageOf(ctx, p, c.Module)
	if err != nil {
		return messages.Environment{}, err
	}
	if err := code.Prepare(ctx, p, c, progress, &e); err != nil {
		return messages.Environment{}, err
	}
	return e, nil
}

// checkBuild rejects a build command that would not run, and the settings that Go does not support.
func checkBuild(p *messages.Processor, m module.Module) error {
	if m.Language == messages.Go {
		return golang.CheckApp(p)
	}
	if p.GetBuild() == "" || m.Language == messages.NodeJS || m.Language == messages.Python && !p.GetUseContainer() {
		return nil
	}
	if m.Language == messages.Python {
		return messages.Errorf(messages.Invalid, "read module", m.Name, "--build is not supported for Python in a container").WithHint("generate the files in the image, and pass --build ''")
	}
	return messages.Errorf(messages.Invalid, "read module", m.Name, "--build is only for Python, Node.js and Go").WithHint("to clear the build command, pass --build ''")
}

// moduleText is a module and the content of its file.
type moduleText struct {
	module.Module
	text []byte
}

// With returns a copy of s whose builds inherit other variables and use another isolation.
func (s *Source) With(inherit func(name string) bool, separate build.Separate) *Source {
	other := *s
	other.host.Inherit, other.host.Separate = inherit, separate
	return &other
}

// withSecrets returns a copy of s whose installers receive a processor's build secrets.
func (s *Source) withSecrets(ctx context.Context, p *messages.Processor) (*Source, error) {
	if len(p.GetBuildSecrets()) == 0 {
		return s, nil
	}
	if s.buildSecrets == nil {
		return nil, messages.Errorf(messages.Unavailable, "build environment", p.GetModule(), "installing the packages requires secrets, but this node has no access to secrets")
	}
	other := *s
	var err error
	other.host.Secrets, err = s.buildSecrets(ctx, p.GetBuildSecrets())
	return &other, err
}
