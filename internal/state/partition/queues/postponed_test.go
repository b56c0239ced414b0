package queues_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/elasticcode/flow/internal/state/outbox"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/topic"
)

// A delivery can have 256 committed messages. The scenarios cover those of a local commit, with a lower limit.
func TestACommandCreatesALimitedNumberOfCallsInTheTopicsOrder(t *testing.T) {
	const subscribers, burst = 200, 60
	w := NewWorld(t)
	var far []string
	for i := range subscribers {
		far = append(far, fmt.Sprint("s", i))
	}
	w.Queue(topic.PubSub, far...)

	var want, got []string
	var seen uint64
	deliver := func(from messages.GroupID, pending []outbox.Message) {
		t.Helper()
		d, _ := outbox.Pack(from, pending)
		w.Do(d)
		calls := 0
		for m := range outbox.PendingAfter(w.State, FarPartition, seen) {
			command, _ := m.Command.Decode()
			f := command.(*messages.FanOut)
			seen, calls, got = m.Seq, calls+len(f.Copies), append(got, f.Publish.RoutingKey)
		}
		if calls >= messages.MaxPublishedCalls+subscribers {
			t.Fatalf("one command has created %d calls", calls)
		}
	}
	commit := func(count int) {
		t.Helper()
		var pending []outbox.Message
		for range count {
			name := fmt.Sprint("m", len(want))
			m := PublishOf(name, name)
			m.CommittedTo, want = "events", append(want, name)
			command, _ := messages.NewCommand(m)
			pending = append(pending, outbox.Message{To: Partition, Seq: uint64(len(want)), Command: command})
		}
		deliver(FarPartition, pending)
	}
	postponed := func() []outbox.Message {
		return slices.Collect(outbox.PendingAfter(w.State, Partition, outbox.AppliedFrom(w.State, Partition)))
	}

	commit(burst)
	commit(1) // it must not overtake the others
	for len(postponed()) > 0 {
		deliver(Partition, postponed())
	}
	w.Do(&messages.Delivered{To: uint32(Partition), Seq: outbox.Last(w.State, Partition)})
	commit(1) // nothing is waiting any more
	if !slices.Equal(got, want) {
		t.Errorf("the subscribers get %v, want %v", got, want)
	}
}
