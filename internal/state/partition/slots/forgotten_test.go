package slots_test

import (
	"testing"

	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/messages"
)

func TestForgottenNodeKeepsItsRecordUntilItsLastSlotIsGone(t *testing.T) {
	for name, end := range map[string]func(*World, *messages.Start){
		"expired": func(w *World, s *messages.Start) {
			w.Do(&messages.ExpireSlots{Session: s.Session, Silence: 2500, Slots: []*messages.ExpiredSlot{judged(s)}})
		},
		"revoked": func(w *World, s *messages.Start) { w.Do(&messages.Revoke{Session: s.Session, Slot: s.Slot}) },
		"ended":   func(w *World, s *messages.Start) { w.Do(&messages.EndSession{Session: s.Session}) },
	} {
		t.Run(name, func(t *testing.T) {
			w := NewWorld(t)
			w.Grant("n1/1", "0", 1)
			start := w.One(w.Send("A", "a"), "a")
			w.Do(&messages.ForgetNode{Node: "n1"})
			w.Grant("n1/1", "0", 0)
			w.Is("a", IsRunning)
			end(w, start)
			w.Is("a", IsQueued)
			if left := slot.AllSessions(w.State); len(left) > 0 {
				t.Errorf("the partition still has %+v", left)
			}
		})
	}
}

func TestForgottenNodeThatReturnsKeepsItsRecord(t *testing.T) {
	w := NewWorld(t)
	w.Grant("n1/1", "0", 1)
	w.Do(&messages.ForgetNode{Node: "n1"})
	w.Do(&messages.ForgetNode{Node: "unknown"})
	w.Grant("n1/1", "0", 1)
	w.Do(&messages.Revoke{Session: "n1/1", Slot: "0"})
	if left := slot.AllSessions(w.State); len(left) != 1 || !left[0].Open {
		t.Fatalf("the partition has %+v", left)
	}
	w.Do(&messages.ForgetNode{Node: "n1"})
	if left := slot.AllSessions(w.State); len(left) > 0 {
		t.Errorf("the partition still has %+v", left)
	}
}

func TestLateForgetNodeSparesALaterBoot(t *testing.T) {
	w := NewWorld(t)
	session := messages.SessionID{Node: "n1", Boot: 2*messages.SessionsPerBoot + 1}.String()
	w.Grant(session, "0", 1)
	w.Do(&messages.ForgetNode{Node: "n1", Boot: 1})
	w.Do(&messages.Revoke{Session: session, Slot: "0"})
	if left := slot.AllSessions(w.State); len(left) != 1 {
		t.Errorf("the partition has %+v", left)
	}
}
