// Package journal stores the journals of durable calls and the code that they are pinned to.
//
// A journal has a head, which every turn rewrites, and entries, which belong to one round. A
// running call reads and writes single keys, so the cost of a turn does not depend on the length of
// the journal.
package journal

import (
	"encoding/binary"
	"iter"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/cache"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// Keys. seq is the position of the durable call, and numbers are big-endian:
//
//	J/h/ seq(8)                        Head
//	J/e/ seq(8) round(4) kind(1) n(4)  an entry; see entries.go
//	J/a/ seq(8)                        socket(4), then the waits that have no answer: protobuf Changes
//	J/s/ seq(8)                        socket(4) of a stalled call
//	J/z/ socket(4)                     the number of stalled calls; socket 0 is the partition
//	J/p/ processor commit              the number of calls that are pinned to a commit
//	J/c/ processor commit              that commit's code: protobuf Code
const (
	heads       = "J/h/"
	entries     = "J/e/"
	awaits      = "J/a/"
	stalled     = "J/s/"
	stallCounts = "J/z/"
	pinCounts   = "J/p/"
	pinCodes    = "J/c/"
)

// Head is the state of a durable call between commands. Times are Unix microseconds.
type Head struct {
	Seq    uint64
	Socket uint32 // the number of the call's socket
	Round

	Pin   string // the commit that the call runs; empty before a round's first lease
	Trial string // the commit that an upgrade is replaying on
	Swept uint32 // rounds before this one have no entries left

	Upgrading    bool // an upgrade was requested and has no result yet
	UpgradeError string

	Over     bool // the call has ended, and holds no pin
	Stopping bool // the call was forced to end, and some open children are not cancelled yet
	Dropping bool // retention has deleted part of the journal

	StalledSteps bool // open steps may be held because their closures could not be rebuilt
	Crossed      bool // the call has stalled because older code takes another branch of a patch
	Matching     bool // a wait that has no answer has a match

	RerunOf, Again messages.CallID
	RelayedRepair  string // the key of the repair that has started Again, if that was relayed; from Level080 on

	Recorders []Recorder // of a rerun's copied turns, in order; from Level070 on
	Adoption  Adoption

	Rewind Rewind
}

// Round is the part of a head that continue_as_new resets.
type Round struct {
	Number  uint32
	Seed    [16]byte
	Salt    string // the secret of uuid(); from Level080 on
	Runtime string // as reported by the first turn
	Version uint32 // of the replay rules; 0 means 1

	Turns     uint32 // committed turns
	Requests  uint32
	Inputs    uint32
	Delivered uint32 // inputs that committed turns have received. Invariant: at most Inputs
	Open      uint32 // children that have not ended
	Awaits    uint32 // waits for events that have no answer
	Size      uint64 // bytes of the turns and inputs

	Tag      uint32 // the attempt that committed the last turn
	Time     int64  // of the last committed turn
	Deadline int64  // the function's first timer, or 0
	More     bool   // the last turn has requests left over
	Cancel   uint32 // the number of the cancellation input, or 0
	Escaped  uint32 // the request whose failure ended the call, or 0

	// AwaitedChildren lists requests that the function awaited when it was last suspended.
	AwaitedChildren []uint32

	Next Plan
}

// Plan fixes a turn at its first lease, so that every attempt gets the same time and inputs.
type Plan struct {
	Time           int64  // 0 if no turn is planned
	Through        uint32 // the turn receives the inputs after Delivered, up to this one
	ShouldContinue bool
	UnreadAnswers  bool // the inbox was not empty; from replay version 2 on
	Claimed        bool // a slot chose the time, which precedes the lease

	// A call that waits with a match can get older answers after the plan, so the plan fixes Turn.NextAnswer.
	FixesNextAnswer bool
	NextAnswer      int64
}

// Entries returns the number of turns, requests and inputs.
func (r *Round) Entries() uint32 { return r.Turns + r.Requests + r.Inputs }

// NearlyFull reports whether the round has reached 80% of a limit.
func (r *Round) NearlyFull() bool {
	return r.Entries() >= messages.MaxJournalEntries/5*4 || r.Size >= messages.MaxJournalBytes/5*4
}

// Pending returns the number of inputs that no committed turn has received.
func (r *Round) Pending() uint32 { return r.Inputs - r.Delivered }

// Commit returns the commit that the next turn runs on.
func (h *Head) Commit() string {
	if h.Trial != "" {
		return h.Trial
	}
	return h.Pin
}

// flags lists the booleans in their stored order.
func (h *Head) flags() [7]*bool {
	return [...]*bool{&h.More, &h.Next.ShouldContinue, &h.Upgrading, &h.Over, &h.Stopping, &h.Dropping, &h.Next.UnreadAnswers}
}

// hasAwaitedChildren is the stored flag of a head that contains Round.AwaitedChildren.
const hasAwaitedChildren = 1 << 7

// hasStalledSteps is the stored flag for Head.StalledSteps.
const hasStalledSteps = 1 << 8

// hasClaim is the stored flag for Plan.Claimed.
const hasClaim = 1 << 9

// hasRewind is the stored flag of a head that contains Head.Rewind.
const hasRewind = 1 << 10

// hasGuard is the stored flag for Rewind.Guarded.
const hasGuard = 1 << 11

// hasCrossed is the stored flag for Head.Crossed.
const hasCrossed = 1 << 12

// hasAskAgain is the stored flag for Rewind.AskAgain.
const hasAskAgain = 1 << 13

// hasRecorders is the stored flag of a head that contains Head.Recorders and Head.Adoption.
const hasRecorders = 1 << 14

// hasMatching is the stored flag for Head.Matching.
const hasMatching = 1 << 15

// hasNextAnswer is the stored flag for Plan.FixesNextAnswer, and of a head that contains Plan.NextAnswer.
const hasNextAnswer = 1 << 16

// hasSalt is the stored flag of a head that contains Round.Salt.
const hasSalt = 1 << 17

// hasRelayedRepair is the stored flag of a head that contains Head.RelayedRepair.
const hasRelayedRepair = 1 << 18

// counters lists the 32-bit numbers in their stored order.
func (h *Head) counters() [14]*uint32 {
	return [...]*uint32{&h.Number, &h.Version, &h.Turns, &h.Requests, &h.Inputs, &h.Delivered, &h.Open, &h.Awaits,
		&h.Tag, &h.Cancel, &h.Escaped, &h.Next.Through, &h.Swept, &h.Socket}
}

// Save writes the head.
func (h *Head) Save(tx kv.Tx) {
	var flags uint64
	for i, on := range h.flags() {
		if *on {
			flags |= 1 << i
		}
	}
	if len(h.AwaitedChildren) > 0 {
		flags |= hasAwaitedChildren
	}
	if h.StalledSteps {
		flags |= hasStalledSteps
	}
	if h.Next.Claimed {
		flags |= hasClaim
	}
	if !h.Upgrading {
		h.Rewind.From = "" // a later upgrade must not repeat the rewind
	}
	if h.Rewind != (Rewind{}) {
		flags |= hasRewind
	}
	if h.Rewind.Guarded {
		flags |= hasGuard
	}
	if h.Crossed {
		flags |= hasCrossed
	}
	if h.Rewind.AskAgain {
		flags |= hasAskAgain
	}
	if len(h.Recorders) > 0 {
		flags |= hasRecorders
	}
	if h.Matching {
		flags |= hasMatching
	}
	if h.Next.FixesNextAnswer {
		flags |= hasNextAnswer
	}
	if h.Salt != "" {
		flags |= hasSalt
	}
	if h.RelayedRepair != "" {
		flags |= hasRelayedRepair
	}
	b := binary.AppendUvarint(make([]byte, 0, 144), flags)
	for _, n := range h.counters() {
		b = binary.AppendUvarint(b, uint64(*n))
	}
	for _, n := range [...]uint64{h.Size, uint64(h.Time), uint64(h.Deadline), uint64(h.Next.Time)} {
		b = binary.AppendUvarint(b, n)
	}
	for _, s := range [...]string{h.Pin, h.Trial, h.Runtime, h.UpgradeError} {
		b = codec.Text(b, s)
	}
	b = append(b, h.Seed[:]...)
	if len(h.AwaitedChildren) > 0 {
		b = binary.AppendUvarint(b, uint64(len(h.AwaitedChildren)))
		for _, request := range h.AwaitedChildren {
			b = binary.AppendUvarint(b, uint64(request))
		}
	}
	if flags&hasRewind != 0 {
		b = h.Rewind.append(b)
	}
	if flags&hasRecorders != 0 {
		b = h.appendRecorders(b)
	}
	if h.Next.FixesNextAnswer {
		b = binary.AppendUvarint(b, uint64(h.Next.NextAnswer))
	}
	if flags&hasSalt != 0 {
		b = codec.Text(b, h.Salt)
	}
	if flags&hasRelayedRepair != 0 {
		b = codec.Text(b, h.RelayedRepair)
	}
	if !h.RerunOf.IsZero() || !h.Again.IsZero() {
		b = append(append(b, h.RerunOf[:]...), h.Again[:]...)
	}
	switch {
	case plant.On(plant.StaleHead) && h.Cancel > h.Delivered:
		cache.Write(tx, key(heads, h.Seq), b, cache.Decoded[Head](tx, key(heads, h.Seq)))
	case h.Over:
		tx.Set(key(heads, h.Seq), b)
	default:
		cache.Write(tx, key(heads, h.Seq), b, h.clone())
	}
}

// clone returns a copy that shares no mutable memory. The cache uses it instead of readHead, so Save
// must store every field.
func (h *Head) clone() *Head {
	c := *h
	c.AwaitedChildren = append([]uint32(nil), h.AwaitedChildren...)
	c.Recorders = append([]Recorder(nil), h.Recorders...)
	return &c
}

// CacheAbsent records in cache.Active that a new call has no head.
func CacheAbsent(view kv.View, seq uint64) { cache.Absent(view, key(heads, seq)) }

// Evict removes a head from cache.Active.
func Evict(view kv.View, seq uint64) { cache.Evict(view, key(heads, seq)) }

// Peek is like Load, but the caller must not change the head.
func Peek(view kv.View, seq uint64) (*Head, bool) {
	if h := cache.Decoded[Head](view, key(heads, seq)); h != nil {
		return h, true
	}
	return Load(view, seq)
}

// Load reads a head. A call has none until its first lease, unless it is a rerun.
func Load(view kv.View, seq uint64) (*Head, bool) {
	if h := cache.Decoded[Head](view, key(heads, seq)); h != nil {
		return h.clone(), true
	}
	value, ok := view.Get(key(heads, seq))
	if !ok {
		return nil, false
	}
	return readHead(seq, value), true
}

// MustLoad reads the head of a call that has had a lease.
func MustLoad(view kv.View, seq uint64) *Head {
	h, ok := Load(view, seq)
	if !ok {
		codec.Fail("durable call %d has no journal", seq)
	}
	return h
}

func readHead(seq uint64, value []byte) *Head {
	r, h := codec.Reader{What: "head of a journal", Rest: value}, &Head{Seq: seq}
	flags := r.Uint()
	for i, on := range h.flags() {
		*on = flags&(1<<i) != 0
	}
	h.StalledSteps, h.Next.Claimed = flags&hasStalledSteps != 0, flags&hasClaim != 0
	h.Crossed = flags&hasCrossed != 0
	for _, n := range h.counters() {
		*n = uint32(r.Uint())
	}
	h.Size, h.Time, h.Deadline, h.Next.Time = r.Uint(), int64(r.Uint()), int64(r.Uint()), int64(r.Uint())
	h.Pin, h.Trial, h.Runtime, h.UpgradeError = r.Text(), r.Text(), r.Text(), r.Text()
	copy(h.Seed[:], r.Bytes(16))
	if flags&hasAwaitedChildren != 0 {
		for range r.Uint() {
			h.AwaitedChildren = append(h.AwaitedChildren, uint32(r.Uint()))
		}
	}
	if flags&hasRewind != 0 {
		h.Rewind = readRewind(&r)
		h.Rewind.Guarded, h.Rewind.AskAgain = flags&hasGuard != 0, flags&hasAskAgain != 0
	}
	if flags&hasRecorders != 0 {
		h.readRecorders(&r)
	}
	h.Matching, h.Next.FixesNextAnswer = flags&hasMatching != 0, flags&hasNextAnswer != 0
	if h.Next.FixesNextAnswer {
		h.Next.NextAnswer = int64(r.Uint())
	}
	if flags&hasSalt != 0 {
		h.Salt = r.Text()
	}
	if flags&hasRelayedRepair != 0 {
		h.RelayedRepair = r.Text()
	}
	if r.More() {
		h.RerunOf, h.Again = messages.CallIDFrom(r.Bytes(16)), messages.CallIDFrom(r.Bytes(16))
	}
	return h
}

// Delete removes a head whose entries are gone.
func (h *Head) Delete(tx kv.Tx) { tx.Delete(key(heads, h.Seq)) }

// All returns every head. It is for invariant checks.
func All(view kv.View) (all []*Head) {
	for k, value := range scan(view, heads) {
		all = append(all, readHead(binary.BigEndian.Uint64(k[len(heads):]), value))
	}
	return all
}

func key(prefix string, seq uint64) []byte {
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, len(entries)+17), prefix...), seq)
}

func scan(view kv.View, prefix string) iter.Seq2[[]byte, []byte] {
	return view.Scan([]byte(prefix), kv.PrefixEnd([]byte(prefix)))
}

func encode(b []byte, m proto.Message) []byte {
	var err error
	switch m.(type) {
	case *messages.Turn, *messages.TurnInput: // their generated encoders are deterministic too
		b, err = messages.Append(b, m)
	default:
		b, err = proto.MarshalOptions{Deterministic: true}.MarshalAppend(b, m)
	}
	if err != nil {
		codec.Fail("encode %T: %v", m, err)
	}
	return b
}

func decode[M proto.Message](value []byte, m M) M {
	if err := proto.Unmarshal(value, m); err != nil {
		codec.Fail("decode %T: %v", m, err)
	}
	return m
}
