// Package apply holds the state that a partition's commands share while a log entry is applied: the
// time, the store, the loaded sockets, processors and slots, the partition's counters, timers and
// effects.
//
// Each command is a function that takes a Context. It validates its input, then rejects the command
// or changes the state, and calls Settle for each socket that it changed. The machine in package
// partition then leases the calls that have become ready.
package apply

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/cache"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/state/gap"
	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/messages"
)

// Recent is the state that is cached between entries. See package cache.
type Recent struct {
	Calls      call.Recent
	Pages      workflow.PageCache
	ids        cache.IDs
	sockets    socket.Configs
	processors processor.Configs
	Entities   Entities
	row        call.Row // empty; kept to reuse its memory
	Uncached   bool     // every read goes to the store
}

// Context is shared by the commands of one log entry. Sockets, processors and slots are loaded
// once, changed in memory, written by Save, and cached for the next entry. Records, ranges and
// timers are written immediately. Call Slots.Write before scanning the store for slots.
type Context struct {
	Entities

	Tx    kv.Tx
	Group messages.GroupID
	Now   int64
	Ahead int64 // how far Now is ahead of the wall clock after a jump; normally 0

	// ReceivePlug delivers a plug's message within this partition, during the command that ended
	// the call. The machine supplies it, because package calls cannot import package gates.
	ReceivePlug func(*Context, *messages.Arrive)
	// ReceivePlaceholder does the same for the placeholder of a call that has no result.
	ReceivePlaceholder func(*Context, *messages.SendPlaceholder)
	// Send creates the call or workflow that a method has submitted. The machine supplies it too.
	Send     func(ctx *Context, parent *call.Record, r *messages.Request, id messages.CallID, step *messages.Step)
	Journals Journals
	Moves    Moves

	Prefetcher kv.Prefetcher // nil if the store has none

	Supports  uint32 // highest supported feature level
	WorkCap   int    // see Cap; 0 except in tests
	Recent    *Recent
	Partition Partition
	Changed   bool
	Coalesced Coalesced     // calls of the preceding commands
	Previous  proto.Message // the previous command
	gaps      *gap.List     // nil until Gaps has loaded them

	unsavedSteps []*metric.Step // the series of steps that the entry has changed

	Published Published // by the current command, including all parcels of a Deliver

	// State of the current command.

	Ready     []*processor.Processor // processors that may have both a call and a credit
	Leased    int                    // calls leased so far
	Stopped   int                    // children that their parents have cancelled with force so far
	Copied    uint64                 // bytes of the journals that reruns have read so far
	LastBlock *call.Block            // block of the latest leased call, which usually has the next one too
	Wall      int64                  // in a Tick, the leader's system clock; otherwise 0
	Cancels   bool                   // a turn has cancelled a child, which may be a step that must not start first
	Same      bool                   // nothing was changed
	Effects   []proto.Message
	LimitMail []LimitMessage  // see package limits
	Ends      []endCount      // calls that the command ended
	Workflows []WorkflowEvent // pending workflow events, in order
	reviews   []*review       // sockets whose exemptions may have changed
	later     []func()        // see Later
}

// Published is the work of a command's messages to topics and queues.
type Published struct {
	Calls       int            // the bindings that its messages were compared with
	Subscribers map[string]int // of the topics whose messages it has postponed, by their IDs
}

// Fail stops the replica because its state is corrupt. See codec.Fail.
func Fail(format string, args ...any) { codec.Fail(format, args...) }

// New returns the context for a new entry.
func New(tx kv.Tx, group messages.GroupID, now int64, recent *Recent, receivePlug func(*Context, *messages.Arrive)) *Context {
	ctx := &Context{Tx: tx, Group: group, Now: now, Recent: recent, ReceivePlug: receivePlug, Partition: LoadPartition(tx), Entities: recent.Entities, Coalesced: Coalesced{Row: recent.row}}
	recent.Entities = Entities{} // restored by Save, so that a failed entry leaves nothing cached
	recent.Calls.Postpone(nil)   // likewise
	if !recent.Uncached {
		if ctx.active == nil {
			ctx.active = new(cache.Active)
		}
		ctx.active.Tx, ctx.Tx = tx, ctx.active
		ctx.Prefetcher, _ = tx.(kv.Prefetcher)
	}
	return ctx
}

// Begin resets the context for the next command.
func (ctx *Context) Begin() {
	ctx.Sockets.begin()
	ctx.Processors.begin()
	ctx.Slots.begin()
	ctx.Limits.begin()
	ctx.LimitKeys.begin()
	ctx.Ready, ctx.Leased, ctx.Same, ctx.Effects, ctx.Ends = ctx.Ready[:0], 0, false, nil, ctx.Ends[:0]
	ctx.Workflows, ctx.reviews, ctx.later, ctx.Stopped, ctx.Copied = nil, nil, nil, 0, 0
	ctx.Wall, ctx.Cancels = 0, false
}

// Unchanged finishes a command that changed nothing.
func (ctx *Context) Unchanged(reply *messages.Reply) *messages.Reply {
	ctx.Same = true
	return reply
}

// Save finishes the entry.
func (ctx *Context) Save() {
	if ctx.Changed {
		ctx.FlushCoalesced()
		ctx.write()
	}
	ctx.Sockets.rest()
	ctx.Processors.rest()
	ctx.Slots.rest()
	ctx.Limits.rest()
	ctx.LimitKeys.rest()
	ctx.Recent.Entities, ctx.Recent.row = ctx.Entities, ctx.Coalesced.Row
}

// write stores the changes that the entry's commands made in memory.
func (ctx *Context) write() {
	ctx.Sockets.Write(func(k *socket.Socket) {
		k.Box.Flush(ctx.Tx)
		k.Ended.Flush(ctx.Tx)
		k.SaveState(ctx.Tx)
	})
	ctx.Processors.Write(func(p *processor.Processor) { p.SaveState(ctx.Tx) })
	ctx.Slots.Write(func(l *slot.Slot) { l.Save(ctx.Tx) })
	ctx.writeLimits()
	ctx.saveSteps()
	ctx.Partition.save(ctx.Tx)
}

// Gaps returns the periods during which the partition's data did not age.
func (ctx *Context) Gaps() gap.List {
	if ctx.gaps == nil {
		all := gap.Load(ctx.Tx)
		ctx.gaps = &all
	}
	return *ctx.gaps
}

// AddGap records a gap that ends now.
func (ctx *Context) AddGap(length int64) {
	all := ctx.Gaps().Add(gap.Gap{End: ctx.Now, Length: length})
	all.Save(ctx.Tx)
	ctx.gaps = &all
}

// SetTimer sets a timer.
func (ctx *Context) SetTimer(t timer.Timer) {
	timer.Set(ctx.Tx, t)
	wake := ctx.Partition.WakeOf(t.Kind.Range())
	*wake = min(*wake, t.At)
}
