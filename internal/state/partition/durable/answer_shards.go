package durable

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/match"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// This file copies stored answers from a socket's home to its other shards, in one order. A new shard can
// accept calls during its backfill. They compare backfilled answers by time, and their timeouts wait. A shard
// that does not receive a copy in time is backfilled too.

// A backfill pauses while its shard has more unacknowledged messages than this.
const (
	maxBackfillLag = 2 * apply.MaxWork
	backfillPause  = 100 * time.Millisecond
)

const (
	// silentPause is how often a backfill checks whether a silent shard has returned.
	silentPause = time.Second
	// maxMarked limits the messages that BackfillShard reads. Each answer's sender names its own copy, so only a
	// repeated answer needs a search.
	maxMarked = 4096
)

// otherShards returns the other partitions that can have calls of a socket with a route.
func otherShards(ctx *apply.Context, route *messages.Route) []uint32 {
	return slices.DeleteFunc(slices.Clone(shard.Reached(route)), func(p uint32) bool { return messages.GroupID(p) == ctx.Group })
}

// remoteHome returns a socket's home if that is another partition, or 0.
func remoteHome(k *socket.Socket, here messages.GroupID) messages.GroupID {
	if all := k.Config.Route.GetPartitions(); len(all) > 0 && messages.GroupID(all[0]) != here {
		return messages.GroupID(all[0])
	}
	return 0
}

// copyToShards sends a new answer to the shards that have all earlier ones.
func copyToShards(ctx *apply.Context, k, store *socket.Socket, a *match.Answer) {
	var m *messages.CopyAnswer
	for _, to := range otherShards(ctx, k.Config.Route) {
		if _, behind := (match.Backfill{Store: store.Number, Shard: to}).Next(ctx.Tx); behind {
			continue
		}
		if m == nil {
			m = copyOf(ctx.Tx, k, a)
		}
		values.Mail(ctx, messages.GroupID(to), m)
	}
}

// withCopies adds to an answer's reply the messages after which the other shards have the answer. It omits the
// shards that are being backfilled, because they compare times.
func withCopies(ctx *apply.Context, k *socket.Socket, reply *messages.Reply) *messages.Reply {
	if ctx.Partition.Level < messages.Level080 {
		return reply
	}
	for _, to := range shard.Groups(otherShards(ctx, k.Config.Route)) {
		if last := outbox.Last(ctx.Tx, to); !isBehind(ctx, k.ID, to) && !outbox.Acknowledged(ctx.Tx, to, last) {
			reply.GetEnqueued().Copies = append(reply.GetEnqueued().Copies, &messages.Deliveries{To: uint32(to), Seq: last})
		}
	}
	return reply
}

// BackfillShard marks the copies that a silent shard has not acknowledged. It leaves later answers to a backfill,
// which starts when the shard has returned.
func BackfillShard(ctx *apply.Context, m *messages.BackfillShard) *messages.Reply {
	to, seq := messages.GroupID(m.Copy.GetTo()), m.Copy.GetSeq()
	store, ok := ctx.Socket(messages.AnswersSocket(m.Socket))
	if !ok || seq > outbox.Last(ctx.Tx, to) || outbox.Acknowledged(ctx.Tx, to, seq) {
		return ctx.Unchanged(&messages.Reply{})
	}
	for _, pending := range unmarkedCopies(ctx.Tx, m.Socket, to, seq) {
		outbox.Replace(ctx.Tx, pending)
	}
	b := match.Backfill{Store: store.Number, Shard: uint32(to)}
	if _, running := b.Next(ctx.Tx); !running {
		b.SetNext(ctx.Tx, ctx.Partition.Seq+1)
		ctx.SetTimer(timer.Timer{At: ctx.Now + silentPause.Microseconds(), Kind: timer.BackfillAnswers, Target: b.Target(), Value: []byte(timer.Seq(seq))})
	}
	return &messages.Reply{}
}

// unmarkedCopies returns marked replacements for a socket's copies in the outbox, from a message back to the
// last copy that has a mark.
func unmarkedCopies(view kv.View, socket string, to messages.GroupID, seq uint64) (marked []outbox.Message) {
	for pending := range outbox.PendingBack(view, to, seq) {
		if seq-pending.Seq >= maxMarked {
			break
		}
		if pending.Command.Type != messages.CommandCopyAnswer {
			continue
		}
		decoded, err := pending.Command.Decode()
		if err != nil {
			apply.Fail("cannot decode message %d to partition %d: %v", pending.Seq, to, err)
		}
		m := decoded.(*messages.CopyAnswer)
		if m.Socket != socket {
			continue
		} else if m.Backfilled {
			break
		}
		m.Backfilled = true
		if pending.Command, err = messages.NewCommand(m); err != nil {
			apply.Fail("cannot encode a message to partition %d: %v", to, err)
		}
		marked = append(marked, pending)
	}
	return marked
}

func copyOf(view kv.View, k *socket.Socket, a *match.Answer) *messages.CopyAnswer {
	rec, in := call.At(view, call.Place{Seq: a.Seq}), proto.CloneOf(a.Input)
	in.Value = StoredValue(view, rec)
	return &messages.CopyAnswer{Socket: k.ID, Name: k.Config.Name, Retention: k.Config.Retention, Position: a.Position, Input: in, Received: a.Received,
		Call: &messages.Enqueue{Id: rec.Id, Owner: rec.Owner, Tracking: rec.Tracking, Parent: rec.Parent, Trace: rec.Trace, Tags: rec.Tags, RunTags: rec.RunTags}}
}

// CopyAnswer stores an answer that a socket's home has accepted.
func CopyAnswer(ctx *apply.Context, m *messages.CopyAnswer) (*messages.Reply, *messages.Error) {
	const op = "copy an answer to"
	if refusal := apply.CheckID(op, "socket", m.Socket); refusal != nil {
		return nil, refusal
	}
	if m.Position == 0 { // a recovery has replaced it with a backfill
		return ctx.Unchanged(&messages.Reply{}), nil
	}
	original := messages.CallIDFrom(m.Call.GetId())
	if m.Input.GetMatch() == "" || original.IsZero() {
		return nil, messages.Errorf(messages.Invalid, op, "socket "+m.Socket, "internal error: the answer has no match or no ID")
	}
	if refusal := values.CheckPresent(ctx, op, func() string { return "socket " + m.Socket }, messages.References(m.Input.Value)); refusal != nil {
		return nil, refusal
	}
	name, keep := m.Name, m.Retention
	if k, ok := ctx.Socket(m.Socket); ok && k.Config.Processor != "" {
		name, keep = k.Config.Name, k.Config.Retention
	}
	id := shard.Move(original, ctx.Group)
	for idempotency.Known(ctx, id) { // home has forgotten the key, and accepted it again
		id = idempotency.NextID(id)
	}
	store, in := AnswerStore(ctx, m.Socket, name, keep), proto.CloneOf(m.Input)
	seq := AcceptAnswer(ctx, store, id, m.Call, in, m.Call.Id)
	in.Value, in.Time = nil, min(in.Time, ctx.Now) // home's clock can be ahead
	a := &match.Answer{Topic: match.TopicOf(m.Socket, in.Event, in.Match), Seq: seq, Position: m.Position, Input: in, Backfilled: m.Backfilled, Received: m.Received}
	a.Add(ctx.Tx, store.Number)
	deliver(ctx, a.Topic)
	return &messages.Reply{}, nil
}

// reportReceived tells the other shards that they need not keep an answer for the dead age.
func reportReceived(ctx *apply.Context, k *socket.Socket, a *match.Answer) {
	for _, to := range otherShards(ctx, k.Config.Route) {
		values.Mail(ctx, messages.GroupID(to), &messages.AnswerReceived{Socket: k.ID, Topic: []byte(a.Topic), Position: a.Position})
	}
}

// AnswerReceived marks an answer as received. If the answer has not arrived yet, it only stays for longer.
func AnswerReceived(ctx *apply.Context, m *messages.AnswerReceived) *messages.Reply {
	if len(m.Topic) != match.TopicSize {
		return &messages.Reply{}
	}
	a := match.Topic(m.Topic).Search(ctx.Tx, 0, func(a *match.Answer) bool { return a.Position >= m.Position })
	if a != nil && a.Position == m.Position && !a.Received {
		a.Received = true
		a.Save(ctx.Tx)
	}
	return &messages.Reply{}
}

// ConfigureAnswers applies a socket's new configuration to its stored answers. At home, it starts to backfill
// the shards that the previous route did not reach.
func ConfigureAnswers(ctx *apply.Context, k *socket.Socket, before *messages.Route) {
	if _, ok := ctx.Socket(messages.AnswersSocket(k.ID)); !ok {
		return
	}
	store := AnswerStore(ctx, k.ID, k.Config.Name, k.Config.Retention)
	if remoteHome(k, ctx.Group) != 0 || store.Counts.Ended() == 0 {
		return
	}
	for _, to := range otherShards(ctx, k.Config.Route) {
		b := match.Backfill{Store: store.Number, Shard: to}
		if _, running := b.Next(ctx.Tx); !running && !slices.Contains(shard.Reached(before), to) {
			backfillAt(ctx, b, 0, ctx.Now)
		}
	}
}

// RepeatAnswers starts to backfill a shard that a recovery has emptied, for all sockets whose home this is.
func RepeatAnswers(ctx *apply.Context, emptied messages.GroupID) {
	for _, k := range socket.All(ctx.Tx) {
		store, ok := ctx.Socket(messages.AnswersSocket(k.ID))
		if !ok || store.Counts.Ended() == 0 || remoteHome(k, ctx.Group) != 0 || !slices.Contains(shard.Reached(k.Config.Route), uint32(emptied)) {
			continue
		}
		b := match.Backfill{Store: store.Number, Shard: uint32(emptied)}
		if _, running := b.Next(ctx.Tx); running { // it has a timer
			b.SetNext(ctx.Tx, 0)
		} else {
			backfillAt(ctx, b, 0, ctx.Now)
		}
	}
}

func backfillAt(ctx *apply.Context, b match.Backfill, next uint64, at int64) {
	b.SetNext(ctx.Tx, next)
	ctx.SetTimer(timer.Timer{At: at, Kind: timer.BackfillAnswers, Target: b.Target()})
}

// continueBackfill sends the next answers to a shard. For a silent shard, the timer's value is the message that
// it must acknowledge first.
func continueBackfill(ctx *apply.Context, t timer.Timer) {
	b := match.BackfillOf(t.Target)
	from, _ := b.Next(ctx.Tx)
	to := messages.GroupID(b.Shard)
	if len(t.Value) > 0 && !outbox.Acknowledged(ctx.Tx, to, t.From()) {
		t.At = ctx.Now + silentPause.Microseconds()
		ctx.SetTimer(t)
		return
	}
	if outbox.Last(ctx.Tx, to)-outbox.AcknowledgedTo(ctx.Tx, to) > uint64(ctx.Cap(maxBackfillLag)) {
		backfillAt(ctx, b, from, ctx.Now+backfillPause.Microseconds())
		return
	}
	answered, _ := messages.AnsweredSocket(ctx.SocketByNumber(b.Store).ID)
	k, bytes := ctx.MustSocket(answered), 0
	for i, seq := range match.Oldest(ctx.Tx, b.Store, from, ctx.MaxWork()+1) {
		if i == ctx.MaxWork() || bytes >= ctx.Cap(maxCopiedBytes) {
			backfillAt(ctx, b, seq, ctx.Now)
			return
		}
		m := copyOf(ctx.Tx, k, match.Load(ctx.Tx, b.Store, seq))
		m.Backfilled, bytes = true, bytes+len(m.Input.Value)
		values.Mail(ctx, to, m)
	}
	b.End(ctx.Tx)
}

// isBehind reports whether a socket's home has answers that it has not sent to a shard, or would have
// if one arrived.
func isBehind(ctx *apply.Context, id string, to messages.GroupID) bool {
	k, ok := ctx.Socket(id)
	if !ok {
		return false
	}
	if k.Stage == socket.Open && !slices.Contains(shard.Reached(k.Config.Route), uint32(to)) {
		return true
	}
	store, ok := ctx.Socket(messages.AnswersSocket(id))
	if !ok {
		return false
	}
	_, running := match.Backfill{Store: store.Number, Shard: uint32(to)}.Next(ctx.Tx)
	return running
}
