package reruns

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// From Level080 on, a rerun is relayed like any call that is in the wrong shard. Its journal precedes it in
// pieces, which the receiver stores until the call arrives.

// maxPieceBytes is the size at which a piece ends.
const maxPieceBytes = messages.MaxInline

// Commands are the commands of this package.
var Commands = []apply.Command{apply.Always(storePiece)}

func (r *Rerun) relay(ctx *apply.Context, k *socket.Socket, rec *call.Record, to messages.GroupID) {
	r.Pieces = 0
	for rest := r.Entries; len(rest) > 0; r.Pieces++ {
		n := 0
		for size := 0; n < len(rest) && size < ctx.Cap(maxPieceBytes); n++ {
			size += proto.Size(rest[n])
		}
		values.Mail(ctx, to, &messages.JournalPiece{From: uint32(ctx.Group), Index: r.Pieces, Entries: rest[:n]})
		rest = rest[n:]
	}
	calls.RelayRerun(ctx, k, rec, to, r.Repetition)
}

func storePiece(ctx *apply.Context, p *messages.JournalPiece) *messages.Reply {
	if p.Index == 0 { // a recovery may have interrupted an earlier rerun
		DropPieces(ctx, messages.GroupID(p.From))
	}
	values.AddNames(ctx, values.ReferencesIn(p))
	journal.AddPiece(ctx.Tx, p)
	return &messages.Reply{}
}

// DropPieces deletes the pieces that a partition has sent.
func DropPieces(ctx *apply.Context, from messages.GroupID) {
	for _, p := range journal.TakePieces(ctx.Tx, from) {
		values.DropNames(ctx, values.ReferencesIn(p))
	}
}

// Receive returns the rerun that a relay has sent, or nil if its call is no rerun. It deletes the stored pieces.
func Receive(ctx *apply.Context, m *messages.SendCall) *Rerun {
	if m.Repetition == nil {
		return nil
	}
	r := &Rerun{Repetition: m.Repetition}
	for _, p := range journal.TakePieces(ctx.Tx, messages.CallIDFrom(m.RelayOf).Partition()) {
		r.Entries, r.received = append(r.Entries, p.Entries...), r.received+1
		refs := values.ReferencesIn(p)
		ctx.Later(func() { values.DropNames(ctx, refs) }) // the journal references them by then
	}
	return r
}

// Problem describes why a received rerun cannot start, or returns "".
func (r *Rerun) Problem(ctx *apply.Context, k *socket.Socket) string {
	switch {
	case r.received != r.Pieces:
		return "the journal of the rerun was lost in a recovery"
	case k.Config.Kind != r.Kind:
		return "the kind of the function has changed since the rerun was requested"
	case r.SameCommit != "" && ctx.Processor(k.Config.Processor).CodeOf(ctx.Tx, r.SameCommit) == nil:
		return "the code of commit " + r.SameCommit + " is not stored in the shard that must run the call"
	}
	return ""
}
