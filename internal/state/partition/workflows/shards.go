package workflows

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// checkAnchor rejects a workflow whose sender has chosen this partition by an outdated route.
func checkAnchor(ctx *apply.Context, m *messages.StartWorkflow) *messages.Error {
	k, known := ctx.Socket(m.Anchor)
	switch {
	case known:
		return calls.CheckRoute(ctx, k, m.Call.GetRoute())
	case m.Call.GetRoute() != 0:
		return shard.Stale(m.Anchor)
	}
	return nil
}

// keepShards gives the steps of a rerun the partitions that they had in the original. Their results are there.
func keepShards(ctx *apply.Context, m *messages.StartWorkflow) {
	if m.Rerun == nil {
		return
	}
	place, ok := call.Find(ctx.Tx, messages.CallIDFrom(m.Rerun.Of))
	if ok {
		copyShards(ctx, m, place.Seq)
	}
}

// resumeElsewhere sends a returned workflow to the shard of the earlier call whose workflow it may reuse. m is given
// with its parts unpacked.
func resumeElsewhere(ctx *apply.Context, rec *call.Record, earlier messages.CallID, given, m *messages.StartWorkflow) {
	returned := &messages.ReturnedWorkflow{Workflow: given, Attempt: calls.AttemptOf(ctx, rec)}
	returned.Brings = brings(append(referencesOf(given, m), messages.References(returned.Attempt.Artifacts)...))
	if size := proto.Size(returned); size > maxRoundBytes {
		refuse(ctx, rec, &messages.Failure{Type: "too_large",
			Message: fmt.Sprintf("the returned workflow is too large to resume in another shard: %d bytes (limit %d)", size, maxRoundBytes)})
		return
	}
	calls.RelayReturned(ctx, rec, earlier, returned)
}

// passRelayed ends a relayed step whose leader has returned the next round of its loop.
func passRelayed(ctx *apply.Context, m *messages.EndedStep) {
	if rec, ok := calls.ReleaseFollower(ctx, m); ok {
		round := &messages.EndedStep{Step: proto.CloneOf(rec.Step), Call: rec.Id, State: m.State, Next: m.Next, Brings: m.Brings}
		round.Step.Trail = m.Step.GetTrail()
		passStep(ctx, rec, round)
	}
}

// keepRoundShards is keepShards for a returned workflow, which may reuse the same round of an earlier call.
func keepRoundShards(ctx *apply.Context, head *call.Record, m *messages.StartWorkflow, round uint32) {
	if old, ok := pastRound(ctx, head, round); ok {
		copyShards(ctx, m, old.Seq)
	}
}

func copyShards(ctx *apply.Context, m *messages.StartWorkflow, from uint64) {
	if ctx.Partition.Level < messages.Level070 || !workflow.Known(ctx.Tx, from) {
		return
	}
	old, _ := workflow.Parts(ctx.Tx, from)
	for i, p := range m.Parts[:min(len(m.Parts), len(old))] {
		if p.Socket != "" && p.Socket == old[i].Socket {
			p.Partition = old[i].Partition
		}
	}
}
