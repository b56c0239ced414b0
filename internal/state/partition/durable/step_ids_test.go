package durable_test

import (
	"fmt"
	"testing"

	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

// timedID returns the ID of a call whose key is a new UUIDv7.
func (w world) timedID() messages.CallID {
	ms := w.Now / 1000
	return messages.NewCallID(fmt.Sprintf("%08x-%04x-7000-8000-000000000001", ms>>16, ms&0xffff), Partition, 0)
}

// beginAs submits a call of F with an ID, and returns its first turn.
func (w world) beginAs(id messages.CallID) *messages.Start {
	w.T.Helper()
	e := EnqueueOf("F", "f")
	e.Id = id.Bytes()
	w.Do(e)
	return w.leased(id)
}

func TestOnlyFirstRoundStepsOfALoneCallShareItsTime(t *testing.T) {
	for name, c := range map[string]struct {
		level     uint32
		index     int
		continues bool
		request   *messages.Request
		timed     bool
	}{
		"step":              {level: messages.FeatureLevel, request: step(1, "a"), timed: true},
		"child call":        {level: messages.FeatureLevel, request: submit(1, "A")},
		"member of a batch": {level: messages.FeatureLevel, request: step(1, "a"), index: 1},
		"second round":      {level: messages.FeatureLevel, request: step(1, "a"), continues: true},
		"level of 0.7.0":    {level: messages.Level070, request: step(1, "a")},
	} {
		t.Run(name, func(t *testing.T) {
			w := worldAt(t, c.level)
			parent := w.timedID().At(c.index)
			turn := w.beginAs(parent)
			if c.continues {
				w.suspend(turn, &messages.Changes{ContinueAsNew: JSONArgs("1")})
				turn = w.leased(parent)
			}
			child := messages.CallIDFrom(Starts(w.suspend(turn, sends(c.request)))[0].Call)
			want(t, "partition", child.Partition(), Partition)
			if made, timed := child.Milliseconds(); c.timed {
				want(t, "time", made, w.Now/1000)
			} else {
				want(t, "the ID has a time", timed, false)
			}
		})
	}
}

func TestStepsWithOneHashGetDifferentIDs(t *testing.T) {
	w := newWorld(t)
	parent := w.timedID()
	first := w.stepIn(w.suspend(w.beginAs(parent), sends(step(1, "a"))))
	w.Ok(first)
	again := step(1, "a")
	again.Number = 2
	second := w.stepIn(w.suspend(w.leased(parent), sends(again)))
	want(t, "the IDs are equal", messages.CallIDFrom(first.Call) == messages.CallIDFrom(second.Call), false)
	w.Ok(second)
	w.turnOf(parent, `2 "done"`)
}
