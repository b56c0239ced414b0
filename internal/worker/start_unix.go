//go:build unix

package worker

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/elasticcode/flow/internal/worker/cgroups"
	"github.com/elasticcode/flow/internal/worker/isolation"
	"github.com/elasticcode/flow/internal/worker/proctree"
	"github.com/elasticcode/flow/internal/worker/protocol"
	"github.com/elasticcode/flow/internal/worker/watchdog"
	"github.com/elasticcode/flow/messages"
)

// start is Start without the launcher's own bookkeeping.
func (l *Launcher) start(ctx context.Context, env messages.Environment, debug *debugLink, events func(...Event)) (*Process, error) {
	p, err := l.newProcess(env, debug, events)
	if err == nil {
		err = p.start(ctx, debug.withWorkingFiles(env))
	}
	if err != nil {
		return nil, err
	}
	return p, nil
}

// newProcess returns a worker that has its directory, but has not started.
func (l *Launcher) newProcess(env messages.Environment, debug *debugLink, events func(...Event)) (*Process, error) {
	p := &Process{
		launcher: l, mark: proctree.NewMark(), limits: l.config.Limits, debug: debug,
		gone: make(chan struct{}), ended: make(chan struct{}), leave: func() {}, abandon: func() {},
	}
	p.Together, p.contained, p.language = env.Sharing != nil, env.Container != nil, env.Language
	p.Pooled = p.Together && env.Sharing.Processes > 0
	name := dirPrefix + p.mark.String()
	p.dir = filepath.Join(l.config.Dir, name)
	p.SetInputsDir(protocol.InputsDir(p.dir))
	if l.Forks(env) {
		p.forksDir = l.forksDir(env.Code)
		p.dir = filepath.Join(p.forksDir, name)
		p.SetInputsDir(filepath.Join(protocol.InputsDir(p.forksDir), name))
	}
	err := errors.Join(os.MkdirAll(p.dir, 0o700), os.MkdirAll(p.InputsDir(), 0o700))
	if err == nil {
		err = l.separate(p, env)
	}
	if err != nil {
		p.discard()
		return nil, startError(env, err)
	}
	if !p.contained {
		p.groups, p.oomKills = l.config.Groups, l.oom.Count()
	}
	p.events, p.echo = p.explain(events), l.newEcho(env)
	p.OnSaid = p.echo.running
	return p, nil
}

func (p *Process) start(ctx context.Context, env messages.Environment) error {
	report, err := p.spawn(ctx, env)
	if err != nil {
		p.discard()
		return startError(env, err)
	}
	p.log = p.launcher.config.Logger.With("pid", p.PID(), "module", env.Module)
	p.log.Debug("worker started", "commit", env.Commit)
	go p.run(func() { p.guard(report) })
	return nil
}

// discard removes what a worker that did not start has left. The caller holds the launcher's mu.
func (p *Process) discard() {
	_ = p.groups.Remove(cgroups.Name(p.mark)) // the error of the start says more
	p.leave()
	os.Remove(p.InputsDir())
	os.RemoveAll(p.dir)
	removeIfUnused(p.forksDir)
	p.launcher.removals.add(watchdog.RecordOf(p.dir), p.launcher.config.Logger)
}

func startError(env messages.Environment, err error) error {
	return messages.Errorf(messages.Unavailable, "start worker", env.Module, "%v", err)
}

// pipes are a worker's connections: the node's ends and the watchdog's.
type pipes struct {
	requests, answers, printed    *os.File // the node's
	requestsR, answersW, printedW *os.File // the watchdog's
	control, controlW             *os.File
	live, turn                    *os.File // both have them
}

func (s *pipes) open() (err error) {
	if s.requestsR, s.requests, err = os.Pipe(); err != nil {
		return err
	}
	if s.answers, s.answersW, err = os.Pipe(); err != nil {
		return err
	}
	if s.printed, s.printedW, err = os.Pipe(); err != nil {
		return err
	}
	if s.live, err = newLive(); err != nil {
		return err
	}
	if s.turn, err = newTurn(); err != nil {
		return err
	}
	fds, err := socketPair()
	if err != nil {
		return err
	}
	s.control, s.controlW = os.NewFile(uintptr(fds[0]), "control"), os.NewFile(uintptr(fds[1]), "control")
	return nil
}

func (s *pipes) closeWatchdogs() { closeAll(s.requestsR, s.answersW, s.printedW, s.controlW) }

func (s *pipes) closeNodes() { closeAll(s.requests, s.answers, s.printed, s.control, s.live, s.turn) }

func closeAll(files ...*os.File) {
	for _, f := range files {
		if f != nil {
			f.Close()
		}
	}
}

// spawn starts the watchdog, which starts the interpreter, and tells the
// interpreter what to import. It gives the stream that the watchdog's report
// will come on.
func (p *Process) spawn(ctx context.Context, env messages.Environment) (report *bufio.Reader, err error) {
	var s pipes
	defer func() {
		if s.closeWatchdogs(); err != nil {
			s.closeNodes()
		}
		if err != nil && p.control != nil {
			p.control.Close()
		}
	}()
	if env.Variables, err = p.open(env, &s); err != nil {
		return nil, err
	}
	if err := p.startWatchdog(env, &s); err != nil {
		return nil, err
	}
	if report, err = p.awaitWatchdog(ctx, env, &s); err != nil {
		return nil, err
	}
	if err = p.connect(env, &s, false); err != nil {
		p.endFailedStart()
	}
	return report, err
}

// open creates the worker's pipes, secret files and cgroup. It returns the worker's variables.
func (p *Process) open(env messages.Environment, s *pipes) (variables map[string]string, err error) {
	if err := s.open(); err != nil {
		return nil, err
	}
	conn, err := net.FileConn(s.control)
	if err != nil {
		return nil, err
	}
	s.control.Close()
	p.control = conn.(*net.UnixConn)
	if variables, err = p.writeSecrets(env); err != nil {
		return nil, fmt.Errorf("cannot write the worker's secret files: %w", err)
	}
	if err := p.groups.Make(cgroups.Name(p.mark)); err != nil {
		return nil, fmt.Errorf("cannot create the worker's cgroup: %w", err)
	}
	return variables, nil
}

func (p *Process) startWatchdog(env messages.Environment, s *pipes) (err error) {
	if p.watchdog, err = p.command(env, s); err != nil {
		return err
	}
	if err := p.watchdog.Start(); err != nil {
		return err
	}
	p.parent.Store(p.watchdog.Process)
	return nil
}

// awaitWatchdog waits until the worker has a process, and sets its limits. It returns the stream of the
// watchdog's report.
func (p *Process) awaitWatchdog(ctx context.Context, env messages.Environment, s *pipes) (*bufio.Reader, error) {
	s.closeWatchdogs()
	report, err := p.started(ctx)
	if err == nil {
		err = p.groups.Bound(cgroups.Name(p.mark))
	}
	if err != nil {
		p.endFailedStart()
		return nil, err
	}
	if env.Closed {
		isolation.Harden(p.PID())
	}
	return report, nil
}

// endFailedStart kills the processes of a worker that failed to start.
func (p *Process) endFailedStart() {
	p.control.Close()
	p.killWatchdog()
	p.reapWatchdog()
	proctree.EndMarked([]proctree.Mark{p.mark}, p.PID())
}

func (p *Process) command(env messages.Environment, s *pipes) (cmd *exec.Cmd, err error) {
	path := p.launcher.config.Watchdog
	// Its own name keeps it alive when someone ends all processes called node.
	args := append([]string{watchdog.ProcessName}, path[1:]...)
	argv := append([]string{env.Interpreter}, p.launcher.runs(env)...)
	variables := environment(inherited(os.Environ(), p.launcher.config.Inherit, env.Apart), env.Interpreter, p.mark)
	if external := p.launcher.config.External; external != nil {
		argv, variables = append(argv, external.Arguments...), externalEnvironment(env, p.mark)
	}
	if api := p.launcher.config.API; api != "" {
		variables = append(variables, "FLOW_API="+api)
	}
	if env.FixedHashes {
		variables = append(variables, protocol.FixedHashes)
	}
	deferred := p.launcher.deferredVariables(env)
	if variables = append(variables, deferred...); p.apart == nil {
		variables = append(variables, watchdog.DirectVariable+"=1")
	}
	turn := s.turn
	if p.isTemplate() {
		turn, variables = p.orders, append(variables, watchdog.TemplateVariable+"=1")
	}
	groupPaths := p.groups.Paths(cgroups.Name(p.mark))
	if groupPaths != "" {
		variables = append(variables, watchdog.GroupsVariable+"="+groupPaths)
	}
	if groupPaths != "" && p.apart != nil { // the program that becomes the interpreter has more threads than that may have
		p.apart.Groups, variables = groupPaths, append(variables, watchdog.EntersVariable+"=1")
	}
	switch {
	case p.contained:
		if argv, err = p.contain(env, argv); err != nil {
			return nil, err
		}
		variables = environment(os.Environ(), env.Container.Engine, p.mark) // the engine's; the image brings those of functions
		variables = append(variables, deferred...)
	case p.apart != nil && p.apart.Space:
		argv = isolation.Wrap(p.launcher.config.Space.Self, *p.apart, argv)
		if !p.apart.Root {
			variables = append(variables, watchdog.SpaceVariable+"=1")
		}
	case p.apart != nil:
		argv, variables = p.launcher.config.Users.Wrap(*p.apart, argv), isolation.AtHome(variables, p.dir)
	}
	return &exec.Cmd{
		Path: path[0], Args: append(append(args, p.mark.String()), argv...), Env: variables, Dir: p.dir,
		Stdout: s.printedW, Stderr: s.printedW,
		ExtraFiles:  []*os.File{s.requestsR, s.answersW, s.live, turn, s.controlW},
		SysProcAttr: &syscall.SysProcAttr{Setpgid: true},
	}, nil
}

// inherited gives the variables of an environment that a rule lets through.
func inherited(own []string, rule func(name string, apart bool) bool, apart bool) []string {
	if rule == nil {
		return own
	}
	return slices.DeleteFunc(slices.Clone(own), func(v string) bool {
		name, _, _ := strings.Cut(v, "=")
		return !rule(name, apart)
	})
}

// environment is the node's own without what is the node's alone: its
// settings, which may hold a key, and what would lead Python or Node.js elsewhere.
func environment(own []string, interpreter string, m proctree.Mark) []string {
	var env []string
	path := ""
	for _, v := range own {
		name, value, _ := strings.Cut(v, "=")
		switch {
		case strings.HasPrefix(name, "FLOW_"), RedirectsInterpreter(name):
		case name == "PATH":
			path = string(os.PathListSeparator) + value
		default:
			env = append(env, v)
		}
	}
	return append(env, "PATH="+filepath.Dir(interpreter)+path, proctree.MarkVariable+"="+m.String())
}

// started waits for the watchdog to tell the interpreter's process id.
func (p *Process) started(ctx context.Context) (*bufio.Reader, error) {
	conn := p.control
	stop := context.AfterFunc(ctx, func() { _ = conn.SetReadDeadline(time.Unix(1, 0)) })
	report := bufio.NewReader(conn)
	line, err := report.ReadString('\n')
	if !stop() || ctx.Err() != nil { // after this, the deadline cannot interrupt the wait for the final report
		err = context.Cause(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("the worker's watchdog process did not start: %w", err)
	}
	word, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
	if word != watchdog.ReportStarted {
		return nil, errors.New(rest)
	}
	pid, err := strconv.Atoi(rest)
	if err == nil && p.admit != nil {
		err = p.admit(pid)
	}
	if err == nil {
		p.pid.Store(int64(pid))
	}
	return report, err
}

// connect sets up the node's ends and sends the first frame. If held is set, no frame is written until
// the pipe is released.
func (p *Process) connect(env messages.Environment, s *pipes, held bool) (err error) {
	if p.pipe, err = newRequests(s.requests, held); err != nil {
		return err
	}
	if p.printed, err = newPrinted(s.printed, p.limits.Log, p.Idle, p.echo); err != nil {
		return err
	}
	p.answers, p.live, p.turn = s.answers, live{s.live}, s.turn
	p.Requests, p.Notify, p.Marks, p.Completes = p.pipe.calls, p.pipe.frame, p.live, p.addPrinted
	p.ResizePipe, p.KillWorker = p.resizeAnswers, p.Kill
	p.Deadlines = env.Language == messages.Go
	p.FewMarks = env.Language == messages.NodeJS && !p.Pooled
	return p.pipe.hello(p.greets(env))
}

// runs gives the interpreter's arguments.
func (l *Launcher) runs(env messages.Environment) []string {
	if env.Language == messages.Go && l.config.Relay != "" {
		return slices.Concat(l.config.Watchdog[1:], []string{watchdog.RelayArg, l.config.Relay})
	}
	if env.Language == messages.Go {
		return nil
	}
	if env.Language == messages.Builtin {
		return []string{BuiltinCommand}
	}
	if env.Language == messages.NodeJS {
		return []string{filepath.Join(l.runner, "nodejs", "runner.cjs")}
	}
	if l.config.External != nil { // it has no home directory for a cache
		return []string{"-u", filepath.Join(l.runner, "runner.py")}
	}
	if cache := bytecodeCache(env); cache != "" {
		return []string{"-u", filepath.Join(l.runner, "bytecode.py"), cache, filepath.Join(l.runner, "runner.py")}
	}
	return []string{"-u", filepath.Join(l.runner, "runner.py")}
}

// devMarker is the file that flowcli dev adds to the root of its commits.
const devMarker = ".flow-dev"

// greets says what the worker is to import.
func (p *Process) greets(env messages.Environment) protocol.Hello {
	h := protocol.Hello{MaxLog: p.limits.Log - p.limits.Log/shareOfOthers, MaxResult: p.limits.Result, MaxTraceback: p.limits.Traceback,
		Together: p.Together, Pooled: p.Pooled, LogMarks: env.LogMarks, Restricted: env.Restricted, Blobs: p.InputsDir()}
	if env.Sharing != nil {
		h.Concurrency = env.Sharing.Calls
	}
	if startsEarly(env) {
		h.Dir, h.Packages = p.dir, env.Packages
	}
	if p.debug != nil {
		h.Debug = &p.debug.hello
	} else if _, err := os.Stat(filepath.Join(env.Dir, devMarker)); err == nil || runsInPlace(env) {
		h.Checked = true
	}
	if relay := p.launcher.config.Relay; relay != "" && slices.Contains(env.AppOptions, protocol.TestOption) {
		h.Relay, h.Checked = relay, true
	}
	h.Memory = p.launcher.config.Groups.Limits().Memory
	if p.launcher.config.External != nil {
		h.External, h.Root = true, env.Dir
	}
	if h = h.WithCode(env); p.isTemplate() {
		h.Template, h.Variables[proctree.MarkVariable] = true, p.mark.String()
	}
	if runsInPlace(env) {
		h.InPlace = &protocol.InPlaceHello{Root: env.Save.Root, Sources: env.Save.Sources, Bytecode: env.Save.Bytecode, Private: []string{env.Save.Checkout, p.launcher.config.Dir}}
		if p.debug == nil || p.debug.hello.Dir == "" { // a relative write must not reach the developer's files
			h.Root = filepath.Join(env.Save.Checkout, env.Root)
		}
	}
	return h
}
