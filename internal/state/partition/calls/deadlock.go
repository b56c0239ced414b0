package calls

import (
	"bytes"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/wait"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/stable"
)

// maxSearch limits the calls that one search for deadlocks reads.
const maxSearch = 256

// EndDeadlocks checks, later in the command, whether a call that has started to wait now waits for
// itself. In each such cycle, it fails the first call that waits for a key.
//
// The search reads only this partition. If a cycle includes a call that waits for its actor to leave this
// partition, that call fails instead. Step.Holds and cycles.go cover the cycles that pass through others.
func EndDeadlocks(ctx *apply.Context, id messages.CallID) {
	ctx.Later(func() {
		s := search{ctx: ctx, start: id, returns: map[messages.CallID]bool{}}
		s.follow(id, false)
		for _, rec := range s.victims {
			FailDeadlocked(ctx, rec)
		}
		for _, wait := range s.heldVictims {
			ctx.Moves.FailHeld(ctx, wait.Class, wait.Held)
		}
		if s.leavesPartition && ctx.Partition.Level >= messages.Level080 {
			searchLater(ctx, id)
		}
	})
}

// FailDeadlocked fails a call that waits for a key or an actor with the error deadlock.
func FailDeadlocked(ctx *apply.Context, rec *call.Record) {
	k := ctx.MustSocket(rec.Socket)
	Fail(ctx, k, withdraw(ctx, k, call.Place{Seq: rec.Seq}, false), deadlock(k.Config.Name, rec.MailboxKey))
}

// BlockParent marks a call as blocking after it was sent. A call that still waits inside its batch has
// no record, and waits for no key. It stays unchanged, and its parent asks again later.
func BlockParent(ctx *apply.Context, c *messages.BlockParent) (*messages.Reply, *messages.Error) {
	id := messages.CallIDFrom(c.Call)
	place, ok := call.Find(ctx.Tx, id)
	if !ok || len(c.Parent) == 0 || ctx.Partition.Level < messages.LevelChildren {
		return ctx.Unchanged(&messages.Reply{}), nil
	}
	rec, ok := ctx.Recent.Calls.Take(ctx.Tx, place.Seq)
	if !ok || rec.Blocking || stateindex.Of(rec.State) != stateindex.Open || !bytes.Equal(rec.Parent, c.Parent) {
		return ctx.Unchanged(&messages.Reply{}), nil
	}
	rec.Blocking = true
	wait.Block(ctx.Tx, messages.CallIDFrom(c.Parent), id)
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	if rec.Held == messages.Hold_HOLD_MOVING {
		ctx.Moves.HeldCallBlocks(ctx, rec)
	}
	EndDeadlocks(ctx, id)
	return &messages.Reply{}, nil
}

func deadlock(socket, key string) *messages.Failure {
	return &messages.Failure{Type: messages.FailureDeadlock,
		Message: stable.Sprintf("%s needs key %q, which is held by a call that is waiting for this one", socket, key)}
}

// search is a depth-first search of the calls that a call waits for.
type search struct {
	ctx     *apply.Context
	start   messages.CallID
	returns map[messages.CallID]bool // for each visited call, whether it waits for start
	victims []*call.Record

	heldVictims []move.Wait

	leavesPartition bool // another partition may know further waits
}

// visit reports whether a call is the start, or waits for it. pastKey is set if the path to the call
// includes a wait for a key.
func (s *search) visit(id messages.CallID, pastKey bool) bool {
	if id == s.start {
		return true
	}
	if _, seen := s.returns[id]; !seen && len(s.returns) < maxSearch {
		s.returns[id] = false
		s.returns[id] = s.follow(id, pastKey)
	}
	return s.returns[id]
}

// follow visits the calls that a call waits for, and reports whether one of them leads to the start.
func (s *search) follow(id messages.CallID, pastKey bool) (returns bool) {
	var next []messages.CallID
	if id.Partition() != s.ctx.Group {
		s.leavesPartition = true
		next = append(wait.Blockers(s.ctx.Tx, id, messages.MaxWaits), s.followHeld(id)...)
	} else if place, ok := call.Find(s.ctx.Tx, id); ok {
		rec := call.At(s.ctx.Tx, place)
		if holder, ok := keyHolder(s.ctx, rec); ok {
			if returns = s.visit(holder, true); returns && !pastKey {
				s.victims = append(s.victims, rec)
			}
			return returns
		}
		next = awaitedBy(s.ctx, rec)
		if rec.Held == messages.Hold_HOLD_MOVING || canBlock(s.ctx, rec) {
			s.leavesPartition = s.leavesPartition || s.ctx.Partition.Level >= messages.Level080 && len(otherShards(s.ctx, rec)) > 0
			next = append(next, s.followHeld(id)...)
		}
	}
	for _, id := range next {
		returns = s.visit(id, pastKey) || returns
	}
	return returns
}

// followHeld follows a held call's wait for its actor, and returns the held calls that block a call. A registered
// wait may be outdated. So it leads to no other victim than its own call, whose partition knows whether it waits.
func (s *search) followHeld(id messages.CallID) (blockers []messages.CallID) {
	for _, w := range move.WaitsOf(s.ctx.Tx, id, messages.MaxWaits) {
		if w.Held != id {
			blockers = append(blockers, w.Held)
		} else if scope, ok := w.Class.Scope(s.ctx.Tx); ok {
			if holder, ok := soleHolder(s.ctx, keyed.ID{Scope: scope, Name: w.Actor}); ok && s.visit(holder, true) {
				s.heldVictims = append(s.heldVictims, w)
			}
		}
	}
	return blockers
}

// keyHolder returns the only call that can release the key that a call waits for.
func keyHolder(ctx *apply.Context, rec *call.Record) (messages.CallID, bool) {
	switch {
	case rec.Held == messages.Hold_HOLD_FOLLOWER:
		if seq := keyed.LoadGroup(ctx.Tx, rec.Group).Leader; seq != 0 {
			return call.At(ctx.Tx, call.Place{Seq: seq}).ID(), true
		}
	case rec.Waits() && rec.Keyed() && !rec.Permit:
		return soleHolder(ctx, keyed.Of(rec.Call))
	}
	return messages.CallID{}, false
}

// soleHolder returns the call that holds a key with concurrency 1.
func soleHolder(ctx *apply.Context, id keyed.ID) (messages.CallID, bool) {
	key := keyed.Load(ctx.Tx, id)
	if len(key.Holders) != 1 || key.Limit(rulesOf(ctx, id)) != 1 {
		return messages.CallID{}, false
	}
	return call.At(ctx.Tx, call.Place{Seq: key.Holders[0]}).ID(), true
}

// canBlock reports whether a call is running code that can block. A turn cannot, but a method in Go can.
func canBlock(ctx *apply.Context, rec *call.Record) bool {
	return rec.State == messages.CallState_RUNNING && !rec.Kind.Durable() && (!rec.Kind.Method() || ctx.Partition.Level >= messages.LevelMethods)
}

// awaitedBy returns the first children, steps or blocking calls that a call waits for.
func awaitedBy(ctx *apply.Context, rec *call.Record) (ids []messages.CallID) {
	switch {
	case rec.Held == messages.Hold_HOLD_RELAYED:
		return []messages.CallID{messages.CallIDFrom(rec.Leader)}
	case rec.Held == messages.Hold_HOLD_SUSPENDED:
		h := journal.MustLoad(ctx.Tx, rec.Seq)
		if h.Pending() > 0 { // the call is paused or stalled, and its next turn may stop waiting
			return nil
		}
		for _, request := range h.AwaitedChildren {
			if child, open := h.Child(ctx.Tx, request); open {
				ids = append(ids, child.ID)
			}
		}
	case rec.State == messages.CallState_RUNNING:
		if canBlock(ctx, rec) {
			return wait.Blockers(ctx.Tx, rec.ID(), messages.MaxWaits)
		}
	case rec.Supervised():
		for _, s := range wait.Steps(ctx.Tx, rec.Seq, 0, messages.MaxWaits) {
			ids = append(ids, s.ID)
		}
	}
	return ids
}
