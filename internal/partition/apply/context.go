// Package apply is what the commands of a partition share while an entry of the log
// is applied: its time, the store, the sockets, processors and slots that are loaded,
// the partition's own numbers, timers and effects.
//
// Each command is a function of the package of its subject, which takes a Context. It
// checks, refuses or changes, and calls Settle for each socket that it changed. What may
// be leased after it is found by the machine, in package flow.
package apply

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/internal/partition/state/cache"
	"github.com/elasticcode/flow/internal/partition/state/call"
	"github.com/elasticcode/flow/internal/partition/state/codec"
	"github.com/elasticcode/flow/internal/partition/state/processor"
	"github.com/elasticcode/flow/internal/partition/state/slot"
	"github.com/elasticcode/flow/internal/partition/state/socket"
	"github.com/elasticcode/flow/internal/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// Recent is what is remembered from entry to entry: see package cache.
type Recent struct {
	Calls      call.Recent
	ids        cache.IDs
	sockets    socket.Configs
	processors processor.Configs
	Entities   Entities
	row        call.Row // empty, but for its memory
}

// Context is what the commands of one log entry share. The sockets, processors and
// slots that they touch are loaded once, changed in memory, and written by Save when
// all have been applied, and stay loaded for the next entry; records, ranges and timers
// are written at once. Whoever scans the store for slots has them written first, with
// Slots.Write.
type Context struct {
	Entities

	Tx    kv.Tx
	Group messages.GroupID
	Now   int64

	// ReceivePlug takes what a plug sends to this partition, in the midst of the command that
	// ended the call. Gates are filled by it, and make calls, which the end of calls does not
	// know of: so it is a function of the machine.
	ReceivePlug func(*Context, *messages.Arrive)

	Supports  uint32 // feature levels up to this one
	Recent    *Recent
	Partition Partition
	Changed   bool
	Coalesced Coalesced     // of the commands before
	Previous  proto.Message // the command before

	// Of the command that is being applied:

	Ready     []*processor.Processor // those that may have a call and a credit for it
	Leased    int                    // calls leased so far
	LastBlock *call.Block            // that the latest came out of: most of its neighbours follow
	Same      bool                   // nothing was changed
	Effects   []proto.Message
	Ends      []endCount      // calls that it has ended
	Workflows []WorkflowEvent // what workflows are to hear of, in order
	reviews   []*review       // sockets whose exemptions may have changed
}

// Fail stops the replica, since its state is broken: see pack.Fail.
func Fail(format string, args ...any) { codec.Fail(format, args...) }

// New begins with an entry.
func New(tx kv.Tx, group messages.GroupID, now int64, recent *Recent, receivePlug func(*Context, *messages.Arrive)) *Context {
	ctx := &Context{Tx: tx, Group: group, Now: now, Recent: recent, ReceivePlug: receivePlug, Partition: LoadPartition(tx), Entities: recent.Entities, Coalesced: Coalesced{Row: recent.row}}
	recent.Entities = Entities{} // until save: what an entry that fails has changed is not the state
	return ctx
}

// Begin begins with the next command.
func (ctx *Context) Begin() {
	ctx.Sockets.begin()
	ctx.Processors.begin()
	ctx.Slots.begin()
	ctx.Ready, ctx.Leased, ctx.Same, ctx.Effects, ctx.Ends = ctx.Ready[:0], 0, false, nil, ctx.Ends[:0]
	ctx.Workflows, ctx.reviews = nil, nil
}

// Unchanged is the end of a command that has changed nothing.
func (ctx *Context) Unchanged(reply *messages.Reply) *messages.Reply {
	ctx.Same = true
	return reply
}

// Save ends the entry.
func (ctx *Context) Save() {
	if ctx.Changed {
		ctx.FlushCoalesced()
		ctx.write()
	}
	ctx.Sockets.rest()
	ctx.Processors.rest()
	ctx.Slots.rest()
	ctx.Recent.Entities, ctx.Recent.row = ctx.Entities, ctx.Coalesced.Row
}

// write writes what the entry's commands have changed in memory.
func (ctx *Context) write() {
	ctx.Sockets.Write(func(k *socket.Socket) {
		k.Box.Flush(ctx.Tx)
		k.Ended.Flush(ctx.Tx)
		k.SaveState(ctx.Tx)
	})
	ctx.Processors.Write(func(p *processor.Processor) { p.SaveState(ctx.Tx) })
	ctx.Slots.Write(func(l *slot.Slot) { l.Save(ctx.Tx) })
	ctx.Partition.save(ctx.Tx)
}

// SetTimer sets a timer.
func (ctx *Context) SetTimer(t timer.Timer) {
	timer.Set(ctx.Tx, t)
	ctx.Partition.Wake = min(ctx.Partition.Wake, t.At)
}
