// Package requests sends the calls, workflows and messages that actors and durable functions submit.
package requests

import (
	"cmp"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/gates"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/lineage"
	"github.com/elasticcode/flow/internal/state/partition/queues"
	"github.com/elasticcode/flow/internal/state/partition/reruns"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/partition/workflows"
	"github.com/elasticcode/flow/messages"
)

// Commands are the commands of this package.
var Commands = []apply.Command{apply.On(SendCall)}

// Check describes why a resolved request for a call or workflow is malformed, or returns "".
func Check(ctx *apply.Context, r *messages.Request) string { return calls.CheckRequest(ctx, r) }

// Partition returns the partition in which a request creates its call.
func Partition(ctx *apply.Context, r *messages.Request) messages.GroupID {
	return calls.RequestPartition(ctx, r)
}

// Send creates the call or workflow of a request that passed Check, later in the same command. step
// is nil for the request of a plain method. The mailbox's limits do not apply.
func Send(ctx *apply.Context, parent *call.Record, r *messages.Request, id messages.CallID, step *messages.Step) {
	if calls.Publishes(ctx, r) {
		publish(ctx, parent, r, id)
		return
	}
	m := &messages.SendCall{Name: cmp.Or(r.Name, r.Target), Step: step, Call: lineage.Submitted(parent.Call, r.RunTags, &messages.Enqueue{
		Id: id.Bytes(), Socket: r.Socket, Arguments: r.Arguments, Delay: r.Delay, NotBefore: r.NotBefore,
		Owner: calls.AccountOf(ctx, ctx.MustSocket(parent.Socket)), Priority: cmp.Or(r.Priority, parent.Priority),
	})}
	if ctx.Partition.Level >= messages.LevelChildren { // an older server forwards these fields of a newer worker node
		m.Call.Tags, m.Call.Policy = r.Tags, r.Policy
	}
	if step != nil {
		m.Call.Flowparent = parent.Id
	}
	if step != nil && r.Awaited {
		m.Call.Tags = ctx.ChildTags(parent.Call, m.Call.Tags)
	}
	ctx.Later(func() {
		switch {
		case r.Kind == messages.RequestKind_REQUEST_WORKFLOW:
			startWorkflow(ctx, m, r.Workflow)
		case id.Partition() == ctx.Group:
			deliver(ctx, m)
		default:
			m.Code = calls.PinnedCode(ctx, r.Socket, step)
			values.Mail(ctx, id.Partition(), m)
		}
	})
}

// publish sends a message to its topic. It does not inherit a priority, which would change the topic's order.
func publish(ctx *apply.Context, parent *call.Record, r *messages.Request, id messages.CallID) {
	e := lineage.Submitted(parent.Call, r.RunTags, &messages.Enqueue{})
	m := &messages.Publish{Id: id.Bytes(), Queue: r.Socket, CommittedTo: r.Name, RoutingKey: r.RoutingKey, Optional: r.Optional, Arguments: r.Arguments,
		Owner: calls.AccountOf(ctx, ctx.MustSocket(parent.Socket)), Tracking: e.Tracking, Parent: e.Parent, Trace: e.Trace, RunTags: e.RunTags}
	ctx.Later(func() { queues.SendCommitted(ctx, m) })
}

func startWorkflow(ctx *apply.Context, m *messages.SendCall, encoded []byte) {
	if idempotency.Known(ctx, messages.CallIDFrom(m.Call.Id)) {
		return
	}
	start := new(messages.StartWorkflow)
	if err := proto.Unmarshal(encoded, start); err != nil {
		apply.Fail("cannot decode a workflow that was checked: %v", err)
	}
	m.Call.Socket, m.Call.Arguments = messages.WorkflowSocket, nil
	if refusal := workflows.StartChild(ctx, m.Call, start, m.Step); refusal != nil {
		fail(ctx, m, messages.FailureInvalid, refusal.Reason)
	}
}

// SendCall accepts a call from another partition.
func SendCall(ctx *apply.Context, m *messages.SendCall) (*messages.Reply, *messages.Error) {
	id, refusal := calls.ReadID(ctx, m.GetCall().GetId(), 1)
	if refusal == nil {
		refusal = values.CheckPresent(ctx, "send call", id.String, values.ReferencesIn(m))
	}
	if refusal != nil {
		return nil, refusal
	}
	deliver(ctx, m)
	return &messages.Reply{}, nil
}

func deliver(ctx *apply.Context, m *messages.SendCall) {
	id, rerun := messages.CallIDFrom(m.Call.Id), reruns.Receive(ctx, m)
	if isStep := m.Step.GetClosure() != nil; isStep && idempotency.KnownChild(ctx, messages.CallIDFrom(m.Call.Parent), id) || !isStep && idempotency.Known(ctx, id) {
		rejectKnown(ctx, m)
		return
	}
	k, ok := ctx.Socket(m.Call.Socket)
	wasAccepted := ok && len(m.RelayOf) > 0 && ctx.Partition.Level >= messages.Level080 // by another shard, before any deletion
	if wasAccepted && !calls.AcceptsRelay(ctx, k) {
		ctx.RelayEnded(&messages.EndedStep{Relay: m.RelayOf, Call: m.Call.Id, State: messages.CallState_CANCELLED})
		return
	}
	if !ok || k.Stage != socket.Open && !wasAccepted {
		fail(ctx, m, messages.FailureNoSocket, "socket "+m.Name+" was deleted")
		return
	}
	if rerun != nil {
		if problem := rerun.Problem(ctx, k); problem != "" {
			fail(ctx, m, messages.FailureInvalid, problem)
			return
		}
	}
	calls.BorrowCode(ctx, k, m.Code)
	rec := calls.Accept(ctx, k, id, m.Call, call.Size(m.Call.Arguments))
	rec.Step, rec.Hops, rec.RelayOf = m.Step, max(m.Step.GetHops(), m.Hops), m.RelayOf
	calls.InheritKey(ctx, k, rec, m.MailboxKey)
	rec.Plug, rec.RoutingKey, rec.Tick, rec.CatchUp, rec.BatchLimit = m.Plug, m.RoutingKey, m.Tick, m.CatchUp, m.BatchLimit
	if rec.Resumption = m.Resumption; m.Returned != nil {
		calls.AdmitReturned(ctx, k, rec, m.Returned)
		return
	}
	if rerun != nil {
		rerun.Start(ctx, k, rec)
		return
	}
	calls.InheritAcceptance(ctx, k, rec, m.Accepted)
	if !calls.StartStep(ctx, k, rec) {
		calls.Wait(ctx, k, rec)
	}
}

// rejectKnown fails a call whose ID is in use, unless it is a duplicate.
func rejectKnown(ctx *apply.Context, m *messages.SendCall) {
	parent, id := messages.CallIDFrom(m.Call.Parent), messages.CallIDFrom(m.Call.Id)
	if len(m.RelayOf) > 0 {
		relayAgain(ctx, m)
		return
	}
	if m.Step == nil {
		if unused, ok := idempotency.ReplacementID(ctx, parent, id); ok {
			m.Call.Id = unused.Bytes()
			fail(ctx, m, messages.FailureInvalid, idempotency.ReasonIDInUse)
		}
		return
	}
	if !idempotency.IsForeign(ctx, id, m.Step) {
		return
	}
	fail(ctx, m, messages.FailureInvalid, idempotency.ReasonIDInUse)
	if home := messages.CallIDFrom(m.Call.Flowparent).Partition(); home != ctx.Group { // the parent may never await the call
		values.Mail(ctx, home, &messages.Undelivered{Call: m.Call.Flowparent, Note: call.Said(m.Name + ": " + idempotency.ReasonIDInUse)})
	}
}

// relayAgain answers a relay that a recovered partition has sent again. The follower may have lost its
// leader's report in the recovery.
func relayAgain(ctx *apply.Context, m *messages.SendCall) {
	place, stored := call.Find(ctx.Tx, messages.CallIDFrom(m.Call.Id))
	if !stored || call.At(ctx.Tx, place).Passed() { // the next round was only in the report
		ctx.RelayEnded(&messages.EndedStep{Relay: m.RelayOf, Call: m.Call.Id, State: messages.CallState_FAILED,
			Error: &messages.Failure{Type: "gone", Message: "the call has already run, and its outcome is no longer stored"}})
		return
	}
	if rec := call.At(ctx.Tx, place); rec.Finished != 0 {
		ctx.StepEnded(rec, call.Result(ctx.Tx, rec))
	}
}

// fail reports a call that cannot be created to its durable parent, or makes it a dead letter.
func fail(ctx *apply.Context, m *messages.SendCall, kind, reason string) {
	c := m.Call
	if len(m.RelayOf) > 0 {
		ctx.RelayEnded(&messages.EndedStep{Relay: m.RelayOf, Call: c.Id, State: messages.CallState_FAILED, Error: &messages.Failure{Type: kind, Message: reason}})
		if m.Step != nil {
			return
		}
	}
	if m.Step == nil {
		gates.NewDeadLetter(ctx, &messages.Arrival{Id: c.Id, Socket: c.Socket, Name: m.Name, Arguments: cmp.Or(c.Arguments, &messages.Arguments{}),
			Owner: c.Owner, Priority: c.Priority, Tracking: c.Tracking, Parent: c.Parent, Trace: c.Trace, RunTags: c.RunTags}, reason)
		return
	}
	ctx.Workflows = append(ctx.Workflows, apply.WorkflowEvent{Home: messages.CallIDFrom(c.Flowparent).Partition(), Ended: &messages.EndedStep{
		Step: m.Step, Call: c.Id, Parent: c.Flowparent, State: messages.CallState_FAILED, Error: &messages.Failure{Type: kind, Message: reason}}})
}
