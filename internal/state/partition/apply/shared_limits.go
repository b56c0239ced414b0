package apply

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/state/limit"
	"github.com/elasticcode/flow/messages"
)

// LimitMessage is a message about a shared limit that the current command will send to another shard.
type LimitMessage struct {
	To      messages.GroupID
	Limit   limit.ID
	Message proto.Message
}

// Limit returns a processor's shared limit, or nil if it was never declared.
func (ctx *Context) Limit(processor, name string) *limit.Limit {
	id := limit.ID{Processor: processor, Name: name}
	l, ok := ctx.Limits.get(id)
	if !ok {
		if l = limit.Load(ctx.Tx, id); l != nil {
			ctx.Limits.Add(id, l)
		}
	}
	return l
}

// LimitKey returns a key of a shared limit.
func (ctx *Context) LimitKey(l *limit.Limit, name string) *limit.Key {
	key, ok := ctx.LimitKeys.get(limit.KeyID{Limit: l.Number, Name: name})
	if !ok {
		key = l.LoadKey(ctx.Tx, name)
		ctx.LimitKeys.Add(key.KeyID, key)
	}
	return key
}

// FlushLimits stores the limits and keys that have changed in memory. Call it before a scan of either.
func (ctx *Context) FlushLimits() {
	ctx.Limits.Keep()
	ctx.LimitKeys.Keep()
	ctx.writeLimits()
}

func (ctx *Context) writeLimits() {
	ctx.Limits.Write(func(l *limit.Limit) { l.Save(ctx.Tx) })
	ctx.LimitKeys.Write(func(key *limit.Key) { key.Save(ctx.Tx) })
}
