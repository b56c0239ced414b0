package durable

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/plugs"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// AnswerStore returns the internal socket that stores a socket's answers with a match. It has that
// socket's retention, and none of its keys, plugs and sinks.
func AnswerStore(ctx *apply.Context, id, name string, keep *messages.Retention) *socket.Socket {
	k, ok := ctx.Socket(messages.AnswersSocket(id))
	if !ok {
		k = ctx.NewSocket(messages.AnswersSocket(id))
	}
	if name = messages.AnswersSocket(name); k.Config.Name == name && proto.Equal(k.Config.Retention, keep) {
		return k
	}
	k.Stage, k.Config = socket.Answers, &messages.ConfigureSocket{Socket: k.ID, Name: name, Retention: keep}
	k.SaveConfig(ctx.Tx)
	if k.Counts.Ended() > 0 {
		retention.SweepAt(ctx, k, ctx.Now)
	}
	return k
}

// AcceptAnswer creates the finished call that stores an answer, and returns its position. In another
// shard than home, original is the ID of the call at home, whose erasure then includes the copy.
func AcceptAnswer(ctx *apply.Context, store *socket.Socket, id messages.CallID, e *messages.Enqueue, in *messages.TurnInput, original []byte) uint64 {
	e = &messages.Enqueue{Owner: e.GetOwner(), Content: e.GetContent(), Tracking: e.GetTracking(), Parent: e.GetParent(), Trace: e.GetTrace(),
		Tags: e.GetTags(), RunTags: e.GetRunTags()}
	if len(in.Value) > 0 {
		e.Arguments = messages.Only(in.Value)
	}
	if original != nil {
		e.Written = in.Time // when home stored it
	}
	rec := calls.Accept(ctx, store, id, e, call.Size(e.Arguments))
	rec.State, rec.Events[0].Note = messages.CallState_QUEUED, "event "+in.Event+", match "+in.Match
	if original != nil {
		rec.Parents = [][]byte{original}
	}
	ctx.Enter(store, rec.State, rec.Size)
	calls.Terminate(ctx, store, rec, messages.CallState_FINISHED, plugs.Ending{Result: []byte("null")})
	return rec.Seq
}
