package actor

import (
	"bytes"
	"encoding/binary"
	"iter"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/messages"
)

// scopeAt is the position of the class's scope in a StateID. It replaces bits of the hash.
const scopeAt = 2

// StateID returns the ID that the handles of an actor's blobs have instead of a call's ID.
func StateID(group messages.GroupID, id keyed.ID) messages.CallID {
	state := messages.DeriveCallID(id.Name, "actor state", 0, group)
	binary.BigEndian.PutUint32(state[scopeAt:], id.Scope)
	return state
}

// ProcessorOf returns the ID of the processor that a StateID belongs to, or "" if its class was removed.
func ProcessorOf(view kv.View, state messages.CallID) string {
	for key, scope := range view.Scan([]byte(names), kv.PrefixEnd([]byte(names))) {
		if bytes.HasPrefix(state[scopeAt:], scope) {
			r := codec.Reader{What: "name of an actor class", Rest: key[len(names):]}
			return r.Text()
		}
	}
	return ""
}

// Blobs returns a reference for each handle in an actor's state.
func Blobs(view kv.View, id keyed.ID) []messages.Reference {
	value, ok := view.Get(id.StoreKey(states))
	if !ok {
		return nil
	}
	return messages.BlobsIn(decode(value).JSON)
}

// StateOf returns the actor whose state is at a store key, if it is such a key.
func StateOf(key []byte) (id keyed.ID, ok bool) {
	if key, ok = bytes.CutPrefix(key, []byte(states)); ok {
		id, _ = keyed.ReadID(key)
	}
	return id, ok
}

func snapshotKey(seq uint64) []byte { return binary.BigEndian.AppendUint64([]byte(snapshots), seq) }

// SaveSnapshot stores the state as the one that a running read-only call uses.
func (s State) SaveSnapshot(tx kv.Tx, seq uint64) { tx.Set(snapshotKey(seq), s.encode()) }

// LoadSnapshot returns a copy of a call's snapshot, if it has one.
func LoadSnapshot(view kv.View, seq uint64) (State, bool) {
	value, ok := view.Get(snapshotKey(seq))
	if !ok {
		return State{}, false
	}
	return decode(bytes.Clone(value)), true
}

// DeleteSnapshot deletes a call's snapshot.
func DeleteSnapshot(tx kv.Tx, seq uint64) { tx.Delete(snapshotKey(seq)) }

// Snapshots yields all snapshots by the seq of their calls.
func Snapshots(view kv.View) iter.Seq2[uint64, State] {
	return func(yield func(uint64, State) bool) {
		for key, value := range view.Scan([]byte(snapshots), kv.PrefixEnd([]byte(snapshots))) {
			if !yield(binary.BigEndian.Uint64(key[len(snapshots):]), decode(value)) {
				return
			}
		}
	}
}
