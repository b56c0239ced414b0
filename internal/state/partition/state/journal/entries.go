package journal

import (
	"bytes"
	"encoding/binary"
	"iter"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// The kinds of entries. An input is written once, when it arrives, and its turn refers to it.
const (
	argumentsEntry = 'a' // the arguments that continue_as_new gave this round: protobuf Arguments
	openEntry      = 'c' // by request: a child that has not ended
	eventEntry     = 'e' // by input: the name of the event that it answers
	failedEntry    = 'f' // by request: the ID and the input of a child that failed, and may become a dead letter; a refused request has a zero ID
	inputEntry     = 'i' // protobuf TurnInput
	turnEntry      = 't' // the numbers of its inputs, then protobuf Turn without them
)

// kindAt is the offset of the kind in an entry's key.
const kindAt = len(entries) + 12

// AnyDeadline is the recorded deadline of a turn that other code ran. It matches every deadline.
const AnyDeadline = -1

func roundKey(seq uint64, round uint32) []byte {
	return binary.BigEndian.AppendUint32(key(entries, seq), round)
}

func (h *Head) key(kind byte, n uint32) []byte {
	return binary.BigEndian.AppendUint32(append(roundKey(h.Seq, h.Number), kind), n)
}

func (h *Head) must(view kv.View, kind byte, n uint32) []byte {
	value, ok := view.Get(h.key(kind, n))
	if !ok {
		codec.Fail("the journal of call %d has no entry %c %d", h.Seq, kind, n)
	}
	return value
}

// AddInput numbers an input and appends it. The caller counts its large value.
func (h *Head) AddInput(tx kv.Tx, in *messages.TurnInput) {
	h.Inputs++
	in.Number = h.Inputs
	value := encode(make([]byte, 0, 80+len(in.Value)), in)
	h.Size += uint64(countedSize(in, value))
	tx.Set(h.key(inputEntry, in.Number), value)
	if in.Kind == messages.InputKind_INPUT_EVENT {
		tx.Set(h.key(eventEntry, in.Number), []byte(in.Topic()))
	}
}

// PendingEvents yields the number and the messages.Topic of each answer that no turn has received. It
// does not read the pending results, whose total size has no limit.
func (h *Head) PendingEvents(view kv.View) iter.Seq2[uint32, string] {
	return h.EventsAfter(view, h.Delivered)
}

// EventsAfter is like PendingEvents for the answers after any input.
func (h *Head) EventsAfter(view kv.View, input uint32) iter.Seq2[uint32, string] {
	return func(yield func(uint32, string) bool) {
		if input == h.Inputs {
			return
		}
		for k, value := range view.Scan(h.key(eventEntry, input+1), h.key(eventEntry+1, 0)) {
			if !yield(binary.BigEndian.Uint32(k[kindAt+1:]), string(value)) {
				return
			}
		}
	}
}

// countedSize returns what an encoded input counts toward the journal's size. The commit is exempt, so that
// a function reaches the limit no sooner than it did before commits were recorded.
func countedSize(in *messages.TurnInput, value []byte) int {
	if in.Commit == "" {
		return len(value)
	}
	const tagSize = 2
	return len(value) - tagSize - protowire.SizeBytes(len(in.Commit))
}

// Input returns an input and what it counts toward the journal's size.
func (h *Head) Input(view kv.View, n uint32) (in *messages.TurnInput, size int) {
	value := h.must(view, inputEntry, n)
	in = decode(value, new(messages.TurnInput))
	return in, countedSize(in, value)
}

// InputsAfter returns the inputs after one number, up to and including another.
func (h *Head) InputsAfter(view kv.View, after, through uint32) (all []*messages.TurnInput) {
	for n := after + 1; n <= through; n++ {
		in, _ := h.Input(view, n)
		all = append(all, in)
	}
	return all
}

// AddTurn numbers a turn and appends it. The turn receives the pending inputs up to through, and
// must not contain them.
func (h *Head) AddTurn(tx kv.Tx, t *messages.Turn, through uint32) {
	h.Turns++
	t.Number = h.Turns
	h.putTurn(tx, t, h.Delivered, through)
	h.Requests += uint32(len(t.Requests))
	h.Delivered, h.Time, h.More = through, t.Time, t.More
}

func (h *Head) putTurn(tx kv.Tx, t *messages.Turn, after, through uint32) {
	value := encode(binary.AppendUvarint(binary.AppendUvarint(make([]byte, 0, 128), uint64(after)), uint64(through)), t)
	h.Size += uint64(len(value))
	tx.Set(h.key(turnEntry, t.Number), value)
}

func readTurn(value []byte) (t *messages.Turn, after, through uint32) {
	r := codec.Reader{What: "turn", Rest: value}
	after, through = uint32(r.Uint()), uint32(r.Uint())
	return decode(r.Rest, new(messages.Turn)), after, through
}

// Turn returns a committed turn with its inputs, and their stored size.
func (h *Head) Turn(view kv.View, n uint32) (t *messages.Turn, size int) {
	value := h.must(view, turnEntry, n)
	t, after, through := readTurn(value)
	t.CallId, size = h.recordedID(n), len(value)
	for n := after + 1; n <= through; n++ {
		in, more := h.Input(view, n)
		t.Inputs, size = append(t.Inputs, in), size+more
	}
	return t, size
}

// Decisions returns a committed turn without its inputs.
func (h *Head) Decisions(view kv.View, n uint32) *messages.Turn {
	t, _, _ := readTurn(h.must(view, turnEntry, n))
	return t
}

// RelaxDeadline replaces the deadline of the last turn by AnyDeadline.
func (h *Head) RelaxDeadline(tx kv.Tx) {
	if h.Turns == 0 {
		return
	}
	value := h.must(tx, turnEntry, h.Turns)
	h.Size -= uint64(len(value))
	t, after, through := readTurn(value)
	t.Deadline = AnyDeadline
	h.putTurn(tx, t, after, through)
}

// Child is a request whose call has not ended.
type Child struct {
	Request uint32
	Turn    uint32 // the turn that made the request
	ID      messages.CallID
}

// AddChild records an open child.
func (h *Head) AddChild(tx kv.Tx, c Child) {
	h.Open++
	tx.Set(h.key(openEntry, c.Request), binary.AppendUvarint(append(make([]byte, 0, 20), c.ID[:]...), uint64(c.Turn)))
}

func readChild(request uint32, value []byte) Child {
	r := codec.Reader{What: "open child", Rest: value}
	return Child{Request: request, ID: messages.CallIDFrom(r.Bytes(16)), Turn: uint32(r.Uint())}
}

// Child returns the child of a request, if it is open.
func (h *Head) Child(view kv.View, request uint32) (Child, bool) {
	value, ok := view.Get(h.key(openEntry, request))
	if !ok {
		return Child{}, false
	}
	return readChild(request, value), true
}

// Children returns up to limit open children, from a request on.
func (h *Head) Children(view kv.View, from uint32, limit int) (open []Child) {
	if h.Open == 0 {
		return nil
	}
	for k, value := range view.Scan(h.key(openEntry, from), h.key(openEntry+1, 0)) {
		if open = append(open, readChild(binary.BigEndian.Uint32(k[kindAt+1:]), value)); len(open) == limit {
			break
		}
	}
	return open
}

// EndChild removes an open child, whose outcome is the last input. If it failed, TakeFailed returns
// its ID.
func (h *Head) EndChild(tx kv.Tx, c Child, failed bool) {
	h.Open--
	tx.Delete(h.key(openEntry, c.Request))
	if failed {
		h.putFailed(tx, c.Request, c.ID)
	}
}

// putFailed records that the last input is the failure of a child.
func (h *Head) putFailed(tx kv.Tx, request uint32, child messages.CallID) {
	tx.Set(h.key(failedEntry, request), binary.BigEndian.AppendUint32(append(make([]byte, 0, 20), child[:]...), h.Inputs))
}

// PutRefused records that the last input is the refusal of a request, which therefore has no child.
func (h *Head) PutRefused(tx kv.Tx, request uint32) { h.putFailed(tx, request, messages.CallID{}) }

// Refusal returns the error that PutRefused has recorded for a request, until TakeFailed forgets it.
func (h *Head) Refusal(view kv.View, request uint32) (*messages.Failure, bool) {
	value, ok := view.Get(h.key(failedEntry, request))
	if !ok || !messages.CallIDFrom(value[:16]).IsZero() {
		return nil, false
	}
	in, _ := h.Input(view, binary.BigEndian.Uint32(value[16:]))
	return in.Error, true
}

// PendingFailures returns the requests whose children failed and whose outcome no turn has received.
func (h *Head) PendingFailures(view kv.View) (requests []uint32) {
	if h.Pending() == 0 {
		return nil
	}
	for k, value := range view.Scan(h.key(failedEntry, 0), h.key(failedEntry+1, 0)) {
		if binary.BigEndian.Uint32(value[16:]) > h.Delivered {
			requests = append(requests, binary.BigEndian.Uint32(k[kindAt+1:]))
		}
	}
	return requests
}

// TakeFailed returns the ID of a request's child if it failed, and forgets it.
func (h *Head) TakeFailed(tx kv.Tx, request uint32) (id messages.CallID, ok bool) {
	value, ok := tx.Get(h.key(failedEntry, request))
	if ok {
		id = messages.CallIDFrom(value[:16])
		tx.Delete(h.key(failedEntry, request))
	}
	return id, ok
}

// SetArguments stores the arguments of a round after the first. The caller counts their large
// values.
func (h *Head) SetArguments(tx kv.Tx, args *messages.Arguments) {
	tx.Set(h.key(argumentsEntry, 0), call.EncodeArguments(args))
}

// Arguments returns the arguments of the round, or nil if they are those of the call.
func (h *Head) Arguments(view kv.View) *messages.Arguments {
	if h.Number == 0 {
		return nil
	}
	return call.DecodeArguments(h.must(view, argumentsEntry, 0))
}

// Sweep deletes up to limit entries of earlier rounds. It returns the large values that they
// referenced, and reports whether none remain.
func (h *Head) Sweep(tx kv.Tx, limit int) (refs []messages.Reference, done bool) {
	var gone [][]byte
	done = true
	for k, value := range tx.Scan(roundKey(h.Seq, h.Swept), roundKey(h.Seq, h.Number)) {
		if len(gone) == limit {
			done = false
			break
		}
		gone, refs = append(gone, bytes.Clone(k)), append(refs, references(k, value)...)
	}
	for _, k := range gone {
		tx.Delete(k)
	}
	if done {
		h.Swept = h.Number
	}
	return refs, done
}

func references(k, value []byte) []messages.Reference {
	switch k[kindAt] {
	case inputEntry:
		return messages.References(decode(value, new(messages.TurnInput)).Value)
	case argumentsEntry:
		return call.DecodeArguments(value).References()
	}
	return nil
}

// References returns the large values of all journals. It is for invariant checks.
func References(view kv.View) (refs []messages.Reference) {
	for k, value := range scan(view, entries) {
		refs = append(refs, references(k, value)...)
	}
	return append(refs, questionValuesIn(view, []byte(questions), kv.PrefixEnd([]byte(questions)))...)
}

// ReferencesOf returns the large values and blobs in a call's journal.
func ReferencesOf(view kv.View, seq uint64) (refs []messages.Reference) {
	for k, value := range view.Scan(key(entries, seq), key(entries, seq+1)) {
		refs = append(refs, references(k, value)...)
	}
	return append(refs, questionValuesIn(view, key(questions, seq), key(questions, seq+1))...)
}

// Rounds yields the call and the round of every entry. It is for invariant checks.
func Rounds(view kv.View) iter.Seq2[uint64, uint32] {
	return func(yield func(uint64, uint32) bool) {
		for k := range scan(view, entries) {
			if !yield(binary.BigEndian.Uint64(k[len(entries):]), binary.BigEndian.Uint32(k[len(entries)+8:])) {
				return
			}
		}
	}
}
