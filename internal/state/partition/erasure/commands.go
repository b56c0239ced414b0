package erasure

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/limits"
	"github.com/elasticcode/flow/internal/state/partition/moves"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// Commands are the commands of an erasure.
var Commands = []apply.Command{apply.On(eraseCalls), apply.On(eraseActor), apply.On(eraseRemains)}

const op = "erase"

// maxWork limits the journal entries and the calls of blocks that one command visits.
const maxWork = 16384

func check(ctx *apply.Context, items int) *messages.Error {
	switch {
	case ctx.Partition.Level < messages.LevelErasure:
		return messages.Errorf(messages.Unavailable, op, "", "partition %d is not at feature level %d yet", ctx.Group, messages.LevelErasure)
	case items > messages.MaxErased:
		return messages.Errorf(messages.Invalid, op, "", "the command has %d items (limit %d)", items, messages.MaxErased)
	}
	return nil
}

func eraseCalls(ctx *apply.Context, m *messages.EraseCalls) (*messages.Reply, *messages.Error) {
	if refusal := check(ctx, len(m.Ids)); refusal != nil {
		return nil, refusal
	}
	ctx.FlushSlots()
	e, reply := eraser{ctx: ctx, view: ctx.Tx}, &messages.Reply{}
	for _, id := range m.Ids {
		if e.work >= uint64(ctx.Cap(maxWork)) || !e.erase(messages.CallIDFrom(id)) {
			reply = calls.CallReply(&messages.Call{Id: id})
			break
		}
	}
	for _, last := range e.blocks {
		call.Blank(ctx.Tx, last)
	}
	ctx.Recent.Calls = call.Recent{} // cached records have their block's former content
	return reply, nil
}

// eraser holds the progress of one EraseCalls.
type eraser struct {
	inspector
	ctx    *apply.Context
	blocks []uint64 // the blocks to blank
	work   uint64
}

// erase deletes a call or an arrival, and reports whether it is gone.
func (e *eraser) erase(id messages.CallID) bool {
	ctx := e.ctx
	place, ok := call.Find(ctx.Tx, id)
	if !ok {
		a, found := ctx.FindArrival(id)
		if found && (a.State == messages.ArrivalState_ARRIVAL_DEAD || a.State == messages.ArrivalState_ARRIVAL_CANCELLED) {
			retention.EraseArrival(ctx, a)
			return true
		}
		return !found // a consumed arrival is deleted with its call
	}
	rec := call.At(ctx.Tx, place)
	if e.obstacle(rec) != "" {
		return false
	}
	if rec.Kind.Durable() {
		if h, ok := journal.Load(ctx.Tx, rec.Seq); ok {
			e.work += uint64(h.Turns) + uint64(h.Inputs)
		}
		if !ctx.Journals.Drop(ctx, rec.Seq) {
			return false
		}
	}
	if rec.Block != 0 && !slices.Contains(e.blocks, rec.Block) {
		e.blocks = append(e.blocks, rec.Block)
		e.work += call.OpenBlock(ctx.Tx, rec.Block).Range().Len()
	}
	calls.EraseFromKey(ctx, rec)
	limits.Erase(ctx, rec)
	retention.Erase(ctx, ctx.MustSocket(rec.Socket), rec)
	return true
}

func eraseActor(ctx *apply.Context, m *messages.EraseActor) (*messages.Reply, *messages.Error) {
	if refusal := check(ctx, 1); refusal != nil {
		return nil, refusal
	}
	name := move.Name{Processor: m.Processor, Class: m.Class}
	if refusal := calls.CheckSettled(ctx, op, name); refusal != nil {
		return nil, refusal
	}
	if moves.StateOf(ctx.Tx, name, m.ActorId).IsInFlight() {
		return nil, shard.Moving(m.Class, m.ActorId)
	}
	class, ok := actor.FindClass(ctx.Tx, m.Processor, m.Class)
	if !ok {
		return ctx.Unchanged(&messages.Reply{}), nil
	}
	id := keyed.ID{Scope: class.Scope, Name: m.ActorId}
	if key := keyed.Load(ctx.Tx, id); key.Permits > 0 {
		if holder := call.At(ctx.Tx, call.Place{Seq: key.Holders[0]}); key.Permits > 1 || !cancellable(holder) {
			return nil, messages.Errorf(messages.Conflict, op, "actor of class "+m.Class, "call %s is using the actor", holder.ID())
		}
	}
	calls.EraseActor(ctx, id)
	return &messages.Reply{}, nil
}

func eraseRemains(ctx *apply.Context, m *messages.EraseRemains) (*messages.Reply, *messages.Error) {
	var cached [][]byte
	if ctx.Partition.Level >= messages.Level080 {
		cached = m.Cached
	}
	if refusal := check(ctx, max(len(m.Blocks), len(cached))); refusal != nil {
		return nil, refusal
	}
	for _, last := range m.Blocks {
		call.Blank(ctx.Tx, last)
	}
	for _, encoded := range cached {
		if id, ok := keyed.FindCached(ctx.Tx, encoded); ok {
			calls.EraseCached(ctx, id)
		}
	}
	return &messages.Reply{}, nil
}
