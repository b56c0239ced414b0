package queues

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/gates"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/overload"
	"github.com/elasticcode/flow/internal/state/partition/plugs"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/queue"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/topic"
)

const opPublish = "publish"

// Publish sends arguments to all sockets of a queue that take its routing key,
// or to none. It is a call of the queue that has ended when it is answered; its
// result names the calls that came of it, of which it is the parent.
func Publish(ctx *apply.Context, m *messages.Publish) (*messages.Reply, *messages.Error) {
	if m.CommittedTo != "" {
		return &messages.Reply{}, acceptMailed(ctx, m)
	}
	reply, refusal := publish(ctx, m, true)
	if isUnmatched(refusal) {
		return buryUnmatched(ctx, m), nil
	}
	return reply, refusal
}

// Republish is like Publish for a dead letter, which stays if it still matches nobody.
func Republish(ctx *apply.Context, m *messages.Publish) (*messages.Reply, *messages.Error) {
	return publish(ctx, m, true)
}

// PublishPastLimits is like Republish, but also delivers to sockets that are full.
func PublishPastLimits(ctx *apply.Context, m *messages.Publish) (*messages.Reply, *messages.Error) {
	return publish(ctx, m, false)
}

func publish(ctx *apply.Context, m *messages.Publish, limited bool) (*messages.Reply, *messages.Error) {
	id, refusal := calls.ReadID(ctx, m.Id, 1)
	if refusal != nil {
		return nil, refusal
	}
	if reply, refusal, known := idempotency.AnswerRepeated(ctx, id, messages.ScopeOf(m.Queue, m.Owner), m.Content); known {
		if place, ok := call.Find(ctx.Tx, id); ok && refusal == nil {
			reply.GetEnqueued().Published = call.Result(ctx.Tx, call.At(ctx.Tx, place))
		}
		return idempotency.RequireRunTags(ctx, m.RunTags, reply, refusal)
	}
	return publishNew(ctx, id, m, limited)
}

// publishNew is publish for an unused ID.
func publishNew(ctx *apply.Context, id messages.CallID, m *messages.Publish, limited bool) (*messages.Reply, *messages.Error) {
	q, takers, refusal := takers(ctx, id, m, limited)
	if refusal != nil {
		return nil, refusal
	}
	copies := copiesOf(ctx, id, m, plant.InMapOrder(plant.MapOrder, takers))
	result := resultOf(copies)
	record(ctx, q, id, m, result)
	mailed := send(ctx, m, copies)
	reply := apply.Enqueued(id, messages.CallState_FINISHED, false)
	reply.GetEnqueued().Published = result
	if ctx.Partition.Level >= messages.Level080 {
		reply.GetEnqueued().Copies = mailed
	}
	return reply, nil
}

// takers gives a queue, and those of its sockets that get what is published; or
// says why none does.
func takers(ctx *apply.Context, id messages.CallID, m *messages.Publish, limited bool) (*socket.Socket, []*messages.Binding, *messages.Error) {
	bound := queue.Peek(ctx.Tx, m.Queue)
	if bound == nil {
		return nil, nil, messages.Errorf(messages.NotFound, opPublish, "queue "+m.Queue, "queue not found in partition %d", ctx.Group)
	}
	config := bound.Config
	subject := func() string { return "queue " + config.Name }
	refusal := calls.CheckArguments(ctx, id, opPublish, subject, m.Arguments)
	if refusal == nil {
		refusal = values.CheckPresent(ctx, opPublish, subject, m.Arguments.References())
	}
	if refusal != nil {
		return nil, nil, refusal
	}
	bindings, isTopic := slices.Clone(bound.Bindings), config.Qtype == topic.PubSub
	ctx.Published.Calls += len(bindings)
	if !isTopic { // a leaving subscriber's copy goes to its new name, or becomes a dead letter
		bindings = slices.DeleteFunc(bindings, func(b *messages.Binding) bool { return isLeaving(ctx, b) })
	}
	takers, refusal := topic.Select(config, bindings, m.RoutingKey)
	if refusal == nil && isTopic {
		refusal = checkMessage(config, m, takers)
	}
	if refusal != nil {
		return nil, nil, refusal
	}
	if total := m.Arguments.Inline() * len(takers); total > messages.MaxFanOut {
		return nil, nil, messages.Errorf(messages.Invalid, opPublish, "queue "+config.Name,
			"the message is too large to publish to %d sockets: %d bytes in total (limit %d)", len(takers), total, messages.MaxFanOut).
			WithHint("combine small arguments into one large argument, which is not copied for each socket")
	}
	q, size := ctx.MustSocket(m.Queue), call.Size(m.Arguments)
	if total := size * uint64(len(takers)); isTopic && total > maxDelivered {
		return nil, nil, messages.Errorf(messages.Invalid, opPublish, "topic "+config.Name,
			"the message is too large for %d subscribers: %d bytes in total (limit %d)", len(takers), total, maxDelivered).
			WithHint("send the data as a file or a blob")
	}
	if !limited {
		return q, takers, nil
	}
	for _, t := range takers {
		if refusal := checkTaker(ctx, q, t, size); refusal != nil {
			return nil, nil, refusal
		}
	}
	return q, takers, nil
}

// isLeaving says that a socket of this partition takes no calls any more.
func isLeaving(ctx *apply.Context, b *messages.Binding) bool {
	k, ok := ctx.Socket(b.Socket)
	return messages.GroupID(b.Partition) == ctx.Group && ok && k.Stage != socket.Open
}

// checkTaker refuses what one of the sockets has no room for. Of a socket in another
// partition only that is known which it has told.
func checkTaker(ctx *apply.Context, q *socket.Socket, t *messages.Binding, size uint64) (refusal *messages.Error) {
	k, ok := ctx.Socket(t.Socket)
	switch {
	case messages.GroupID(t.Partition) == ctx.Group && ok:
		refusal = overload.CheckCapacity(ctx, k, 1, size)
	case slices.Contains(q.Blocked, t.Socket):
		refusal = messages.Errorf(messages.Exhausted, opPublish, "socket "+t.Name, "mailbox is full").
			WithHint(overload.MailboxFullHint)
		refusal.RetryAfter = apply.FullRetry
	}
	if refusal != nil {
		refusal.Op = opPublish
	}
	return refusal
}

// resultOf is the result of a publish: which socket got which call.
func resultOf(copies []*messages.Copy) []byte {
	type one struct {
		Socket string `json:"socket"`
		Call   string `json:"call"`
	}
	all := make([]one, len(copies))
	for i, c := range copies {
		all[i] = one{c.Name, messages.CallIDFrom(c.Id).String()}
	}
	text, err := json.Marshal(all)
	if err != nil {
		apply.Fail("cannot encode the result of a publish: %v", err)
	}
	return text
}

// record keeps a publish as a call of its queue, which ends at once.
func record(ctx *apply.Context, q *socket.Socket, id messages.CallID, m *messages.Publish, result []byte) {
	size := call.Size(m.Arguments)
	rec := calls.Accept(ctx, q, id, &messages.Enqueue{Arguments: m.Arguments, Content: m.Content, Owner: m.Owner, Priority: m.Priority, Trace: m.Trace, RunTags: m.RunTags,
		Tracking: m.Tracking, Parent: m.Parent}, size)
	rec.State, rec.RoutingKey = messages.CallState_QUEUED, m.RoutingKey
	ctx.Enter(q, rec.State, size)
	calls.Terminate(ctx, q, rec, messages.CallState_FINISHED, plugs.Ending{Result: result})
}

// send hands the copies of a publish to their partitions: to this one at once, to
// the others through the outbox, each once. It returns those messages of the outbox.
func send(ctx *apply.Context, m *messages.Publish, copies []*messages.Copy) (mailed []*messages.Deliveries) {
	var far []*messages.FanOut
	if plant.On(plant.OneTaker) {
		copies = copies[:min(1, len(copies))]
	}
	for _, c := range copies {
		to := messages.CallIDFrom(c.Id).Partition()
		if to == ctx.Group {
			Deliver(ctx, m, c)
			continue
		}
		at := slices.IndexFunc(far, func(f *messages.FanOut) bool { return messages.CallIDFrom(f.Copies[0].Id).Partition() == to })
		if at < 0 {
			at, far = len(far), append(far, &messages.FanOut{Publish: m})
		}
		far[at].Copies = append(far[at].Copies, c)
	}
	for _, f := range far {
		to := messages.CallIDFrom(f.Copies[0].Id).Partition()
		values.Mail(ctx, to, f)
		mailed = append(mailed, &messages.Deliveries{To: uint32(to), Seq: outbox.Last(ctx.Tx, to)})
	}
	return mailed
}

// FanOut takes what was published in another partition.
func FanOut(ctx *apply.Context, f *messages.FanOut) (*messages.Reply, *messages.Error) {
	copies := func() string { return fmt.Sprintf("copies of publish %x", f.GetPublish().GetId()) }
	if refusal := values.CheckPresent(ctx, "deliver", copies, values.ReferencesIn(f)); refusal != nil {
		return nil, refusal
	}
	for _, c := range f.Copies {
		if _, refusal := calls.ReadID(ctx, c.Id, 1); refusal != nil {
			return nil, refusal
		}
		if refusal := apply.CheckID(opPublish, "socket", c.Socket); refusal != nil {
			return nil, refusal
		}
	}
	for _, c := range f.Copies {
		Deliver(ctx, f.Publish, c)
	}
	return &messages.Reply{}, nil
}

// Deliver makes the call that one socket gets of a publish. It never refuses:
// what was published goes to all its sockets. It fills all arguments, so it
// passes by a gate.
func Deliver(ctx *apply.Context, m *messages.Publish, c *messages.Copy) {
	id := messages.CallIDFrom(c.Id)
	if idempotency.Known(ctx, id) {
		if unused, ok := idempotency.ReplacementID(ctx, messages.CallIDFrom(m.GetId()), id); ok {
			gates.NewDeadLetter(ctx, asArrival(m, c, unused), idempotency.ReasonIDInUse)
		}
		return
	}
	c = toLatestName(ctx, c)
	k, ok := ctx.Socket(c.Socket)
	if !ok {
		k = expectSocket(ctx, c)
	}
	if k.Stage != socket.Open {
		gates.NewDeadLetter(ctx, asArrival(m, c, id), storedtext.TargetGone.At(ctx.Partition.Level, k.Config.Name))
		return
	}
	if c.Problem != "" {
		gates.NewDeadLetter(ctx, asArrival(m, c, id), c.Problem)
		return
	}
	args := argumentsOf(m, c)
	rec := calls.Accept(ctx, k, id, &messages.Enqueue{Arguments: args, Owner: m.GetOwner(), Priority: m.GetPriority(),
		Tracking: RunOf(m), Parent: m.GetId(), Trace: messages.Follows(m.GetTrace()), RunTags: m.GetRunTags()}, call.Size(args))
	rec.RoutingKey = m.GetRoutingKey()
	calls.Wait(ctx, k, rec)
}

// RunOf returns the tracking ID of a publish and its copies.
func RunOf(m *messages.Publish) []byte {
	if len(m.GetTracking()) > 0 {
		return m.Tracking
	}
	return m.GetId()
}

// asArrival returns a copy in the form of a dead letter.
func asArrival(m *messages.Publish, c *messages.Copy, id messages.CallID) *messages.Arrival {
	return &messages.Arrival{Id: id.Bytes(), Socket: c.Socket, Name: c.Name, Arguments: argumentsOf(m, c), Owner: m.GetOwner(),
		Priority: m.GetPriority(), Tracking: RunOf(m), Parent: m.GetId(), Trace: messages.Follows(m.GetTrace()), RunTags: m.GetRunTags()}
}

// expectSocket makes a socket that a queue's home partition has heard of before this
// one: its calls wait until the model has said what it is.
func expectSocket(ctx *apply.Context, c *messages.Copy) *socket.Socket {
	k := ctx.NewSocket(c.Socket)
	k.Config = &messages.ConfigureSocket{Socket: c.Socket, Name: c.Name}
	ctx.Processor("").Sockets++
	k.SaveConfig(ctx.Tx)
	return k
}
