package agent

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/messages"
)

const slowImport = 25 * time.Second

// inColdStart runs a test with two slots. One has a loaded worker, and the other none. Workers take
// slowImport to load. enqueue sends a call that takes some time.
func inColdStart(t *testing.T, test func(t *testing.T, w *turns, enqueue func(duration string))) {
	real := newRealPartition()
	real.apply(&messages.ConfigureProcessor{Processor: "p", Name: "p", Commit: "c1", Status: "running", Concurrency: 2})
	for _, duration := range []string{"1ms", "5s", "hang"} {
		real.apply(&messages.ConfigureSocket{Socket: duration, Name: duration, Processor: "p", Function: duration})
	}
	inWorldOf(t, real, 1, 2, func(t *testing.T, w *world) {
		synctest.Wait() // the agent reads its workers as it starts
		w.workers[lead1].set(func(f *fakeWorkers) { f.load = slowImport })
		p, d := w.processor("c1"), w.deployment(lead1, 1)
		p.Id, p.GetProcessor().Concurrency, p.GetProcessor().Proven, d.GetDeployment().Processor = "p", 2, true, "p"
		all := Assignments{Lends: true, Assignments: []Assignment{{Processor: p, Deployment: d}}, Standby: []*messages.Object{p}}
		n := &turns{world: w}
		w.agents[lead1].Assign(all)
		time.Sleep(slowImport + time.Second) // virtual time
		test(t, n, func(duration string) {
			real.mu.Lock()
			defer real.mu.Unlock()
			n.sent++
			real.apply(&messages.Enqueue{Id: messages.NewCallID(fmt.Sprint(n.sent), 1, 0).Bytes(), Socket: duration})
		})
	})
}

func (w *turns) ended(n int) func() bool {
	return func() bool {
		w.real.mu.Lock()
		defer w.real.mu.Unlock()
		return len(w.real.ends) == n
	}
}

func (w *turns) states() (all []string) {
	for _, s := range w.slots() {
		all = append(all, s.State)
	}
	slices.Sort(all)
	return all
}

func TestCallTakesTheNextLoadedWorker(t *testing.T) {
	inColdStart(t, func(t *testing.T, w *turns, enqueue func(string)) {
		enqueue("5s")
		time.Sleep(time.Second)
		enqueue("1ms")
		time.Sleep(time.Second)
		waiting := func(s *messages.SlotInfo) bool {
			return s.State == "waiting" && s.Place == 0 && s.Call == messages.NewCallID("2", 1, 0).String()
		}
		if !slices.ContainsFunc(w.slots(), waiting) {
			t.Errorf("no slot shows the waiting call: %v", w.slots())
		}
		w.until("both end", 3500*time.Millisecond, w.ended(2))
		for range 4 { // whichever slot gets them
			enqueue("1ms")
			w.until("a later call ends", 100*time.Millisecond, w.ended(w.sent))
		}
		time.Sleep(slowImport)
		enqueue("hang")
		enqueue("hang")
		w.until("the second worker has not been wasted", time.Second, func() bool { return w.workers[lead1].atOnce() == 2 })
		runs := w.workers[lead1].runs()
		if w.started() != 2 || len(runs) != w.sent || slices.ContainsFunc(runs, func(a attempt) bool { return a.number != 1 }) {
			t.Errorf("%d workers ran %v", w.started(), runs)
		}
	})
}

func TestBacklogDoesNotOvertakeACallWithALoadingWorker(t *testing.T) {
	inColdStart(t, func(t *testing.T, w *turns, enqueue func(string)) {
		for range 3000 {
			enqueue("1ms")
		}
		time.Sleep(time.Second)
		runs := w.workers[lead1].runs()
		for _, first := range []string{"1", "2", "3"} {
			if !slices.Contains(runs, attempt{messages.NewCallID(first, 1, 0), 1}) {
				t.Errorf("call %s has not run, but %d others have", first, len(runs))
			}
		}
		w.until("all end during the import", slowImport/2, w.ended(w.sent))
		if runs := len(w.workers[lead1].runs()); w.started() != 2 || runs != w.sent {
			t.Errorf("%d workers made %d runs of %d calls", w.started(), runs, w.sent)
		}
	})
}

func TestBusyWorkerIsNotExchanged(t *testing.T) {
	inColdStart(t, func(t *testing.T, w *turns, enqueue func(string)) {
		enqueue("hang")
		time.Sleep(time.Second)
		enqueue("1ms")
		time.Sleep(slowImport - time.Second)
		if got := w.states(); !slices.Equal(got, []string{"busy", "waiting"}) || len(w.workers[lead1].runs()) != 1 {
			t.Errorf("the slots are %v, after %v", got, w.workers[lead1].runs())
		}
		w.until("its own worker runs the call", 2*time.Second, w.ended(1))
		if slices.Contains(w.states(), "waiting") {
			t.Errorf("the slots are %v", w.states())
		}
	})
}

func TestWorkersOfOtherCodeAreNotExchanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, workers := newNodeScheduler(nil, 2), &fakeWorkers{load: time.Second}
		start := func(commit string) warm {
			h, _ := startMovable(t.Context(), workers, messages.Environment{}, func(...Event) {})
			return warm{h, &job{commit: commit}}
		}
		loaded := start("c1")
		time.Sleep(2 * time.Second)
		giver, taker, same, other := n.join(nil, "p", usual), n.join(nil, "p", usual), start("c1"), start("c2")
		n.ask(coldClaim{claim: taker, loading: other})
		if n.exchange(giver, loaded); n.hasReceived(taker) {
			t.Error("a slot got a worker of another commit")
		}
		n.ask(coldClaim{claim: taker, loading: same})
		if n.exchange(giver, loaded); !n.hasReceived(taker) {
			t.Error("a slot got no worker of its own commit")
		}
		n.quit(giver)
		n.quit(taker)
		synctest.Wait()
		if alive, _ := workers.count(); alive != 1 {
			t.Errorf("%d workers are alive after their slots have ended, want only the other commit's", alive)
		}
		other.Kill()
	})
}

func TestMemoryRuleSparesAnExternalNodesLastWorker(t *testing.T) {
	const version = "v1~0123456789ab"
	for name, test := range map[string]struct {
		commit, step string
		cpu          time.Duration
		want         []string
	}{
		"external":        {commit: version, step: "1s", want: []string{"ended older"}},
		"from git":        {commit: "c1", step: "1s", want: []string{"ended older", "ended newer"}},
		"another is busy": {commit: version, step: "older takes", want: []string{"ended newer"}},
		"both compute":    {commit: version, step: "1s", cpu: time.Minute, want: []string{"ended older", "ended newer"}},
	} {
		w := newCPUWorld(4)
		w.memory = 800
		for i, name := range []string{"older", "newer"} {
			w.slot(name, usual)
			w.do(name + " starts a worker")
			c := w.claims[name]
			c.share, c.process, c.warm.job = w.claims["older"].share, i+1, &job{commit: test.commit}
			w.do("1s")
		}
		w.do(test.step)
		large := usage{w.now.Add(parkedCheckInterval), 500, test.cpu}
		if w.apply(w.evictCostly(map[int]usage{1: {at: w.now}, 2: {at: w.now}}, map[int]usage{1: large, 2: large})); !slices.Equal(w.decisions, test.want) {
			t.Errorf("%s: got %q, want %q", name, w.decisions, test.want)
		}
	}
}
