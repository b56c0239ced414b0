package worker

import (
	"context"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/worker/cgroups"
	"github.com/elasticcode/flow/internal/worker/isolation"
	"github.com/elasticcode/flow/internal/worker/proctree"
	"github.com/elasticcode/flow/internal/worker/protocol"
	"github.com/elasticcode/flow/internal/worker/watchdog"
	"github.com/elasticcode/flow/messages"
	sdk "github.com/elasticcode/flow/sdk/python"
	"github.com/elasticcode/flow/sdk/typescript"
)

// runners are the programs that interpreters run, one for each language, and what they are made of.
//
//go:embed python/*.py python/flow_runner/*.py nodejs/*.cjs
var runners embed.FS

// Limits bound what one call may give back. A zero field has its default.
type Limits struct {
	Result    int // bytes of a result's JSON text; default messages.MaxValue; all that it gives back together has no more
	Log       int // bytes kept of what a call prints; default messages.MaxLog
	Traceback int // bytes kept of a traceback; default messages.MaxTraceback
}

// Config says how workers are started.
type Config struct {
	Watchdog []string // argv that leads to Watchdog: the node binary and "watchdog"
	Dir      string   // workers' directories are made in it; it belongs to this launcher alone
	Node     string   // the node's name, for the labels of containers
	Logger   *slog.Logger
	Limits   Limits
	// Inherit says which variables of the node's environment functions get, which may run apart; nil: all but the node's
	// own settings.
	Inherit func(name string, apart bool) bool
	API     string           // of the node: what functions call themselves runs in its network; empty: they look for a node on this machine
	Users   *isolation.Users // keep workers apart that are to be (messages.Environment.Apart); nil: none is
	Space   *isolation.Space // hides the node's files from all others; nil: nothing does
	Groups  *cgroups.Groups  // bound what workers take; nil: nothing does
	Relay   string           // the Unix socket of a test process that runs all Go workers; empty on other nodes

	External *External // nil on other nodes
}

// Launcher starts workers and ends them.
type Launcher struct {
	config Config
	runner string // directory of the runners' files
	oom    cgroups.OOMKills

	mu       sync.Mutex
	closed   bool
	shutdown time.Time // when the node interrupts running calls; zero until it is stopping
	running  map[*Process]struct{}

	templates templates
	builds    builds
	removals  removals

	poolsMu sync.Mutex        // guards the remaining fields; mu is held while a process starts, which Join must not wait for
	loops   map[string]*loops // by the code that they run
	noJoins bool              // it is closed
}

// New makes a launcher. Processes that an earlier run left in Dir are ended,
// and their directories removed.
func New(config Config) (*Launcher, error) {
	if len(config.Watchdog) == 0 || config.Dir == "" {
		return nil, fmt.Errorf("internal error: cannot start workers: the watchdog program or the working directory is not set")
	}
	if config.Logger == nil {
		config.Logger = slog.New(slog.DiscardHandler)
	}
	config.Limits.Result = orDefault(config.Limits.Result, messages.MaxValue)
	config.Limits.Log = orDefault(config.Limits.Log, messages.MaxLog)
	config.Limits.Traceback = orDefault(config.Limits.Traceback, messages.MaxTraceback)
	dir, err := filepath.Abs(config.Dir)
	if err != nil {
		return nil, fmt.Errorf("cannot create worker launcher: %w", err)
	}
	config.Dir = dir
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("cannot create worker launcher: %w", err)
	}
	l := &Launcher{config: config, running: map[*Process]struct{}{}, loops: map[string]*loops{}}
	l.oom.Container = cgroups.OwnContainer()
	if err := l.endEarlierRun(); err != nil {
		return nil, err
	}
	return l, l.writeRunner()
}

func orDefault(n, otherwise int) int {
	if n == 0 {
		return otherwise
	}
	return n
}

// writeRunner puts the runners where interpreters can read it, in a directory whose
// name changes with its content.
func (l *Launcher) writeRunner() error {
	sum := sha256.New()
	files := map[string][]byte{}
	err := fs.WalkDir(runners, ".", func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		text, err := runners.ReadFile(path)
		files[strings.TrimPrefix(path, "python/")] = text
		fmt.Fprintf(sum, "%s %d\n%s", path, len(text), text)
		return err
	})
	if err == nil {
		err = addSDK(files, sum, sdk.Package, "packages/")
	}
	if err == nil {
		err = addSDK(files, sum, typescript.Package, "node_modules/")
	}
	if err != nil {
		return fmt.Errorf("cannot read the worker's runner script: %w", err)
	}
	dir := filepath.Join(l.config.Dir, "runner-"+hex.EncodeToString(sum.Sum(nil)[:6]))
	for name, text := range files {
		if err := writeFile(filepath.Join(dir, name), text); err != nil {
			return fmt.Errorf("cannot write the worker's runner script: %w", err)
		}
	}
	l.runner = dir
	return nil
}

// addSDK adds the package elasticcode, so that functions can answer with a workflow without
// asking for it. One that a repository asks for itself goes before it.
func addSDK(files map[string][]byte, sum io.Writer, source embed.FS, folder string) error {
	return fs.WalkDir(source, ".", func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		text, err := source.ReadFile(path)
		files[folder+path] = text
		fmt.Fprintf(sum, "%s %d\n%s", path, len(text), text)
		return err
	})
}

// writeFile writes a file that does not have its content yet. The write need not be atomic, because
// no worker is running, and the next start repairs an incomplete file.
func writeFile(path string, text []byte) error {
	if have, err := os.ReadFile(path); err == nil && string(have) == string(text) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return os.WriteFile(path, text, 0o600)
}

const dirPrefix = "worker-"

// endEarlierRun ends what a run of the node left that could not clean up.
func (l *Launcher) endEarlierRun() error {
	entries, err := os.ReadDir(l.config.Dir)
	if err != nil {
		return fmt.Errorf("cannot find leftover workers from before the node restarted: %w", err)
	}
	var marks []proctree.Mark
	var dirs []string
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), watchdog.RecordSuffix) {
			l.removals.add(watchdog.Record(filepath.Join(l.config.Dir, e.Name())), l.config.Logger)
		}
		dir, workers := filepath.Join(l.config.Dir, e.Name()), []fs.DirEntry{e}
		hasForks := strings.HasPrefix(e.Name(), forksPrefix)
		if hasForks {
			workers, _ = os.ReadDir(dir) // its removal reports the error
		}
		found := marksOf(workers)
		if marks = append(marks, found...); hasForks || len(found) > 0 {
			dirs = append(dirs, dir)
		}
	}
	if len(dirs) == 0 {
		return nil
	}
	l.config.Logger.Info("stopping workers of a previous run", "workers", len(marks))
	if left := proctree.EndMarked(marks); left > 0 {
		return fmt.Errorf("cannot stop leftover workers from before the node restarted: %d processes could not be killed", left)
	}
	for _, m := range marks {
		_ = l.config.Groups.Remove(cgroups.Name(m)) // none may have been there
	}
	for _, dir := range dirs {
		if err := removeAll(dir); err != nil {
			return fmt.Errorf("cannot remove the files of a previous worker: %w", err)
		}
	}
	return nil
}

// removeAll removes a worker's inputs, and then its directory, which is the only record of them.
func removeAll(dir string) error {
	if err := os.RemoveAll(protocol.InputsDir(dir)); err != nil {
		return err
	}
	return os.RemoveAll(dir)
}

// marksOf returns the marks of the workers' directories in a list.
func marksOf(entries []fs.DirEntry) (marks []proctree.Mark) {
	for _, e := range entries {
		text, ok := strings.CutPrefix(e.Name(), dirPrefix)
		if n, err := strconv.ParseUint(text, 10, 64); ok && err == nil {
			marks = append(marks, proctree.Mark(n))
		}
	}
	return marks
}

// Start starts a worker. ctx bounds the start alone; the worker runs until it
// exits or is stopped. events is called from one goroutine and must not block
// for long; it is given some events at once, in order, in a slice that is not its
// to keep, and Exited exactly when Start gave no error.
func (l *Launcher) Start(ctx context.Context, env messages.Environment, events func(...Event)) (p *Process, err error) {
	if env.Save != nil {
		if env, err = l.currentCode(ctx, env); err != nil {
			return nil, err
		}
		events = reportLoadFailure(env.Save, events)
	}
	debug := joinDebugSession(ctx, env)
	if debug != nil {
		defer func() { debug.follow(p) }()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return nil, messages.Errorf(messages.Unavailable, "start worker", env.Module, "the node is stopping")
	}
	if l.Forks(env) {
		p, err = l.fork(env, events)
	} else {
		p, err = l.start(ctx, env, debug, events)
	}
	if err != nil {
		return nil, err
	}
	l.running[p] = struct{}{}
	if !l.shutdown.IsZero() {
		p.announceShutdown(l.shutdown)
	}
	return p, nil
}

// AnnounceShutdown tells all current and future workers that the node is stopping, and will interrupt
// their calls at the deadline. The deadline is in shared memory, so a function can read it without
// yielding to its runner.
func (l *Launcher) AnnounceShutdown(deadline time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.shutdown = deadline
	l.builds.cancel()
	for p := range l.running {
		p.announceShutdown(deadline)
	}
}

func (l *Launcher) forget(p *Process) {
	p.leave()
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.running, p)
}

// Close stops all workers and returns when no process of theirs is left.
func (l *Launcher) Close() error {
	l.builds.cancel()
	l.poolsMu.Lock()
	l.noJoins = true
	l.poolsMu.Unlock()
	l.mu.Lock()
	l.closed = true
	var running []*Process
	for p := range l.running {
		running = append(running, p)
	}
	l.mu.Unlock()
	for _, p := range running {
		p.shutDown()
	}
	for _, p := range running {
		<-p.Ended()
	}
	if err := l.removals.close(); err != nil {
		l.config.Logger.Warn("cannot remove a worker's container; the node's next start tries again", "error", err)
	}
	if err := l.config.Groups.Close(); err != nil { // the next run takes it again
		l.config.Logger.Warn("cannot remove the cgroup of builds", "error", err)
	}
	return nil
}
