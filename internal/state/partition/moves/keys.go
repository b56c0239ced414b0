package moves

import (
	"slices"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/ratelimit"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// A mailbox key takes the same steps as an actor, and its state is its overrides and its pace. Unless it runs one call
// at a time, it leaves its running calls behind, and takes their number along. The end of each follows the key.

// rules returns the settings of the socket whose keys leave.
func (d *departures) rules() *messages.KeyRules {
	if d.scope == 0 {
		return nil
	}
	return d.ctx.SocketByNumber(d.scope).Config.Keys
}

// isKeyBusy reports whether a key's calls or its cached result keep it here. A call can have followers from earlier
// settings, one of which may take its place.
func (d *departures) isKeyBusy(name string) bool {
	key := keyed.Load(d.ctx.Tx, d.id(name))
	leads := func(seq uint64) bool { return call.At(d.ctx.Tx, call.Place{Seq: seq}).Group != 0 }
	return !key.CanLeave(d.rules()) || slices.ContainsFunc(key.Holders, leads)
}

// stopFilling makes the next batch of a leaving key due. It can get no further calls, because they go to the new owner,
// where they could expire during its max_wait.
func (d *departures) stopFilling(name string) {
	if d.IsKeys() && d.rules().GetBatch() > 0 && keyed.Load(d.ctx.Tx, d.id(name)).QuietAt != 0 {
		calls.EditKey(d.ctx, d.id(name), func(key *keyed.Key) { key.QuietAt, key.Bytes = 0, 0 })
	}
}

// readKey returns a key that leaves under a route. It has no state if it has already left.
func (d *departures) readKey(version uint32, name string) *messages.MovedActor {
	a, key := namedActor(version, name), keyed.Load(d.ctx.Tx, d.id(name))
	if key.IsHere() {
		a.Key = &messages.MovedKey{Paused: key.Paused, Concurrency: key.Concurrency, Rate: key.Rate, Pace: key.Pace.Append(nil)}
	}
	return a
}

// takeKey returns the release of a key, and deletes all of it that its running calls do not need.
func (d *departures) takeKey(version uint32, name string) *messages.MovedActor {
	a := d.readKey(version, name)
	if a.Key == nil {
		return a
	}
	calls.EditKey(d.ctx, d.id(name), func(key *keyed.Key) {
		for _, r := range key.Remote {
			a.Key.Running = append(a.Key.Running, &messages.LeftCalls{Left: r.Left, Calls: r.Calls})
		}
		key.Remote, key.QuietAt, key.Left = nil, 0, version
		if key.Permits == 0 {
			forgetKey(key)
		} else if !plant.On(plant.KeyForgetsRunning) {
			a.Key.Running = append(a.Key.Running, &messages.LeftCalls{Left: version, Calls: key.Permits})
		}
	})
	return a
}

// forgetKey clears the record of a key that has left. Until then, its retries use its rate.
func forgetKey(key *keyed.Key) {
	key.Left, key.Overrides, key.Pace = 0, keyed.Overrides{}, ratelimit.Limit{}
}

// receiveKey stores a key for lists. Its calls wait until it is released.
func receiveKey(ctx *apply.Context, name move.Name, a *messages.MovedActor) {
	if a.Key == nil {
		return
	}
	editTransit(ctx, name, a.Data.ActorId, func(_ *move.Class, t *move.Transit) {
		t.Await(a.Version)
		t.Receiving, t.BusyAt = true, 0
	})
	storeKey(ctx, move.Load(ctx.Tx, name), a)
}

// storeKey stores the state of an arriving key. A key that returns finds its running calls here again.
func storeKey(ctx *apply.Context, c *move.Class, a *messages.MovedActor) {
	scope, ok := c.Scope(ctx.Tx)
	if !ok || ctx.ScopeRemoved(scope) || a.Key == nil {
		return
	}
	calls.EditKey(ctx, keyed.ID{Scope: scope, Name: a.Data.ActorId}, func(key *keyed.Key) {
		key.Overrides = keyed.Overrides{Paused: a.Key.Paused, Concurrency: a.Key.Concurrency, Rate: a.Key.Rate}
		key.Pace, key.Left, key.Remote = ratelimit.Read(&codec.Reader{What: "pace of a key", Rest: a.Key.Pace}), 0, nil
		for _, r := range a.Key.Running {
			if c.OwnerAt(r.Left-1, key.Name) != ctx.Group {
				key.Remote = append(key.Remote, keyed.RemotePermits{Left: r.Left, Calls: r.Calls})
			}
		}
	})
}

// KeyChanged implements apply.Moves.
func (Protocol) KeyChanged(ctx *apply.Context, keys move.Name, key string) {
	queueIfLeaving(ctx, keys, key)
}

// PermitReturned implements apply.Moves.
func (Protocol) PermitReturned(ctx *apply.Context, key *keyed.Key) {
	if c := move.Load(ctx.Tx, move.ClassOf(ctx.SocketByNumber(key.Scope))); c != nil {
		sendFreed(ctx, c, &messages.FreedPermit{Key: key.Name, Left: key.Left, Version: key.Left})
	}
	if key.Permits == 0 {
		forgetKey(key)
	}
}

func sendFreed(ctx *apply.Context, c *move.Class, f *messages.FreedPermit) {
	values.Mail(ctx, c.OwnerAt(f.Version, f.Key), &messages.MoveActors{Processor: c.Processor, Class: c.Class, From: uint32(ctx.Group),
		Freed: []*messages.FreedPermit{f}})
}

// freePermit returns the permit of a call in another shard. If the key has left, the message follows its release.
func freePermit(ctx *apply.Context, c *move.Class, f *messages.FreedPermit) {
	isCounted := false
	if scope, ok := c.Scope(ctx.Tx); ok {
		calls.EditKey(ctx, keyed.ID{Scope: scope, Name: f.Key}, func(key *keyed.Key) { isCounted = key.ReleaseRemote(f.Left) })
	}
	if next := c.NextStop(f.Version, f.Key); !isCounted && next != 0 {
		sendFreed(ctx, c, &messages.FreedPermit{Key: f.Key, Left: f.Left, Version: next})
	}
}

// settleKeys follows a recovery. It stops counting the permits whose return depends on the lost partition, and
// deletes the state that a key has left here on its way through that partition.
func (d *departures) settleKeys(lost messages.GroupID) {
	if !d.IsKeys() || d.scope == 0 {
		return
	}
	passesLost := func(name string, from uint32) bool {
		for version := from; version <= d.Version(); version++ {
			if d.OwnerAt(version, name) == lost {
				return true
			}
		}
		return false
	}
	for _, found := range slices.Collect(keyed.In(d.ctx.Tx, d.scope, nil)) {
		if found.Left == 0 && len(found.Remote) == 0 {
			continue
		}
		calls.EditKey(d.ctx, found.ID, func(key *keyed.Key) {
			key.Remote = slices.DeleteFunc(key.Remote, func(r keyed.RemotePermits) bool { return passesLost(key.Name, r.Left-1) })
			if key.Left != 0 && passesLost(key.Name, key.Left) {
				forgetKey(key)
			}
		})
	}
}
