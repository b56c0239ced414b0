//go:build unix

package worker

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"errors"
	"log/slog"
	"math"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/elasticcode/flow/internal/worker/cgroups"
	"github.com/elasticcode/flow/internal/worker/container"
	"github.com/elasticcode/flow/internal/worker/isolation"
	"github.com/elasticcode/flow/internal/worker/proctree"
	"github.com/elasticcode/flow/internal/worker/protocol"
	"github.com/elasticcode/flow/internal/worker/watchdog"
	"github.com/elasticcode/flow/messages"
)

// patience is how long a watchdog has to end its processes before it is killed
// itself and its processes are looked for by their mark.
const patience = 2 * time.Second

// patience is more where an engine has to remove a container.
func (p *Process) patience() time.Duration {
	if p.contained {
		return patience + container.RemovalLimit
	}
	return patience
}

// Process is a worker: an interpreter that has loaded one module, and its watchdog.
type Process struct {
	protocol.Dialogue
	launcher *Launcher
	log      *slog.Logger
	mark     proctree.Mark
	dir      string
	apart    *isolation.Apart // nil: it runs as the node does
	leave    func()           // gives up what it has of the node's users
	groups   *cgroups.Groups  // nil: nothing bounds it, but its engine if it runs in a container
	oomKills int64            // in the node's container, before the worker started
	watchdog *exec.Cmd        // nil if the worker was forked
	control  *net.UnixConn    // the lifeline: its end tells the watchdog to end everything
	pipe     *requests
	answers  *os.File
	printed  *printed
	echo     *echo
	live     live
	turn     *os.File // counts how often the worker may go on that has lent its CPU
	events   func(...Event)
	limits   Limits
	debug    *debugLink // nil outside a debug session

	// A worker that waits for its template has no processes yet.
	pid          atomic.Int64
	parent       atomic.Pointer[os.Process] // the watchdog
	abandon      func()                     // ends that wait
	admit        func(pid int) error        // accepts the process of a forked worker; nil for others
	forksDir     string                     // the parent of dir, if the worker's code may be forked
	failedImport *Exited                    // the template's exit, if that ended the wait

	// Only a template has these.
	orders       *os.File // its end of the socket, until it has started
	stopTemplate func()

	gone  chan struct{} // closed when no process of the worker is left
	ended chan struct{} // closed when Exited was told

	mu     sync.Mutex // guards logged and ending
	logged logged     // answered works, the latest
	ending []*time.Timer

	language  string
	contained bool        // it runs in a container
	overdue   atomic.Bool // the node killed the watchdog, because it took too long to end the processes
}

// PID is the interpreter's process id. It may be 0 until the worker is ready.
func (p *Process) PID() int { return int(p.pid.Load()) }

func (p *Process) isTemplate() bool { return p.orders != nil }

// Dir is the worker's own directory, its current one. It is removed when the worker is gone.
func (p *Process) Dir() string { return p.dir }

// Ended is closed when Exited was told.
func (p *Process) Ended() <-chan struct{} { return p.ended }

// Terminate asks the worker's process group to end (SIGTERM), and kills
// everything after the grace. It does not wait; Exited tells the end.
func (p *Process) Terminate(grace time.Duration) {
	p.End("was stopped")
	p.abandon()
	request := byte(watchdog.ControlTerminate)
	if p.language == messages.Go || p.language == messages.NodeJS { // a second signal would end their cleanup
		request = watchdog.ControlSignal
	}
	_, _ = p.control.Write([]byte{request}) // a watchdog that is gone has nothing to end
	p.after(grace, p.Kill)
}

// Kill ends all processes of the worker at once. It does not wait; Exited tells the end.
func (p *Process) Kill() {
	p.End("was killed")
	p.abandon()
	_ = p.control.CloseWrite() // a watchdog that is gone has nothing to end
	p.after(p.patience(), func() {
		p.overdue.Store(true)
		p.killWatchdog()
	})
}

func (p *Process) killWatchdog() {
	if parent := p.parent.Load(); parent != nil {
		_ = parent.Kill() // it may have exited
	}
}

// reapWatchdog waits for the watchdog, unless it is the child of a template.
func (p *Process) reapWatchdog() {
	if parent := p.parent.Load(); parent != nil {
		_, _ = parent.Wait() // how it ended is in its report, or does not matter
	}
}

// shutDown stops a worker when the node exits. A shared process outlives its slots, so it has not had
// time for its cleanup yet.
func (p *Process) shutDown() {
	switch {
	case p.isTemplate():
		p.stopTemplate()
	case p.Together && p.Idle():
		p.Terminate(patience)
	default:
		p.Kill()
	}
}

// after runs f later, unless the processes are gone by then.
func (p *Process) after(d time.Duration, f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	select {
	case <-p.gone:
	default:
		p.ending = append(p.ending, time.AfterFunc(d, f))
	}
}

// run reads answers until there are no more, sees to it that nothing is left,
// and tells the end. It is the goroutine that all events come from. guard must call markGone.
func (p *Process) run(guard func()) {
	go guard()
	stopEcho := p.echo.follow(p)
	loaded, err := p.ReadEvents(p.answers, p.events)
	if err != nil {
		p.End("was terminated: it sent invalid data instead of a valid response: " + err.Error())
		p.Kill()
	}
	select {
	case <-p.gone: // it exited by itself, and the watchdog told how
	case <-time.After(p.patience() - time.Second):
		p.End("was terminated: it closed its response pipe")
		p.Kill()
		<-p.gone
	}
	p.End("")
	p.pipe.close()
	tail := p.printed.close()
	stopEcho()
	unfinished := p.Unfinished()
	log := p.unanswered()
	p.answers.Close()
	p.live.file.Close()
	p.turn.Close()
	p.control.Close()
	if !p.isTemplate() { // its forks may still need the files
		p.removeDir()
	}
	excess := p.groups.OOMMessage(cgroups.Name(p.mark))
	if p.contained {
		record := watchdog.RecordOf(p.dir)
		if record.OutOfMemory() {
			excess = p.launcher.config.Groups.Limits().MemoryExcess()
		}
		p.launcher.removals.add(record, p.launcher.config.Logger)
	}
	if p.failedImport != nil {
		tail, excess = p.failedImport.Tail, p.failedImport.Excess
	}
	if err := p.groups.Remove(cgroups.Name(p.mark)); err != nil {
		p.log.Warn("cannot remove a worker's cgroup", "error", err)
	}
	p.launcher.forget(p)
	p.log.Debug("worker exited", "reason", p.EndReason(), "excess", excess)
	p.events(Exited{Reason: p.exitReason(), Excess: excess, Tail: tail, Log: log, Loaded: loaded, Unfinished: unfinished})
	close(p.ended)
}

// exitReason adds the cause if the kernel killed the worker for lack of memory. That remains a crash,
// because the kernel may have chosen a worker that is within its own limits.
func (p *Process) exitReason() string {
	reason := p.EndReason()
	if p.contained || reason != watchdog.ReportKilled || p.groups.Limits().Memory > 0 {
		return reason
	}
	cause := p.launcher.oom.Explain(p.oomKills)
	if cause == "" {
		return reason
	}
	p.log.Warn("the kernel killed a worker", "event", "out_of_memory", "reason", cause)
	return reason + ", because " + cause
}

func (p *Process) removeDir() {
	err := removeAll(p.dir)
	if p.forksDir != "" {
		err = errors.Join(err, os.RemoveAll(p.InputsDir()))
		p.launcher.mu.Lock()
		defer p.launcher.mu.Unlock()
		removeIfUnused(p.forksDir)
	}
	if err != nil {
		p.log.Warn("cannot remove a worker's files", "error", err)
	}
}

// guard waits for the watchdog. One that ends without its report was killed:
// then the worker's processes are found by their mark and ended here.
func (p *Process) guard(report *bufio.Reader) {
	line, _ := report.ReadString('\n')
	// The reason comes first: what follows may take longer than run waits for one.
	p.End(cmp.Or(strings.TrimSuffix(line, "\n"), "was terminated: its watchdog died"))
	p.reapWatchdog()
	if line == "" {
		if p.overdue.Load() { // this is normal on a busy machine
			p.log.Debug("killed a worker's watchdog that was slow to exit")
		} else {
			p.log.Warn("a worker's watchdog died")
		}
	}
	if line == "" || p.isTemplate() { // a template's watchdog leaves its orphans to the node
		if left := proctree.EndMarked([]proctree.Mark{p.mark}, p.PID()); left > 0 {
			p.log.Error("cannot kill a worker's processes", "processes", left)
		}
	}
	p.markGone()
}

func (p *Process) markGone() {
	p.mu.Lock()
	defer p.mu.Unlock()
	close(p.gone)
	for _, t := range p.ending {
		t.Stop()
	}
}

// Fence has the watchdog kill the worker at the deadline, even if this process is frozen by then. It
// replaces the previous deadline, and the zero time removes it. It does not block: if the watchdog
// does not accept the deadline, the worker is killed.
func (p *Process) Fence(deadline time.Time) {
	at := time.Duration(math.MaxInt64)
	if !deadline.IsZero() {
		at = watchdog.BootTime() // read first, so that a pause between the readings makes the deadline earlier
		at += max(time.Until(deadline), 0)
	}
	message, written := binary.BigEndian.AppendUint64([]byte{watchdog.ControlFence}, uint64(at)), 0
	if conn, err := p.control.SyscallConn(); err == nil {
		_ = conn.Write(func(fd uintptr) bool { // written shows any failure
			written, _ = unix.SendmsgN(int(fd), message, nil, nil, unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL)
			return true
		})
	}
	if written != len(message) {
		p.Kill()
	}
}
