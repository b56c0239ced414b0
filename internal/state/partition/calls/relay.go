package calls

import (
	"cmp"
	"encoding/binary"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/lineage"
	"github.com/elasticcode/flow/internal/state/partition/plugs"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/inbox"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/match"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// A call never moves, because its ID names its partition. A new call that is in the wrong shard is relayed
// instead: it follows a second call in the right one, and ends when that call has stopped. Only the second
// call runs, and only it reaches plugs, sinks, metrics and dead letters.

// CheckRoute rejects a client's new call unless its sender has used the partition's current route. After a
// switch, a former owner therefore accepts no new key, and a lookup there cannot become outdated.
func CheckRoute(ctx *apply.Context, k *socket.Socket, stamp uint32) *messages.Error {
	if route, _, _ := RouteOf(ctx.Tx, k); stamp != shard.Version(route) {
		return shard.Stale(k.Config.Name)
	}
	return nil
}

// Misplaced reports whether all new calls of a socket belong in another shard. That is false for a method,
// whose shard depends on its actor, and for keys that can be on their way home.
func Misplaced(ctx *apply.Context, k *socket.Socket) bool {
	return k.Config.Route != nil && k.Class == 0 && shard.Misplaced(k.Config.Route, ctx.Group) && (k.Config.Keys == nil || ClassRoute(ctx, k) == nil)
}

// LacksGate reports whether a plug's message must go on to a socket's home, because only that can have its gate.
func LacksGate(ctx *apply.Context, k *socket.Socket) bool {
	return k.Config.GateAtHome || Misplaced(ctx, k)
}

// PartitionOfRerun returns the partition that a new rerun belongs in. Below Level080, it stays with its original.
func PartitionOfRerun(ctx *apply.Context, k *socket.Socket, rec *call.Record) messages.GroupID {
	if ctx.Partition.Level < messages.Level080 {
		return ctx.Group
	}
	return partitionFor(ctx, k, rec)
}

// partitionFor returns the partition that a new call belongs in.
func partitionFor(ctx *apply.Context, k *socket.Socket, rec *call.Record) messages.GroupID {
	switch {
	case k.Config.Route != nil && k.Class != 0:
		return methodPartition(ctx, k, rec)
	case k.Config.Route != nil && k.Config.Keys != nil && !batchesByRunTags(k):
		return keyPartition(ctx, k, rec)
	case Misplaced(ctx, k):
		return k.Home()
	}
	return ctx.Group
}

// relay is like follow for a new call, whose leader is a copy in another partition.
func relay(ctx *apply.Context, k *socket.Socket, rec *call.Record, to messages.GroupID) {
	RelayRerun(ctx, k, rec, to, nil)
}

// RelayRerun relays a new call together with what it inherits from its original, which may be nil.
func RelayRerun(ctx *apply.Context, k *socket.Socket, rec *call.Record, to messages.GroupID, r *messages.Repetition) {
	rec.State = messages.CallState_QUEUED
	stateindex.Wait(ctx.Tx, k.Number, rec.Seq)
	ctx.Enter(k, rec.State, rec.Size)
	sendLeader(ctx, k, rec, to, &messages.SendCall{Repetition: r})
}

// RelayAdmitted relays an admitted call that has never started, and is in no mailbox.
func RelayAdmitted(ctx *apply.Context, k *socket.Socket, rec *call.Record, to messages.GroupID) {
	unhold(ctx, k, rec)
	dropDeadline(ctx, rec)
	releasePin(ctx, k, rec)
	isDurable := rec.Kind.Durable()
	rec.Kind, rec.DeadlineAt = messages.FunctionKind_FUNCTION_PLAIN, 0
	sendLeader(ctx, k, rec, to, new(messages.SendCall))
	if isDurable {
		ctx.Journals.Relayed(ctx, rec)
	}
}

// releasePin releases the code that an admitted call is pinned to, once its relay has read that.
func releasePin(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	if processor, commit := k.Config.Processor, rec.Step.GetCommit(); commit != "" && ctx.Partition.Level >= messages.Level080 {
		ctx.Later(func() { journal.Release(ctx.Tx, processor, commit) })
	}
}

// sendLeader adds a copy of a queued call to m, and sends it to a partition. It writes the record of the follower.
func sendLeader(ctx *apply.Context, k *socket.Socket, rec *call.Record, to messages.GroupID, m *messages.SendCall) {
	// A key can be used again once it is forgotten, so the ID also depends on the time.
	id := messages.ChildID(rec.ID(), nil, binary.BigEndian.AppendUint64([]byte("relay"), uint64(rec.Received)), 0, to)
	m.Name, m.RelayOf, m.Hops, m.Resumption = rec.Name, rec.Id, rec.Hops, rec.Resumption
	m.Call = &messages.Enqueue{
		Id: id.Bytes(), Socket: k.ID, Arguments: call.Arguments(ctx.Tx, rec), Owner: rec.Owner, Priority: rec.Priority,
		Tracking: rec.Tracking, Parent: rec.Parent, Taskparent: rec.Taskparent, Flowparent: rec.Flowparent,
		Trace: rec.Trace, NotBefore: rec.NotBefore, Tags: rec.Tags, RunTags: rec.RunTags, Policy: rec.Policy, Replaces: rec.Replaces, Written: rec.Written,
	}
	if ctx.Partition.Level >= messages.Level080 && rec.Received < ctx.Now { // the code may have changed since
		m.Call.Written = lineage.Written(rec.Call)
	}
	m.MailboxKey = relayedKey(ctx, k, rec, m.Call.Arguments)
	if ctx.Partition.Level >= messages.Level080 {
		m.Plug, m.RoutingKey, m.Tick, m.CatchUp, m.BatchLimit = rec.Plug, rec.RoutingKey, rec.Tick, rec.CatchUp, rec.BatchLimit
	}
	if k.Config.Kind.Durable() {
		m.Accepted = cmp.Or(inbox.Inbox(rec.Seq).Reader(ctx.Tx).Accepted, rec.Received)
	}
	if rec.Step != nil {
		m.Step, m.Code = proto.CloneOf(rec.Step), PinnedCode(ctx, k.ID, rec.Step)
		if ctx.Partition.Level < messages.Level080 { // the next round could not take the follower's place
			m.Step.Loop = nil
		}
		rec.Step = proto.CloneOf(rec.Step)
		rec.Step.Commit = "" // the follower runs no code, so it holds no pin
	}
	values.Mail(ctx, id.Partition(), m)

	rec.Leader, rec.NotBefore = id.Bytes(), 0
	if !rec.Permit {
		rec.Scope, rec.MailboxKey = 0, ""
	}
	if k.Class != 0 { // the follower is in no mailbox, but an erasure of its actor must find it
		rec.MailboxKey, _ = keyAt(ctx, actorRules, m.Call.Arguments)
	}
	hold(ctx, k, rec, messages.Hold_HOLD_RELAYED)
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	ctx.Settle(k)
}

// AcceptsRelay reports whether a socket takes a call that another shard has accepted. Only a deletion with force
// prevents that. Each shard removes a socket as soon as it has no calls there, so this function reverses a removal.
func AcceptsRelay(ctx *apply.Context, k *socket.Socket) bool {
	if p := ctx.Processor(k.Config.Processor); k.Config.Drained && p.Config != nil && !p.Leaving {
		k.Stage = socket.Draining
		k.SetDrained(false)
		k.SaveConfig(ctx.Tx)
		p.Sockets++
		if k.Config.Webhook {
			match.SetWebhook(ctx.Tx, p.ID, k.Number, true)
		}
	}
	return k.Stage == socket.Open || k.Stage == socket.Draining
}

// InheritAcceptance lets a new leader receive the answers with a match that were sent since its first follower
// was accepted. accepted is 0 for any other call.
func InheritAcceptance(ctx *apply.Context, k *socket.Socket, rec *call.Record, accepted int64) {
	if accepted != 0 && k.Config.Kind.Durable() {
		inbox.Inbox(rec.Seq).SetReader(ctx.Tx, inbox.Reader{Accepted: min(accepted, ctx.Now)})
	}
}

// EndRelayed gives a relayed call the outcome of its leader. It does nothing if the call has ended.
func EndRelayed(ctx *apply.Context, m *messages.EndedStep) {
	rec, ok := ReleaseFollower(ctx, m)
	if !ok {
		return
	}
	rec.Error = m.Error
	rec.Note(ctx.Now, call.Postrun, "shares the outcome of call "+messages.CallIDFrom(rec.Leader).String())
	Terminate(ctx, ctx.MustSocket(rec.Socket), rec, m.State, plugs.Ending{Result: m.Result, Taken: true})
}

// ReleaseFollower returns the relayed call that waits for a leader's report, if it still does. The caller must end it.
func ReleaseFollower(ctx *apply.Context, m *messages.EndedStep) (*call.Record, bool) {
	place, ok := call.Find(ctx.Tx, messages.CallIDFrom(m.Relay))
	if !ok {
		return nil, false
	}
	rec := call.At(ctx.Tx, place)
	if rec.Held != messages.Hold_HOLD_RELAYED || messages.CallIDFrom(rec.Leader) != messages.CallIDFrom(m.Call) {
		return nil, false
	}
	rec = Load(ctx, place.Seq)
	unhold(ctx, ctx.MustSocket(rec.Socket), rec)
	rec.Commit = m.Commit
	return rec, true
}

// PinnedCode returns the code that a child of this partition is pinned to, or nil. A message that sends the
// child to another shard must carry it.
func PinnedCode(ctx *apply.Context, socketID string, step *messages.Step) *messages.Code {
	if step.GetCommit() == "" {
		return nil
	}
	return journal.Code(ctx.Tx, ctx.MustSocket(socketID).Config.Processor, step.Commit)
}

// BorrowCode pins the code that a message has carried until later in the command, so that its call can share the pin.
func BorrowCode(ctx *apply.Context, k *socket.Socket, code *messages.Code) {
	if code == nil {
		return
	}
	processor := k.Config.Processor
	journal.Retain(ctx.Tx, processor, code)
	ctx.Later(func() { journal.Release(ctx.Tx, processor, code.Commit) })
}

// A returned workflow can reuse an earlier one only in that workflow's partition. But its function runs at its key's
// owner, which may have changed. Such a call is relayed after its attempt. The leader gets the attempt and waits for
// the workflow, and the follower keeps the key.

// AttemptOf returns what a call's attempts have recorded, for RelayReturned.
func AttemptOf(ctx *apply.Context, rec *call.Record) *messages.Call {
	return &messages.Call{Attempt: rec.Attempt, Tries: rec.Tries, Node: rec.Node, Commit: rec.Commit, Events: rec.Events, Progress: rec.Progress,
		SetTags: rec.SetTags, HidesTags: rec.HidesTags, KeyedByRunTags: rec.KeyedByRunTags, MailboxKey: rec.MailboxKey, PausedByParent: rec.PausedByParent,
		Log: call.Log(ctx.Tx, rec.Seq, rec.Attempt), Artifacts: call.Artifacts(ctx.Tx, rec)}
}

// RelayReturned relays a call whose function has just returned a workflow to the partition of an earlier call.
func RelayReturned(ctx *apply.Context, rec *call.Record, earlier messages.CallID, returned *messages.ReturnedWorkflow) {
	k := ctx.MustSocket(rec.Socket)
	rec.Resumption = &messages.Resumption{Call: earlier.Bytes(), Due: cmp.Or(rec.Resumption.GetDue(), max(rec.Received, rec.NotBefore)), Holds: HeldKeys(ctx, rec)}
	dropDeadline(ctx, rec)
	releasePin(ctx, k, rec)
	rec.Workflow, rec.Attempt, rec.Tries, rec.Started, rec.NotBefore, rec.DeadlineAt = nil, 0, 0, 0, 0, 0
	sendLeader(ctx, k, rec, earlier.Partition(), &messages.SendCall{Returned: returned})
}

// AdmitReturned makes a new leader wait for the workflow that its follower's attempt has returned.
func AdmitReturned(ctx *apply.Context, k *socket.Socket, rec *call.Record, returned *messages.ReturnedWorkflow) {
	a := returned.Attempt
	classify(ctx, k, rec)
	rec.Attempt, rec.Tries, rec.Node, rec.Commit, rec.Events, rec.Progress = a.GetAttempt(), a.GetTries(), a.GetNode(), a.GetCommit(), a.GetEvents(), a.GetProgress()
	rec.HidesTags, rec.KeyedByRunTags, rec.PausedByParent = a.GetHidesTags(), a.GetKeyedByRunTags(), a.GetPausedByParent()
	rec.Started, rec.Scope, rec.MailboxKey = ctx.Now, 0, a.GetMailboxKey()
	SetTags(ctx, rec, a.GetSetTags())
	keepLog(ctx, rec, a.GetLog())
	keepArtifacts(ctx, rec, a.GetArtifacts())
	awaitReturned(ctx, k, rec, cmp.Or(returned.Workflow, new(messages.StartWorkflow)))
	ctx.Settle(k)
}
