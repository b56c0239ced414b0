package calls

import (
	"cmp"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// This file decides in which shard a method runs, and key_owners.go does so for a call with a key. Package moves
// decides when, and moves the actors and keys.

// ClassRoute returns the class of a method, or the one that stands for a socket's keys. It returns nil for a socket
// without either, and if they have only ever been at home. The caller must not change the class.
func ClassRoute(ctx *apply.Context, k *socket.Socket) *move.Class { return loadClass(ctx.Tx, k) }

func loadClass(view kv.View, k *socket.Socket) *move.Class {
	if k.Config.Route == nil || !hasKeys(k) && k.Config.Route.Key == nil {
		return nil
	}
	return move.Peek(view, move.ClassOf(k))
}

// RouteOf returns the route that a socket's new calls must follow. A class's route can arrive before or after
// the configuration of its methods, so only the class's record counts.
func RouteOf(view kv.View, k *socket.Socket) (route *messages.Route, switched bool, latestKey int64) {
	switch c := loadClass(view, k); {
	case c != nil && k.Class == 0: // without keys, the socket has switched only with its configuration
		return c.Route, c.Fenced(), max(c.LatestKey, k.Config.LatestKey)
	case c != nil:
		return c.Route, c.Fenced(), c.LatestKey
	case k.Class == 0 || k.Config.Route == nil:
		return k.Config.Route, true, k.Config.LatestKey
	}
	return &messages.Route{Partitions: k.Config.Route.Partitions, Widths: []uint32{1}}, true, 0
}

// OwnerOfCall returns the partition to which this one sends a call, if an actor or a key selects that. Every
// delivery from a partition must use it, or the call could be overtaken during a move.
func OwnerOfCall(ctx *apply.Context, socketID string, args *messages.Arguments) (messages.GroupID, bool) {
	if ctx.Partition.Level < messages.Level070 {
		return 0, false
	}
	c := move.OfSocket(ctx.Tx, socketID)
	if c == nil || c.IsKeys() && !shard.ByKey(c.Route) {
		return 0, false
	}
	name, problem := placingKey(cmp.Or(c.Route.Key, actorRules), args, values.OfWorkflows{Ctx: ctx}.Text)
	if problem != "" { // the call fails wherever it arrives
		return messages.GroupID(c.Route.Partitions[0]), true
	}
	return c.Owner(name), true
}

// methodPartition returns the partition that a new call of a method belongs in. Its processor has shards.
func methodPartition(ctx *apply.Context, k *socket.Socket, rec *call.Record) messages.GroupID {
	c := ClassRoute(ctx, k)
	if c == nil {
		return k.Home()
	}
	name, problem := keyAt(ctx, actorRules, call.Arguments(ctx.Tx, rec))
	if problem != "" {
		return ctx.Group
	}
	isRead := k.Config.Kind == messages.FunctionKind_FUNCTION_READONLY_METHOD && rec.NotBefore <= ctx.Now
	if t := c.Transit(ctx.Tx, name); isRead && t.IsStored() {
		if to, ok := readPartition(ctx, k, t, rec); ok {
			return to
		}
	}
	if !c.Fenced() && c.FormerOwner(name) == ctx.Group { // its sender may not have switched yet
		return ctx.Group
	}
	return c.Owner(name)
}

// readPartition returns where a read-only call goes while other calls keep its actor at a former owner. Those
// calls may be waiting for the read, so it must not wait for the actor.
func readPartition(ctx *apply.Context, k *socket.Socket, t *move.Transit, rec *call.Record) (messages.GroupID, bool) {
	if t.Leaves != 0 && !t.Frozen && HasCalls(ctx, keyed.ID{Scope: k.Class, Name: t.Actor}) {
		return ctx.Group, true
	}
	busyAt := messages.GroupID(t.BusyAt)
	wasReturned := rec.NotBefore == 0 && len(rec.RelayOf) > 0 && messages.CallIDFrom(rec.RelayOf).Partition() == busyAt
	return busyAt, busyAt != 0 && !wasReturned
}

// HasCalls reports whether a call waits for a key or holds it.
func HasCalls(ctx *apply.Context, id keyed.ID) bool {
	key := keyed.Load(ctx.Tx, id)
	return key.Waiting+key.Permits > 0
}

// staysPut reports whether a client's call can take the shortcuts of admission, which do not look for moves.
func staysPut(ctx *apply.Context, k *socket.Socket, ids []keyed.ID) bool {
	c := ClassRoute(ctx, k)
	return c == nil || len(ids) == 0 || c.Settled() && c.Owner(ids[0].Name) == ctx.Group
}

// countHeld returns the number of calls that wait for an actor to arrive, up to a limit.
func countHeld(ctx *apply.Context, k *socket.Socket, actorID string, limit uint64) uint64 {
	if c := ClassRoute(ctx, k); c != nil && c.Transits > 0 {
		return uint64(len(c.Held(ctx.Tx, actorID, int(limit))))
	}
	return 0
}

// isActorMoving reports whether an actor is on its way to or from this partition. Another shard may then have calls for it.
func isActorMoving(ctx *apply.Context, id keyed.ID) bool {
	k, ok := ctx.Socket(actor.AnyMethod(ctx.Tx, id.Scope))
	if !ok {
		return false
	}
	c := ClassRoute(ctx, k)
	return c != nil && !c.Settled() && (c.Owner(id.Name) != ctx.Group || c.Transit(ctx.Tx, id.Name).IsStored())
}

// CheckRerunOwner rejects the rerun of a method whose actor has moved, for a rerun that cannot be relayed.
func CheckRerunOwner(ctx *apply.Context, op string, k *socket.Socket, old *call.Record) *messages.Error {
	if c := ClassRoute(ctx, k); c == nil || k.Class == 0 || c.Owner(old.MailboxKey) == ctx.Group {
		return nil
	}
	return messages.Errorf(messages.Conflict, op, "call "+old.ID().String(), "the actor has moved to another shard since this call, whose history cannot follow it").
		WithHint("call the method again; if the call is a dead letter, `flowcli dead edit` and then `flowcli dead redrive` start it from the beginning")
}

// checkBatchOwner rejects a batch for a spread class or spread keys, because the IDs of a batch name one partition.
func checkBatchOwner(ctx *apply.Context, k *socket.Socket) *messages.Error {
	if c := ClassRoute(ctx, k); c != nil && shard.Spreads(c.Route) && (k.Class != 0 || shard.ByKey(c.Route)) {
		return shard.BatchRefused(apply.OpRun, k.Config.Name, c.Route)
	}
	return nil
}

// CheckActorHere rejects an edit of an actor whose current state is not in this partition.
func CheckActorHere(ctx *apply.Context, name move.Name, actorID string) *messages.Error {
	if ctx.Processor(name.Processor).Config.GetShards() == 0 {
		return nil
	}
	if class, ok := actor.FindClass(ctx.Tx, name.Processor, name.Class); ok {
		if k, ok := ctx.Socket(actor.AnyMethod(ctx.Tx, class.Scope)); ok && k.Config.Route != nil && move.AwaitsRoute(ctx.Tx, ctx.Group, k) {
			return shard.Moving(name.Class, actorID)
		}
	}
	return move.Elsewhere(ctx.Tx, name, actorID, true, false)
}

// CheckSettled rejects an import or an erasure while an actor of the class may be moving to or from this partition.
// From Level080 on, only the command's own actors matter.
func CheckSettled(ctx *apply.Context, op string, name move.Name) *messages.Error {
	if c := move.Load(ctx.Tx, name); c != nil && !c.Settled() && ctx.Partition.Level < messages.Level080 {
		return shard.Unsettled(op, name.Class)
	}
	return nil
}
