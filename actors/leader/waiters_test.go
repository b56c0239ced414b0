package leader

import (
	"errors"
	"runtime"
	"testing"

	"github.com/elasticcode/flow/internal/conc/batch"
	"github.com/elasticcode/flow/messages"
)

// One Tasks/Wait can add thousands of waiters for one call. Copying their list for each one that
// leaves would hold the partition's lock for seconds.
func TestForgettingAWaiterDoesNotCopyTheOthers(t *testing.T) {
	w := waiters{leading: true, byCall: map[messages.CallID][]listener{}}
	id := messages.NewCallID("a", 1, 0)
	var all []*waiter
	for range 100 {
		one, err := w.register("wait", id)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, one)
	}
	left := 0
	forget := func() {
		w.forget(id, all[left])
		left++
	}
	if allocs := testing.AllocsPerRun(50, forget); allocs != 0 {
		t.Errorf("forget allocates %v times, want 0", allocs)
	}
	w.wake(&messages.Call{Id: id.Bytes()}, 0)
	for i, one := range all {
		if got, want := len(one.end) == 1, i >= left; got != want {
			t.Errorf("waiter %d notified: %v, want %v", i, got, want)
		}
	}
}

func TestWaitersAreBounded(t *testing.T) {
	w := waiters{leading: true, count: MaxWaiters, byCall: map[messages.CallID][]listener{}}
	if _, err := w.register("run", messages.CallID{1}); !errors.Is(err, messages.Exhausted) {
		t.Errorf("one too many: %v", err)
	}
}

// TestWhoeverLacksOneResultWaitsForOne: not for all of its batch.
func TestWhoeverLacksOneResultWaitsForOne(t *testing.T) {
	w := waiters{leading: true, byBatch: map[messages.CallID][]*gathering{}}
	var known messages.Known
	for i := 1; i < messages.MaxBatch; i++ {
		known = known.With(i)
	}
	first := messages.NewCallID("key", 1, 0)
	g := newGathering(&messages.AwaitSomeRequest{First: first.Bytes(), Count: messages.MaxBatch, Known: known})
	if _, err := w.registerSome("results", g); err != nil || w.count != 1 {
		t.Errorf("%d are waited for, %v", w.count, err)
	}
	if w.forgetSome(g); w.count != 0 {
		t.Errorf("%d are waited for when nobody waits", w.count)
	}
}

// TestACallIsAcceptedWhileItIsGivenUp: then whoever asked hears that it was accepted.
func TestACallIsAcceptedWhileItIsGivenUp(t *testing.T) {
	for range 100 {
		var answer *messages.CallResponse
		g := &together{tell: func(_ int, a *messages.CallResponse, _ error) { answer = a }, all: make([]awaited, 1), done: make(chan struct{}), answers: batch.To(1)}
		a := &g.all[0]
		a.of = g
		begins := make(chan struct{})
		g.mu.Lock()
		go func() { close(begins); a.giveUp("run", notYet) }()
		<-begins
		for range 10 {
			runtime.Gosched() // it comes to the lock
		}
		a.accepted = &messages.CallResponse{Index: 7}
		g.mu.Unlock()
		<-g.done
		if answer.GetIndex() != 7 {
			t.Fatal("it was not told of")
		}
	}
}

// TestOfACallThatIsToldNothingIsKept: it may have a large result, and others that came
// with it may take for ever.
func TestOfACallThatIsToldNothingIsKept(t *testing.T) {
	g := &together{tell: func(int, *messages.CallResponse, error) {}, all: make([]awaited, 2), done: make(chan struct{}), answers: batch.To(2)}
	a := &g.all[0]
	a.of = g
	a.accept("run", &messages.CallResponse{Index: 1})
	a.tell(&messages.Call{Result: []byte(`1`)})
	if g.answers.Left() != 1 || a.end != nil || a.accepted != nil {
		t.Error("it keeps its end or its answer, or was not told")
	}
}
