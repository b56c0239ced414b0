package archive

import (
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/messages"
)

// first is the first seed, so that a run can try new histories.
var first = flag.Uint64("first", 0, "seed of the first history")

// step is a log entry in a generated history.
type step struct {
	send  messages.GroupID // sends a message to this group
	apply *outbox.Message  // applies a message; To is its sender
	drop  *outbox.Message  // drops a message that is known to be applied
}

// take is the history's state machine. It records each message that it applies.
func (s step) take(tx kv.Tx) {
	switch {
	case s.apply != nil:
		if fresh, err := outbox.Accept(tx, s.apply.To, s.apply.Seq); err != nil {
			panic(err)
		} else if fresh {
			tx.Set(applied(s.apply.To, s.apply.Seq), s.apply.Command.Body)
		}
	case s.drop != nil:
		outbox.Drop(tx, s.drop.To, s.drop.Seq)
	default:
		body := binary.BigEndian.AppendUint64(nil, outbox.Last(tx, s.send)+1)
		outbox.Put(tx, s.send, messages.Command{Type: messages.CommandTick, Body: body})
	}
}

func applied(from messages.GroupID, seq uint64) []byte {
	return fmt.Appendf(nil, "got/%d/%d", from, seq)
}

// history is a running group and a snapshot of it.
type history struct {
	now  *kv.Map
	copy *kv.Map
	log  []step // entries since the snapshot
	at   int    // how many of those were applied to the snapshot
	done bool   // Next has reported the end of the log
}

func (h *history) record(s step) {
	s.take(h.now)
	if h.copy != nil {
		h.log = append(h.log, s)
	}
}

func (h *history) View(read func(kv.View) error) error { return read(h.copy) }

func (h *history) Next() (bool, error) {
	if h.done {
		return false, errors.New("the log was read after its end")
	}
	if h.done = h.at == len(h.log); h.done {
		return false, nil
	}
	h.log[h.at].take(h.copy)
	h.at++
	return true, nil
}

// randomStep performs a random step: a message is sent, delivered (possibly again) or acknowledged.
func randomStep(groups []*history, random *rand.Rand) {
	from := random.IntN(len(groups))
	to := (from + 1 + random.IntN(len(groups)-1)) % len(groups)
	sender, receiver := groups[from], groups[to]
	switch random.IntN(3) {
	case 0:
		sender.record(step{send: messages.GroupID(to)})
	case 1:
		next := outbox.AppliedFrom(receiver.now, messages.GroupID(from)) + uint64(random.IntN(2))
		for m := range outbox.PendingTo(sender.now.Clone(), messages.GroupID(to)) {
			if m.Seq == next {
				receiver.record(step{apply: &outbox.Message{To: messages.GroupID(from), Seq: m.Seq, Command: m.Command}})
			}
		}
	case 2:
		if known := outbox.AppliedFrom(receiver.now, messages.GroupID(from)); known > outbox.AcknowledgedTo(sender.now, messages.GroupID(to)) {
			sender.record(step{drop: &outbox.Message{To: messages.GroupID(to), Seq: known}})
		}
	}
}

// Groups exchange messages while they are copied one after another. After Fit and the delivery of
// pending messages, each copy must have applied exactly the messages that the other copies sent,
// once each.
func TestGroupsCopiedAtDifferentMomentsFit(t *testing.T) {
	fitted, entries := 0, 0
	const rounds = 1000
	for seed := *first; seed < *first+rounds; seed++ {
		random := rand.New(rand.NewPCG(seed, 29))
		groups := make([]*history, 2+random.IntN(3))
		for i := range groups {
			groups[i] = &history{now: kv.NewMap()}
		}
		for range random.IntN(60) {
			randomStep(groups, random)
		}
		for _, i := range random.Perm(len(groups)) {
			groups[i].copy = groups[i].now.Clone()
			for range random.IntN(50) {
				randomStep(groups, random)
			}
		}
		all := make([]Group, len(groups))
		for i, g := range groups {
			all[i] = g
		}
		left, err := Fit(all)
		if err != nil || len(left) > 0 {
			t.Fatalf("history %d: %v, %v", seed, left, err)
		}
		gone := 0
		for _, g := range groups {
			gone += g.at
		}
		if gone == 0 {
			fitted++
		}
		entries += gone
		if err := settle(groups); err != nil {
			t.Fatalf("history %d: %v", seed, err)
		}
	}
	t.Logf("of %d histories %d fitted as they were copied; the others went on by %.1f entries on average", rounds, fitted, float64(entries)/float64(rounds-fitted))
	if fitted > rounds/2 {
		t.Errorf("%d of %d histories had nothing to fit: they show too little", fitted, rounds)
	}
}

// settle delivers the pending messages and compares what was sent with what was applied.
func settle(groups []*history) error {
	for from, sender := range groups {
		for to, receiver := range groups {
			for m := range outbox.PendingTo(sender.copy.Clone(), messages.GroupID(to)) {
				fresh, err := outbox.Accept(receiver.copy, messages.GroupID(from), m.Seq)
				if err != nil {
					return err
				}
				if fresh {
					receiver.copy.Set(applied(messages.GroupID(from), m.Seq), m.Command.Body)
				}
			}
			sent := outbox.Last(sender.copy, messages.GroupID(to))
			for seq := uint64(1); seq <= sent+1; seq++ {
				if _, got := receiver.copy.Get(applied(messages.GroupID(from), seq)); got != (seq <= sent) {
					return fmt.Errorf("group %d has sent %d messages to group %d; that %d was applied is %v", from, sent, to, seq, got)
				}
			}
		}
	}
	return nil
}

// Without the logs, Fit must report the streams that disagree.
func TestFitReportsRemainingMisfits(t *testing.T) {
	a, b := &history{now: kv.NewMap(), copy: kv.NewMap()}, &history{now: kv.NewMap(), copy: kv.NewMap()}
	for range 3 {
		outbox.Put(a.copy, 1, messages.Command{})
	}
	outbox.Drop(a.copy, 1, 2)
	for seq := range uint64(4) {
		if _, err := outbox.Accept(a.copy, 1, seq+1); err != nil {
			t.Fatal(err)
		}
	}
	left, err := Fit([]Group{a, b})
	want := []Misfit{{From: 0, To: 1, Lost: 2}, {From: 1, To: 0, Unsent: 4}}
	if err != nil || fmt.Sprint(left) != fmt.Sprint(want) {
		t.Errorf("got %v, %v; want %v", left, err, want)
	}
}
