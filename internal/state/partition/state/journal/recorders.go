package journal

import (
	"encoding/binary"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// heirs indexes the open reruns that have adopted another call's ID. The key continues with that ID and
// the rerun's position, and has no value.
const heirs = "J/r/"

// remoteHeirs is like heirs for the reruns in other partitions. The key continues with the adopted ID and the rerun's.
const remoteHeirs = "J/R/"

// maxRecorders limits the IDs that one rerun can adopt. Each rerun in a chain adds at most one.
const maxRecorders = 64

// A Recorder is the ID that a function saw as its own while it recorded some of a rerun's copied turns.
type Recorder struct {
	ID      messages.CallID
	Through uint32 // the last of those turns; the first follows those of the previous recorder
}

// Adoption is a rerun's choice between its own ID and those of its recorders.
type Adoption uint8

// A rerun starts with OwnID. If its first turn commits with that, it forgets its recorders.
const (
	OwnID     Adoption = iota
	TryingIDs          // the replay under its own ID has differed from the journal
	AdoptedIDs
)

// RecordersOf returns the recorders of a copy of the first turns. own is the ID of this journal's call.
func (h *Head) RecordersOf(turns uint32, own messages.CallID) (all []Recorder) {
	covered := uint32(0)
	for _, r := range append(slices.Clip(h.Recorders), Recorder{own, turns}) {
		if through := min(r.Through, turns); through > covered {
			all, covered = append(all, Recorder{r.ID, through}), through
		}
	}
	if len(all) > maxRecorders {
		return nil
	}
	return all
}

// LimitRecorders lets all turns after the given one see the call's own ID. Adopted IDs still receive answers.
func (h *Head) LimitRecorders(turn uint32) {
	for i, r := range h.Recorders {
		h.Recorders[i].Through = min(r.Through, turn)
	}
}

// recordedID returns the ID that a committed turn sees instead of the call's own, or "".
func (h *Head) recordedID(turn uint32) string {
	i := slices.IndexFunc(h.Recorders, func(r Recorder) bool { return turn <= r.Through })
	if i < 0 || h.Adoption == OwnID {
		return ""
	}
	return h.Recorders[i].ID.String()
}

// Adopt makes the recorders' IDs permanent, and indexes the call as their heir.
func (h *Head) Adopt(tx kv.Tx) {
	h.Adoption = AdoptedIDs
	for _, r := range h.Recorders {
		tx.Set(heirKey(r.ID, h.Seq), []byte{})
	}
}

// RemoveHeir removes an ending call from the index.
func (h *Head) RemoveHeir(tx kv.Tx) {
	if h.Adoption != AdoptedIDs {
		return
	}
	for _, r := range h.Recorders {
		tx.Delete(heirKey(r.ID, h.Seq))
	}
}

// Heirs returns the positions of up to limit open reruns that have adopted an ID.
func Heirs(view kv.View, id messages.CallID, limit int) (seqs []uint64) {
	for k := range scan(view, heirs+string(id[:])) {
		if seqs = append(seqs, binary.BigEndian.Uint64(k[len(heirs)+len(id):])); len(seqs) == limit {
			break
		}
	}
	return seqs
}

// SetRemoteHeir records whether an open rerun in another partition has adopted an ID.
func SetRemoteHeir(tx kv.Tx, id, heir messages.CallID, isOpen bool) {
	if k := slices.Concat([]byte(remoteHeirs), id[:], heir[:]); isOpen {
		tx.Set(k, []byte{})
	} else {
		tx.Delete(k)
	}
}

// RemoteHeirs returns up to limit open reruns in other partitions that have adopted an ID.
func RemoteHeirs(view kv.View, id messages.CallID, limit int) (reruns []messages.CallID) {
	for k := range scan(view, remoteHeirs+string(id[:])) {
		if reruns = append(reruns, messages.CallIDFrom(k[len(remoteHeirs)+len(id):])); len(reruns) == limit {
			break
		}
	}
	return reruns
}

// DropRemoteHeirs forgets the reruns of a lost partition.
func DropRemoteHeirs(tx kv.Tx, lost messages.GroupID) {
	var gone [][]byte
	for k := range scan(tx, remoteHeirs) {
		if messages.CallIDFrom(k[len(k)-len(messages.CallID{}):]).Partition() == lost {
			gone = append(gone, slices.Clone(k))
		}
	}
	for _, k := range gone {
		tx.Delete(k)
	}
}

// CountHeirs returns the size of the index. It is for invariant checks.
func CountHeirs(view kv.View) (n int) {
	for range scan(view, heirs) {
		n++
	}
	return n
}

func heirKey(id messages.CallID, seq uint64) []byte { return key(heirs+string(id[:]), seq) }

func (h *Head) appendRecorders(b []byte) []byte {
	b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(h.Adoption)), uint64(len(h.Recorders)))
	for _, r := range h.Recorders {
		b = binary.AppendUvarint(append(b, r.ID[:]...), uint64(r.Through))
	}
	return b
}

func (h *Head) readRecorders(r *codec.Reader) {
	h.Adoption = Adoption(r.Uint())
	for range r.Uint() {
		h.Recorders = append(h.Recorders, Recorder{messages.CallIDFrom(r.Bytes(16)), uint32(r.Uint())})
	}
}
