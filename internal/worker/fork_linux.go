//go:build !portable

package worker

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/elasticcode/flow/internal/worker/cgroups"
	"github.com/elasticcode/flow/internal/worker/proctree"
	"github.com/elasticcode/flow/internal/worker/watchdog"
	"github.com/elasticcode/flow/messages"
)

// forkTimeout is how long a template that has imported its app may take to fork a worker.
const forkTimeout = time.Minute

// An order asks a template for a worker. It comes with the worker's descriptors.
type order struct {
	Mark      proctree.Mark     `json:"mark"`
	Dir       string            `json:"dir"`
	Confine   bool              `json:"confine"`   // the worker may signal only its descendants
	Watchdog  []string          `json:"watchdog"`  // its arguments, without the last two
	Variables map[string]string `json:"variables"` // the watchdog's
}

// fork is start for a worker that comes from a template. It does not wait for the template's import, so
// the worker has no process at first. The caller holds mu.
func (l *Launcher) fork(env messages.Environment, events func(...Event)) (*Process, error) {
	p, err := l.newProcess(env, nil, events)
	if err != nil {
		return nil, err
	}
	f := &forking{Process: p, env: env, ownEnv: env}
	if err = f.prepare(); err != nil {
		err = startError(env, err)
	} else {
		f.template, err = l.joinTemplate(env)
	}
	if err != nil {
		f.discard()
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	p.abandon, p.leave = cancel, f.leaveTemplate
	p.log = l.config.Logger.With("module", env.Module)
	go f.run(ctx)
	return p, nil
}

// forking is a worker on its way from a template.
type forking struct {
	*Process
	env      messages.Environment // as the template needs it
	ownEnv   messages.Environment // with the paths of the worker's own secret files
	pipes    pipes
	template *forkTemplate // nil once the worker has left it
}

// prepare connects the node's side. Requests wait until the worker has a watchdog and limits.
func (f *forking) prepare() (err error) {
	if f.ownEnv.Variables, err = f.open(f.env, &f.pipes); err != nil {
		return err
	}
	return f.connect(f.ownEnv, &f.pipes, true)
}

func (f *forking) discard() {
	if f.pipe != nil {
		f.pipe.close()
	}
	if f.control != nil {
		f.control.Close()
	}
	f.pipes.closeWatchdogs()
	f.pipes.closeNodes()
	f.Process.discard()
}

func (f *forking) leaveTemplate() {
	if t := f.template; t != nil {
		f.template = nil
		f.launcher.leaveTemplate(t)
	}
}

func (f *forking) run(ctx context.Context) {
	report, err := f.launch(ctx)
	if errors.Is(err, errTemplateGone) {
		if err = f.replaceTemplate(); err == nil {
			report, err = f.launch(ctx)
		}
	}
	f.pipes.closeWatchdogs()
	if err != nil {
		f.End(err.Error())
		f.Process.run(f.markGone)
		return
	}
	f.log = f.log.With("pid", f.PID())
	f.log.Debug("worker started", "commit", f.env.Commit, "forked", f.watchdog == nil)
	f.pipe.release()
	f.Process.run(func() { f.guard(report) })
}

func (f *forking) replaceTemplate() (err error) {
	gone, l := f.template.process, f.launcher
	gone.Kill()
	<-gone.Ended()
	f.leaveTemplate()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return errTemplateGone
	}
	f.template, err = l.joinTemplate(f.env)
	return err
}

// launch waits for the template. It then has the worker forked, or starts it if forks are unsafe.
func (f *forking) launch(ctx context.Context) (*bufio.Reader, error) {
	t := f.template
	select {
	case <-t.loaded:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	switch {
	case t.failure != nil:
		f.failedImport = t.failure
		return nil, errors.New(t.failure.Reason)
	case t.hazard != "":
		f.launcher.mu.Lock() // as for every other start of a watchdog
		err := f.startWatchdog(f.ownEnv, &f.pipes)
		f.launcher.mu.Unlock()
		if err != nil {
			return nil, err
		}
		return f.awaitWatchdog(ctx, f.ownEnv, &f.pipes)
	}
	if err := f.sendOrder(); err != nil {
		return nil, err
	}
	f.admit = f.admitFork
	limited, cancel := context.WithTimeout(ctx, forkTimeout)
	defer cancel()
	report, err := f.awaitWatchdog(limited, f.ownEnv, &f.pipes)
	if errors.Is(err, context.DeadlineExceeded) {
		t.process.Kill()
		err = fmt.Errorf("the app's template did not fork a worker within %v", forkTimeout)
	}
	return report, err
}

// admitFork finds a forked worker's watchdog, and moves the worker into its cgroup. The process ID has
// passed through the app's code, so the node first checks that the process comes from the template.
func (f *forking) admitFork(pid int) error {
	watcher, _ := proctree.ParentOf(pid)
	if parent, _ := proctree.ParentOf(watcher); parent != f.template.process.PID() {
		return errors.New("cannot fork a worker: the worker or the app's template has exited")
	}
	parent, _ := os.FindProcess(watcher) // never fails on Unix
	f.parent.Store(parent)
	if err := f.groups.Enter(cgroups.Name(f.mark), pid); err != nil {
		return fmt.Errorf("cannot move the worker into its cgroup: %w", err)
	}
	return nil
}

func (f *forking) sendOrder() error {
	command := f.launcher.config.Watchdog
	// The template cannot find the program by its path, which may be isolation.ProcSelf.
	program, err := unix.Open(command[0], unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		return &os.PathError{Op: "open", Path: command[0], Err: err}
	}
	defer unix.Close(program)
	text, err := json.Marshal(order{
		Mark: f.mark, Dir: f.dir, Confine: f.apart != nil && !f.apart.Root, Watchdog: append(append([]string{watchdog.ProcessName}, command[1:]...), watchdog.AdoptArg),
		Variables: map[string]string{proctree.MarkVariable: f.mark.String(), watchdog.GroupsVariable: f.groups.Paths(cgroups.Name(f.mark))},
	})
	if err != nil {
		return err
	}
	var fds []int
	for _, file := range []*os.File{f.pipes.printedW, f.pipes.requestsR, f.pipes.answersW, f.pipes.live, f.pipes.turn, f.pipes.controlW} {
		fds = append(fds, int(file.Fd()))
	}
	orders := f.template.orders
	_ = orders.SetWriteDeadline(time.Now().Add(forkTimeout)) // it fails only if the write does
	if _, _, err := orders.WriteMsgUnix(text, unix.UnixRights(append(fds, program)...), nil); err != nil {
		return errTemplateGone
	}
	return nil
}
