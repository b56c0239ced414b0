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

	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

// start is Start without the launcher's own bookkeeping.
func (l *Launcher) start(ctx context.Context, env messages.Environment, debug *debugLink, events func(...Event)) (*Process, error) {
	p := &Process{
		launcher: l, mark: newMark(), limits: l.config.Limits, debug: debug,
		gone: make(chan struct{}), ended: make(chan struct{}), leave: func() {},
	}
	p.together, p.contained, p.language = env.Sharing != nil, env.Container != nil, env.Language
	p.pooled = p.together && env.Sharing.Processes > 0
	p.dir = filepath.Join(l.config.Dir, dirPrefix+p.mark.String())
	if err := os.Mkdir(p.dir, 0o700); err != nil {
		return nil, startError(env, err)
	}
	p.inputs = inputs{dir: inputsDir(p.dir), users: map[blob.Hash]int{}}
	err := os.Mkdir(p.inputs.dir, 0o700)
	if err == nil {
		err = l.separate(p, env)
	}
	if err != nil {
		p.leave()
		os.Remove(p.inputs.dir)
		os.RemoveAll(p.dir)
		return nil, startError(env, err)
	}
	if !p.contained {
		p.groups = l.config.Groups
	}
	p.events, p.echo = p.explain(events), l.newEcho(env)
	p.onSaid = p.echo.running
	report, err := p.spawn(ctx, debug.withWorkingFiles(env))
	if err != nil {
		_ = p.groups.remove(p.mark.group()) // the error of the start says more
		p.leave()
		os.Remove(p.inputs.dir)
		os.RemoveAll(p.dir)
		return nil, startError(env, err)
	}
	p.log = l.config.Logger.With("pid", p.pid, "module", env.Module)
	p.log.Debug("worker started", "commit", env.Commit)
	go p.run(report)
	return p, nil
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
	err = s.open()
	defer s.closeWatchdogs()
	defer func() {
		if err != nil {
			s.closeNodes()
		}
	}()
	if err != nil {
		return nil, err
	}
	if env.Variables, err = p.writeSecrets(env); err != nil {
		return nil, fmt.Errorf("cannot write the worker's secret files: %w", err)
	}
	if p.watchdog, err = p.command(env, &s); err != nil {
		return nil, err
	}
	if err := p.groups.make(p.mark.group()); err != nil {
		return nil, fmt.Errorf("cannot create the worker's cgroup: %w", err)
	}
	if err := p.watchdog.Start(); err != nil {
		return nil, err
	}
	s.closeWatchdogs()
	if report, err = p.started(ctx, &s); err == nil {
		err = p.groups.bound(p.mark.group())
	}
	if err == nil && env.Closed {
		harden(p.pid)
	}
	if err == nil {
		err = p.connect(env, &s)
	}
	if err != nil {
		_ = p.watchdog.Process.Kill() // it may have exited
		_ = p.watchdog.Wait()         // it was killed
		endMarked([]mark{p.mark}, p.pid)
	}
	return report, err
}

func (p *Process) command(env messages.Environment, s *pipes) (cmd *exec.Cmd, err error) {
	path := p.launcher.config.Watchdog
	// Its own name keeps it alive when someone ends all processes called node.
	args := append([]string{watchdogName}, path[1:]...)
	argv := append([]string{env.Interpreter}, p.launcher.runs(env)...)
	variables := environment(inherited(os.Environ(), p.launcher.config.Inherit, env.Apart), env.Interpreter, p.mark)
	if external := p.launcher.config.External; external != nil {
		argv, variables = append(argv, external.Arguments...), externalEnvironment(env, p.mark)
	}
	if api := p.launcher.config.API; api != "" {
		variables = append(variables, "FLOW_API="+api)
	}
	if env.FixedHashes {
		variables = append(variables, fixedHashes)
	}
	deferred := p.launcher.deferredVariables(env)
	if variables = append(variables, deferred...); p.apart == nil {
		variables = append(variables, directVariable+"=1")
	}
	groupPaths := p.groups.groupPaths(p.mark.group())
	if groupPaths != "" {
		variables = append(variables, groupsVariable+"="+groupPaths)
	}
	if groupPaths != "" && p.apart != nil { // the program that becomes the interpreter has more threads than that may have
		p.apart.Groups, variables = groupPaths, append(variables, entersVariable+"=1")
	}
	switch {
	case p.contained:
		if argv, err = p.contain(env, argv); err != nil {
			return nil, err
		}
		variables = environment(os.Environ(), env.Container.Engine, p.mark) // the engine's; the image brings those of functions
		variables = append(variables, deferred...)
	case p.apart != nil && p.apart.Space:
		argv = wrap(p.launcher.config.Space.Self, *p.apart, argv)
		if !p.apart.Root {
			variables = append(variables, spaceVariable+"=1")
		}
	case p.apart != nil:
		argv, variables = p.launcher.config.Users.Wrap(*p.apart, argv), AtHome(variables, p.dir)
	}
	return &exec.Cmd{
		Path: path[0], Args: append(append(args, p.mark.String()), argv...), Env: variables, Dir: p.dir,
		Stdout: s.printedW, Stderr: s.printedW,
		ExtraFiles:  []*os.File{s.requestsR, s.answersW, s.live, s.turn, s.controlW},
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
func environment(own []string, interpreter string, m mark) []string {
	var env []string
	path := ""
	for _, v := range own {
		name, value, _ := strings.Cut(v, "=")
		switch {
		case strings.HasPrefix(name, "FLOW_"), name == "PYTHONPATH", name == "PYTHONHOME", name == "PYTHONSTARTUP", name == "VIRTUAL_ENV",
			name == "NODE_OPTIONS", name == "NODE_PATH":
		case name == "PATH":
			path = string(os.PathListSeparator) + value
		default:
			env = append(env, v)
		}
	}
	return append(env, "PATH="+filepath.Dir(interpreter)+path, markVariable+"="+m.String())
}

// started waits for the watchdog to tell the interpreter's process id.
func (p *Process) started(ctx context.Context, s *pipes) (*bufio.Reader, error) {
	conn, err := net.FileConn(s.control)
	if err != nil {
		return nil, err
	}
	s.control.Close()
	p.control = conn.(*net.UnixConn)
	stop := context.AfterFunc(ctx, func() { _ = conn.SetReadDeadline(time.Unix(1, 0)) })
	report := bufio.NewReader(conn)
	line, err := report.ReadString('\n')
	if !stop() || ctx.Err() != nil { // after this, the deadline cannot interrupt the wait for the final report
		err = context.Cause(ctx)
	}
	if err != nil {
		conn.Close()
		return nil, fmt.Errorf("the worker's watchdog process did not start: %w", err)
	}
	word, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
	if word != reportStarted {
		conn.Close()
		return nil, errors.New(rest)
	}
	p.pid, err = strconv.Atoi(rest)
	return report, err
}

// connect sets up the node's ends and sends the first frame.
func (p *Process) connect(env messages.Environment, s *pipes) (err error) {
	if p.pipe, err = newRequests(s.requests); err != nil {
		return err
	}
	if p.printed, err = newPrinted(s.printed, p.limits.Log, p.idle, p.echo); err != nil {
		return err
	}
	p.answers, p.live, p.turn = s.answers, live{s.live}, s.turn
	p.requests, p.notify, p.marks, p.completes = p.pipe.calls, p.pipe.frame, p.live, p.addPrinted
	p.resizePipe, p.kill = p.resizeAnswers, p.Kill
	p.deadlines = env.Language == messages.Go
	p.fewMarks = env.Language == messages.NodeJS && !p.pooled
	return p.pipe.hello(p.greets(env))
}

// runs gives the interpreter's arguments.
func (l *Launcher) runs(env messages.Environment) []string {
	if env.Language == messages.Go && l.config.Relay != "" {
		return slices.Concat(l.config.Watchdog[1:], []string{relayArg, l.config.Relay})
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
func (p *Process) greets(env messages.Environment) hello {
	h := hello{MaxLog: p.limits.Log - p.limits.Log/shareOfOthers, MaxResult: p.limits.Result, MaxTraceback: p.limits.Traceback,
		Together: p.together, Pooled: p.pooled, LogMarks: env.LogMarks, Restricted: env.Restricted, Blobs: p.inputs.dir}
	if startsEarly(env) {
		h.Dir, h.Packages = p.dir, env.Packages
	}
	if p.debug != nil {
		h.Debug = &p.debug.hello
	} else if _, err := os.Stat(filepath.Join(env.Dir, devMarker)); err == nil {
		h.Checked = true
	}
	if relay := p.launcher.config.Relay; relay != "" && slices.Contains(env.AppOptions, TestOption) {
		h.Relay, h.Checked = relay, true
	}
	if p.groups != nil {
		h.Memory = p.groups.bounds.Memory
	}
	if p.launcher.config.External != nil {
		h.External, h.Root = true, env.Dir
	}
	return h.withCode(env)
}
