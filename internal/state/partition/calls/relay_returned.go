package calls

import (
	"cmp"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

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
