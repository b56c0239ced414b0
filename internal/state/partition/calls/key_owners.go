package calls

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/tags"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// Senders choose a shard by the rule in the route, which can lag behind the socket's settings. The first shard to
// accept a call decides its key, and a relay carries that. So shards with different settings agree on the owner.

// PlacingKey returns the mailbox key that selects a call's owner under a route, or nil if the route has no such
// rule. The arguments must still contain their large values. A call without a valid key fails in any shard.
func PlacingKey(route *messages.Route, args *messages.Arguments) *string {
	if !shard.ByKey(route) {
		return nil
	}
	key, _ := placingKey(route.Key, args, func(value []byte) []byte { return value })
	return &key
}

func placingKey(rule *messages.KeyRules, args *messages.Arguments, text func([]byte) []byte) (key, problem string) {
	if rule.Cache > 0 {
		return argumentDigest(args), ""
	}
	return keyIn(rule, args, text)
}

// keyPartition returns the partition that a new call with a key belongs in. Its processor has shards.
func keyPartition(ctx *apply.Context, k *socket.Socket, rec *call.Record) messages.GroupID {
	c := ClassRoute(ctx, k)
	if c == nil {
		return k.Home()
	}
	key := rec.MailboxKey
	if rec.Scope == 0 {
		id, problem := readKey(ctx, k, call.Arguments(ctx.Tx, rec), "")
		if problem != "" {
			return ctx.Group
		}
		key = id.Name
	}
	isInvited := len(rec.RelayOf) > 0 && len(c.Transit(ctx.Tx, key).Invited) > 0
	if isInvited || !c.Fenced() && c.FormerOwner(key) == ctx.Group { // its sender may not have switched yet
		return ctx.Group
	}
	return c.Owner(key)
}

// relayedKey returns the key that a relay carries, or nil. The key of a cached result depends on the code that serves
// when the call is due, so it may not be known yet.
func relayedKey(ctx *apply.Context, k *socket.Socket, rec *call.Record, args *messages.Arguments) *string {
	switch {
	case k.Class != 0 || k.Config.Keys == nil || ClassRoute(ctx, k) == nil:
	case rec.Scope != 0:
		return new(rec.MailboxKey)
	case k.Config.Keys.Cache == 0:
		if id, problem := readKey(ctx, k, args, ""); problem == "" {
			return &id.Name
		}
	}
	return nil
}

// InheritKey gives a new leader the key of its follower. key is nil for any other call.
func InheritKey(ctx *apply.Context, k *socket.Socket, rec *call.Record, key *string) {
	if key != nil && k.Class == 0 && k.Config.Keys != nil {
		rec.Scope, rec.MailboxKey = k.Number, *key
		rec.KeyedByRunTags = isKeyedByRunTags(ctx, k) && tags.PassedOn(rec.Call) != nil
	}
}

// noteKeyChange lets a key that must leave this shard try again, or invite its calls under new rules.
func noteKeyChange(ctx *apply.Context, key *keyed.Key) {
	if key.IsActor() {
		return
	}
	if k := ctx.SocketByNumber(key.Scope); k.Config.Route != nil && move.ClassOf(k).IsInTransit(ctx.Tx, key.Name) {
		ctx.Moves.KeyChanged(ctx, move.ClassOf(k), key.Name)
	}
}

// EditKey changes a key for package moves.
func EditKey(ctx *apply.Context, id keyed.ID, edit func(*keyed.Key)) {
	key := keyed.Load(ctx.Tx, id)
	edit(key)
	settleKey(ctx, key)
}
