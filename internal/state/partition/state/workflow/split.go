package workflow

import (
	"bytes"

	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// A map does not copy a large input. It first counts the elements over several commands, so that an
// invalid list fails before any member runs. It then extracts each element when its member starts.

// openSplit starts a map over a large value.
func (e *Engine) openSplit(s Step, r messages.Reference) {
	if text := e.values.Chunk(r, 0); text[0] != '[' {
		e.fails(s, noList(e.Level, text))
		return
	}
	e.values.Name([]messages.Reference{r})
	e.open(s.Part, &messages.OpenList{Part: s.Part + 1, Input: r.Value(), Splitting: &messages.Splitting{Offset: 1, Element: 1}})
}

// countMore counts the elements in as many chunks as the budget allows.
func (e *Engine) countMore(n uint32, l *messages.OpenList) {
	for *e.budget > 0 && !l.Splitting.Counted {
		*e.budget -= messages.ChunkBytes / stepBytes
		if f := e.countChunk(l); f != nil {
			e.close(n, nil, f)
			return
		}
	}
	e.keep(listKey(e.place, n), encode(l))
	e.fills = append(e.fills, n)
}

func (e *Engine) countChunk(l *messages.OpenList) *messages.Failure {
	at := l.Splitting
	if at.Offset == messages.ValueSize(l.Input) {
		return &messages.Failure{Type: "not_a_list", Message: storedtext.ListUnterminated.At(e.Level)}
	}
	for text := e.textFrom(l.Input, at.Offset); ; {
		end := endOfElement(at, text)
		if end < 0 {
			at.Offset += uint64(len(text))
			return nil
		}
		at.Offset += uint64(end) + 1
		if size := at.Offset - 1 - at.Element; size > MaxCopy {
			return tooLarge(e.Level, storedtext.MapElement.At(e.Level, l.Members), size, MaxCopy)
		}
		if l.Members++; l.Members > MaxMembers {
			return &messages.Failure{Type: "too_large", Message: storedtext.MapOverLimit.At(e.Level, MaxMembers)}
		}
		if text[end] != ',' {
			l.Splitting = &messages.Splitting{Counted: true, Offset: 1}
			return nil
		}
		at.Element, text = at.Offset, text[end+1:]
	}
}

// endOfElement returns the index of the comma or bracket after the current element. It returns -1
// if the element continues past text, and saves the scanner's state in at.
func endOfElement(at *messages.Splitting, text []byte) int {
	for i, c := range text {
		switch {
		case at.Escaped:
			at.Escaped = false
		case at.Quoted:
			at.Quoted, at.Escaped = c != '"', c == '\\'
		case c == '"':
			at.Quoted = true
		case c == '[' || c == '{':
			at.Depth++
		case at.Depth == 0 && (c == ',' || c == ']'):
			return i
		case at.Depth > 0 && (c == ']' || c == '}'):
			at.Depth--
		}
	}
	return -1
}

// nextElement returns the element for the next member.
func (e *Engine) nextElement(n uint32, l *messages.OpenList) (element []byte) {
	at := l.Splitting
	if l.Next < at.AheadTo {
		element = e.element(n, l.Next-at.AheadFrom)
	} else {
		element = e.cutElement(n, l)
	}
	*e.budget -= len(element) / stepBytes
	return bytes.TrimSpace(element)
}

// cutElement reads the next element from the value. Short elements that follow in the same chunk
// are cached in a page, because unpacking a chunk costs more than starting a member.
func (e *Engine) cutElement(n uint32, l *messages.OpenList) (element []byte) {
	at, within := l.Splitting, new(messages.Splitting)
	text := e.textFrom(l.Input, at.Offset)
	end := endOfElement(within, text)
	for ; end < 0; end = endOfElement(within, text) {
		element = append(element, text...)
		text = e.textFrom(l.Input, at.Offset+uint64(len(element)))
	}
	element = append(element, text[:end]...)
	at.Offset += uint64(len(element)) + 1

	var ahead [][]byte
	text = text[end+1 : min(len(text), end+1+stepBytes)]
	for len(ahead) < pageElements {
		if end = endOfElement(within, text); end < 0 {
			break
		}
		ahead, text, at.Offset = append(ahead, text[:end]), text[end+1:], at.Offset+uint64(end)+1
	}
	if len(ahead) > 0 {
		e.keep(key(elements, e.place, n, 0), encode(&messages.Arguments{Positional: ahead}))
		at.AheadFrom, at.AheadTo = l.Next+1, l.Next+1+uint32(len(ahead))
	}
	return element
}
