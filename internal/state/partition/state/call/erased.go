package call

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
)

// ErasedContent replaces the hash of an erased call's arguments, from which short arguments could be guessed.
const ErasedContent = "erased"

// IsErased reports whether content belongs to an erased call, or to a batch that has one.
func IsErased(content []byte) bool { return string(content) == ErasedContent }

// EraseContent replaces the hash of a call that is about to be dropped.
func EraseContent(tx kv.Tx, r *Record) {
	if r.Content = []byte(ErasedContent); r.Block == 0 {
		return
	}
	b := OpenBlock(tx, r.Block)
	if b.row == nil {
		b.common.Content = r.Content
	} else {
		b.blankInRow(r.Seq, r.Content) // a row has no large values to release
	}
	tx.Set(key(blocks, b.last), b.encode())
}

// blankInRow removes a call's arguments from a row, and sets its content.
func (b *Block) blankInRow(seq uint64, content []byte) {
	id, _, _ := b.textInRow(seq)
	texts := unpack(b.row)
	texts[seq-b.common.Seq] = slices.Concat(id[:], binary.AppendUvarint(nil, uint64(len(content))), content)
	b.row = repack(texts)
}

func unpack(value []byte) [][]byte {
	texts := make([][]byte, value[0])
	for i := range texts {
		texts[i] = packed(value, i)
	}
	return texts
}

func repack(texts [][]byte) []byte {
	value, end := []byte{byte(len(texts))}, 0
	for _, text := range texts {
		end += len(text)
		value = binary.BigEndian.AppendUint32(value, uint32(end))
	}
	return append(value, bytes.Join(texts, nil)...)
}

// Blank removes the arguments of a block's dropped calls, if the block still exists.
func Blank(tx kv.Tx, last uint64) {
	blank(tx, last, tx.Set)
}

// blank passes the keys and values that Blank must write to set.
func blank(view kv.View, last uint64, set func(key, value []byte)) {
	if !HasBlock(view, last) {
		return
	}
	b := OpenBlock(view, last)
	dropped := make([][]uint64, (b.Range().Len()+chunk-1)/chunk)
	for k, value := range view.Scan(key(records, b.common.Seq), upTo(last)) {
		if n := (seqOf(k) - b.common.Seq) / chunk; isGone(value) {
			dropped[n] = append(dropped[n], seqOf(k))
		}
	}
	if before := len(b.row); before > 0 {
		for _, seq := range slices.Concat(dropped...) {
			_, content, _ := b.textInRow(seq)
			b.blankInRow(seq, content)
		}
		if len(b.row) < before {
			set(key(blocks, last), b.encode())
		}
		return
	}
	for n, seqs := range dropped {
		if len(seqs) == 0 {
			continue
		}
		before, _ := view.Get(chunkKey(last, n))
		texts := unpack(before)
		for _, seq := range seqs {
			texts[(seq-b.common.Seq)%chunk] = nil
		}
		if after := repack(texts); len(after) < len(before) {
			set(chunkKey(last, n), after)
		}
	}
}

// ToBlank examines up to limit partly dropped blocks from a position on, and returns those that Blank
// would change. next is 0 after the last block.
func ToBlank(view kv.View, from uint64, limit int) (found []uint64, next uint64) {
	for k := range view.Scan(key(droppedOf, from), kv.PrefixEnd([]byte(droppedOf))) {
		last := seqOf(k)
		if limit--; limit < 0 {
			next = last
			break
		}
		blank(view, last, func(_, _ []byte) { found = append(found, last) })
	}
	return slices.Compact(found), next
}
