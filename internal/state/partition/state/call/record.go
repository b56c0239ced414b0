// Package call keeps the records of calls: who they are, what became of them,
// and, apart from that, their arguments, results and logs.
package call

import (
	"encoding/binary"
	"iter"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// Keys. A call's place in the partition's order of arrival (seq) names it in all
// of them, so that a list of calls in order is one scan of records:
//
//	c/ seq(8)              record: block, expires, protobuf Call, without what its block
//	                       says of it; of a call that was dropped out of its block: its
//	                       state
//	d/ id(16)              place of a call: seq(8); of a block: first seq(8) last seq(8); of a
//	                       call of a row: seq(8) last seq(8) 1
//	a/ seq(8)              arguments of a call that came alone: protobuf Arguments
//	b/ last seq(8)         a block: what its calls have in common; of a row, all of it
//	e/ last seq(8) n(2)    the n-th 64 arguments of another block
//	r/ seq(8)              result that is not short: that is in the record
//	o/ seq(8) attempt(4)   log of an attempt
//	u/ seq(8)              output
//	F/ seq(8)              artifacts of the last attempt
//
// The last five parts are apart from the record because the record is
// rewritten with each change of state, and they are not. A short result comes
// with the last change, and would cost more apart than in the record.
const (
	records   = "c/"
	ids       = "d/"
	arguments = "a/"
	blocks    = "b/"
	chunks    = "e/"
	results   = "r/"
	logs      = "o/"
	outputs   = "u/"
	artifacts = "F/"
)

// Record is what is kept of a call. Arguments, result and log are not in it.
type Record struct {
	*messages.Call
	Aborting    bool             // the call was just cancelled while it runs, so its lease remains; not stored
	Block       uint64           // the block that its arguments are in; 0: they are its own
	Expires     int64            // microseconds: if it has not begun by then, it expires; 0: never, as of what has begun
	NoArguments bool             // Drop need not delete any; not stored
	short       []byte           // its result, if that is kept here: not in Call, which is shown without
	blank       []messages.Event // for the next notes
}

// newRecord makes a record with all that most calls need until they end: in one
// piece, since each call has one.
func newRecord(id messages.CallID) *Record {
	r := &struct {
		record Record
		call   messages.Call
		id     messages.CallID
		events [3]*messages.Event // that it was received, began, and ended
		blank  [2]messages.Event  // the first of them is the block's
	}{id: id}
	r.record.Call, r.record.blank = &r.call, r.blank[:]
	r.call.Id, r.call.Events = r.id[:], r.events[:0]
	return &r.record
}

// ID is the call's id.
func (r *Record) ID() messages.CallID { return messages.CallIDFrom(r.Id) }

// Answered says whether the call's function has answered with a workflow, which it waits for.
func (r *Record) Answered() bool {
	return len(r.Workflow) > 0 && r.State == messages.CallState_QUEUED
}

// ShownState returns the state that clients see. A call that has started, and waits without a slot, is
// stored as queued and shown as running.
func (r *Record) ShownState() messages.CallState {
	if r.State == messages.CallState_QUEUED && (r.Socket == messages.WorkflowSocket || r.Answered() || r.Resumes()) {
		return messages.CallState_RUNNING
	}
	return r.State
}

// Passed says whether the call is of a past round of a loop: it has finished, but its result means nothing.
func (r *Record) Passed() bool { return r.Step.GetLoop().GetPassed() }

// AnswerID is the id of the workflow that its last attempt answers with.
func (r *Record) AnswerID() messages.CallID {
	return messages.StepID(r.ID(), 0, r.Attempt, r.ID().Partition())
}

// Place says where a call is kept.
type Place struct {
	Seq   uint64
	Block uint64 // 0: it came alone
	Row   bool   // those of the block have ids of their own
}

// Batch is the last place of the batch that a call came in.
func (p Place) Batch() uint64 {
	if p.Block == 0 || p.Row {
		return p.Seq
	}
	return p.Block
}

func key(prefix string, seq uint64) []byte {
	return appendKey(make([]byte, 0, 16), prefix, seq)
}

func appendKey(b []byte, prefix string, seq uint64) []byte {
	return binary.BigEndian.AppendUint64(append(b, prefix...), seq)
}

// appendRecord appends a record as it is kept.
func appendRecord(value []byte, r *Record) []byte {
	value = binary.AppendUvarint(value, r.Block)
	value = binary.AppendUvarint(value, uint64(r.Expires))
	r.Result = r.short
	value = messages.AppendCall(value, r.Call, r.Block != 0)
	r.Result = nil
	return value
}

// Get reads a record. A call of a block has none until it is taken out of it.
func Get(view kv.View, seq uint64) (*Record, bool) {
	value, ok := view.Get(key(records, seq))
	if !ok || isGone(value) {
		return nil, false
	}
	return (&opened{view: view}).record(seq, value), true
}

// ToDrop gives the records of ended calls, whose places are in order, as far as they
// are needed to drop them. Those that stand close together, as most do, are read on
// one way through.
func ToDrop(view kv.View, seqs []uint64) iter.Seq[*Record] {
	const spread = 4 // places for each call that is wanted
	blocks := opened{view: view}
	return func(yield func(*Record) bool) {
		if n := len(seqs); n < 2 || seqs[n-1]-seqs[0] > spread*uint64(n) {
			for _, seq := range seqs {
				value, ok := view.Get(key(records, seq))
				if !ok || isGone(value) {
					codec.Fail("call %d has no record", seq)
				}
				if !yield(blocks.fill(seq, decodeToDrop(value))) {
					return
				}
			}
			return
		}
		for k, value := range view.Scan(key(records, seqs[0]), key(records, seqs[len(seqs)-1]+1)) {
			if binary.BigEndian.Uint64(k[len(records):]) != seqs[0] {
				continue
			}
			if isGone(value) {
				break
			}
			if !yield(blocks.fill(seqs[0], decodeToDrop(value))) || len(seqs) == 1 {
				return
			}
			seqs = seqs[1:]
		}
		codec.Fail("call %d has no record", seqs[0])
	}
}

// decodeRecord reads what a record's value says.
func decodeRecord(value []byte) *Record {
	r := codec.Reader{What: "record of a call", Rest: value}
	rec := &Record{Block: r.Uint(), Expires: int64(r.Uint())}
	rec.Call = decode(r.Rest, "record of a call")
	rec.short, rec.Result = rec.Result, nil
	return rec
}

// stateOf reads the state of a record, and nothing else of it: only three fields
// stand before it.
func stateOf(record []byte) messages.CallState {
	r := codec.Reader{What: "record of a call", Rest: record}
	r.Uint() // block
	r.Uint() // expires
	for b := r.Rest; ; {
		field, kind, n := protowire.ConsumeTag(b)
		if n < 0 {
			codec.Fail("a call record has no state")
		}
		if b = b[n:]; field == 4 {
			state, _ := protowire.ConsumeVarint(b)
			return messages.CallState(state)
		}
		size := protowire.ConsumeFieldValue(field, kind, b)
		if size < 0 {
			codec.Fail("a call record is truncated")
		}
		b = b[size:]
	}
}

// At reads the record at a place, or makes the one that a call still in its
// block would have. One that was dropped out of its block has its state only.
func At(view kv.View, p Place) *Record {
	value, ok := view.Get(key(records, p.Seq))
	if ok && !isGone(value) {
		return (&opened{view: view}).record(p.Seq, value)
	}
	if p.Block == 0 {
		codec.Fail("call %d has no record", p.Seq)
	}
	rec, _ := OpenBlock(view, p.Block).Call(view, p.Seq)
	if ok {
		rec.State = messages.CallState(value[0])
	}
	return rec
}

func decode(value []byte, what string) *messages.Call {
	c, err := messages.DecodeCall(value)
	if err != nil {
		codec.Fail("decode %s: %v", what, err)
	}
	return c
}

// Keyed reports whether the call needs a permit of its key. A read-only method has a key, but needs none.
func (r *Record) Keyed() bool {
	return r.Scope != 0 && r.Kind != messages.FunctionKind_FUNCTION_READONLY_METHOD
}

// IsReader reports whether the call is of a read-only method.
func (r *Record) IsReader() bool { return r.Kind == messages.FunctionKind_FUNCTION_READONLY_METHOD }

// Resumes reports whether the call is a durable call that has had a lease.
func (r *Record) Resumes() bool { return r.Kind.Durable() && r.Attempt > 0 }

// Journaled reports whether the call is durable, or is pinned to the code of a durable parent.
func (r *Record) Journaled() bool {
	return r.Kind.Durable() || r.Kind.IsStep() || r.Step.GetCommit() != ""
}

// InheritedPin returns the code that a child workflow keeps pinned while it is open, or nil.
func (r *Record) InheritedPin() *messages.InheritedCode {
	if r.Step.GetRequest() == 0 {
		return nil
	}
	return r.Step.Inherited
}

// Supervised reports whether the partition tracks the call's steps, or the workflow that it returned,
// until they have stopped. That is needed if a function waits for the call.
func (r *Record) Supervised() bool { return r.Blocking || r.Step.GetSupervised() }

// Stopped reports whether a cancellation or a deadline has ended the call. Its attempt or steps may
// then still be running.
func (r *Record) Stopped() bool {
	return r.State == messages.CallState_CANCELLED || r.Overdue && r.State != messages.CallState_FINISHED
}

// Late reports whether the call can end long after it arrived, by design.
func (r *Record) Late() bool { return r.NotBefore != 0 || r.Kind.Durable() }

// Relayed reports whether the call follows, or has followed, a call in another shard.
func (r *Record) Relayed() bool {
	return len(r.Leader) > 0 && messages.CallIDFrom(r.Leader).Partition() != r.ID().Partition()
}

// IsQueuedTick reports whether a schedule has created the call, and the call is queued.
func (r *Record) IsQueuedTick() bool { return r.Tick != 0 && r.State == messages.CallState_QUEUED }

// Waits reports whether the call is in a queue, from which it will be leased.
func (r *Record) Waits() bool {
	return r.State == messages.CallState_QUEUED && r.RetryAt == 0 && r.Held == messages.Hold_HOLD_NONE &&
		r.Socket != messages.WorkflowSocket && !r.Answered()
}
