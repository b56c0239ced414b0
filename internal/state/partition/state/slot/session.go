package slot

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// Keys:
//
//	v/ node    the node's sessions: first boot that has not ended(8) open(1) [expiries [forgotten(1)]]
const nodes = "v/"

// Sessions is what a partition knows of a node's sessions. It outlives the sessions, so that a late
// grant cannot revive one. Only the record of a forgotten worker node is deleted.
type Sessions struct {
	Node messages.NodeID
	// Lowest is the lowest boot that has not ended.
	Lowest uint64
	// Open says that boot Lowest has a session.
	Open bool
	// Expiries counts how often silence has closed the windows of that session or removed its slots.
	Expiries uint64
	// Forgotten is set if the node has left the model but still has slots.
	Forgotten bool
}

// LoadSessions reads a node's sessions.
func LoadSessions(view kv.View, node messages.NodeID) Sessions {
	s := Sessions{Node: node}
	if value, ok := view.Get(append([]byte(nodes), node...)); ok {
		s.read(value)
	}
	return s
}

func (s *Sessions) read(value []byte) {
	r := codec.Reader{What: "sessions of a node", Rest: value}
	s.Lowest, s.Open = r.Uint64(), r.Flag()
	if r.More() {
		s.Expiries = r.Uint()
	}
	s.Forgotten = r.More() && r.Flag()
}

// Save writes them.
func (s Sessions) Save(tx kv.Tx) {
	value := codec.Flag(binary.BigEndian.AppendUint64(nil, s.Lowest), s.Open)
	if s.Expiries > 0 || s.Forgotten {
		value = binary.AppendUvarint(value, s.Expiries)
	}
	if s.Forgotten {
		value = codec.Flag(value, true)
	}
	tx.Set(append([]byte(nodes), s.Node...), value)
}

// Delete removes the record.
func (s Sessions) Delete(tx kv.Tx) { tx.Delete(append([]byte(nodes), s.Node...)) }

// ID is the open session.
func (s Sessions) ID() messages.SessionID { return messages.SessionID{Node: s.Node, Boot: s.Lowest} }

// AllSessions gives the sessions of all nodes, by node.
func AllSessions(view kv.View) (all []Sessions) {
	for k, v := range view.Scan([]byte(nodes), kv.PrefixEnd([]byte(nodes))) {
		s := Sessions{Node: messages.NodeID(k[len(nodes):])}
		s.read(v)
		all = append(all, s)
	}
	return all
}
