package agent

import (
	"cmp"
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/messages"
)

// Wide slots are reported by process, because one process can run thousands of calls.

// SharingWorkers is implemented by Workers that let calls share processes.
type SharingWorkers interface {
	// Shared returns the live processes of a processor's workers with Sharing.Processes. It is called
	// several times a second.
	Shared(processor string) []SharedProcess
}

func (a *Agent) sharedProcesses(processor string) []SharedProcess {
	if workers, ok := a.config.Workers.(SharingWorkers); ok {
		return workers.Shared(processor)
	}
	return nil
}

// ownProcesses lists the processes of lanes that do not share one, such as those of a Celery app.
type ownProcesses struct {
	mu  sync.Mutex
	all map[*laneRef]*ownProcess
}

type ownProcess struct {
	status slotStatus
	busy   bool
}

func (o *ownProcesses) note(ref *laneRef, status *slotStatus) {
	if status.pid == 0 {
		o.remove(ref)
	} else if ref.job.alone() {
		o.mu.Lock()
		defer o.mu.Unlock()
		if o.all == nil {
			o.all = map[*laneRef]*ownProcess{}
		}
		o.all[ref] = &ownProcess{*status, ref.busy}
	}
}

func (o *ownProcesses) setBusy(ref *laneRef) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if p := o.all[ref]; p != nil {
		p.busy = ref.busy
	}
}

func (o *ownProcesses) remove(ref *laneRef) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.all, ref)
}

func (o *ownProcesses) list() (all []SharedProcess) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, p := range o.all {
		s := SharedProcess{PID: p.status.pid, Dir: p.status.dir, Commit: p.status.job.commit, Completed: p.status.life.calls.Load(), Used: p.status.life.worker.Used}
		if p.busy {
			s.Running = 1
		}
		all = append(all, s)
	}
	return all
}

// wideProcesses are the processes of one processor's wide slots, including those that are stopping.
type wideProcesses struct {
	job       *job
	held      int // calls
	shared    int // the number of processes that are not a lane's own
	processes []SharedProcess
}

// wideProcesses returns those of each processor, sorted by process ID.
func (a *agent) wideProcesses() map[string]*wideProcesses {
	all, seen := map[string]*wideProcesses{}, map[*wideGroup]bool{}
	for _, p := range a.slots {
		if p.job == nil || p.job.wide == nil {
			continue
		}
		of := all[p.job.processor]
		if of == nil {
			of = &wideProcesses{job: p.job, processes: a.sharedProcesses(p.job.processor)}
			all[p.job.processor], of.shared = of, len(of.processes)
		}
		if of.held += p.ledger.size(); !seen[p.job.wide] {
			seen[p.job.wide] = true
			of.processes = append(of.processes, p.job.wide.own.list()...)
		}
	}
	for _, of := range all {
		slices.SortFunc(of.processes, func(x, y SharedProcess) int { return cmp.Compare(x.PID, y.PID) })
	}
	return all
}

// followWideProcesses counts the processes for the metrics, and plans a report if they have changed.
func (a *agent) followWideProcesses(c actor.Context) {
	var pids []int
	var states wideStates
	for _, of := range a.wideProcesses() {
		states.shared += of.shared
		for _, p := range of.processes {
			if pids = append(pids, p.PID); p.Running > 0 {
				states.busy++
			} else {
				states.parked++
			}
		}
	}
	a.wideStates.Store(&states)
	if slices.Sort(pids); !slices.Equal(pids, a.widePIDs) {
		a.widePIDs = pids
		a.report(c)
	}
}

// wideStates counts the processes of wide slots.
type wideStates struct{ busy, parked, shared int }

// SharedProcesses returns the number of processes that the calls of wide slots share.
func (a *Agent) SharedProcesses() int64 {
	if states := a.wideStates.Load(); states != nil {
		return int64(states.shared)
	}
	return 0
}

// wideRows returns a row for each process of a wide slot.
func (a *agent) wideRows() (rows []*messages.SlotInfo) {
	for _, of := range a.wideProcesses() {
		j, running := of.job, 0
		row := func(n, calls int) *messages.SlotInfo {
			s := &messages.SlotInfo{Processor: j.name, ProcessorId: j.processor, Number: int32(n), State: "parked", CallCpus: 1, Running: int32(calls), Cpus: int32(calls)}
			if running += calls; calls > 0 {
				s.State = "busy"
			}
			rows = append(rows, s)
			return s
		}
		for n, p := range of.processes {
			memory, cpu := p.Used()
			s := row(n, p.Running)
			s.Process, s.Memory, s.Cputime, s.Calls = int32(p.PID), memory, cpu.Milliseconds(), p.Completed
			if s.StuckCalls = p.Stuck; p.Computing {
				s.Cpus = wholeCPU
			}
		}
		if running == 0 && of.held > 0 { // a drain must wait for calls that have yet to reach a process
			row(len(of.processes), of.held)
		}
	}
	return rows
}
