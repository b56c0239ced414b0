package actordata

import (
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/messages"
)

// SetVisits replaces the visits of an actor whose class exists. It calls no hook.
func SetVisits(ctx *apply.Context, id keyed.ID, name move.Name, visits []*messages.Visit) {
	if class, _ := actor.LoadClass(ctx.Tx, id.Scope); !class.HasVisits {
		class.HasVisits = true
		class.Save(ctx.Tx)
	}
	actor.SaveVisits(ctx.Tx, id, &messages.ActorVisits{Processor: name.Processor, Class: name.Class, Visits: visits, Version: ctx.NextOrder()})
	Changed(ctx, id)
}

// ReceiveVisits stores the visits that have moved here with their actor.
func ReceiveVisits(ctx *apply.Context, id keyed.ID, name move.Name, visits []*messages.Visit) {
	if len(visits) == 0 {
		return
	}
	SetVisits(ctx, id, name, visits)
	if plant.On(plant.MovedVisitStays) {
		for _, v := range visits {
			actor.UnindexVisit(ctx.Tx, v.Server, id)
		}
	}
}

// DropVisits deletes an actor's visits without calling a hook, and returns their number.
func DropVisits(ctx *apply.Context, id keyed.ID) int {
	if ctx.Partition.Level < messages.Level080 {
		return 0
	}
	count := len(actor.Visits(ctx.Tx, id).GetVisits())
	if count > 0 {
		actor.SaveVisits(ctx.Tx, id, &messages.ActorVisits{Version: ctx.NextOrder()})
		Changed(ctx, id)
	}
	return count
}

// Changed wakes the live reads of an actor, but not its watchers.
func Changed(ctx *apply.Context, id keyed.ID) {
	if ctx.Partition.Level >= messages.Level080 {
		report(ctx, id, true)
	}
}

// Left wakes the live reads and the watchers of an actor that has moved to another shard.
func Left(ctx *apply.Context, id keyed.ID) {
	if ctx.Partition.Level >= messages.Level080 {
		wakeWatchers(ctx, id)
	}
}

// AllChanged wakes the live reads of all actors in the partition. Each then compares its actor's version.
func AllChanged(ctx *apply.Context) {
	if ctx.Partition.Level >= messages.Level080 {
		ctx.Effects = append(ctx.Effects, &messages.Notified{})
	}
}
