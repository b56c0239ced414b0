package calls

import (
	"strings"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// An actor's expiry starts when its call ends. Idle actors have no call, so a new or shorter expiry starts for
// them when it is deployed.

// applyNewExpiry must be called before a class gets another expiry, in milliseconds.
func applyNewExpiry(ctx *apply.Context, class *actor.Class, expire int64) {
	isShorter := expire > 0 && (class.Expire <= 0 || expire < class.Expire)
	if isShorter && class.Actors > 0 && ctx.Partition.Level >= messages.Level080 {
		ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.StartExpiry, Target: timer.Seq(uint64(class.Scope))})
	}
}

// StartExpiry starts the expiry of up to budget actors, and sets a timer for the rest. It returns their number.
func StartExpiry(ctx *apply.Context, t timer.Timer, budget int) int {
	scope := t.Target[:8]
	class, ok := actor.LoadClass(ctx.Tx, uint32(t.Number()))
	if !ok || class.Expire <= 0 {
		return 1
	}
	var after *string
	if name, ok := strings.CutPrefix(t.Target, scope+"/"); ok {
		after = &name
	}
	var ids []keyed.ID
	for id := range actor.In(ctx.Tx, class.Scope, after) {
		if ids = append(ids, id); len(ids) >= budget {
			break
		}
	}
	for _, id := range ids {
		if due := actor.LoadExpiry(ctx.Tx, id).Timer; due == 0 || due > ctx.Now+apply.Micros(class.Expire) {
			touchActor(ctx, id)
		}
	}
	if len(ids) > 0 && len(ids) >= budget {
		ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.StartExpiry, Target: scope + "/" + ids[len(ids)-1].Name})
	}
	return max(1, len(ids))
}
