package letters

import (
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/durable"
	"github.com/elasticcode/flow/internal/state/partition/gates"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/lineage"
	"github.com/elasticcode/flow/internal/state/partition/overload"
	"github.com/elasticcode/flow/internal/state/partition/queues"
	"github.com/elasticcode/flow/internal/state/partition/reruns"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/dead"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/state/queue"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/workflows"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// Redrive retries dead letters, each as a new call or message.
func Redrive(ctx *apply.Context, c *messages.RedriveDead) (*messages.Reply, *messages.Error) {
	return each(ctx, opRedrive, c.Ids, func(id messages.CallID) (*messages.Reply, *messages.Error) {
		return redriveOne(ctx, id, c)
	})
}

// RedriveLatest retries a call, or the last of its redrives, if that is a dead letter. It reports whether
// it did.
func RedriveLatest(ctx *apply.Context, id messages.CallID) (bool, *messages.Error) {
	for ; idempotency.Known(ctx, id); id = dead.RedrivenID(id, ctx.Group) {
		if _, ok := dead.Find(ctx.Tx, id); ok {
			_, refusal := redriveOne(ctx, id, &messages.RedriveDead{})
			return refusal == nil, refusal
		}
	}
	return false, nil
}

// redriveOne retries one dead letter. A repeated request returns the result of the first.
func redriveOne(ctx *apply.Context, id messages.CallID, c *messages.RedriveDead) (*messages.Reply, *messages.Error) {
	owner, successor := c.Owner, c.Successor
	l, ok := dead.Find(ctx.Tx, id)
	if !ok {
		again := dead.RedrivenID(id, ctx.Group)
		if place, known := call.Find(ctx.Tx, again); known {
			return apply.Enqueued(again, call.At(ctx.Tx, place).State, true), nil
		}
		if a, known := ctx.FindArrival(again); known {
			return apply.Enqueued(again, ctx.StateOfArrival(a), true), nil
		}
		if d, known := retention.Remembered(ctx, again, 1); known {
			return idempotency.EnqueuedAndDropped(again, d.State), nil
		}
		return nil, noLetter(opRedrive, id)
	}
	if owner == "" {
		owner = l.Shown().Owner
	}
	if l.Arrival.GetInput() == gate.TopicMessage {
		return republish(ctx, l, owner, c)
	}
	if l.Arrival != nil {
		return redriveArrival(ctx, l, owner)
	}
	again, arguments := l.Redriven(ctx.Group), l.Arguments(ctx.Tx)
	if l.Call.Socket == messages.WorkflowSocket {
		return redriveWorkflow(ctx, l, lineage.Rerun(l.Call.Call, &messages.Enqueue{Id: again.Bytes(), Arguments: arguments, Owner: owner, Priority: l.Call.Priority}))
	}
	_, edited := dead.Edited(ctx.Tx, l.Letter)
	if l.Call.Kind.Durable() && !edited { // other arguments would not match the journal
		reply, refusal := durable.Again(ctx, l.Call, &messages.RerunCall{Call: &messages.Enqueue{Id: again.Bytes(), Owner: owner, Tracking: l.Call.Tracking}, Successor: successor,
			AskAgain: ctx.Partition.Level >= messages.Level080})
		if refusal == nil {
			retention.DropLetter(ctx, l.Letter)
		}
		return reply, refusal
	}
	size := call.Size(arguments)
	k, refusal := target(ctx, id, l, successor)
	if refusal == nil {
		refusal = calls.CheckArguments(ctx, again, opRedrive, func() string { return "dead letter " + id.String() }, arguments)
	}
	if refusal == nil {
		refusal = overload.CheckCapacityNow(ctx, k, size)
	}
	past := workflows.Resumed(ctx, l.Call, arguments)
	if refusal == nil && past.Record != nil && !edited {
		refusal = workflows.CheckResumable(ctx, opRedrive, "dead letter "+id.String(), past.Record)
	}
	if refusal != nil {
		return nil, refusal
	}
	if !plant.On(plant.LetterStays) {
		retention.DropLetter(ctx, l.Letter)
	}
	rec := calls.Accept(ctx, k, again, lineage.Rerun(l.Call.Call, &messages.Enqueue{Id: again.Bytes(), Socket: k.ID, Arguments: arguments, Owner: owner, Priority: l.Call.Priority,
		Taskparent: l.Call.Taskparent, Flowparent: l.Call.Flowparent, Policy: l.Call.Policy}), size)
	if edited {
		rec.Written = 0
	}
	if k.Config.Kind.IsBatchMember() {
		rec.BatchLimit = 1
	}
	rec.Events[0].Note = storedtext.Redriven.At(ctx.Partition.Level, id.String())
	reruns.KeepTick(ctx, rec, l.Call)
	workflows.RunsAgain(ctx, l.Call.Workflow, rec.Id)
	if !past.ID.IsZero() {
		rec.Resumption = &messages.Resumption{Call: past.ID.Bytes()}
	}
	calls.Wait(ctx, k, rec)
	return apply.Enqueued(again, rec.State, false), nil
}

// redriveWorkflow reruns a workflow from the failed step, or from the start if its input was
// edited.
func redriveWorkflow(ctx *apply.Context, l dead.Content, c *messages.Enqueue) (*messages.Reply, *messages.Error) {
	_, edited := dead.Edited(ctx.Tx, l.Letter)
	if !workflows.Again(ctx, l.Call, c, edited) {
		return nil, messages.Errorf(messages.Invalid, opRedrive, "dead letter "+messages.CallIDFrom(l.Call.Id).String(), "this failed call is part of workflow %s, and cannot be retried on its own", messages.CallIDFrom(l.Call.Flowparent)).
			WithHint("retry that workflow instead")
	}
	retention.DropLetter(ctx, l.Letter)
	return apply.Enqueued(messages.CallIDFrom(c.Id), messages.CallState_RUNNING, false), nil
}

// republish publishes a topic's dead letter again. If its topic is gone, the command can name the one that has
// the name now.
func republish(ctx *apply.Context, l dead.Content, owner string, c *messages.RedriveDead) (reply *messages.Reply, refusal *messages.Error) {
	a, id := l.Arrival, l.Redriven(ctx.Group)
	m := &messages.Publish{Id: id.Bytes(), Queue: a.Socket, RoutingKey: a.RoutingKey, Arguments: l.Arguments(ctx.Tx), Owner: owner,
		Tracking: a.Tracking, Parent: a.Parent, Trace: a.Trace, RunTags: a.RunTags}
	to := ctx.Group
	if c.TopicPartition != 0 {
		m.Queue, to = c.Successor, messages.GroupID(c.TopicPartition)
	}
	switch {
	case to != ctx.Group || queues.IsBusy(ctx) && queue.Load(ctx.Tx, m.Queue) != nil:
		id = l.Redriven(to)
		m.Id, m.CommittedTo = id.Bytes(), a.Name
		queues.SendCommitted(ctx, m)
		reply = apply.Enqueued(id, messages.CallState_QUEUED, false)
	case queue.Load(ctx.Tx, m.Queue) == nil:
		refusal = messages.Errorf(messages.NotFound, opRedrive, "dead letter "+messages.CallIDFrom(a.Id).String(), "topic %s does not exist", a.Name).
			WithHint("deploy code that declares it")
	default:
		reply, refusal = queues.Republish(ctx, m)
	}
	if refusal == nil {
		retention.DropLetter(ctx, l.Letter)
	}
	return reply, refusal
}

// redriveArrival delivers a message to its target again. The hop count restarts, because a user
// asked for the retry.
func redriveArrival(ctx *apply.Context, l dead.Content, owner string) (*messages.Reply, *messages.Error) {
	a, again := l.Arrival, l.Redriven(ctx.Group)
	if a.Input == gate.RefusedSend {
		return nil, messages.Errorf(messages.Invalid, opRedrive, "dead letter "+messages.CallIDFrom(a.Id).String(), "this letter only records a refused send of call %s, and does not have its data", messages.CallIDFrom(a.Parent)).
			WithHint("repeat the send if it is still needed, and discard the letter with `flowcli dead drop`")
	}
	if q, ok := ctx.Socket(a.Socket); ok && q.Stage == socket.Queue { // a source could not publish the message
		reply, refusal := queues.Republish(ctx, &messages.Publish{Id: again.Bytes(), Queue: q.ID, RoutingKey: a.RoutingKey, Arguments: l.Arguments(ctx.Tx), Owner: owner})
		if refusal == nil {
			retention.DropLetter(ctx, l.Letter)
		}
		return reply, refusal
	}
	k, refusal := target(ctx, messages.CallIDFrom(a.Id), l, "")
	if refusal != nil {
		return nil, refusal
	}
	if !l.IsMessage() {
		arguments := l.Arguments(ctx.Tx)
		if refusal := overload.CheckCapacityNow(ctx, k, call.Size(arguments)); refusal != nil {
			return nil, refusal
		}
		retention.DropLetter(ctx, l.Letter)
		m := &messages.Publish{Id: a.Parent, Arguments: arguments, Owner: owner, Priority: a.Priority, RunTags: a.RunTags}
		if ctx.Partition.Level >= messages.Level080 {
			m.Tracking = a.Tracking
		}
		queues.Deliver(ctx, m, &messages.Copy{Id: again.Bytes(), Socket: a.Socket, Name: a.Name})
		return apply.Enqueued(again, messages.CallState_QUEUED, false), nil
	}
	value := l.Value(ctx.Tx)
	if refusal := checkReadmission(ctx, k, a, value); refusal != nil {
		return nil, refusal
	}
	retention.DropLetter(ctx, l.Letter)
	gates.Deliver(ctx, &messages.Arrive{Id: again.Bytes(), Socket: a.Socket, Name: a.Name, Plug: a.Plug, PlugName: a.PlugName, Argument: a.Argument, Value: value,
		Parent: a.Parent, Tracking: a.Tracking, Taskparent: a.Taskparent, Flowparent: a.Flowparent, Owner: owner, Priority: a.Priority, Trace: a.Trace, RunTags: a.RunTags,
		Replaces: a.Replaces, Written: valueWritten(ctx, l)})
	state := messages.CallState_QUEUED
	if calls.LacksGate(ctx, k) {
		return apply.Enqueued(shard.Move(again, k.Home()), state, false), nil
	}
	if fresh, atGate := ctx.FindArrival(again); atGate {
		state = ctx.StateOfArrival(fresh)
	}
	return apply.Enqueued(again, state, false), nil
}

// valueWritten returns the time for the retry of a message, or 0 if it counts as a new value.
func valueWritten(ctx *apply.Context, l dead.Content) int64 {
	if _, edited := dead.Edited(ctx.Tx, l.Letter); edited || ctx.Partition.Level < messages.Level080 {
		return 0
	}
	return lineage.ValueWritten(l.Arrival)
}

// target returns the socket that receives a retried letter.
func target(ctx *apply.Context, id messages.CallID, l dead.Content, successor string) (*socket.Socket, *messages.Error) {
	c := l.Shown()
	if k := reruns.SocketOrSuccessor(ctx, c.Socket, successor); k != nil && k.Stage == socket.Open {
		return k, nil
	}
	gone := messages.Errorf(messages.NotFound, opRedrive, "dead letter "+id.String(), "target socket %s no longer exists", c.Name)
	renamed, ok := ctx.Socket(queues.RenamedTo(ctx, c.Socket).GetSocket())
	if !ok || renamed.Stage != socket.Open {
		return nil, gone
	}
	if _, edited := dead.Edited(ctx.Tx, l.Letter); edited { // its editor was only allowed to call the old name
		return nil, gone.WithHint("an edited message does not follow a rename, so send it to %s yourself", renamed.Config.Name)
	}
	return renamed, nil
}

// checkReadmission rejects a message whose gate was removed, no longer has its input, or is full. Such a
// message would fail again or create a call with missing arguments.
func checkReadmission(ctx *apply.Context, k *socket.Socket, a *messages.Arrival, value []byte) *messages.Error {
	subject, inputs := "dead letter "+messages.CallIDFrom(a.Id).String(), gate.Inputs(k.Config)
	switch {
	case len(inputs) > 0:
	case a.Input != "" || a.Argument != "":
		return messages.Errorf(messages.Conflict, opRedrive, subject, "this message contains only one argument, but function %s now needs all its arguments in one message", k.Config.Name).
			WithHint("send all arguments with `flowcli task run`, or restore the plugs (connections) that supplied them")
	default:
		return overload.CheckCapacityNow(ctx, k, call.Size(gate.Single(a.Argument, value)))
	}
	in, ok := gates.InputFor(k, inputs, a.Plug, a.Argument)
	if !ok {
		return messages.Errorf(messages.Conflict, opRedrive, subject, "function %s no longer has an input for %s, so this message cannot be delivered", k.Config.Name, inputName(a)).
			WithHint("its current inputs are: %s", gate.Shown(inputs))
	}
	return gates.CheckInput(opRedrive, k, in)
}

// inputName names the gate input that a message was sent to.
func inputName(a *messages.Arrival) string {
	if a.PlugName != "" {
		return "plug " + a.PlugName
	}
	return a.Argument
}
