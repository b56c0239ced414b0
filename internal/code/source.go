package code

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/internal/code/storedrepo"
	"github.com/elasticcode/flow/messages"
)

// Config says where a Source keeps what it builds and what it admits.
type Config struct {
	Dir    string // mirrors, checkouts and environments are made in it
	Logger *slog.Logger
	Python string   // interpreter for processors that name none; empty: python3
	Allow  []string // patterns of repositories that are admitted; none: all
	Deny   []string // patterns of repositories that are refused, whatever Allow says
	Listed Listed   // nil: the network says nothing of repositories

	// Stored reads the repositories that the network stores. It is nil outside a network.
	Stored storedrepo.Reader
	// CodeStore returns the store for the context of a call of Prepare. It and its result can be nil.
	CodeStore func(context.Context) CodeStore
	// BuildSecrets decrypts a processor's build secrets, which are given as VARIABLE=NAME.
	BuildSecrets func(ctx context.Context, secrets []string) (Secrets, error)
	// PipOnly selects pip for all Python packages, even if uv is available.
	PipOnly bool

	// Inherit says which variables of the node's environment builds get, which run code of packages; nil: all
	// but the node's own settings.
	Inherit func(name string) bool
	// Separate keeps builds apart from the node; nil: they run as it does.
	Separate Separate

	Retention Retention        // of checkouts and environments
	Now       func() time.Time // nil: time.Now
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
	if c.Retention.Unused == 0 {
		c.Retention.Unused = MaxUnused
	}
	if c.Retention.Bytes == 0 {
		c.Retention.Bytes = MaxUnusedBytes
	}
}

// Source gets code ready to run. Its methods may be called from many goroutines.
type Source struct {
	config       Config
	rules        rules
	limited      bool // it reads for somebody who may not use the files and keys of the node's user
	noDebugging  bool
	locks        *locks
	interpreters *interpreters
	modules      *resultCache[moduleText]
	parsed       *resultCache[[]byte]
	git          string        // the git program; empty: there is none
	installs     chan struct{} // full: as many installers run as may at once
	secrets      Secrets       // of the processor that is being prepared
	deployment   *deployment   // nil unless the network stores the code that is being prepared
	uvFailed     *atomic.Int64 // when uv last failed to install, in Unix seconds
}

// maxInstalls is how many environments get packages at once: that takes minutes
// of processor and network. What is quickly made does not wait for them.
const maxInstalls = 2

// New makes a Source.
func New(config Config) (*Source, error) {
	if config.Dir == "" {
		return nil, fmt.Errorf("cannot create source cache: no directory is set")
	}
	config.defaults()
	watchRedirects()
	dir, err := filepath.Abs(config.Dir)
	if err != nil {
		return nil, fmt.Errorf("cannot create source cache: %w", err)
	}
	config.Dir = dir
	for _, part := range []string{"mirrors", "checkouts", "environments", "locks"} {
		if err := os.MkdirAll(filepath.Join(dir, part), 0o700); err != nil {
			return nil, fmt.Errorf("cannot create source cache: %w", err)
		}
	}
	program, _ := exec.LookPath("git") // without it only repositories on this machine cannot be read
	return &Source{
		git: program, installs: make(chan struct{}, maxInstalls), uvFailed: new(atomic.Int64),
		config: config, rules: rules{allow: config.Allow, deny: config.Deny},
		locks: newLocks(filepath.Join(dir, "locks")), interpreters: newInterpreters(),
		modules: new(resultCache[moduleText]), parsed: new(resultCache[[]byte]),
	}, nil
}

// Resolve gives the full hash of the commit that a processor's commit, tag or
// branch names, in this order; without any, of the repository's own default.
func (s *Source) Resolve(ctx context.Context, p *messages.Processor) (string, error) {
	commit := ""
	err := s.withMirror(ctx, p.GetGitrepo(), func(m *mirror) (err error) {
		commit, err = m.resolve(ctx, p)
		return err
	})
	return commit, err
}

// Inspect gives the commit that a processor names and the public functions of
// its module there. It reads the module's syntax tree and runs no user code. For a
// processor that is apart, it reads no path and nothing over ssh unless a pattern allows it.
func (s *Source) Inspect(ctx context.Context, p *messages.Processor) (string, []*messages.Function, error) {
	if name, ok := messages.BuiltinOf(p.GetGitrepo()); ok {
		return s.inspectBuiltin(ctx, p, name)
	}
	if p.GetApart() {
		s = s.limit()
	}
	var commit string
	var read moduleText
	err := s.withMirror(ctx, p.GetGitrepo(), func(m *mirror) (err error) {
		if commit, err = m.resolve(ctx, p); err != nil {
			return err
		}
		read, err = s.cachedModule(m, commit, p)
		return err
	})
	found, text := read.module, read.text
	if err != nil {
		return "", nil, err
	}
	if err := checkBuild(p, found); err != nil {
		return "", nil, err
	}
	image := ""
	if p.GetUseContainer() {
		if image, err = s.pinnedImage(ctx, p, found.language); err != nil {
			return "", nil, err
		}
	}
	if p.GetApp() != "" { // its workers report the functions
		return messages.PinnedCommitIn(image, commit, p.GetOverrides()), nil, s.checkAppOverrides(ctx, p, found)
	}
	code, err := s.languageOf(ctx, reader(p), found)
	if err != nil {
		return "", nil, err
	}
	functions, err := code.functions(ctx, p, found, commit, text)
	if err != nil {
		return "", nil, err
	}
	for _, f := range functions {
		f.Edition = found.table.GetEdition()
	}
	return messages.PinnedCommitIn(image, commit, p.GetOverrides()), functions, nil
}

func (s *Source) cachedModule(m *mirror, commit string, p *messages.Processor) (moduleText, error) {
	return s.modules.get(keyOf(m.address.key(), commit, p.GetModule(), p.GetModulepath(), p.GetApp()), func() (moduleText, int, error) {
		read, err := readModule(m, commit, p)
		return read, len(read.text) + 100*len(read.programs), err
	})
}

func readModule(m *mirror, commit string, p *messages.Processor) (read moduleText, err error) {
	tree, err := m.tree(commit)
	if err != nil {
		return read, err
	}
	if read.module, err = findCode(tree, p); err != nil || read.programs != nil {
		return read, err
	}
	read.text, err = readFile(tree, read.file)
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
	c, err := s.forSubmodules(ctx, p).checkout(ctx, p, progress)
	if err != nil {
		return messages.Environment{}, err
	}
	if err := checkBuild(p, c.module); err != nil {
		return messages.Environment{}, err
	}
	if s, err = s.withSecrets(ctx, p); err != nil {
		return messages.Environment{}, err
	}
	e := messages.Environment{Language: c.module.language, Dir: c.dir, Commit: c.commit, Module: c.module.name, Notes: c.notes}
	e.Debug = s.debugSession(p, c.commit)
	e.EarlyVariables = p.GetCommitLevel() >= messages.LevelEarlyVariables
	if table := c.module.table; table != nil {
		e.Edition, e.Root = table.Edition, path.Dir(table.File)
	}
	e.FixedHashes, e.Functions = s.needsFixedHashes(ctx, p, c), s.functionsWithBlobs(ctx, p, c)
	if p.GetApp() != "" {
		e.Module, e.App, e.AppOptions, e.AppPrefix = p.Module, p.App, p.AppOptions, p.AppPrefix
	}
	if p.GetManageSockets() {
		if e.Manifest, err = s.moduleManifest(ctx, p, c); err != nil {
			return messages.Environment{}, err
		}
	}
	if e.Language == messages.Go {
		err := s.prepareGo(ctx, c, p.GetBuild(), progress, &e)
		return e, err
	}
	if image := messages.PinnedImage(p.GetResolvedCommit()); image != "" {
		return e, s.contain(ctx, p, c, image, progress, &e)
	}
	code, err := s.languageOf(ctx, p, c.module)
	if err != nil {
		return messages.Environment{}, err
	}
	if err := code.prepare(ctx, p, c, progress, &e); err != nil {
		return messages.Environment{}, err
	}
	return e, nil
}

// checkBuild rejects a build command that would not run, and the settings that Go does not support.
func checkBuild(p *messages.Processor, m module) error {
	if m.language == messages.Go {
		return checkGoApp(p)
	}
	if p.GetBuild() == "" || m.language == messages.NodeJS || m.language == messages.Python && !p.GetUseContainer() {
		return nil
	}
	if m.language == messages.Python {
		return messages.Errorf(messages.Invalid, "read module", m.name, "--build is not supported for Python in a container").WithHint("generate the files in the image, and pass --build ''")
	}
	return messages.Errorf(messages.Invalid, "read module", m.name, "--build is only for Python, Node.js and Go").WithHint("to clear the build command, pass --build ''")
}
