package target

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

const (
	contentBytes = 16  // of a hash of the content go along with a call
	shortContent = 512 // bytes, as most calls have, are hashed in one go, which makes no garbage
	// someContent is how much of a longer one is hashed at a time: the many short texts of a
	// batch would each cost more to hand over than to hash.
	someContent = 4 << 10
)

// Fingerprint tells calls with the same key apart: a hash over the socket and the
// arguments, each with its length before it, so that none can pass for another.
func Fingerprint(socket string, calls ...*messages.Arguments) []byte {
	size := len(socket)
	for _, args := range calls {
		size += args.Inline()
	}
	if size > shortContent {
		return longContent(socket, calls)
	}
	all := make([]byte, 0, 2*shortContent) // with the lengths
	number := func(n int) { all = binary.AppendUvarint(all, uint64(n)) }
	tellContent(socket, calls, number, func(b []byte) { number(len(b)); all = append(all, b...) })
	h := sha256.Sum256(all)
	return bytes.Clone(h[:contentBytes])
}

func longContent(socket string, calls []*messages.Arguments) []byte {
	h, some := sha256.New(), make([]byte, 0, 2*someContent)
	number := func(n int) { some = binary.AppendUvarint(some, uint64(n)) }
	tellContent(socket, calls, number, func(b []byte) {
		number(len(b))
		if len(some)+len(b) > someContent {
			h.Write(some)
			some = some[:0]
		}
		if len(b) > someContent {
			h.Write(b)
		} else {
			some = append(some, b...)
		}
	})
	h.Write(some)
	return h.Sum(nil)[:contentBytes]
}

func tellContent(socket string, calls []*messages.Arguments, number func(int), text func([]byte)) {
	text([]byte(socket))
	for _, args := range calls {
		number(len(args.Positional))
		for _, value := range args.Positional {
			text(value)
		}
		number(len(args.Named))
		for _, n := range byName(args.Named) {
			text([]byte(n.Name))
			text(n.Value)
		}
	}
}

// byName gives named arguments in the order of their names: the one in which they came does not
// make other content of them.
func byName(named []*messages.NamedValue) []*messages.NamedValue {
	compare := func(a, b *messages.NamedValue) int { return strings.Compare(a.Name, b.Name) }
	if slices.IsSortedFunc(named, compare) {
		return named
	}
	return slices.SortedFunc(slices.Values(named), compare)
}
