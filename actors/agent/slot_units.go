package agent

import (
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/messages"
)

// Messages from an owner to its slot, for the events awaitsUnits and evicted.
type (
	workerAwaitsUnits struct {
		generation uint64
		resource   string
	}
	workerEvicted struct{}
)

// resourceRequest returns what each worker of a processor needs, or nil if it needs no resource.
func resourceRequest(key environmentKey, p *messages.Processor) *messages.ResourceRequest {
	if len(p.Resources) == 0 {
		return nil
	}
	return &messages.ResourceRequest{Code: fmt.Sprint(key), Amounts: p.Resources}
}

func (j *job) needsUnits() bool { return j.key.resources != "" }

// awaitUnits closes the slot's window while its worker waits for units, which can take hours. The
// slot's calls return to the partition, so they can run on another node, and the slot needs no CPU.
// It reports whether the message is from the current worker.
func (w *slotWorker) awaitUnits(c actor.Context, m *workerAwaitsUnits) bool {
	if m.generation <= w.stale || w.state.isDismissed() {
		return false
	}
	w.setLacks(m.resource)
	if m.resource == "" {
		w.cpus.started(w.claim)
	} else {
		w.cpus.stopped(w.claim) // it has no process, so it does not count as parked
		if !w.proves() && w.failures == 0 {
			w.report(c, &slotStatus{ready: true}) // as for any slot without a process, its processor is running
		}
	}
	return true
}

func (w *slotWorker) setLacks(resource string) {
	if w.lacks == resource {
		return
	}
	w.lacks = resource
	w.cpus.mu.Lock()
	defer w.cpus.mu.Unlock()
	w.claim.lacks, w.claim.lacksSince = resource, time.Now()
}

// wasEvicted reports whether the slot's latest worker has to give up its units.
func (w *slotWorker) wasEvicted() bool { return w.held != nil && w.held.evicted.Load() }

// leavesUnitsFree reports whether the slot starts no worker until it has a call, because that worker
// could evict one that is in use. A slot for --min starts its worker, but not again after an eviction.
func (w *slotWorker) leavesUnitsFree() bool {
	return w.job.needsUnits() && w.queue.len() == 0 && !w.proves() && (w.wasEvicted() || !w.hasReservedCPU())
}
