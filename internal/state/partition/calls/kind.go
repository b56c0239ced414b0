package calls

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// A deployment can change a function's kind, for example from plain to durable. A call must run as
// the kind that its function has in the code that the call runs.

// KindChanging records a socket's kind for the code that calls can still be pinned to. The model
// configures a socket before its processor, so that includes the current code.
func KindChanging(ctx *apply.Context, k *socket.Socket) {
	p := ctx.Processor(k.Config.Processor)
	commits := append(processor.FormerCommits(ctx.Tx, p.ID), p.Config.GetCommit())
	for _, pin := range journal.Pins(ctx.Tx, p.ID) {
		commits = append(commits, pin.Code.Commit)
	}
	if route := p.Config.GetCanary(); route != nil {
		commits = append(commits, route.Code.Commit)
	}
	slices.Sort(commits)
	k.KeepKinds(ctx.Tx, slices.Compact(commits))
}

// matchKind sets the kind of a call that is being leased, unless the call has a journal. commit is
// the code that the call is pinned to, or "".
func matchKind(ctx *apply.Context, p *processor.Processor, k *socket.Socket, rec *call.Record, commit string) {
	const readonly = messages.FunctionKind_FUNCTION_READONLY_METHOD
	kind := k.Config.Kind
	if commit != "" && commit != p.Config.GetCommit() {
		kind = k.KindAt(ctx.Tx, commit)
	}
	if kind == rec.Kind || kind.Method() != rec.Kind.Method() || kind == readonly || rec.Kind == readonly {
		return // whether the call has a permit is already decided
	}
	if rec.Kind.Durable() {
		if _, begun := journal.Load(ctx.Tx, rec.Seq); begun {
			return
		}
		ctx.Journals.Drop(ctx, rec.Seq) // its early answers
	}
	rec.Kind = kind
}
