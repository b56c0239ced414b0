package demand

import (
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

// workload is one processor on the node with 64 CPUs, whose calls run in one process.
type workload struct {
	*network
	backlog *messages.Backlog
	cputime int64
}

func newWorkload(t *testing.T, concurrency int32, p *messages.Processor) *workload {
	w := &workload{network: newNetwork(t)}
	w.backlog, w.concurrency = w.add("p", p), concurrency
	w.start()
	return w
}

// use runs the controller while the process uses the given CPUs, and returns the processor's demand.
func (w *workload) use(cpus float64, d time.Duration) (last *messages.ProcessorDemand) {
	for range d / Interval {
		w.cputime += int64(cpus * float64(Interval.Milliseconds()))
		slots := map[messages.NodeID]*messages.NodeSlots{}
		for _, node := range w.controller.NodesToSample() {
			slots[node] = &messages.NodeSlots{Slots: []*messages.SlotInfo{{ProcessorId: w.backlog.Processor, State: "busy", Process: 7, Cputime: w.cputime}}}
		}
		w.controller.Observe(slots, w.now)
		last = w.run(Interval).Processors[0]
	}
	return last
}

func (w *workload) share(running, runnable int64) {
	w.backlog.Running, w.backlog.Shared, w.backlog.Runnable = running, running, runnable
}

const settled = 5 * Interval

func TestSharedCallsNeedTheGreaterOfTheirCPUAndTheirShareOfANode(t *testing.T) {
	for name, c := range map[string]struct {
		running, runnable, alone int64
		cpus, want               float64
		limit                    string
	}{
		"idle":                   {},
		"half of a node":         {running: 3200, cpus: 1, want: 32},
		"more than 4,096 calls":  {running: 6400, runnable: 6400, cpus: 1, want: 128, limit: messages.LimitNodeConcurrency},
		"computing":              {running: 10, cpus: 10, want: 10},
		"computing with a queue": {running: 64, runnable: 36, cpus: 64, want: 100, limit: messages.LimitNodes},
		"alone":                  {running: 100, runnable: 5, alone: 5, want: 6},
	} {
		w := newWorkload(t, 6400, &messages.Processor{Auto: true})
		w.share(c.running, c.runnable)
		w.backlog.RunnableAlone = c.alone
		d := w.use(c.cpus, settled)
		if d.Demand[messages.DemandCPU] != c.want || d.Target != max(int32(c.want), 1) || d.Limit != c.limit || w.callLimit != -1 {
			t.Errorf("%s: got %v and the call limit %d, want %v CPUs and the limit %q", name, d, w.callLimit, c.want, c.limit)
		}
		if advised := strings.Contains(d.Advice, "concurrency = 12800"); advised != (c.limit == messages.LimitNodeConcurrency) {
			t.Errorf("%s: the advice is %q", name, d.Advice)
		}
	}
}

func TestCallsThatCannotShareKeepTheirDemand(t *testing.T) {
	w := newWorkload(t, 6400, &messages.Processor{Auto: true, Cputime: 1000})
	w.backlog.Running, w.backlog.Runnable, w.backlog.OldestRunnable = 10, 20, 60*second
	if d := w.use(0, settled); d.Demand[messages.DemandCPU] != 30 || d.Advice != "" || w.callLimit != 0 {
		t.Errorf("got %v and the call limit %d", d, w.callLimit)
	}
}

func TestQuotaCountsAThousandthForAWaitingCallAndACPUForAComputingOne(t *testing.T) {
	w := newWorkload(t, 6400, &messages.Processor{Auto: true})
	w.addQuota(&messages.Quota{Cpus: 2})
	w.share(2, 9000)
	if d := w.use(0, settled); w.callLimit != 2000 || d.Target != 2 || d.Quota != "team" || d.Demand[messages.DemandCPU] != 20 {
		t.Errorf("waiting calls have the call limit %d and the demand %v", w.callLimit, d)
	}
	w.share(2000, 0)
	for range 10 { // the calls start to compute, as far as the node's CPUs allow
		w.use(min(float64(w.backlog.Running), 64), Interval)
		w.share(int64(w.callLimit), 1000)
	}
	if w.callLimit != 2 {
		t.Errorf("computing calls have the call limit %d", w.callLimit)
	}
}

func TestOnlyQueuedCallsBehindWaitingOnesGetAdvice(t *testing.T) {
	for name, c := range map[string]struct {
		processor *messages.Processor
		cpus      float64
		waited    int64
		want      string
	}{
		"waiting":     {&messages.Processor{Auto: true, App: messages.AppPython}, 0.01, 10, "set concurrency = 100 in [tool.elasticcode]"},
		"fixed":       {&messages.Processor{Concurrency: 1}, 0.01, 10, "and run: flowcli update processor p -w auto"},
		"computing":   {&messages.Processor{Auto: true}, 0.9, 10, ""},
		"short queue": {&messages.Processor{Auto: true}, 0.01, 1, ""},
		"limited":     {&messages.Processor{Auto: true, Cputime: 1000}, 0.01, 10, ""},
	} {
		w := newWorkload(t, 0, c.processor)
		w.backlog.Running, w.backlog.Runnable, w.backlog.OldestRunnable = 1, 20, c.waited*second
		if got := w.use(c.cpus, settled).Advice; !strings.HasSuffix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: the advice is %q, want %q", name, got, c.want)
		}
		if w.backlog.Runnable = 0; w.use(c.cpus, Interval).Advice != "" || len(w.controller.NodesToSample()) > 0 {
			t.Errorf("%s: a processor without queued calls is still advised or measured", name)
		}
	}
}
