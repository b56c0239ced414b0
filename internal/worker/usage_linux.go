//go:build !portable

package worker

import (
	"fmt"
	"time"

	"github.com/elasticcode/flow/internal/worker/cgroups"
	"github.com/elasticcode/flow/internal/worker/proctree"
	"github.com/elasticcode/flow/internal/worker/watchdog"
)

// maxSearched limits the threads of a shared process whose children are searched, with one file each.
const maxSearched = 128

// Used returns the current memory in bytes and the total CPU time of the worker and its
// descendants. Shared memory is counted once for each process.
func (p *Process) Used() (memory int64, cpu time.Duration) {
	pids := []int{p.PID()}
	if !p.Pooled || proctree.ThreadsOf(p.PID()) <= maxSearched {
		pids = proctree.WithChildren(p.PID())
	}
	if p.contained { // neither the engine nor the container's init process counts towards limits
		pids = proctree.WithChildren(watchdog.RecordOf(p.dir).Init())[1:]
	}
	return proctree.UsageOf(pids)
}

// explain adds a note to failures during which the worker reached its process limit.
func (p *Process) explain(events func(...Event)) func(...Event) {
	limit := p.launcher.config.Groups.Limits().Processes
	if limit == 0 {
		return events
	}
	known := int64(0)
	var groups *cgroups.Groups
	var name string
	return func(some ...Event) {
		now := int64(-1) // read once for all events
		for _, e := range some {
			done, ok := e.(*Done)
			if !ok {
				continue
			}
			if groups == nil { // a container's is known only once it runs
				groups, name = p.limitedGroup()
			}
			if now < 0 {
				now = groups.Refused(name)
			}
			more := now > known
			known = now // also after a success, so that the next failure is not blamed on it
			if more && done.Failure != nil {
				done.Failure.Message += fmt.Sprintf(" (the worker reached this node's limit of %d processes and threads: --worker-processes)", limit)
			}
		}
		events(some...)
	}
}
