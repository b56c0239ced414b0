package sim

import "testing"

func TestKillsAndPausesWithoutACountStrikeAtTheNextHostCall(t *testing.T) {
	m := &machine{running: true}
	w := &World{machines: []*machine{m}}
	killNode(w, Event{})
	pauseNode(w, Event{})
	if m.dieIn != 1 || m.stallIn != 1 {
		t.Errorf("the kill strikes at call %d, and the pause at call %d, want 1", m.dieIn, m.stallIn)
	}
}
