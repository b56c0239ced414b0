//go:build unix

package watchdog

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/elasticcode/flow/internal/worker/cgroups"
	"github.com/elasticcode/flow/internal/worker/isolation"
	"github.com/elasticcode/flow/internal/worker/proctree"
)

// What node and watchdog say to each other over the lifeline, a line or a
// byte each. The watchdog's report is its last word: whoever has read it
// knows that no process is left.
const (
	ControlTerminate = 'T'
	ControlSignal    = 'S' // like ControlTerminate, but without the reminder
	ControlFence     = 'F' // followed by a deadline of 8 bytes
	ReportStarted    = "started"
	reportFailed     = "failed"
	reportFenced     = "was killed: its node could not reach the partition's leader within --lost-after"

	ProcessName = "flow-watchdog"

	// DirectVariable makes the watchdog apply deferred variables, because no EnterApart follows.
	DirectVariable = "FLOW_DIRECT"
)

const (
	// GroupsVariable passes a worker's groups to its watchdog. The worker does not inherit it.
	GroupsVariable = "FLOW_GROUPS"
	// EntersVariable signals to the watchdog that the program enters the groups itself. It is not inherited
	// either.
	EntersVariable = "FLOW_ENTERS"
	// SpaceVariable instructs a watchdog to start its program in new namespaces. The program does not
	// inherit it.
	SpaceVariable = "FLOW_SPACE"
	// TemplateVariable signals to the watchdog that its program is a template. It is not inherited.
	TemplateVariable = "FLOW_TEMPLATE"
)

// AdoptArg is the first argument of a forked worker's watchdog, instead of a mark.
const AdoptArg = "adopt"

// The watchdog also runs on both sides of a container.
const (
	ContainerArg = "container" // the outer process's first argument, instead of a mark
	InsideArg    = "inside"    // the inner process's first argument
)

// Descriptors that a watchdog inherits; the interpreter gets the first four under the same numbers.
const (
	FDRequests = 3
	FDAnswers  = 4
	FDLive     = 5
	FDTurn     = 6
	FDControl  = 7
)

// Main is the main function of a worker's watchdog, with the arguments
// after the subcommand: mark, interpreter and its arguments. It starts the
// interpreter and gives the exit code once no descendant of it is left: the
// interpreter's own end, the end of the lifeline, which is the node's end, and
// SIGTERM each end them all.
func Main(args []string) int {
	switch {
	case len(args) == 1 && args[0] == ContainerArg:
		return contain()
	case len(args) == 3 && args[0] == AdoptArg:
		return adopt(args[1:])
	case len(args) == 2 && args[0] == RelayArg:
		return relay(args[1])
	case len(args) > 1 && args[0] == InsideArg:
		return inside(args[1:])
	}
	if len(args) < 2 {
		fmt.Fprintln(os.Stderr, "watchdog: this internal command must be started by a node, with a mark and a program")
		return 2
	}
	closeOnExec()
	control := os.NewFile(FDControl, "control")
	// A parent-death signal fires when the thread that forked ends, not the process.
	runtime.LockOSThread()
	groups := take(GroupsVariable)
	attr := programAttributes()
	if take(SpaceVariable) != "" {
		attr = isolation.OwnNamespaces(attr)
	}
	groupPaths := groups
	if take(EntersVariable) != "" {
		groupPaths = ""
	}
	pid, end, err := beginWatch(args[0], args[1:], attr, groupPaths)
	if err != nil {
		fmt.Fprintln(control, reportFailed, err)
		return 1
	}
	fmt.Fprintln(control, ReportStarted, pid)
	return supervise(pid, control, groups, func(pid int, none <-chan struct{}) {
		end(pid, none)
		removeOwnContainer()
	})
}

// An ender kills a program and the processes that it has started. none is closed when the watchdog has
// no children left.
type ender = func(pid int, none <-chan struct{})

// supervise watches a program, reports how it ended, and returns its exit code.
func supervise(pid int, control *os.File, groups string, end ender) int {
	status, fenced := watch(pid, control, groups, end)
	if fenced {
		fmt.Fprintln(control, reportFenced)
	} else {
		fmt.Fprintln(control, describe(status))
	}
	return status.ExitStatus()
}

// take gives a variable that is for this process alone.
func take(name string) string {
	value := os.Getenv(name)
	_ = os.Unsetenv(name) // fails for empty names only
	return value
}

// beginWatch makes this process the one that all descendants fall back to,
// marks it, which they inherit, and starts the program.
func beginWatch(text string, argv []string, attr *syscall.SysProcAttr, groups string) (int, ender, error) {
	nameWatchdog()
	m, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return 0, nil, fmt.Errorf("internal error: cannot parse the marker that identifies the worker's processes: %w", err)
	}
	end := proctree.EndDescendants
	if take(TemplateVariable) != "" {
		end = proctree.MarkTemplate(proctree.Mark(m))
	} else if err := proctree.BecomeSubreaper(); err != nil {
		return 0, nil, err
	} else {
		proctree.CarryMark(proctree.Mark(m))
	}
	direct := take(DirectVariable) != ""
	pid, dir, env := 0, "", os.Environ()
	if direct {
		dir, env = isolation.ProgramSettings()
	}
	err = cgroups.StartIn(groups, func() (err error) {
		pid, err = syscall.ForkExec(programPath(argv[0]), argv, &syscall.ProcAttr{
			Dir:   dir,
			Env:   env,
			Files: []uintptr{0, 1, 2, FDRequests, FDAnswers, FDLive, FDTurn},
			Sys:   attr,
		})
		return err
	})
	if err != nil {
		return 0, nil, fmt.Errorf("start %s: %w", argv[0], err)
	}
	// Only the interpreter may hold these: their end tells the node that it ended.
	unix.Close(FDRequests)
	unix.Close(FDAnswers)
	unix.Close(FDLive)
	unix.Close(FDTurn)
	return pid, end, nil
}

func nameWatchdog() {
	// Best effort: the name is for people, and against "end all called node".
	_ = os.WriteFile("/proc/self/comm", []byte(ProcessName), 0)
}

// remind is when the interpreter gets SIGTERM once more. Python notes a signal and handles it between two of its
// instructions: one that comes just before it begins to wait is not handled until the waiting is over
// (docs.python.org, signal, "Execution of Python signal handlers"). The runner ignores one too many.
const remind = 100 * time.Millisecond

// watch waits for a reason to end, ends all descendants, and tells how the program ended.
func watch(pid int, control *os.File, groups string, end ender) (status syscall.WaitStatus, fenced bool) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)
	lifeline, fence := make(chan struct{}), newFence()
	go func() {
		defer close(lifeline)
		var b [1]byte
		for {
			if n, err := control.Read(b[:]); n == 0 || err != nil {
				return
			}
			if b[0] == ControlFence && fence.read(control) != nil {
				return
			}
			if b[0] == ControlTerminate || b[0] == ControlSignal {
				_ = syscall.Kill(-pid, syscall.SIGTERM)
			}
			if b[0] == ControlTerminate {
				time.AfterFunc(remind, func() { _ = syscall.Kill(pid, syscall.SIGTERM) })
			}
		}
	}()
	ended := make(chan syscall.WaitStatus, 1)
	none := make(chan struct{})
	go reap(pid, ended, none)

	known := false
	select {
	case status = <-ended:
		known = true
	case <-lifeline:
	case <-signals:
	case <-fence.passed:
		fenced = true
	}
	cgroups.Seal(groups)
	end(pid, none)
	if !known {
		select {
		case status = <-ended:
		default: // it could not be killed
		}
	}
	return status, fenced
}

// reap waits for all children, adopted ones too, until there is none.
func reap(pid int, ended chan<- syscall.WaitStatus, none chan<- struct{}) {
	defer close(none)
	for {
		var status syscall.WaitStatus
		got, err := syscall.Wait4(-1, &status, 0, nil)
		if errors.Is(err, syscall.EINTR) {
			continue
		}
		if err != nil {
			return // ECHILD
		}
		if got == pid {
			ended <- status
		}
	}
}

// ReportKilled is the report of a program that got SIGKILL.
const ReportKilled = "killed by signal 9 (SIGKILL)"

func describe(status syscall.WaitStatus) string {
	if status.Signaled() {
		return fmt.Sprintf("killed by signal %d (%s)", status.Signal(), unix.SignalName(status.Signal()))
	}
	return fmt.Sprintf("exited with status %d", status.ExitStatus())
}
