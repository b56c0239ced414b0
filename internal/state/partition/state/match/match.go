// Package match indexes the stored answers that have a match, and the calls that wait for them.
//
// An answer is a finished call in an internal socket, which has its value and its tags. This package
// has the rest.
package match

import (
	"crypto/sha256"
	"encoding/binary"
	"iter"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// Keys. seq is the position of a call in this partition, and store is the number of the internal socket:
//
//	J/x/a topic(24) seq(8)    Answer
//	J/x/o store(4) seq(8)     that answer's topic
//	J/x/w topic(24) seq(8)    a call that waits
//	J/x/d topic(24)           Delivery
//	J/x/b store(4) shard(4)   the position at which the backfill of a shard continues
//	J/x/g socket              the position and the time of the newest answer that retention has dropped
//	J/x/h processor           the numbers of the processor's webhook sockets, with 4 bytes each
const (
	answers    = "J/x/a"
	order      = "J/x/o"
	waits      = "J/x/w"
	deliveries = "J/x/d"
	backfills  = "J/x/b"
	dropped    = "J/x/g"
	webhooks   = "J/x/h"
)

// A Topic is the hash of a socket's ID and a match, followed by the hash of an event. The first part
// alone selects all events.
type Topic string

// TopicSize is the length of a Topic that includes its event.
const TopicSize = 24

// AnyEvent returns the common prefix of a match's topics.
func AnyEvent(socket, match string) Topic {
	sum := sha256.Sum256(append(codec.Text(nil, socket), match...))
	return Topic(sum[:16])
}

// TopicOf returns the topic of a socket's answers to an event with a match.
func TopicOf(socket, event, match string) Topic {
	sum := sha256.Sum256([]byte(event))
	return AnyEvent(socket, match) + Topic(sum[:8])
}

func (t Topic) prefix(index string) []byte {
	return append(append(make([]byte, 0, len(index)+TopicSize+8), index...), t...)
}

func (t Topic) key(index string, seq uint64) []byte {
	return binary.BigEndian.AppendUint64(t.prefix(index), seq)
}

func splitKey(key []byte) (Topic, uint64) {
	seqAt := len(key) - 8
	return Topic(key[seqAt-TopicSize : seqAt]), binary.BigEndian.Uint64(key[seqAt:])
}

// Answer is a stored answer. Within a topic, Seq, Position and Input.Time have the same order.
type Answer struct {
	Topic    Topic
	Seq      uint64              // of its call in this partition
	Position uint64              // of its call at home
	Input    *messages.TurnInput // without the value

	Backfilled bool   // it reached this shard late, so Seq says nothing about when it was sent
	Received   bool   // by a call in any shard
	Receivers  uint64 // calls in this shard
}

func orderKey(store uint32, seq uint64) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32([]byte(order), store), seq)
}

// Add indexes a new answer.
func (a *Answer) Add(tx kv.Tx, store uint32) {
	tx.Set(orderKey(store, a.Seq), []byte(a.Topic))
	a.Save(tx)
}

// Save writes an answer that was added before.
func (a *Answer) Save(tx kv.Tx) {
	b := binary.AppendUvarint(binary.AppendUvarint(make([]byte, 0, 96), a.Position), a.Receivers)
	b, err := proto.MarshalOptions{Deterministic: true}.MarshalAppend(codec.Flag(codec.Flag(b, a.Backfilled), a.Received), a.Input)
	if err != nil {
		codec.Fail("encode a stored answer: %v", err)
	}
	tx.Set(a.Topic.key(answers, a.Seq), b)
}

// Delete reverses Add.
func (a *Answer) Delete(tx kv.Tx, store uint32) {
	tx.Delete(orderKey(store, a.Seq))
	tx.Delete(a.Topic.key(answers, a.Seq))
}

func readAnswer(key, value []byte) *Answer {
	r := codec.Reader{What: "stored answer", Rest: value}
	a := &Answer{Position: r.Uint(), Receivers: r.Uint(), Backfilled: r.Flag(), Received: r.Flag(), Input: new(messages.TurnInput)}
	a.Topic, a.Seq = splitKey(key)
	if err := proto.Unmarshal(r.Rest, a.Input); err != nil {
		codec.Fail("decode a stored answer: %v", err)
	}
	return a
}

// Load returns the answer that a call of an internal socket stores.
func Load(view kv.View, store uint32, seq uint64) *Answer {
	topic, _ := view.Get(orderKey(store, seq))
	key := Topic(topic).key(answers, seq)
	value, ok := view.Get(key)
	if !ok {
		codec.Fail("the stored answer %d is not indexed", seq)
	}
	return readAnswer(key, value)
}

// First returns a topic's oldest answer from a position on, or nil.
func (t Topic) First(view kv.View, from uint64) *Answer {
	for key, value := range view.Scan(t.key(answers, from), kv.PrefixEnd(t.prefix(answers))) {
		return readAnswer(key, value)
	}
	return nil
}

// Before returns a topic's newest answer before a position, or nil.
func (t Topic) Before(view kv.View, seq uint64) *Answer {
	for key, value := range view.ScanBack(t.prefix(answers), t.key(answers, seq)) {
		return readAnswer(key, value)
	}
	return nil
}

// Search is like First, and skips the answers that are not late enough. Every answer after one that is
// late enough must also be. Its cost does not grow with the number of skipped answers.
func (t Topic) Search(view kv.View, from uint64, lateEnough func(*Answer) bool) *Answer {
	first := t.First(view, from)
	if first == nil || lateEnough(first) {
		return first
	}
	var found *Answer
	for last := range t.Newest(view) {
		found = last
		break
	}
	if !lateEnough(found) {
		return nil
	}
	// Invariant: no answer before low is late enough, and found is the first one from high on.
	for low, high := first.Seq+1, found.Seq; low < high; {
		middle := low + (high-low)/2
		if a := t.First(view, middle); lateEnough(a) {
			found, high = a, middle
		} else {
			low = a.Seq + 1
		}
	}
	return found
}

// Newest yields a topic's answers, newest first. For a prefix of topics, it does so for each in turn.
func (t Topic) Newest(view kv.View) iter.Seq[*Answer] {
	return func(yield func(*Answer) bool) {
		for key, value := range view.ScanBack(t.prefix(answers), kv.PrefixEnd(t.prefix(answers))) {
			if !yield(readAnswer(key, value)) {
				return
			}
		}
	}
}

// Topics returns up to limit topics with this prefix that have answers.
func (t Topic) Topics(view kv.View, limit int) (topics []Topic) {
	for from, to := t.prefix(answers), kv.PrefixEnd(t.prefix(answers)); len(topics) < limit; {
		var next Topic
		for key := range view.Scan(from, to) {
			next, _ = splitKey(key)
			break
		}
		if next == "" {
			break
		}
		topics, from = append(topics, next), kv.PrefixEnd(next.prefix(answers))
	}
	return topics
}

// Oldest returns the positions of up to limit answers of an internal socket, from a position on.
func Oldest(view kv.View, store uint32, from uint64, limit int) []uint64 {
	return positions(view.Scan(orderKey(store, from), orderKey(store+1, 0)), limit)
}

// Newest returns the positions of the last limit answers of an internal socket, newest first.
func Newest(view kv.View, store uint32, limit int) []uint64 {
	return positions(view.ScanBack(orderKey(store, 0), orderKey(store+1, 0)), limit)
}

// Between yields the positions of an internal socket's answers from first to last, or in reverse.
func Between(view kv.View, store uint32, first, last uint64, ascend bool) iter.Seq[uint64] {
	scan := view.ScanBack
	if ascend {
		scan = view.Scan
	}
	return func(yield func(uint64) bool) {
		for key := range scan(orderKey(store, first), append(orderKey(store, last), 0)) {
			if !yield(binary.BigEndian.Uint64(key[len(key)-8:])) {
				return
			}
		}
	}
}

func positions(keys iter.Seq2[[]byte, []byte], limit int) (seqs []uint64) {
	for key := range keys {
		if seqs = append(seqs, binary.BigEndian.Uint64(key[len(key)-8:])); len(seqs) == limit {
			break
		}
	}
	return seqs
}

// NoteDropped records that retention has dropped an answer to a socket.
func NoteDropped(tx kv.Tx, socket string, a *Answer) {
	if seq, _ := Dropped(tx, socket); seq < a.Seq {
		tx.Set([]byte(dropped+socket), binary.AppendUvarint(binary.AppendUvarint(nil, a.Seq), uint64(a.Input.Time)))
	}
}

// Dropped returns the position and the time of a socket's newest dropped answer, or zeros.
func Dropped(view kv.View, socket string) (seq uint64, time int64) {
	value, ok := view.Get([]byte(dropped + socket))
	if !ok {
		return 0, 0
	}
	r := codec.Reader{What: "newest dropped answer", Rest: value}
	return r.Uint(), int64(r.Uint())
}

// Count returns the number of keys in the indexes. It is for invariant checks.
func Count(view kv.View) (byTopic, byOrder, waiting, delivering int) {
	count := func(index string) (n int) {
		for range view.Scan([]byte(index), kv.PrefixEnd([]byte(index))) {
			n++
		}
		return n
	}
	return count(answers), count(order), count(waits), count(deliveries)
}
