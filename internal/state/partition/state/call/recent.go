package call

import (
	"bytes"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/cache"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/messages"
)

// Recent remembers records that were written lately, and blocks that were read,
// so that the next command for a call need not decode what the one before it has
// encoded.
type Recent struct {
	records cache.Numbered[*Record]
	blocks  cache.Cache[uint64, *Block]
	scratch []byte

	postponed *Record // see Postpone
}

// Put writes a record. The caller must not change it any more.
func (m *Recent) Put(tx kv.Tx, r *Record) {
	m.scratch = appendRecord(m.scratch[:0], r)
	value := bytes.Clone(m.scratch)
	m.scratch = appendKey(m.scratch[:0], records, r.Seq)
	if r.isActive() {
		cache.Write(tx, m.scratch, value, nil)
	} else {
		tx.Set(m.scratch, value)
	}
	if stateindex.Of(r.State) == stateindex.Open { // the others are hardly ever changed again
		m.records.Add(r.Seq, value, r)
	}
}

// Postpone is like Put, but the record is written only by Flush. No read sees it until then.
func (m *Recent) Postpone(r *Record) { m.postponed = r }

// Postponed returns the record that Flush would write, or nil.
func (m *Recent) Postponed() *Record { return m.postponed }

// TakePostponed returns the postponed record of a call, or nil. That saves its write, so the caller must write it.
func (m *Recent) TakePostponed(seq uint64) (r *Record) {
	if m.postponed != nil && m.postponed.Seq == seq {
		r, m.postponed = m.postponed, nil
	}
	return r
}

// Flush writes the postponed record, if there is one.
func (m *Recent) Flush(tx kv.Tx) {
	if r := m.postponed; r != nil {
		m.postponed = nil
		m.Put(tx, r)
	}
}

// Take reads a record, as Get does. It is the caller's, who may change it.
func (m *Recent) Take(view kv.View, seq uint64) (*Record, bool) { return m.read(view, seq, false) }

// Peek is like Take, but the caller must neither change nor keep the record.
func (m *Recent) Peek(view kv.View, seq uint64) (*Record, bool) { return m.read(view, seq, true) }

func (m *Recent) read(view kv.View, seq uint64, keep bool) (*Record, bool) {
	m.scratch = appendKey(m.scratch[:0], records, seq)
	value, ok := view.Get(m.scratch)
	if !ok || isGone(value) {
		return nil, false
	}
	if r, ok := m.records.Peek(seq, value); ok {
		if !keep {
			m.records.Take(seq, value)
		}
		return r, true
	}
	r := decodeRecord(value)
	if r.Block != 0 {
		m.Block(view, r.Block).fill(r, seq)
	}
	if keep {
		m.records.Add(seq, bytes.Clone(value), r)
	}
	return r, true
}

// Arguments is like the function Arguments, but reuses a decoded block.
func (m *Recent) Arguments(view kv.View, r *Record) *messages.Arguments {
	if r.Block == 0 {
		return Arguments(view, r)
	}
	return m.Block(view, r.Block).arguments(view, r.Seq)
}

// Block is like OpenBlock.
func (m *Recent) Block(view kv.View, last uint64) *Block {
	m.scratch = appendKey(m.scratch[:0], blocks, last)
	value, ok := view.Get(m.scratch)
	if !ok {
		codec.Fail("block %d is missing", last)
	}
	b, ok := m.blocks.Of(last, value)
	if !ok {
		value = bytes.Clone(value)
		b = readBlock(last, value)
		m.blocks.Add(last, value, b)
	}
	return b
}

// isActive reports whether a call's keys belong in cache.Active.
func (r *Record) isActive() bool { return r.Resumes() && stateindex.Of(r.State) == stateindex.Open }

// CachePlace keeps a call's position in cache.Active.
func CachePlace(view kv.View, r *Record) { cache.Read(view, idKey(r.ID())) }

// Evict removes a call's position, record and arguments from cache.Active.
func Evict(view kv.View, r *Record) {
	cache.Evict(view, idKey(r.ID()))
	cache.Evict(view, key(records, r.Seq))
	cache.Evict(view, key(arguments, r.Seq))
}

// Prefetch names the key of a record.
func Prefetch(p kv.Prefetcher, seq uint64) { p.Prefetch(key(records, seq)) }

// PrefetchArguments names the key of a call's arguments, unless they are in a block.
func PrefetchArguments(p kv.Prefetcher, r *Record) {
	if r.Block == 0 {
		p.Prefetch(key(arguments, r.Seq))
	}
}
