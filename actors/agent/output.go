package agent

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/messages"
)

// printed forwards an output query to the slot that has or had the attempt.
func (a *agent) printed(c actor.Context, q *messages.PrintedQuery) {
	of := attempt{messages.CallIDFrom(q.Call), q.GetAfter().GetAttempt()}
	for _, p := range a.slots {
		if p.ledger.knows(of) {
			c.Forward(p.pid)
			return
		}
	}
	c.Respond(&messages.PrintedAnswer{})
}

func (w *slotWorker) printed(c actor.Context) {
	if !w.state.hasOwner() {
		c.Respond(&messages.PrintedAnswer{})
		return
	}
	c.Forward(w.owner)
}

func (o *owner) printed(c actor.Context, q *messages.PrintedQuery) {
	if o.worker == nil {
		c.Respond(&messages.PrintedAnswer{})
		return
	}
	c.Respond(o.worker.Printed(q))
}
