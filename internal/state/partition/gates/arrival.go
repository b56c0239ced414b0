package gates

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/dead"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// Commands lists the commands that can send to a gate.
var Commands = []apply.Command{apply.On(Arrive), apply.On(enqueue), apply.Always(receivePlaceholder)}

// Arrive accepts a plug's message from another partition. A duplicate changes nothing.
func Arrive(ctx *apply.Context, m *messages.Arrive) (*messages.Reply, *messages.Error) {
	id, refusal := calls.ReadID(ctx, m.Id, 1)
	if refusal != nil {
		return nil, refusal
	}
	if refusal := values.CheckPresent(ctx, "deliver", id.String, values.ReferencesIn(m)); refusal != nil {
		return nil, refusal
	}
	Deliver(ctx, m)
	return &messages.Reply{}, nil
}

// Deliver turns a plug's message into a call, queues it at a gate, or makes it a dead letter. It
// never rejects the message, because the source no longer has it.
func Deliver(ctx *apply.Context, m *messages.Arrive) {
	parent, id, replaced := messages.CallIDFrom(m.Parent), messages.CallIDFrom(m.Id), false
	if idempotency.Known(ctx, id) {
		if id, replaced = idempotency.ReplacementID(ctx, parent, id); !replaced {
			return
		}
	}
	a := &messages.Arrival{
		Id: id.Bytes(), Socket: m.Socket, Name: m.Name, Argument: m.Argument, Value: m.Value, Plug: m.Plug, PlugName: m.PlugName,
		Owner: m.Owner, Priority: m.Priority, Tracking: m.Tracking, Parent: m.Parent,
		Taskparent: m.Taskparent, Flowparent: m.Flowparent, Hops: m.Hops, Trace: m.Trace, RunTags: m.RunTags,
	}
	if ctx.Partition.Level >= messages.Level080 {
		a.Replaces, a.Written = m.Replaces, m.Written
	}
	k, ok := ctx.Socket(m.Socket)
	switch {
	case replaced && parent.Partition() != ctx.Group:
		NewDeadLetter(ctx, a, idempotency.ReasonIDInUse)
		return
	case !ok || k.Stage == socket.Removed:
		NewDeadLetter(ctx, a, storedtext.TargetGone.At(ctx.Partition.Level, m.Name))
		return
	case k.Stage != socket.Open:
		NewDeadLetter(ctx, a, storedtext.TargetDeleting.At(ctx.Partition.Level, k.Config.Name))
		return
	case m.Hops > messages.MaxHops:
		NewDeadLetter(ctx, a, storedtext.TooManyHops.At(ctx.Partition.Level, messages.MaxHops))
		return
	case calls.LacksGate(ctx, k): // nothing refers to the message's ID yet
		home := proto.CloneOf(m)
		home.Id = shard.Move(id, k.Home()).Bytes()
		values.Mail(ctx, k.Home(), home)
		return
	}
	a.Name = k.Config.Name
	inputs := gate.Inputs(k.Config)
	if len(inputs) == 0 {
		makeSingleCall(ctx, k, a)
		return
	}
	in, ok := InputFor(k, inputs, m.Plug, m.Argument)
	if !ok {
		NewDeadLetter(ctx, a, storedtext.UnexpectedPlug.At(ctx.Partition.Level, a.Name, m.PlugName))
		return
	}
	if len(a.Replaces) > 0 {
		admitReplacement(ctx, k, in, a)
		return
	}
	admit(ctx, k, in, a)
}

// InputFor returns the gate input that a message fills. The message comes from a plug or is a
// client's retried message.
func InputFor(k *socket.Socket, inputs []gate.Input, plug, argument string) (gate.Input, bool) {
	if plug == "" {
		return gate.ForName(inputs, argument)
	}
	return gate.ForPlug(k.Config, inputs, plug, argument)
}

// makeSingleCall creates a call from one message.
func makeSingleCall(ctx *apply.Context, k *socket.Socket, a *messages.Arrival) {
	args := gate.Single(a.Argument, a.Value)
	size := call.Size(args)
	rec := calls.Accept(ctx, k, messages.CallIDFrom(a.Id), asEnqueue(a, a.Id, args), size)
	rec.Hops, rec.Plug, rec.Replaces = a.Hops, a.PlugName, a.Replaces
	calls.Wait(ctx, k, rec)
}

// asEnqueue returns an Enqueue command with the run and parent of an arrival.
func asEnqueue(a *messages.Arrival, id []byte, args *messages.Arguments) *messages.Enqueue {
	return &messages.Enqueue{Id: id, Socket: a.Socket, Arguments: args, Owner: a.Owner, Priority: a.Priority,
		Tracking: a.Tracking, Parent: a.Parent, Taskparent: a.Taskparent, Flowparent: a.Flowparent, Trace: a.Trace, RunTags: a.RunTags, Written: a.Written}
}

// admit queues an arrival at the gate, and creates a call if it was the last missing input.
func admit(ctx *apply.Context, k *socket.Socket, in gate.Input, a *messages.Arrival) {
	a.Input = in.Key
	if held := k.Gate.Of(in.Key); held >= gate.Limit(k.Config) && gate.DeadLetters(k.Config) {
		NewDeadLetter(ctx, a, storedtext.GateFull.At(ctx.Partition.Level, a.Name, held, in.Shown()))
		return
	}
	record(ctx, a)
	put(ctx, k, a)
	join(ctx, k, a)
	ctx.Settle(k)
}

// put lets a recorded arrival wait at the gate, and saves it.
func put(ctx *apply.Context, k *socket.Socket, a *messages.Arrival) {
	setTimeout(ctx, k, a)
	k.Gate.Put(ctx.Tx, k.Number, a)
	gate.Save(ctx.Tx, a)
	reviewRuns(ctx, k, a)
}

// reviewRuns notes the runs whose exemptions can change when an arrival enters or leaves its gate.
func reviewRuns(ctx *apply.Context, k *socket.Socket, a *messages.Arrival) {
	ctx.ReviewRun(k, messages.CallIDFrom(a.Tracking))
	if !isPlaceholder(a) {
		return
	}
	ctx.ReviewRun(k, messages.CallIDFrom(a.Placeholder.Run))
	if next, ok := gate.AwaitedRun(ctx.Tx, k.Number, a.Input); ok {
		ctx.ReviewRun(k, next)
	}
}

// record assigns an arrival's position and indexes its ID.
func record(ctx *apply.Context, a *messages.Arrival) { recordAt(ctx, a, ctx.Partition.Arrivals+1) }

func recordAt(ctx *apply.Context, a *messages.Arrival, seq uint64) {
	ctx.AssignPlaces(messages.CallIDFrom(a.Id), &ctx.Partition.Arrivals, 1)
	a.Seq, a.Received = seq, ctx.Now
	gate.Remember(ctx.Tx, a)
	values.AddNames(ctx, gate.References(a))
}

// NewDeadLetter creates a dead letter from a message that no socket accepts.
func NewDeadLetter(ctx *apply.Context, a *messages.Arrival, reason string) {
	record(ctx, a)
	makeDeadLetter(ctx, a, reason)
}

// makeDeadLetter turns an arrival that is not waiting at a gate into a dead letter.
func makeDeadLetter(ctx *apply.Context, a *messages.Arrival, reason string) {
	a.State, a.Ended, a.Reason, a.Expires = messages.ArrivalState_ARRIVAL_DEAD, ctx.Now, reason, 0
	gate.Save(ctx.Tx, a)
	retention.PutLetter(ctx, dead.Letter{At: ctx.Now, Kind: dead.Arrival, Seq: a.Seq})
	retention.ArrivalEnded(ctx, a)
}

// enqueue accepts a client's call, or a client's argument for the socket's gate.
func enqueue(ctx *apply.Context, e *messages.Enqueue) (*messages.Reply, *messages.Error) {
	if e.ToGate {
		return await(ctx, e)
	}
	return calls.Enqueue(ctx, e)
}

// await queues a client's argument at the socket's gate. It replaces the input's oldest placeholder, if
// there is one.
func await(ctx *apply.Context, e *messages.Enqueue) (*messages.Reply, *messages.Error) {
	k, id, reply, refusal := calls.Admit(ctx, e)
	if k == nil {
		return reply, refusal
	}
	subject := "socket " + k.Config.Name
	inputs := gate.Inputs(k.Config)
	if len(inputs) == 0 {
		return nil, messages.Errorf(messages.Invalid, apply.OpRun, subject, "this function is not set up to receive its arguments separately").
			WithHint("send all arguments with --data")
	}
	if len(e.Arguments.GetNamed()) != 1 || len(e.Arguments.GetPositional()) != 0 {
		return nil, messages.Errorf(messages.Invalid, apply.OpRun, subject, "to send a function's arguments separately, pass exactly one named argument in each request")
	}
	named := e.Arguments.Named[0]
	in, ok := gate.ForName(inputs, named.Name)
	if !ok {
		return nil, messages.Errorf(messages.Invalid, apply.OpRun, subject, "the function has no argument %s that can be sent separately", named.Name).
			WithHint("the function waits for: %s", gate.Shown(inputs))
	}
	placeholder := gate.OldestPlaceholder(ctx.Tx, k.Number, in.Key)
	if placeholder != 0 && isForItems(gate.Get(ctx.Tx, placeholder)) {
		placeholder = 0
	}
	if refusal := CheckInput(apply.OpRun, k, in); refusal != nil && placeholder == 0 {
		return nil, refusal
	}
	a := &messages.Arrival{Id: id.Bytes(), Socket: k.ID, Name: k.Config.Name, Argument: named.Name, Value: named.Value,
		Owner: e.Owner, Priority: e.Priority, Tracking: e.Tracking, Parent: e.Parent,
		Taskparent: e.Taskparent, Flowparent: e.Flowparent, Content: e.Content, Trace: e.Trace, RunTags: e.RunTags}
	if messages.CallIDFrom(a.Tracking).IsZero() {
		a.Tracking = runToFill(ctx, k, inputs, in, id)
	}
	if placeholder != 0 {
		replace(ctx, k, gate.Get(ctx.Tx, placeholder), a)
	} else {
		admit(ctx, k, in, a)
	}
	return apply.Enqueued(id, ctx.StateOfArrival(a), false), nil
}

// maxFilled limits the arrivals per input that runToFill examines.
const maxFilled = 1000

// runToFill returns the run for an argument that a client sends to a gate without a run. Such
// arguments are joined first in, first out. If the gate joins by run automatically, the argument
// belongs to the oldest run that clients started there and that lacks it.
func runToFill(ctx *apply.Context, k *socket.Socket, inputs []gate.Input, in gate.Input, id messages.CallID) []byte {
	var oldest *messages.Arrival
	for _, other := range inputs {
		if in.Run == 0 || other.Run != in.Run || other.Key == in.Key || k.Config.Correlate != "" {
			continue
		}
		for _, seq := range waiting(ctx, k, other.Key, maxFilled) {
			if oldest != nil && seq > oldest.Seq {
				break
			}
			if a := gate.Get(ctx.Tx, seq); a.Plug == "" && gate.Lacks(ctx.Tx, k.Number, in, messages.CallIDFrom(a.Tracking)) {
				oldest = a
				break
			}
		}
	}
	if oldest == nil {
		return id.Bytes()
	}
	return oldest.Tracking
}

// CheckInput returns a rejection if a gate input is full.
func CheckInput(op string, k *socket.Socket, in gate.Input) *messages.Error {
	held := k.Gate.Of(in.Key)
	if held < gate.Limit(k.Config) {
		return nil
	}
	refusal := messages.Errorf(messages.Exhausted, op, "socket "+k.Config.Name, "too many values for %s are already waiting for the function's other arguments (limit %d)", in.Shown(), held)
	refusal.RetryAfter = apply.FullRetry
	return refusal.WithHint("send the other arguments first")
}

// Cancel removes an arrival from its gate. If the arrival has already joined a call, nothing
// changes and the reply has that call's state.
//
// A placeholder and its partners leave together, so a cancelled placeholder waits until it has all its
// partners. With force, only the arrival itself leaves.
func Cancel(ctx *apply.Context, a *messages.Arrival, reason string, force bool) *messages.Reply {
	if a.State != messages.ArrivalState_ARRIVAL_WAITING {
		return ctx.Unchanged(calls.CallReply(gate.AsCall(ctx.Tx, a)))
	}
	k := ctx.MustSocket(a.Socket)
	if isPlaceholder(a) && !isForItems(a) && !force {
		a.Placeholder.Dropped = true
		gate.Save(ctx.Tx, a)
		resume(ctx, k)
		return calls.CallReply(gate.UnjoinedCall(gate.Get(ctx.Tx, a.Seq)))
	}
	set := stalledSet(ctx.Tx, k, a)
	withdrawArrival(ctx, k, a)
	endCancelled(ctx, a, call.Said(reason))
	if set != nil && !force {
		dropSet(ctx, k, set, "dropped")
	}
	if set != nil || isForItems(a) {
		resume(ctx, k)
	}
	ctx.Settle(k)
	return calls.CallReply(gate.UnjoinedCall(a))
}

// endCancelled ends an arrival that has left its gate.
func endCancelled(ctx *apply.Context, a *messages.Arrival, reason string) {
	a.State, a.Ended, a.Reason, a.Expires = messages.ArrivalState_ARRIVAL_CANCELLED, ctx.Now, reason, 0
	gate.Save(ctx.Tx, a)
	retention.ArrivalEnded(ctx, a)
}

// withdrawArrival removes a waiting arrival from its gate.
func withdrawArrival(ctx *apply.Context, k *socket.Socket, a *messages.Arrival) {
	k.Gate.Take(ctx.Tx, k.Number, a)
	reviewRuns(ctx, k, a)
	if a.Expires != 0 {
		timer.Drop(ctx.Tx, TimeoutTimer(a))
	}
}
