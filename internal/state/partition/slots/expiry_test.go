package slots_test

import (
	"testing"
	"time"

	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/slots"
	"github.com/elasticcode/flow/messages"
)

func judged(s *messages.Start) *messages.ExpiredSlot {
	return &messages.ExpiredSlot{Slot: s.Slot, Call: s.Call, Attempt: s.Attempt}
}

func TestExpiryRemovesOnlyTheNamedSlots(t *testing.T) {
	w := NewWorld(t)
	w.Grant("n1/1", "0", 2)
	long := w.One(w.Send("A", "long"), "long")
	w.Later(time.Minute.Microseconds())
	w.Grant("n1/1", "1", 1)
	short := w.One(w.Send("A", "short"), "short")
	if states := slots.States(w.State, "n1/1", w.Now); len(states) != 2 || states[0].Age < time.Minute || states[1].Age > time.Second {
		t.Fatalf("the slots are %+v", states)
	}
	expire := &messages.ExpireSlots{Session: "n1/1", Silence: 2500, Slots: []*messages.ExpiredSlot{judged(short)}}
	w.WantStarted(Starts(w.Do(expire))) // the long call's slot has room, but its window is closed
	w.Do(expire)
	w.Is("long", IsRunning)
	if c := w.Is("short", IsQueued); c.Lost != 1 {
		t.Errorf("the short call has lost %d attempts", c.Lost)
	}
	if s := slots.Session(w.State, "n1/1"); !s.Open || s.Expiries != 1 {
		t.Errorf("the session is %+v", s)
	}
	held := []*messages.Held{{Call: long.Call, Attempt: 1}, {Call: short.Call, Attempt: 1}}
	w.One(w.Grant("n1/1", "1", 1), "short")
	if void := slots.Void(w.State, "n1/1", held); len(void) != 1 || void[0] != held[1] {
		t.Errorf("the void attempts are %v", void)
	}
	w.Do(expire) // a late duplicate names the first attempt
	w.Is("short", IsRunning)
	w.Ok(long)
	w.Is("long", IsFinished)
}

func TestFencedSlotDoesNotExpireEarly(t *testing.T) {
	w := NewWorld(t)
	w.Do(&messages.Grant{Session: "n1/1", Slot: "0", Processor: "P", Commit: "c1", Window: 1, LostAfter: 60_000})
	named := []*messages.ExpiredSlot{judged(w.One(w.Send("A", "a"), "a"))}
	w.Do(&messages.ExpireSlots{Session: "n1/1", Silence: 59_999, Slots: named})
	w.Is("a", IsRunning)
	w.Do(&messages.ExpireSlots{Session: "n1/1", Silence: 60_000, Slots: named})
	w.Is("a", IsQueued)
}
