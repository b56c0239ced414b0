package keyed

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
)

// Group is a leader and the calls that follow it. Followers name the group and not the leader, so
// replacing the leader takes constant time.
type Group struct {
	ID        uint64 // the seq of the first leader
	Leader    uint64
	Followers uint64
}

func numbered(prefix string, n uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte(prefix), n)
}

// LoadGroup reads a group that must exist.
func LoadGroup(view kv.View, id uint64) *Group {
	value, ok := view.Get(numbered(groups, id))
	if !ok {
		codec.Fail("group %d is missing", id)
	}
	r := codec.Reader{What: "group of followers", Rest: value}
	return &Group{id, r.Uint(), r.Uint()}
}

// Save writes the group.
func (g *Group) Save(tx kv.Tx) {
	tx.Set(numbered(groups, g.ID), binary.AppendUvarint(binary.AppendUvarint(nil, g.Leader), g.Followers))
}

// Delete removes a group that has no followers.
func (g *Group) Delete(tx kv.Tx) { tx.Delete(numbered(groups, g.ID)) }

func (g *Group) followerKey(seq uint64) []byte {
	return binary.BigEndian.AppendUint64(numbered(followers, g.ID), seq)
}

// Add adds a follower and writes the group.
func (g *Group) Add(tx kv.Tx, seq uint64) {
	g.Followers++
	tx.Set(g.followerKey(seq), []byte{})
	g.Save(tx)
}

// Remove deletes a follower and writes the group.
func (g *Group) Remove(tx kv.Tx, seq uint64) {
	g.Followers--
	tx.Delete(g.followerKey(seq))
	g.Save(tx)
}

// Oldest returns up to limit followers from a position on, oldest first.
func (g *Group) Oldest(view kv.View, from uint64, limit int) (seqs []uint64) {
	if g.Followers == 0 {
		return nil
	}
	for k := range view.Scan(g.followerKey(from), numbered(followers, g.ID+1)) {
		if seqs = append(seqs, binary.BigEndian.Uint64(k[len(k)-8:])); len(seqs) >= limit {
			break
		}
	}
	return seqs
}

// Newest returns the newest follower of a group that has one.
func (g *Group) Newest(view kv.View) uint64 {
	for k := range view.ScanBack(numbered(followers, g.ID), numbered(followers, g.ID+1)) {
		return binary.BigEndian.Uint64(k[len(k)-8:])
	}
	codec.Fail("group %d counts %d followers but has none", g.ID, g.Followers)
	return 0
}
