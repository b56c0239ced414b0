package queues_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/letters"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

func copyAt(w *World, name, socket string) messages.CallID {
	return messages.DeriveCallID(ID(name).String(), socket, 0, Partition)
}

func TestPublishThatGoesNowhereIsRefused(t *testing.T) {
	w := NewWorld(t)
	w.Refuse(messages.NotFound, "queue not found", PublishOf("p", ""))
	w.Queue("topic", "A=a.*", "B")
	w.Refuse(messages.NotFound, `no socket of the queue matches the routing key "b"`, PublishOf("p", "b"))
	w.Refuse(messages.Invalid, "needs a routing key", PublishOf("p", ""))
	w.Refuse(messages.Invalid, "word 2", PublishOf("p", "a..b"))
	w.Queue("direct", "A", "B")
	w.Refuse(messages.Invalid, "destinations, so the message needs a routing key", PublishOf("p", ""))
	w.Queue("fanout")
	w.Refuse(messages.NotFound, "no sockets", PublishOf("p", ""))
	w.Queue("fanout", "A")
	w.Refuse(messages.Invalid, "refers to a queue", EnqueueOf("Q", "p"))
	w.Do(&messages.RemoveSocket{Socket: "A"})
	w.Refuse(messages.NotFound, "no sockets", PublishOf("p", ""))
	w.Do(&messages.RemoveQueue{Queue: "Q"})
	w.Refuse(messages.NotFound, "queue not found", PublishOf("p", ""))
	old := PublishOf("p", "")
	old.Id = messages.NewCallID("0193a1b2-c3d4-7001-8f00-0123456789ab", Partition, 0).Bytes()
	w.Socket("A")
	w.Queue("fanout", "A")
	(&partition.Machine{Group: Partition}).RejectOldKeys(w.State, w.Now)
	w.Refuse(messages.Invalid, "too old to check", old)
}

// A queue has no processor. Replicas compare their writes, so older levels must still delete an empty one.
func TestPublishDeletesNoEmptyProcessor(t *testing.T) {
	for _, level := range []uint32{messages.Level080 - 1, messages.Level080} {
		w := NewWorldAt(t, level)
		w.Queue("fanout", "A")
		command, _ := messages.NewCommand(PublishOf("p", ""))
		over, deletes := kv.NewOverlay(w.State), false
		if r, err := (&partition.Machine{Group: Partition, Supports: messages.FeatureLevel}).Apply(over, w.Index+1, w.Now, command); err != nil || r.Reply.Error != nil {
			t.Fatal(r.Reply, err)
		}
		for write := range over.Writes() {
			deletes = deletes || string(write.Key) == "P/"
		}
		if deletes != (level < messages.Level080) {
			t.Errorf("level %d deletes it: %t", level, deletes)
		}
	}
}

func TestPublishIsBounded(t *testing.T) {
	w := NewWorld(t)
	var sockets []string
	for i := range 65 {
		sockets = append(sockets, fmt.Sprint("s", i))
	}
	w.Queue("fanout", sockets...)
	large := PublishOf("large", "")
	large.Arguments = JSONArgs(`"` + strings.Repeat("x", messages.MaxInline-2) + `"`)
	w.Refuse(messages.Invalid, "publish to 65 sockets", large)
	large.Arguments = JSONArgs(`"` + strings.Repeat("x", messages.MaxInline) + `"`)
	w.Refuse(messages.Invalid, "the inline arguments are too large", large)
}

// One full socket rejects the whole publish.
func TestPublishGoesToAllOrToNone(t *testing.T) {
	w := NewWorld(t)
	bounded := func(c *messages.ConfigureSocket) { c.MaxLength = 2 }
	w.Socket("B", bounded)
	w.Queue("fanout", "A", "B", "c")
	w.Do(PublishOf("one", ""))
	w.Do(PublishOf("two", ""))
	w.Refuse(messages.Exhausted, "socket mod.B: mailbox is full: 2 calls queued (limit 2)", PublishOf("three", ""))
	w.Socket("B")
	w.Do(PublishOf("three", ""))
	w.Do(&messages.Throttle{Target: "c", Sources: []string{"Q"}, Full: true})
	if e := w.Refuse(messages.Exhausted, "socket mod.c: mailbox is full", PublishOf("four", "")); e.RetryAfter == 0 {
		t.Error("it does not say when to try again")
	}
	if n := partition.Count(w.State, "A").Queued; n != 3 {
		t.Errorf("socket A holds %d calls", n)
	}
	w.Do(&messages.Throttle{Target: "c", Sources: []string{"Q"}})
	w.Do(PublishOf("four", ""))
}

func TestFullSocketNotifiesItsQueue(t *testing.T) {
	w := NewWorld(t)
	w.Socket("A", func(c *messages.ConfigureSocket) {
		c.MaxLength, c.Queue, c.QueuePartition = 2, "far", uint32(FarPartition)
	})
	w.Send("A", "one", "two")
	w.WantStarted(w.Grant("n1/1", "0", 2), "one", "two")
	var told []bool
	for m := range outbox.PendingTo(w.State, FarPartition) {
		c, err := m.Command.Decode()
		if throttle, ok := c.(*messages.Throttle); err == nil && ok && throttle.Target == "A" && throttle.Sources[0] == "far" {
			told = append(told, throttle.Full)
		}
	}
	if fmt.Sprint(told) != "[true false]" {
		t.Errorf("its home was told %v", told)
	}
}

func fanOutTo(name string, sockets ...string) *messages.FanOut {
	f := &messages.FanOut{Publish: PublishOf(name, "k")}
	for _, s := range sockets {
		f.Copies = append(f.Copies, &messages.Copy{Id: messages.DeriveCallID(ID(name).String(), s, 0, Partition).Bytes(), Socket: s, Name: "mod." + s})
	}
	return f
}

// Limits, gates and unknown sockets never reject a copy. A copy for a deleted socket becomes a dead
// letter.
func TestCopyIsNeverRefused(t *testing.T) {
	w := NewWorld(t)
	w.Socket("A", func(c *messages.ConfigureSocket) { c.MaxLength = 1 })
	w.Send("A", "before")
	w.Socket("D")
	w.Do(&messages.RemoveSocket{Socket: "D"})
	w.Do(fanOutTo("news", "A", "D", "N"))
	w.Do(fanOutTo("news", "A", "D", "N"))
	if n := partition.Count(w.State, "A").Queued; n != 2 {
		t.Errorf("socket A holds %d calls", n)
	}
	var dead []*messages.Call
	for _, l := range letters.List(w.State, &messages.DeadQuery{Rows: 10}).Letters {
		dead = append(dead, l.Call)
	}
	if len(dead) != 1 || !strings.Contains(dead[0].Error.Message, "no longer exists") || dead[0].Size == 0 {
		t.Fatalf("dead letters: %v", dead)
	}
	if got, _ := partition.GetCall(w.State, messages.CallIDFrom(dead[0].Id), true, w.Now); string(got.Arguments.Positional[0]) != `"news"` {
		t.Errorf("the dead letter is %v", got)
	}
	unknown := copyAt(w, "news", "N")
	if c := w.GetID(unknown); c.State != IsQueued || !strings.Contains(c.Waiting, "has not received the socket's configuration") {
		t.Errorf("a copy for a socket that is not known yet is %v", c)
	}
	w.Grant("n1/1", "0", 5)
	w.Socket("N")
	if c := w.GetID(unknown); c.State != IsRunning {
		t.Errorf("known, it is %v", c)
	}
}

func TestTheReplyToAPublishNamesItsMessageToAnotherPartition(t *testing.T) {
	w := NewWorld(t)
	w.Queue("fanout", "A", "b", "c")
	for _, name := range []string{"one", "two"} {
		got := w.Do(PublishOf(name, "")).Reply.GetEnqueued().Copies
		if last := outbox.Last(w.State, FarPartition); len(got) != 1 || got[0].To != uint32(FarPartition) || got[0].Seq != last {
			t.Errorf("the reply to %s names %v, want message %d to partition %d", name, got, last, FarPartition)
		}
	}
}
