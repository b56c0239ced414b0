package call

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// maxSearched limits the records that one Search reads.
const maxSearched = 200_000

// Search returns the places of up to limit calls from a position on for which wanted is true. next is 0
// after the last call. wanted sees only a call's socket, tags, key and relatives, and must not keep them.
func Search(view kv.View, from uint64, limit int, wanted func(*messages.Call) bool) (found []Place, next uint64) {
	var c messages.Call
	var block *Block
	read := 0
	for k, value := range view.Scan(key(records, from), upTo(Last)) {
		if read++; read > maxSearched || len(found) == limit {
			next = seqOf(k)
			break
		}
		if isGone(value) {
			continue
		}
		if last := decodeRelatives(value, &c); last != 0 {
			if block == nil || block.last != last {
				block = OpenBlock(view, last)
			}
			c.Socket, c.Tracking, c.Parent, c.Tags = block.common.Socket, block.common.Tracking, block.common.Parent, block.common.Tags
			c.RunTags = block.common.RunTags
		}
		if wanted(&c) {
			found = append(found, Place{Seq: seqOf(k)})
		}
	}
	found = append(found, searchUnstarted(view, from, cmp.Or(next, Last), limit, wanted)...)
	slices.SortFunc(found, func(a, b Place) int { return cmp.Compare(a.Seq, b.Seq) })
	if len(found) > limit {
		return found[:limit], found[limit].Seq
	}
	return found, next
}

// searchUnstarted finds the calls that have no record yet. It stops once it has more than limit.
func searchUnstarted(view kv.View, from, to uint64, limit int, wanted func(*messages.Call) bool) (found []Place) {
	for k, value := range view.Scan(key(blocks, from), kv.PrefixEnd([]byte(blocks))) {
		b := readBlock(seqOf(k), value)
		if b.common.Seq >= to || len(found) > limit {
			break
		}
		if !wanted(b.common) {
			continue
		}
		for seq := max(from, b.common.Seq); seq <= b.last && seq < to; seq++ {
			if _, ok := view.Get(key(records, seq)); !ok {
				found = append(found, Place{Seq: seq, Block: b.last})
			}
		}
	}
	return found
}

// decodeRelatives reads the fields that Search shows, and returns the record's block.
func decodeRelatives(value []byte, c *messages.Call) (block uint64) {
	r := codec.Reader{What: "record of a call", Rest: value}
	block = r.Uint()
	r.Uint() // expires
	c.Reset()
	for b := r.Rest; len(b) > 0; {
		field, kind, size := protowire.ConsumeField(b)
		if size < 0 {
			codec.Fail("a call record is truncated")
		}
		var text []byte
		if kind == protowire.BytesType {
			text, _ = protowire.ConsumeBytes(b[protowire.SizeTag(field):])
		}
		switch b = b[size:]; field {
		case 2:
			c.Socket = string(text)
		case 10:
			c.Tracking = text
		case 11:
			c.Parent = text
		case 13:
			c.Flowparent = text
		case 38:
			c.Parents = append(c.Parents, text)
		case 39:
			c.Arrivals = append(c.Arrivals, text)
		case 84:
			c.MailboxKey = string(text)
		case 90:
			c.Reminder = true
		case 110:
			c.Tags = append(c.Tags, string(text))
		case 150:
			c.Asked = text
		case 720:
			c.RunTags = decodeRunTags(text)
		case 721:
			c.SetTags = append(c.SetTags, string(text))
		}
	}
	return block
}
