//go:build unix

package worker

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/elasticcode/flow/messages"
)

// idleTimeout is how long an idle shared process is kept.
const idleTimeout = 2 * time.Second

// loops is a pool of processes that run the same code's calls concurrently, each in an event loop.
// Callers get a Lane, which sends one call at a time to a loop with free capacity.
type loops struct {
	launcher *Launcher
	env      messages.Environment // in a sole pool, mu guards it
	sole     bool

	mu       sync.Mutex // guards the remaining fields, the loops and the lanes
	all      []*loop
	lanes    []*Lane
	waiting  []*Lane                  // lanes with a call for a loop, oldest first
	apart    map[string]bool          // functions that are not coroutines, and would block a loop
	suspects map[messages.CallID]bool // calls that shared a process when it died
	sends    uint64
	paused   bool   // starting processes is paused
	gone     bool   // removed from the launcher
	alive    int    // processes that have not exited
	manifest string // of the latest process, on an external node
}

// loop is one process of the pool.
type loop struct {
	*Process  // nil while it is being started
	of        *loops
	runs      map[running]*Lane
	ready     bool
	blocker   *Lane // its call blocks the others
	draining  bool  // it accepts no more calls
	stale     bool  // in a sole pool, it is replaced as soon as it is idle
	calls     int64 // calls sent
	ended     int64 // calls completed
	killedFor *Lane // the lane whose stuck call got the process killed
}

// running identifies a call in a loop.
type running struct {
	call    messages.CallID
	attempt uint32
}

var coroutine = regexp.MustCompile(`(?m)^\s*async\s+def\s`)

// Shares reports whether an environment's calls may run concurrently in one process.
func Shares(env messages.Environment) bool {
	if env.Sharing == nil || env.Sharing.Calls < 2 {
		return false
	}
	if env.Language != messages.Python || env.Shell != "" {
		return env.Language == messages.Go
	}
	for _, o := range env.Overrides {
		if coroutine.MatchString(o.GetCode()) {
			return true
		}
	}
	if env.ModulePath == "" {
		return true // only Python can locate the module
	}
	text, err := os.ReadFile(filepath.Join(env.Dir, env.ModulePath))
	return err == nil && coroutine.Match(text)
}

// Join returns a worker that shares a process with other workers for the same code.
func (l *Launcher) Join(env messages.Environment, events func(...Event)) (*Lane, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return nil, messages.Errorf(messages.Unavailable, "start worker", env.Module, "the node is stopping")
	}
	key := env.Sharing.Code
	if l.isSole(env) {
		key = ""
	}
	o := l.loops[key]
	if o == nil {
		o = &loops{launcher: l, env: env, sole: l.isSole(env), apart: map[string]bool{}, suspects: map[messages.CallID]bool{}}
		l.loops[key] = o
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.sole {
		o.reconfigure(env)
	}
	lane := &Lane{loops: o, events: events}
	o.lanes = append(o.lanes, lane)
	o.serve()
	return lane, nil
}

// serve dispatches waiting calls to loops, and starts more loops if needed.
func (o *loops) serve() {
	for _, l := range o.lanes {
		if !l.ready && o.isReady() {
			l.ready = true
			l.emit(Ready{Manifest: o.manifest})
		}
	}
	for len(o.waiting) > 0 {
		at := slices.IndexFunc(o.all, func(p *loop) bool { return p.takes() && p.hasRoom(o.waiting[0]) })
		if at < 0 {
			break
		}
		next := o.waiting[0]
		o.waiting = o.waiting[1:]
		o.all[at].run(next)
	}
	room := 0
	for _, p := range o.all {
		if !p.ready {
			room += o.env.Sharing.Calls
		}
	}
	if !o.paused && !(o.sole && o.alive > 0) && (len(o.waiting) > room || len(o.lanes) > 0 && len(o.all) == 0) {
		o.start()
	}
}

func (o *loops) isReady() bool {
	return slices.ContainsFunc(o.all, func(p *loop) bool { return p.ready })
}

func (p *loop) takes() bool { return p.ready && p.blocker == nil && !p.draining }

// start starts a process in the background, so that the holder of mu does not wait.
func (o *loops) start() {
	p := &loop{of: o, runs: map[running]*Lane{}}
	o.all = append(o.all, p)
	o.alive++
	env := o.env
	go func() {
		started := make(chan struct{})
		process, err := o.launcher.Start(context.Background(), env, func(some ...Event) {
			<-started
			p.handleEvents(some)
		})
		o.mu.Lock()
		defer o.mu.Unlock()
		if err != nil {
			p.exited(Exited{Reason: err.Error()})
			o.serve()
			return
		}
		p.Process = process
		close(started)
		if o.gone {
			p.close()
		}
	}()
}

// run sends a lane's first call to the loop.
func (p *loop) run(l *Lane) {
	w := l.queue[0]
	p.of.sends++
	l.on, l.begun, l.lends, l.sent, l.said = p, false, false, p.of.sends, callOutput{}
	p.runs[running{w.Call, w.Attempt}] = l
	p.calls++
	most := p.of.env.Sharing.MaxCalls
	if worn := most > 0 && p.calls >= most; p.of.sole {
		p.stale = p.stale || worn
	} else {
		p.draining = worn
	}
	if err := p.Send(w); err != nil { // it has just exited, and Exited follows
		p.draining = true
	}
}

// handleEvents handles the process's events.
func (p *loop) handleEvents(some []Event) {
	o := p.of
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, e := range some {
		switch e := e.(type) {
		case Ready:
			if p.ready = true; o.launcher.config.External != nil {
				o.manifest = e.Manifest
			}
		case Begun:
			p.runs[running{e.Call, e.Attempt}].begins(e)
		case *Done:
			p.ended++
			e.Process, e.Number = p.PID(), p.ended
			p.release(running{e.Call, e.Attempt}).done(e)
		case Append:
			p.runs[running{e.Call, e.Attempt}].emit(e)
		case SharedOutput:
			for _, l := range p.runs { // any lane can report it
				l.emit(e)
				break
			}
		case alone:
			l := p.release(running{e.of.call, e.of.attempt})
			o.apart[l.queue[0].Function] = true
			l.proceed()
		case said:
			p.runs[running{e.of.call, e.of.attempt}].said.add(e)
		case waits:
			p.markWaiting(p.runs[running{e.of.call, e.of.attempt}], e.blocks)
		case goes:
			l := p.runs[running{e.of.call, e.of.attempt}]
			p.unblock(l)
			l.lends = false
			l.emit(Wants{})
		case Exited:
			p.exited(e)
		}
	}
	p.stopIfIdle()
	o.serve()
}

// markWaiting records that a call is waiting for another. It is called again when the wait starts or
// stops blocking the loop.
func (p *loop) markWaiting(l *Lane, blocks bool) {
	if p.unblock(l); blocks {
		p.blocker = l
		p.recallPending()
	}
	if !l.lends {
		l.lends = true
		l.emit(Lends{})
	}
}

// unblock records that a lane's call has stopped blocking the loop. Another call may still block it.
func (p *loop) unblock(l *Lane) {
	if p.blocker == l {
		p.blocker = nil
	}
}

// release releases the lane whose call has completed or will not start here.
func (p *loop) release(r running) *Lane {
	l := p.runs[r]
	delete(p.runs, r)
	p.unblock(l)
	l.on = nil
	return l
}

// recallPending recalls calls that have not started, since they would wait a long time.
func (p *loop) recallPending() {
	var late []*Lane
	for _, l := range p.runs {
		if !l.begun {
			late = append(late, l)
		}
	}
	slices.SortFunc(late, func(a, b *Lane) int { return int(a.sent) - int(b.sent) })
	n := min(p.Recall(), len(late))
	late = late[len(late)-n:]
	for _, l := range late {
		p.release(running{l.queue[0].Call, l.queue[0].Attempt})
	}
	p.of.waiting = append(late, p.of.waiting...)
}

// stopIfIdle stops an idle process: immediately if it accepts no more calls, or later if the others
// suffice.
func (p *loop) stopIfIdle() {
	if len(p.runs) > 0 || !p.ready {
		return
	}
	if p.draining || p.stale {
		p.close()
		return
	}
	if calls := p.calls; len(p.of.all) > 1 {
		time.AfterFunc(idleTimeout, func() {
			p.of.mu.Lock()
			defer p.of.mu.Unlock()
			if p.calls == calls && len(p.runs) == 0 && len(p.of.all) > 1 {
				p.close()
			}
		})
	}
}

func (p *loop) close() {
	p.leave()
	p.Terminate(patience)
}

func (p *loop) leave() {
	p.draining, p.ready = true, false
	p.of.all = slices.DeleteFunc(p.of.all, func(other *loop) bool { return other == p })
}

// exited handles the calls of a process that has exited. If several were running, the culprit is
// unknown. None is blamed, and each gets its own process on its next attempt.
func (p *loop) exited(e Exited) {
	o, loaded := p.of, p.ready || p.draining
	unused := p.ready && p.calls == 0 // if it also was not stopped, it exited on its own
	p.leave()
	o.alive--
	begun := 0
	for _, l := range p.runs {
		if l.begun {
			begun++
		}
	}
	for r, l := range p.runs {
		l.on = nil
		if !l.begun && !l.over {
			o.waiting = append(o.waiting, l)
			continue
		}
		gone := Exited{Reason: e.Reason, Tail: e.Tail, Log: l.said.log(o.launcher.config.Limits.Log), Loaded: true, Unfinished: e.Unfinished}
		if p.killedFor != nil && p.killedFor != l {
			gone.Reason, gone.Spared = "was terminated because another call in the same process did not stop in time", true
		} else if p.killedFor == nil && begun > 1 {
			gone.Spared, o.suspects[r.call] = true, true
		}
		l.end(gone)
	}
	clear(p.runs)
	if unused || !loaded && o.isReady() {
		o.pause()
	}
	if loaded {
		return
	}
	for _, l := range slices.Clone(o.lanes) { // fail the waiting lanes, since another process would not start either
		if !l.ready || slices.Contains(o.waiting, l) && !o.isReady() {
			e.Spared = l.ready
			l.end(e)
		}
	}
	if len(o.lanes) > 0 { // idle lanes would start the next process immediately
		o.pause()
	}
}

// pause delays new processes when the next would probably fail like the last.
func (o *loops) pause() {
	if o.paused {
		return
	}
	o.paused = true
	time.AfterFunc(idleTimeout, func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.paused = false
		o.serve()
	})
}

// left removes a lane. After the last one, the processes exit unless another lane joins soon.
func (o *loops) left(l *Lane) {
	o.lanes = slices.DeleteFunc(o.lanes, func(other *Lane) bool { return other == l })
	if len(o.lanes) > 0 || o.sole {
		return
	}
	time.AfterFunc(idleTimeout, func() {
		o.launcher.mu.Lock()
		defer o.launcher.mu.Unlock()
		o.mu.Lock()
		defer o.mu.Unlock()
		if len(o.lanes) > 0 || o.launcher.loops[o.env.Sharing.Code] != o {
			return
		}
		delete(o.launcher.loops, o.env.Sharing.Code)
		o.gone = true // also stops processes that are starting
		for _, p := range slices.Clone(o.all) {
			if p.Process != nil {
				p.close()
			}
		}
	})
}
