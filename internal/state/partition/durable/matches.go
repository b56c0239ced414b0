package durable

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/inbox"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/match"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/partition/workflows"
	"github.com/elasticcode/flow/messages"
)

// This file decides which stored answers a call receives. A call needs a position in a topic only while
// the topic has answers. Without one, it starts where it was accepted, or its wait's lookback before that.

// minPruned is the number of positions below which a call forgets none.
const minPruned = 64

func hasMatch(w *messages.Awaited) bool { return w.Match != "" }

// startOf returns the position and the time at which a call, or the original of a rerun, was accepted. The
// position is 0 if that happened in another shard.
func startOf(view kv.View, rec *call.Record) (seq uint64, accepted int64) {
	if r := inbox.Of(rec.Call).Reader(view); r.Accepted != 0 {
		return r.Start, r.Accepted
	}
	return rec.Seq, rec.Received
}

// positionFor returns a call's position in a wait's topic, and whether it is stored.
func positionFor(view kv.View, rec *call.Record, topic match.Topic, w *messages.Awaited) (p inbox.Position, stored bool) {
	if p, stored = inbox.Of(rec.Call).Position(view, topic); stored {
		return p, true
	}
	seq, accepted := startOf(view, rec)
	p = inbox.Position{Next: cmp.Or(seq, rec.Seq) + 1, Since: max(accepted-w.Lookback, 0)}
	if w.Lookback == 0 && seq != 0 {
		return p, false
	}
	if a := topic.Search(view, 0, func(a *match.Answer) bool { return a.Input.Time >= p.Since }); a != nil {
		p.Next = min(p.Next, a.Seq)
	}
	return p, false
}

func nextAnswer(view kv.View, topic match.Topic, p inbox.Position) *match.Answer {
	return topic.Search(view, p.Next, func(a *match.Answer) bool { return !a.Backfilled || a.Input.Time >= p.Since })
}

// HasStoredAnswer reports whether a wait with a match could receive a stored answer now.
func HasStoredAnswer(view kv.View, rec *call.Record, w *messages.Awaited) bool {
	topic := match.TopicOf(rec.Socket, w.Event, w.Match)
	p, _ := positionFor(view, rec, topic, w)
	return nextAnswer(view, topic, p) != nil
}

// receiveStored adds the next stored answer for a wait to the journal, and reports whether there was one.
// The caller writes the record and the head.
func receiveStored(ctx *apply.Context, rec *call.Record, h *journal.Head, topic match.Topic, w *messages.Awaited) bool {
	if topic.First(ctx.Tx, 0) == nil {
		return false
	}
	box := inbox.Of(rec.Call)
	p, stored := positionFor(ctx.Tx, rec, topic, w)
	a := nextAnswer(ctx.Tx, topic, p)
	if !stored {
		r := box.Reader(ctx.Tx)
		r.Positions++
		box.SetReader(ctx.Tx, r)
	}
	if a == nil {
		if !stored { // a later wait with a longer lookback must not receive the skipped answers
			p.Round, p.Turn = h.Number, h.Turns
			box.SetPosition(ctx.Tx, topic, p)
		}
		return false
	}
	box.SetPosition(ctx.Tx, topic, inbox.Position{Next: a.Seq + 1, Since: p.Since})

	in := proto.CloneOf(a.Input)
	in.Value, in.Order = StoredValue(ctx.Tx, call.At(ctx.Tx, call.Place{Seq: a.Seq})), box.NextOrder(ctx.Tx)
	setQuestion(in, w)
	backdate(in, w, h.Next)
	values.AddNames(ctx, messages.References(in.Value))
	h.AddInput(ctx.Tx, in)
	how := in.Event
	if in.Error != nil {
		how += " was refused: " + in.Error.Message
	}
	rec.Note(ctx.Now, call.Responded, strings.TrimSpace(how+" "+workflows.By(in.By)))

	if !a.Received {
		reportReceived(ctx, ctx.MustSocket(rec.Socket), a)
	}
	a.Received, a.Receivers = true, a.Receivers+1
	a.Save(ctx.Tx)
	return true
}

// takeStored lets the open waits for some topics take their stored answers, and reports whether any did.
// The caller writes the record and the head.
func takeStored(ctx *apply.Context, rec *call.Record, h *journal.Head, selected func(match.Topic) bool) bool {
	var open []*messages.Awaited
	for _, w := range h.WaitsWithQuestions(ctx.Tx) {
		if hasMatch(w) {
			if topic := match.TopicOf(rec.Socket, w.Event, w.Match); selected(topic) && receiveStored(ctx, rec, h, topic, w) {
				continue
			}
		}
		open = append(open, w)
	}
	if len(open) == int(h.Awaits) {
		return false
	}
	setWaits(ctx, h, open)
	return true
}

// takeUndelivered gives a call the answers whose delivery has not reached it yet. A timeout in the next turn
// would otherwise overtake them.
func takeUndelivered(ctx *apply.Context, rec *call.Record, h *journal.Head) {
	takeStored(ctx, rec, h, func(t match.Topic) bool {
		_, delivering := t.Delivery(ctx.Tx)
		return delivering
	})
}

// indexWaits updates the index of waiting calls for waits that are about to replace a call's stored ones.
func indexWaits(ctx *apply.Context, h *journal.Head, waits []*messages.Awaited) {
	if !h.Matching && !slices.ContainsFunc(waits, hasMatch) {
		return
	}
	socket := ctx.SocketByNumber(h.Socket).ID
	before, after := TopicsOf(socket, h.Waits(ctx.Tx)), TopicsOf(socket, waits)
	for _, t := range before {
		if _, stays := slices.BinarySearch(after, t); !stays {
			t.RemoveWait(ctx.Tx, h.Seq)
		}
	}
	for _, t := range after {
		if _, known := slices.BinarySearch(before, t); !known {
			t.AddWait(ctx.Tx, h.Seq)
		}
	}
	h.Matching = len(after) > 0
}

// TopicsOf returns the distinct topics of the waits that have a match, sorted.
func TopicsOf(socket string, waits []*messages.Awaited) (topics []match.Topic) {
	for _, w := range waits {
		if hasMatch(w) {
			topics = append(topics, match.TopicOf(socket, w.Event, w.Match))
		}
	}
	slices.Sort(topics)
	return slices.Compact(topics)
}

// markDropped sets AnswersDropped in waits that are about to be stored. A wait that was open before keeps
// its mark, because it has missed nothing since.
func markDropped(view kv.View, rec *call.Record, h *journal.Head, waits []*messages.Awaited) {
	if !slices.ContainsFunc(waits, hasMatch) {
		return
	}
	seq, time := match.Dropped(view, rec.Socket)
	if seq == 0 {
		return
	}
	before := h.Waits(view)
	for _, w := range waits {
		if !hasMatch(w) {
			continue
		}
		if i := slices.IndexFunc(before, func(o *messages.Awaited) bool { return o.Since == w.Since && o.Event == w.Event && o.Match == w.Match }); i >= 0 {
			w.AnswersDropped = before[i].AnswersDropped
			continue
		}
		p, stored := positionFor(view, rec, match.TopicOf(rec.Socket, w.Event, w.Match), w)
		w.AnswersDropped = seq >= p.Next || !stored && w.Lookback > 0 && time >= p.Since
	}
}

// matchProblem returns why a turn's waits with a match cannot be committed, or "".
func matchProblem(ctx *apply.Context, rec *call.Record, c *messages.Changes) string {
	if ctx.Partition.Level < messages.Level070 || !slices.ContainsFunc(c.GetAwaits(), hasMatch) {
		return ""
	}
	for _, w := range c.Awaits {
		if len(w.Match) > messages.MaxMatch {
			return fmt.Sprintf("the match is too long: %d bytes (limit %d)", len(w.Match), messages.MaxMatch)
		}
	}
	return tooManyPositions(ctx, rec)
}

// tooManyPositions describes a call that exceeds the limit of positions, or returns "". It first forgets
// the positions whose answers were dropped, whenever their number has doubled.
func tooManyPositions(ctx *apply.Context, rec *call.Record) string {
	box := inbox.Of(rec.Call)
	r := box.Reader(ctx.Tx)
	if r.Positions <= min(max(2*r.Pruned, minPruned), messages.MaxMatchPositions) {
		return ""
	}
	deletePositions(ctx, box, func(p inbox.TopicPosition) bool {
		return p.Topic.First(ctx.Tx, 0) == nil
	})
	if left := box.Reader(ctx.Tx).Positions; left > messages.MaxMatchPositions {
		return fmt.Sprintf("the call has waited for too many matches whose answers are still stored: %d (limit %d); split its work over several calls, or shorten the function's retention",
			left, messages.MaxMatchPositions)
	}
	return ""
}

func deletePositions(ctx *apply.Context, box inbox.Inbox, selected func(inbox.TopicPosition) bool) {
	r := box.Reader(ctx.Tx)
	if r.Positions == 0 {
		return
	}
	for _, p := range box.Positions(ctx.Tx) {
		if selected(p) {
			box.DeletePosition(ctx.Tx, p.Topic)
			r.Positions--
		}
	}
	r.Pruned = r.Positions
	box.SetReader(ctx.Tx, r)
}

// fixedFrom selects the positions that have received nothing, and that a turn from a cut on has fixed.
// The code that runs those turns again may have another lookback.
func fixedFrom(round, cut uint32) func(inbox.TopicPosition) bool {
	return func(p inbox.TopicPosition) bool { return p.Turn != 0 && p.Round == round && p.Turn >= cut }
}

// inheritPositions gives a rerun the start and the positions of its original. The answers that the original
// received after the cut are copied from its journal, because retention may have dropped the stored ones.
func inheritPositions(ctx *apply.Context, old, rerun *call.Record, round, cut uint32) {
	if ctx.Partition.Level < messages.Level070 {
		return
	}
	var r inbox.Reader
	r.Start, r.Accepted = startOf(ctx.Tx, old)
	to, isRepeated := inbox.Of(rerun.Call), fixedFrom(round, cut)
	for _, p := range inbox.Of(old.Call).Positions(ctx.Tx) {
		if !isRepeated(p) {
			to.SetPosition(ctx.Tx, p.Topic, p.Position)
			r.Positions++
		}
	}
	to.SetReader(ctx.Tx, r)
}

// copyPositions is like inheritPositions for a rerun in another shard, whose stored answers have other numbers.
func copyPositions(view kv.View, old *call.Record, round, cut uint32) (entries []*messages.CopiedEntry) {
	isRepeated := fixedFrom(round, cut)
	for _, p := range inbox.Of(old.Call).Positions(view) {
		if !isRepeated(p) {
			copied := &messages.CopiedPosition{Topic: []byte(p.Topic), Since: p.Since, Round: p.Round, Turn: p.Turn}
			if skipped := p.Topic.Before(view, p.Next); skipped != nil {
				copied.After = skipped.Position
			}
			entries = append(entries, &messages.CopiedEntry{Position: copied})
		}
	}
	return entries
}
