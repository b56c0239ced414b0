package sim

import (
	"math/rand/v2"
	"testing"
)

func TestAGuestMayCloseStreamsWhileTheyAreReset(t *testing.T) {
	w := &World{trace: newTrace(nil)}
	n := &network{world: w, rng: rand.New(rand.NewPCG(1, 2)), conditions: map[link]*condition{}}
	a := &machine{world: w, name: "n1", running: true, listens: true, asleep: true, ends: map[uint32]*end{}}
	b := &machine{world: w, name: "n2", running: true, ends: map[uint32]*end{}}
	for range 3 {
		near, far := n.newEnd(a), n.newEnd(b)
		near.other, far.other = far, near
	}
	a.resume = func() (struct{}, bool) {
		n.close(a, 2)
		return struct{}{}, true
	}

	n.resets(a, b)

	if len(a.ends) != 0 || len(a.mail) != 2 {
		t.Errorf("%d streams are open after %d resets, want 0 after 2", len(a.ends), len(a.mail))
	}
}
