package limit

import (
	"encoding/binary"
	"iter"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// A call outside its processor's home has a messages.StandIn in its shard and at home, from Level080 on:
//
//	U/s/ limit(4) shard(4) seq(8)   the stand-in of a call that waits for a place
//	U/p/ limit(4) shard(4) seq(8)   that of a call with a place
//	U/i/ limit(4) call(16)          only at home: the call has a place
const (
	waitingStandIns = "U/s/"
	placedStandIns  = "U/p/"
	placedCalls     = "U/i/"
)

// ShardOf returns the partition of a stand-in's call.
func ShardOf(s *messages.StandIn) messages.GroupID { return messages.CallIDFrom(s.Call).Partition() }

func (l *Limit) standInKey(prefix string, shard messages.GroupID, seq uint64) []byte {
	b := binary.BigEndian.AppendUint32(append(make([]byte, 0, 20), prefix...), l.Number)
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(b, uint32(shard)), seq)
}

func (l *Limit) keyOfStandIn(s *messages.StandIn) []byte {
	if s.Grant != nil {
		return l.standInKey(placedStandIns, ShardOf(s), s.Seq)
	}
	return l.standInKey(waitingStandIns, ShardOf(s), s.Seq)
}

// StandIn returns the stand-in of a shard's call, or nil.
func (l *Limit) StandIn(view kv.View, shard messages.GroupID, seq uint64) *messages.StandIn {
	if l.StandIns == 0 {
		return nil
	}
	for _, prefix := range [...]string{waitingStandIns, placedStandIns} {
		if value, ok := view.Get(l.standInKey(prefix, shard, seq)); ok {
			return decodeStandIn(value)
		}
	}
	return nil
}

// AddStandIn stores a new stand-in.
func (l *Limit) AddStandIn(tx kv.Tx, s *messages.StandIn) {
	l.StandIns++
	l.index(tx, s)
	l.SaveStandIn(tx, s)
}

// SaveStandIn writes a stand-in whose grant has not changed.
func (l *Limit) SaveStandIn(tx kv.Tx, s *messages.StandIn) {
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(s)
	if err != nil {
		codec.Fail("cannot encode a stand-in of shared limit %s: %v", l.Name, err)
	}
	tx.Set(l.keyOfStandIn(s), b)
}

// SetGrant changes the grant of a stand-in, which may be nil, and writes the stand-in.
func (l *Limit) SetGrant(tx kv.Tx, s *messages.StandIn, grant *messages.PlaceGrant) {
	l.erase(tx, s)
	s.Grant = grant
	l.index(tx, s)
	l.SaveStandIn(tx, s)
}

// DeleteStandIn reverses AddStandIn.
func (l *Limit) DeleteStandIn(tx kv.Tx, s *messages.StandIn) {
	l.StandIns--
	l.erase(tx, s)
}

func (l *Limit) placedCallKey(call []byte) []byte {
	return append(binary.BigEndian.AppendUint32([]byte(placedCalls), l.Number), call...)
}

func (l *Limit) index(tx kv.Tx, s *messages.StandIn) {
	if s.Grant != nil && !l.IsAway() {
		tx.Set(l.placedCallKey(s.Call), []byte{})
	}
}

func (l *Limit) erase(tx kv.Tx, s *messages.StandIn) {
	if tx.Delete(l.keyOfStandIn(s)); s.Grant != nil && !l.IsAway() {
		tx.Delete(l.placedCallKey(s.Call))
	}
}

// HasGranted reports whether home has given a place to a call of another shard.
func (l *Limit) HasGranted(view kv.View, id messages.CallID) bool {
	_, ok := view.Get(l.placedCallKey(id.Bytes()))
	return ok
}

// PlacedStandIns returns the stand-ins that have a grant.
func (l *Limit) PlacedStandIns(view kv.View) iter.Seq[*messages.StandIn] {
	return l.standIns(view, placedStandIns)
}

// AllStandIns returns the stand-ins that have a grant, and then the others.
func (l *Limit) AllStandIns(view kv.View) iter.Seq[*messages.StandIn] {
	return l.standIns(view, placedStandIns, waitingStandIns)
}

func (l *Limit) standIns(view kv.View, prefixes ...string) iter.Seq[*messages.StandIn] {
	return func(yield func(*messages.StandIn) bool) {
		if l.StandIns == 0 {
			return
		}
		for _, prefix := range prefixes {
			start := binary.BigEndian.AppendUint32([]byte(prefix), l.Number)
			for _, value := range view.Scan(start, kv.PrefixEnd(start)) {
				if !yield(decodeStandIn(value)) {
					return
				}
			}
		}
	}
}

func decodeStandIn(value []byte) *messages.StandIn {
	s := new(messages.StandIn)
	if err := proto.Unmarshal(value, s); err != nil {
		codec.Fail("cannot decode a stand-in of a shared limit: %v", err)
	}
	return s
}
