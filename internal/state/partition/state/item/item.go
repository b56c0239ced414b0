// Package item stores the items and the checkpoint that a call commits while it runs.
//
// Store keys:
//
//	I/h/ seq(8)             Stream
//	I/c/ seq(8)             the checkpoint
//	I/p/ seq(8) offset(8)   a page: the items from that offset on, each with its length
//
// The streams of actors have the same form. Their numbers have the bit OfActor.
package item

import (
	"bytes"
	"encoding/binary"
	"iter"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

const (
	heads       = "I/h/"
	checkpoints = "I/c/"
	pages       = "I/p/"
)

// OfActor distinguishes the number of an actor's stream from the seq of a call.
const OfActor = 1 << 63

// minPage is the size below which new items extend the last page. It bounds the number of pages.
const minPage = 4 << 10

// Stream describes the items of a call.
type Stream struct {
	Seq         uint64
	First, Next uint64 // the stored items have the offsets First to Next-1
	Bytes       uint64 // of all pages
	lastPage    uint64 // the offset of the last page

	// The last command that was applied.
	Attempt uint32
	Number  uint64
}

func key(prefix string, seq uint64) []byte { return binary.BigEndian.AppendUint64([]byte(prefix), seq) }

func (s *Stream) pageKey(offset uint64) []byte {
	return binary.BigEndian.AppendUint64(key(pages, s.Seq), offset)
}

// Load reads a call's stream. A call that has appended nothing has an empty one.
func Load(view kv.View, seq uint64) *Stream {
	value, ok := view.Get(key(heads, seq))
	if !ok {
		return &Stream{Seq: seq}
	}
	r := codec.Reader{What: "items of a call", Rest: value}
	return &Stream{seq, r.Uint(), r.Uint(), r.Uint(), r.Uint(), uint32(r.Uint()), r.Uint()}
}

// Save writes the stream.
func (s *Stream) Save(tx kv.Tx) {
	var b []byte
	for _, n := range [...]uint64{s.First, s.Next, s.Bytes, s.lastPage, uint64(s.Attempt), s.Number} {
		b = binary.AppendUvarint(b, n)
	}
	tx.Set(key(heads, s.Seq), b)
}

// Append stores items, and drops the oldest pages beyond messages.MaxItemBytes. It returns the
// blobs of the dropped items. The caller saves the stream.
func (s *Stream) Append(tx kv.Tx, items [][]byte) (dropped []messages.Reference) {
	return s.AppendUpTo(tx, items, messages.MaxItemBytes)
}

// AppendUpTo is like Append, with another limit.
func (s *Stream) AppendUpTo(tx kv.Tx, items [][]byte, maxBytes uint64) (dropped []messages.Reference) {
	if len(items) == 0 {
		return nil
	}
	var page []byte
	if last, ok := tx.Get(s.pageKey(s.lastPage)); ok && len(last) < minPage {
		page = bytes.Clone(last)
	} else {
		s.lastPage = s.Next
	}
	before := len(page)
	for _, one := range items {
		page = append(binary.AppendUvarint(page, uint64(len(one))), one...)
	}
	tx.Set(s.pageKey(s.lastPage), page)
	s.Next += uint64(len(items))
	s.Bytes += uint64(len(page) - before)
	for s.Bytes > maxBytes {
		dropped = append(dropped, s.dropPage(tx)...)
	}
	return dropped
}

// dropPage deletes the oldest page, and returns the blobs of its items.
func (s *Stream) dropPage(tx kv.Tx) (blobs []messages.Reference) {
	first := s.pageKey(s.First)
	page, ok := tx.Get(first)
	if !ok {
		codec.Fail("call %d has no page of items at offset %d", s.Seq, s.First)
	}
	s.Bytes -= uint64(len(page))
	for one := range split(page) {
		s.First++
		blobs = append(blobs, messages.BlobsIn(one)...)
	}
	tx.Delete(first)
	return blobs
}

func split(page []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		r := codec.Reader{What: "page of items", Rest: page}
		for r.More() {
			if !yield(r.Bytes(r.Uint())) {
				return
			}
		}
	}
}

// From returns the items from an offset on, which must be at least First. An item is valid only
// until the next one is read.
func (s *Stream) From(view kv.View, offset uint64) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		if offset >= s.Next {
			return
		}
		at := s.First
		for k := range view.ScanBack(s.pageKey(s.First), s.pageKey(offset+1)) {
			at = binary.BigEndian.Uint64(k[len(k)-8:])
			break
		}
		for _, page := range view.Scan(s.pageKey(at), s.pageKey(s.Next)) {
			for one := range split(page) {
				if at++; at > offset && !yield(one) {
					return
				}
			}
		}
	}
}

// Drop deletes up to limit pages, and the rest of the stream after the last page. Each handle of a
// blob counts as a page. It returns the number of pages deleted, the blobs of the deleted values, and
// whether the stream is gone.
func (s *Stream) Drop(tx kv.Tx, limit int) (deleted int, blobs []messages.Reference, gone bool) {
	for ; s.First < s.Next && deleted+len(blobs) < limit; deleted++ {
		blobs = append(blobs, s.dropPage(tx)...)
	}
	if s.First < s.Next {
		s.Save(tx)
		return deleted, blobs, false
	}
	blobs = append(blobs, messages.BlobsIn(Checkpoint(tx, s.Seq))...)
	tx.Delete(key(heads, s.Seq))
	tx.Delete(key(checkpoints, s.Seq))
	return deleted, blobs, true
}

// SetCheckpoint replaces a call's checkpoint.
func SetCheckpoint(tx kv.Tx, seq uint64, value []byte) {
	tx.Set(key(checkpoints, seq), bytes.Clone(value))
}

// Checkpoint returns a copy of a call's checkpoint, or nil.
func Checkpoint(view kv.View, seq uint64) []byte {
	value, _ := view.Get(key(checkpoints, seq))
	return bytes.Clone(value)
}

// Owners returns the calls that have any key of this package. It is for checks.
func Owners(view kv.View) (seqs []uint64) {
	for k := range view.Scan([]byte("I/"), kv.PrefixEnd([]byte("I/"))) {
		seqs = append(seqs, binary.BigEndian.Uint64(k[len(heads):]))
	}
	return seqs
}
