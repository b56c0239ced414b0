package inbox

import (
	"encoding/binary"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// broadcasts is the prefix of the answers to sockets that are still being delivered:
//
//	J/b/ socket(4) rank(8)   From, Through, then protobuf AnswerSocket
const broadcasts = "J/b/"

// Broadcast is an answer to the calls of a socket, with the positions that it has yet to reach.
type Broadcast struct {
	*messages.AnswerSocket
	SocketNumber  uint32
	Rank          uint64 // orders the broadcasts of a socket
	From, Through uint64
}

func broadcastsOf(socket uint32) []byte {
	return binary.BigEndian.AppendUint32([]byte(broadcasts), socket)
}

func (b *Broadcast) key() []byte {
	return binary.BigEndian.AppendUint64(broadcastsOf(b.SocketNumber), b.Rank)
}

// Save writes a broadcast. The caller counts its large value.
func (b *Broadcast) Save(tx kv.Tx) {
	value := binary.AppendUvarint(binary.AppendUvarint(nil, b.From), b.Through)
	value, err := proto.MarshalOptions{Deterministic: true}.MarshalAppend(value, b.AnswerSocket)
	if err != nil {
		codec.Fail("encode an answer to a socket: %v", err)
	}
	tx.Set(b.key(), value)
}

// Delete removes a broadcast.
func (b *Broadcast) Delete(tx kv.Tx) { tx.Delete(b.key()) }

func readBroadcast(key, value []byte) *Broadcast {
	r, key := codec.Reader{What: "answer to a socket", Rest: value}, key[len(broadcasts):]
	b := &Broadcast{AnswerSocket: new(messages.AnswerSocket), SocketNumber: binary.BigEndian.Uint32(key), Rank: binary.BigEndian.Uint64(key[4:]),
		From: r.Uint(), Through: r.Uint()}
	if err := proto.Unmarshal(r.Rest, b.AnswerSocket); err != nil {
		codec.Fail("decode an answer to a socket: %v", err)
	}
	return b
}

// FirstBroadcast returns a socket's oldest broadcast, or nil.
func FirstBroadcast(view kv.View, socket uint32) *Broadcast {
	for key, value := range view.Scan(broadcastsOf(socket), broadcastsOf(socket+1)) {
		return readBroadcast(key, value)
	}
	return nil
}

// CountBroadcasts returns the number of a socket's broadcasts, and the rank for the next one.
func CountBroadcasts(view kv.View, socket uint32) (n int, rank uint64) {
	for key := range view.Scan(broadcastsOf(socket), broadcastsOf(socket+1)) {
		n, rank = n+1, binary.BigEndian.Uint64(key[len(key)-8:])+1
	}
	return n, rank
}

// AllBroadcasts returns every broadcast. It is for invariant checks.
func AllBroadcasts(view kv.View) (all []*Broadcast) {
	for key, value := range view.Scan([]byte(broadcasts), kv.PrefixEnd([]byte(broadcasts))) {
		all = append(all, readBroadcast(key, value))
	}
	return all
}
