package durable_test

import (
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

func TestChildInALostPartitionFails(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), sends(submit(1, "far")))
	far := w.childID("f", 1).Partition()
	w.Do(&messages.Delivered{To: uint32(far), Seq: outbox.Last(w.State, far)})
	over := kv.NewOverlay(w.State)
	affected, err := (&partition.Machine{Group: Partition}).WriteOff(over, w.Index, w.Now, partition.Loss{Partition: far})
	if w.State.Commit(over); err != nil {
		t.Fatal(err)
	}
	want(t, "waiting calls", len(affected.Waiters), 1)
	w.Ok(w.turn("f", "1 lost"))
}
