package workflow

import (
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// Joining a list does not decode results; it concatenates the members' JSON. A list that is too
// large for one command is written chunk by chunk. Chunks are stored under the value's hash, which
// would be known only at the end, so such a list is named by where and when it was created.

// entry is a member's text in a list: a value or reference with a prefix and a suffix.
type entry struct{ before, value, behind []byte }

func (e *Engine) entry(n, i uint32, c cell) entry {
	before := ","
	if i == 0 {
		before = "["
	}
	switch {
	case c.kind == failed:
		return entry{[]byte(before + `{"error":`), failureValue(c.failure(), nil), []byte("}")}
	case e.part(n).Errors == tree.Collect:
		return entry{[]byte(before + `{"value":`), c.value, []byte("}")}
	}
	return entry{before: []byte(before), value: c.value}
}

func (t entry) size() uint64 {
	return uint64(len(t.before)+len(t.behind)) + messages.ValueSize(t.value)
}

// join ends a list whose members have all ended, or starts writing it in chunks.
func (e *Engine) join(n uint32, l *messages.OpenList) {
	switch {
	case l.Failed > 0 && e.part(n).Errors == tree.Finish:
		e.close(n, nil, e.failures(n, l))
	case l.Size > MaxList:
		e.close(n, nil, tooLarge(e.Level, storedtext.JoinedList.At(e.Level), l.Size, MaxList))
	case l.Size > Work*stepBytes:
		l.Joining = &messages.Joining{Value: e.values.Fresh(e.place, n, l.Size).Value()}
		e.keep(listKey(e.place, n), encode(l))
		e.keepSource(Step{Part: n})
		e.fills = append(e.fills, n)
	default:
		result, f := e.joinAtOnce(n)
		e.close(n, result, f)
	}
}

func (e *Engine) joinAtOnce(n uint32) ([]byte, *messages.Failure) {
	var list []byte
	size := uint64(0)
	for i, c := range e.cells(n) {
		if size += messages.ValueSize(c.value); size > MaxCopy { // for a list whose size was not tracked
			return nil, tooLarge(e.Level, storedtext.JoinedList.At(e.Level), size, MaxCopy)
		}
		t := e.entry(n, i, c)
		list = append(append(append(list, t.before...), e.values.Text(t.value)...), t.behind...)
	}
	return e.values.Keep(append(list, ']'), messages.MaxInline), nil
}

// joinMore writes as many chunks of a list as the budget allows. The list ends after the last
// chunk.
func (e *Engine) joinMore(n uint32, l *messages.OpenList) {
	r, _ := messages.ReadReference(l.Joining.Value)
	for *e.budget > 0 && l.Joining.Chunks < r.Chunks() {
		*e.budget -= messages.ChunkBytes / stepBytes
		if e.values.Put(r, l.Joining.Chunks, e.nextChunk(n, l.Joining)) {
			l.Joining.Chunks++
		} else { // a partly written list is unreferenced, so a long pause drops it
			l.Joining = &messages.Joining{Value: l.Joining.Value}
		}
	}
	if l.Joining.Chunks == r.Chunks() {
		e.close(n, l.Joining.Value, nil)
		return
	}
	e.keep(listKey(e.place, n), encode(l))
	e.fills = append(e.fills, n)
}

// nextChunk returns the next chunk of a list and advances the position.
func (e *Engine) nextChunk(n uint32, at *messages.Joining) []byte {
	chunk := make([]byte, 0, messages.ChunkBytes)
	for k, value := range e.tx.Scan(memberKey(e.place, n, at.Member), memberKey(e.place, n+1, 0)) {
		t, from, had := e.entry(n, memberIn(k), readCell(value)), at.Offset, len(chunk)
		for _, piece := range [][]byte{t.before, t.value, t.behind} {
			chunk = e.appendText(chunk, piece, from)
			from -= min(from, messages.ValueSize(piece))
		}
		if at.Offset += uint64(len(chunk) - had); at.Offset == t.size() {
			at.Member, at.Offset = at.Member+1, 0
		}
		if len(chunk) == messages.ChunkBytes {
			return chunk
		}
	}
	return append(chunk, ']')
}

// appendText appends a value's text from an offset until the chunk is full or the value ends.
func (e *Engine) appendText(chunk, value []byte, from uint64) []byte {
	for from < messages.ValueSize(value) && len(chunk) < messages.ChunkBytes {
		text := e.textFrom(value, from)
		text = text[:min(len(text), messages.ChunkBytes-len(chunk))]
		chunk, from = append(chunk, text...), from+uint64(len(text))
	}
	return chunk
}

// textFrom returns a value's text from an offset. For a large value it stops at the end of that
// chunk.
func (e *Engine) textFrom(value []byte, from uint64) []byte {
	r, large := messages.ReadReference(value)
	if !large {
		return value[from:]
	}
	return e.values.Chunk(r, uint32(from/messages.ChunkBytes))[from%messages.ChunkBytes:]
}
