package agent

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/messages"
)

// limitCheckInterval is the interval between checks of a worker's resource usage during a call.
const limitCheckInterval = 250 * time.Millisecond

// limits are the resource limits of a processor's workers.
type limits struct {
	memory int64         // bytes for a worker and its child processes; 0 means no limit
	cpu    time.Duration // per attempt; 0 means no limit
	calls  int64         // calls after which a worker is replaced; 0 means no limit
}

func limitsOf(p *messages.Processor) limits {
	return limits{memory: p.Memory, cpu: time.Duration(p.Cputime) * time.Millisecond, calls: p.MaxCalls}
}

// allowed returns the memory limit of a worker that used base bytes before its first call. Calls
// always get at least a fifth of the limit. Otherwise a worker that starts above the limit would be
// replaced after every call.
func (b limits) allowed(base int64) int64 { return max(b.memory, base+b.memory/5) }

// memoryHint returns a hint if a worker uses most of its memory limit before its first call.
// Otherwise it returns "".
func (j *job) memoryHint(l *workerStats) string {
	if l == nil || j.limits.memory == 0 || j.limits.allowed(l.base) == j.limits.memory {
		return ""
	}
	return fmt.Sprintf("a worker uses %d MiB before its first call, but --memory allows only %d MiB; to raise the limit, run: flowcli update processor %s --memory %dMiB",
		l.base>>20, j.limits.memory>>20, j.name, 2*(l.base>>20))
}

// workerStats holds a worker's statistics. The slot updates them, and the agent reports them.
type workerStats struct {
	calls atomic.Int64 // completed calls
	base  int64        // bytes of memory before its first call

	worker   Worker // for queries only; only the owner may send to it
	name     string // unique in the session
	slot     int    // the slot that started the worker
	firstPID int    // the process ID when the worker became ready
	shared   tally

	ready         time.Time     // when the worker became ready
	startDuration time.Duration // how long the worker took to become ready
}

// gauge is an owner's record of its worker's resource usage.
type gauge struct {
	limits
	base           int64             // bytes of memory before the first call
	spent          time.Duration     // CPU time before the running call
	overLimit      bool              // memory was over the limit before the running call, so that call is not at fault
	checkScheduled bool              // a check is scheduled
	excess         *messages.Failure // set while the running call is being killed for exceeding a limit
}

type checkLimits struct{ generation uint64 }

// measure records the worker's usage between two calls and reports whether it must be replaced.
func (o *owner) measure(c actor.Context) (worn bool) {
	g := &o.gauge
	if g.memory == 0 && g.cpu == 0 {
		return false
	}
	memory, cpu := o.worker.Used()
	g.spent, g.overLimit = cpu, g.memory > 0 && memory > g.allowed(g.base)
	if len(o.fed) > 0 && !g.checkScheduled {
		g.checkScheduled = true
		o.system.TellAfter(limitCheckInterval, c.Self(), &checkLimits{o.generation})
	}
	return g.overLimit
}

// checkLimits kills the running call if it exceeds a limit.
func (o *owner) checkLimits(c actor.Context) {
	g := &o.gauge
	g.checkScheduled = false
	if len(o.fed) == 0 || o.cause != crashed {
		return
	}
	memory, cpu := o.worker.Used()
	cpu -= g.spent
	switch {
	case g.memory > 0 && memory > g.allowed(g.base) && !g.overLimit:
		g.excess = &messages.Failure{Type: "memory", Message: fmt.Sprintf("the worker used %d MiB of memory, but --memory of processor %s allows %d MiB", memory>>20, o.processor, g.memory>>20)}
	case g.cpu > 0 && cpu > g.cpu:
		g.excess = &messages.Failure{Type: "cputime", Message: fmt.Sprintf("the call used %v of CPU time, but --cputime of processor %s allows %v", cpu, o.processor, g.cpu)}
	default:
		g.checkScheduled = true
		o.system.TellAfter(limitCheckInterval, c.Self(), &checkLimits{o.generation})
		return
	}
	o.over = time.Now().UnixMicro()
	o.end(timedOut, abortGrace)
}

// limitFailure returns the failure of a call whose worker was killed for exceeding a limit.
func (o *owner) limitFailure() *messages.Failure {
	if o.excess != nil || len(o.fed) == 0 {
		return o.excess
	}
	return &messages.Failure{Type: "timeout", Message: "the call exceeded its time limit of " + o.fed[0].limit.String()}
}

// reachedLimit reports whether the worker must not take more calls.
func (w *slotWorker) reachedLimit() bool {
	most := w.job.limits.calls
	return w.worn || w.wasEvicted() || most > 0 && w.life != nil && w.life.calls.Load()+int64(w.queue.fed) >= most
}

// recycle replaces a worker that has reached a limit. It does so only between calls.
func (w *slotWorker) recycle(c actor.Context) {
	if w.state == workerReady && w.queue.fed == 0 && !w.stopping && w.reachedLimit() {
		w.dismiss(c, onReplace)
	}
}
