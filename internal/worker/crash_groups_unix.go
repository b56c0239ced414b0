//go:build unix

package worker

import (
	"cmp"
	"slices"
	"time"

	"github.com/elasticcode/flow/messages"
)

const (
	// crashGroups is the number of groups into which the calls of a crashed process are divided.
	crashGroups = 8
	// maxGroupProcesses limits the processes of groups, except those whose calls all wait for others.
	maxGroupProcesses = 32
	// groupMemory is how long a call stays in its group if it does not complete here.
	groupMemory = 10 * time.Minute
)

// A crashGroup is a set of calls that lost their process. They run again in a process that takes no
// others, so that repeated division finds the call that causes a crash.
type crashGroup struct {
	waiting  workerQueue
	members  int   // the calls that have not completed
	process  *loop // nil in a sole pool
	unplaced bool  // it is in the dispatcher's list
}

// lost ends the workers whose calls had started in a process that has exited.
func (d *dispatcher) lost(p *loop, workers []*PoolWorker, e Exited) {
	slices.SortFunc(workers, func(a, b *PoolWorker) int { return cmp.Compare(a.seq, b.seq) })
	culprit := p.culprit(workers)
	if culprit == nil && len(workers) > 0 && e.Tail != "" && d.launcher.config.External == nil {
		workers[0].emit(SharedOutput{Text: []byte(e.Tail)})
	}
	unfinished := map[running][]*Done{}
	for _, done := range e.Unfinished {
		unfinished[running{done.Call, done.Attempt}] = []*Done{done}
	}
	var again []messages.CallID
	for _, v := range workers {
		w := &v.queue[0]
		exit := Exited{Reason: e.Reason, Log: v.said.log(d.launcher.config.Limits.Log), Loaded: true, Unfinished: unfinished[running{w.Call, w.Attempt}]}
		switch {
		case v == culprit:
			exit.Tail, exit.Excess = e.Tail, e.Excess
		case v.over:
			exit.Reason = v.reason
		case p.killedFor != nil:
			exit.Reason, exit.Spared = reasonInnocent, true
		default:
			exit.Spared = true
		}
		if !v.over { // the culprit too, or its retry would crash a shared process again
			again = append(again, w.Call)
		}
		v.end(exit)
	}
	if p.killedFor != nil {
		d.divide(again, 1)
	} else {
		d.divide(again, crashGroups)
	}
}

// culprit returns the worker whose call was alone in a crashed process, or nil.
func (p *loop) culprit(workers []*PoolWorker) *PoolWorker {
	if p.of.sole && p.group != nil && len(workers) > 1 { // waiting calls had no other process to run in
		workers = slices.DeleteFunc(slices.Clone(workers), func(v *PoolWorker) bool { return v.lends })
	}
	if len(workers) != 1 || p.killedFor != nil {
		return nil
	}
	return workers[0]
}

// divide puts calls into at most n new groups.
func (d *dispatcher) divide(calls []messages.CallID, n int) {
	if len(calls) == 0 {
		return
	}
	groups := make([]crashGroup, n)
	for i, call := range calls {
		d.forget(call)
		d.groups[call] = &groups[i%n]
		groups[i%n].members++
	}
	time.AfterFunc(groupMemory, func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		for i, call := range calls {
			if d.groups[call] == &groups[i%n] {
				d.forget(call)
			}
		}
	})
}

// forget removes a call from its group, if it has one.
func (d *dispatcher) forget(call messages.CallID) {
	if g := d.groups[call]; g != nil {
		g.members--
		delete(d.groups, call)
	}
}

// place makes sure that a group will get a process.
func (d *dispatcher) place(g *crashGroup) {
	if g.process == nil && !g.unplaced {
		g.unplaced = true
		d.unplaced = append(d.unplaced, g)
	}
}

// nextUnplaced returns the first group that has a call and no process, or nil.
func (d *dispatcher) nextUnplaced() *crashGroup {
	for len(d.unplaced) > 0 {
		g := d.unplaced[0]
		if g.waiting.length > 0 && g.process == nil {
			return g
		}
		g.unplaced, d.unplaced = false, d.unplaced[1:]
	}
	return nil
}

// assignGroups sends each group's calls to its process, and starts the missing processes.
func (d *dispatcher) assignGroups() {
	active := 0
	for _, p := range d.all {
		g := p.group
		if g == nil {
			continue
		}
		for g.process == p && g.waiting.length > 0 && p.hasWindow() {
			p.run(g.waiting.first)
		}
		if p.ready && !p.takes() {
			d.detach(p)
		}
		if len(p.runs) == 0 || len(p.runs) > p.lending {
			active++
		}
	}
	for g := d.nextUnplaced(); g != nil && active < maxGroupProcesses && !d.paused; g = d.nextUnplaced() {
		g.process = d.start()
		g.process.group = g
		active++
	}
}

// detach lets another process take the remaining calls of p's group.
func (d *dispatcher) detach(p *loop) {
	if g := p.group; g != nil && g.process == p {
		g.process = nil
		d.place(g)
	}
}

// assignSole gives the only process of a sole pool to one group at a time. Calls that wait for others
// do not keep the next group from starting.
func (d *dispatcher) assignSole() {
	next := d.nextUnplaced()
	if len(d.usable) == 0 {
		return
	}
	p := d.usable[0]
	for p.hasWindow() {
		free := len(p.runs) == p.lending
		if free {
			p.group = next
		}
		queue := &d.waiting
		if p.group != nil {
			queue = &p.group.waiting
		}
		if queue.length == 0 || !free && (p.stale || p.group == nil && next != nil) {
			return
		}
		p.run(queue.first)
	}
}
