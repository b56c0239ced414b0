package durable_test

import (
	"fmt"
	"testing"

	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

// A step's ID is also its idempotency key. If it had the time of its parent's ID, the key would be too old in a long call.
func TestStepOfAnOldCallCanSendItsIDAsAKey(t *testing.T) {
	w := newWorld(t)
	e, ms := EnqueueOf("F", "f"), w.Now/1000
	parent := messages.NewCallID(fmt.Sprintf("%08x-%04x-7000-8000-000000000001", ms>>16, ms&0xffff), Partition, 0)
	e.Id = parent.Bytes()
	w.Do(e)
	w.Later(1e6)
	(&partition.Machine{Group: Partition}).RejectOldKeys(w.State, w.Now) // as when a later key is forgotten

	s := w.stepIn(w.suspend(w.leased(parent), sends(step(1, "a"))))
	sent := EnqueueOf("A", "a")
	sent.Id = messages.NewCallID(messages.CallIDFrom(s.Call).String(), Partition, 0).Bytes()
	want(t, "the call is a duplicate", w.Do(sent).Reply.GetEnqueued().Duplicate, false)
}
