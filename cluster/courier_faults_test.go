package cluster

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition/state/value"
	"github.com/elasticcode/flow/messages"
)

// A proposalFault is a way in which one proposal fails.
type proposalFault string

const (
	requestLost  proposalFault = "request lost"
	responseLost proposalFault = "response lost"
	rejected     proposalFault = "rejected"
	unanswered   proposalFault = "never answered"
)

var proposalFaults = []proposalFault{requestLost, responseLost, rejected, unanswered}

const sender, receiver messages.GroupID = 1, 2

// link holds the states of a sending and a receiving group. It fails one chosen proposal, and
// fails the test as soon as a message is dropped too early or arrives before its values.
type link struct {
	t         *testing.T
	mu        sync.Mutex
	from, to  *kv.Map
	received  []byte // the first byte of each message that was applied
	proposals int
	failAt    int // the number of the proposal that fails, counted from 1
	fault     proposalFault
	down      bool   // every proposal fails
	during    func() // called once, while the next proposal is in flight
}

func newLink(t *testing.T) *link { return &link{t: t, from: kv.NewMap(), to: kv.NewMap()} }

func (l *link) View(read func(kv.View, uint64) error) error {
	l.mu.Lock()
	view := l.from.Clone()
	l.mu.Unlock()
	return read(view, 0)
}

// send adds a message of the given size to the outbox. The message refers to the large values.
func (l *link) send(first byte, size int, large ...[]byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	seq := outbox.Put(l.from, receiver, messages.Command{Type: messages.CommandTick, Body: bytes.Repeat([]byte{first}, size)})
	for _, text := range large {
		ref := messages.ReferenceTo(text)
		for i := range ref.Chunks() {
			from, to := ref.Chunk(i)
			storeChunk(l.from, ref, i, text[from:to])
		}
		value.Send(l.from, receiver, seq, ref)
	}
}

func storeChunk(tx kv.Tx, ref messages.Reference, index uint32, data []byte) (whole bool) {
	v, ok := value.Load(tx, ref.Hash)
	if !ok {
		v = &value.Value{Hash: ref.Hash, Size: ref.Size}
	}
	v.Put(tx, index, data)
	v.Save(tx)
	return v.Whole()
}

// storedValue returns the chunks of a value that a group has, joined.
func storedValue(view kv.View, ref messages.Reference) (text []byte) {
	if v, ok := value.Load(view, ref.Hash); ok {
		for i := range ref.Chunks() {
			chunk, _ := v.Chunk(view, i)
			text = append(text, chunk...)
		}
	}
	return text
}

func (l *link) Propose(ctx context.Context, _ messages.GroupID, m proto.Message) (*messages.Reply, *messages.Position, error) {
	l.mu.Lock()
	if l.proposals++; l.proposals > 10*courierBatch {
		panic("the courier is in a loop")
	}
	fault, during := proposalFault(""), l.during
	if l.during = nil; l.down || l.proposals == l.failAt {
		fault = l.fault
	}
	l.mu.Unlock()
	if during != nil {
		during()
	}
	lost := messages.Errorf(messages.Unavailable, "propose", "", "%s", fault)
	switch fault {
	case requestLost:
		return nil, nil, lost
	case rejected:
		return &messages.Reply{Error: lost.Info()}, nil, nil
	case unanswered:
		<-ctx.Done()
		return nil, nil, ctx.Err()
	}
	reply := l.apply(m)
	if fault == responseLost {
		return nil, nil, lost
	}
	return reply, &messages.Position{}, nil
}

func (l *link) apply(m proto.Message) *messages.Reply {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch m := m.(type) {
	case *messages.PutChunk:
		whole := storeChunk(l.to, messages.Reference{Hash: [32]byte(m.Hash), Size: m.Size}, m.Index, m.Data)
		return &messages.Reply{Result: &messages.Reply_ChunkPut{ChunkPut: &messages.ChunkPut{Whole: whole}}}
	case *messages.Deliver:
		for _, parcel := range outbox.Unpack(m) {
			for _, ref := range value.Sent(l.from, receiver, parcel.Seq, parcel.Seq) {
				if !bytes.Equal(storedValue(l.to, ref), storedValue(l.from, ref)) {
					l.t.Errorf("message %d arrived before its value of %d bytes", parcel.Seq, ref.Size)
				}
			}
			fresh, err := outbox.Accept(l.to, sender, parcel.Seq)
			if err != nil {
				l.t.Error(err)
			} else if fresh {
				l.received = append(l.received, parcel.Command.Body[0])
			}
		}
	case *messages.Delivered:
		if applied := outbox.AppliedFrom(l.to, sender); m.Seq > applied {
			l.t.Errorf("the sender drops messages up to %d, but only %d were delivered", m.Seq, applied)
		}
		outbox.Drop(l.from, receiver, m.Seq)
	}
	return &messages.Reply{}
}

// startCourier runs a courier until the test ends.
func (l *link) startCourier() *Courier {
	c := NewCourier(sender, l, l, nil)
	var running sync.WaitGroup
	running.Go(func() { c.Run(l.t.Context()) })
	l.t.Cleanup(running.Wait)
	return c
}

// wantDelivered lets a minute of fake time pass, and checks that exactly these messages arrived
// and that the outbox is empty.
func (l *link) wantDelivered(want ...byte) {
	l.t.Helper()
	<-time.After(time.Minute)
	l.mu.Lock()
	defer l.mu.Unlock()
	if left := slices.Collect(outbox.Pending(l.from)); !slices.Equal(l.received, want) || len(left) > 0 {
		l.t.Errorf("received %v, want %v; %d messages are left in the outbox", l.received, want, len(left))
	}
}

// randomText returns bytes that do not compress.
func randomText(seed byte, size int) []byte {
	text := make([]byte, size)
	rand.NewChaCha8([32]byte{seed}).Read(text)
	return text
}

// The messages need several deliveries and several batches, so most failures hit a batch that is
// partly delivered.
func TestCourierLosesNothingWhenAnyOneProposalFails(t *testing.T) {
	filled := newLink(t)
	filled.send(1, courierBytes/3)
	filled.send(2, courierBytes/3, randomText(1, 2*messages.ChunkBytes+1), randomText(2, messages.ChunkBytes))
	filled.send(3, courierBytes/3)
	filled.send(4, courierBytes/3)
	filled.send(5, 1, randomText(3, messages.ChunkBytes+1))
	deliver := func(t *testing.T, fault proposalFault, failAt int) (proposals int) {
		synctest.Test(t, func(t *testing.T) {
			l := newLink(t)
			l.from, l.fault, l.failAt = filled.from.Clone(), fault, failAt
			l.startCourier()
			l.wantDelivered(1, 2, 3, 4, 5)
			proposals = l.proposals
		})
		return proposals
	}
	for n := range deliver(t, "", 0) {
		for _, fault := range proposalFaults {
			t.Run(fmt.Sprintf("proposal %d %s", n+1, fault), func(t *testing.T) { deliver(t, fault, n+1) })
		}
	}
}

func TestCourierDeliversMessagesThatAreAddedLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLink(t)
		c := l.startCourier()
		for n := range byte(2) {
			synctest.Wait() // the courier is idle
			l.send(n, 1)
			c.Kick()
		}
		l.wantDelivered(0, 1)
		if l.proposals != 3 {
			t.Errorf("two messages took %d proposals, want two deliveries and one acknowledgement", l.proposals)
		}

		l.during = func() { l.send(3, 1); c.Kick() }
		l.send(2, 1)
		c.Kick()
		l.wantDelivered(0, 1, 2, 3)
	})
}

func TestCourierBacksOffDuringAnOutageAndResumes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLink(t)
		l.down, l.fault = true, requestLost
		l.send(1, 1)
		l.startCourier()
		const outage = 2 * time.Minute
		<-time.After(outage)
		l.mu.Lock()
		if want := int(outage / maxRedeliver); l.proposals < want || l.proposals > want+10 {
			t.Errorf("%d attempts in %v, want about %d", l.proposals, outage, want)
		}
		l.down = false
		l.mu.Unlock()
		l.wantDelivered(1)
	})
}

func TestCourierKeepsAMessageWhoseValueIsMissing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLink(t)
		l.send(1, 1)
		value.Send(l.from, receiver, 1, messages.ReferenceTo(randomText(1, 10)))
		c := l.startCourier()
		<-time.After(time.Minute)
		if left := len(c.pendingTo(receiver)); left != 1 {
			t.Errorf("%d messages are in the outbox, want 1", left)
		}
	})
}

func TestCourierBatchIsLimitedByCountAndSize(t *testing.T) {
	for size, want := range map[int]int{1: courierBatch, courierBytes / 2: 3} {
		l := newLink(t)
		for range want + 1 {
			l.send(1, size)
		}
		equal(t, "messages", len(NewCourier(sender, l, l, nil).pendingTo(receiver)), want)
	}
}

func TestCourierStoresBlobsFirstAndResetsItsBackoff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log logLines
		var attempts timeline
		l, blob := newLink(t), messages.Blob{Size: 3}.Reference()
		send := func(n byte) {
			l.send(n, 1, []byte("value"))
			value.Send(l.from, receiver, uint64(n), blob)
		}
		c := NewCourier(sender, l, l, log.logger())
		c.Blobs = func(_ context.Context, _, _ messages.GroupID, refs []messages.Reference) error {
			equal(t, "blob", refs[0], blob)
			if attempts.add(""); len(attempts.events)%3 != 0 {
				return errInjected
			}
			return nil
		}
		send(1)
		l.during = func() { send(2) }
		(&stream{c: c, to: receiver}).run(within(t, time.Minute))
		equal(t, "attempts", attempts.String(), "0s 20ms 60ms 60ms 80ms 120ms")
		equal(t, "warnings", log.take("cannot deliver messages"), 4)
		l.wantDelivered(1, 2)
	})
}

type unreadableOutbox struct{}

func (unreadableOutbox) View(func(kv.View, uint64) error) error { return errInjected }

func TestCourierWarnsOfAnUnreadableOutboxButNotOfAShutdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLink(t)
		l.down, l.fault = true, unanswered
		l.send(1, 1)
		for state, want := range map[Outbox]int{l: 0, unreadableOutbox{}: 1} {
			var log logLines
			NewCourier(sender, state, l, log.logger()).Run(within(t, time.Second))
			equal(t, "warnings", log.take("WARN"), want)
		}
	})
}
