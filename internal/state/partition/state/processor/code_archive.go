package processor

import (
	"encoding/binary"
	"iter"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// archived is the prefix of these keys, which are stored until no workflow needs them:
//
//	O/ id until(8)   a version older than the newest MaxFormer: protobuf FormerCode
const archived = "O/"

func archiveKey(id string, until uint64) []byte {
	return binary.BigEndian.AppendUint64(codec.Text([]byte(archived), id), until)
}

// archive stores a version that served from an index, unless no index maps to it.
func archive(tx kv.Tx, id string, c *messages.FormerCode, since uint64) {
	if since < c.Until {
		putCode(tx, archiveKey(id, c.Until), &messages.FormerCode{Since: since, Until: c.Until, Code: c.Code, Canary: c.Canary})
	}
}

// archivedAfter returns the archived versions that were replaced after an index, oldest first.
func archivedAfter(view kv.View, id string, index uint64) iter.Seq[*messages.FormerCode] {
	return func(yield func(*messages.FormerCode) bool) {
		for _, value := range view.Scan(archiveKey(id, index+1), archiveKey(id, math.MaxUint64)) {
			c := new(messages.FormerCode)
			if err := proto.Unmarshal(value, c); err != nil {
				codec.Fail("cannot decode the archived code of processor %s: %v", id, err)
			}
			if !yield(c) {
				return
			}
		}
	}
}

// archivedAt returns the archived version that was serving at an index, or nil.
func archivedAt(view kv.View, id string, index uint64) *messages.FormerCode {
	for c := range archivedAfter(view, id, index) {
		if index < c.Since {
			return nil
		}
		return c
	}
	return nil
}

func archivedEnds(view kv.View, id string) (ends []uint64) {
	for k := range view.Scan(archiveKey(id, 0), archiveKey(id, math.MaxUint64)) {
		ends = append(ends, binary.BigEndian.Uint64(k[len(k)-8:]))
	}
	return ends
}

// versions returns all replaced versions that are stored, oldest first.
func versions(view kv.View, id string) []*messages.FormerCode {
	return append(slices.Collect(archivedAfter(view, id, 0)), formerOf(view, id).Codes...)
}

// History lists the replaced versions of a processor, oldest first. Each is identified by the model
// index at which it was replaced.
type History struct {
	Archived []uint64
	Recent   []uint64
	Pinned   []uint64 // as of the latest Retain
}

// HistoryOf returns the history of a processor.
func HistoryOf(view kv.View, id string) History {
	kept := formerOf(view, id)
	h := History{Archived: archivedEnds(view, id), Pinned: kept.Pinned}
	for _, c := range kept.Codes {
		h.Recent = append(h.Recent, c.Until)
	}
	return h
}

// Retain records the versions that workflows need, and deletes archived ones.
func Retain(tx kv.Tx, c *messages.RetainCode) {
	kept := formerOf(tx, c.Processor)
	if len(kept.Codes) == 0 {
		return // the processor was deleted
	}
	kept.Pinned = c.Pinned
	putCode(tx, append([]byte(former), c.Processor...), kept)
	for _, until := range c.Forget {
		tx.Delete(archiveKey(c.Processor, until))
	}
}

// PinnedCode returns the code that workflows needed at the latest Retain.
func PinnedCode(view kv.View, id string) (codes []*messages.Code) {
	for _, until := range formerOf(view, id).Pinned {
		if version, forgotten := VersionAt(view, id, until-1); version != nil && !forgotten {
			codes = append(codes, codesOf(version)...)
		}
	}
	return codes
}
