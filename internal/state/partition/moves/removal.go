package moves

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/messages"
)

// The shards learn of a class's removal at different times, and the class can return to the code. So they count
// its removals, and each message with actors has its sender's count. Actors under a lower count are dropped.

// RemoveClass deletes the actors of a class, including those that are on their way.
func RemoveClass(ctx *apply.Context, m *messages.RemoveClass) *messages.Reply {
	d := loadDepartures(ctx, move.Name{Processor: m.Processor, Class: m.Class})
	if d == nil || m.Removals == 0 {
		return calls.RemoveClass(ctx, m)
	}
	if m.Removals <= d.Removals { // another shard's message has overtaken the model's
		return ctx.Unchanged(&messages.Reply{})
	}
	d.Removals, d.NextEntry = m.Removals, nil
	d.Sent, d.SentTo, d.Received, d.ReceivedFrom = 0, nil, 0, nil
	for i, a := range d.Round { // the frozen actors are still released, because calls may wait for that
		d.Round[i] = namedActor(a.Version, a.Data.ActorId)
	}
	for i, l := range d.Large {
		d.Large[i] = &messages.LargeActor{Actor: namedActor(l.Actor.Version, l.Actor.Data.ActorId), Begun: true, Sent: true}
	}
	d.Save(ctx.Tx)
	if !d.Settled() {
		wakeDepartures(ctx, d.Name)
	}
	calls.RemoveClass(ctx, m)
	ctx.Same = false // the partition may have lacked the class
	return &messages.Reply{}
}
