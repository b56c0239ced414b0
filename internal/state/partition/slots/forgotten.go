package slots

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/messages"
)

// ForgetNode deletes the session record of a worker node that has left the model. If the node still
// has slots, they keep their timeouts, and the record is deleted with the last of them.
func ForgetNode(ctx *apply.Context, f *messages.ForgetNode) (*messages.Reply, *messages.Error) {
	session := slot.LoadSessions(ctx.Tx, messages.NodeID(f.Node))
	if session.Lowest/messages.SessionsPerBoot > f.Boot { // the node has restarted and joined again
		return ctx.Unchanged(&messages.Reply{}), nil
	}
	session.Forgotten = true
	saveSession(ctx, session)
	return &messages.Reply{}, nil
}

// saveSession writes a session record, or deletes it if its node is forgotten and has no slots.
func saveSession(ctx *apply.Context, session slot.Sessions) {
	if session.Forgotten && len(slotsOf(ctx, session)) == 0 {
		session.Delete(ctx.Tx)
		return
	}
	session.Save(ctx.Tx)
}
