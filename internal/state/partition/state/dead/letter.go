package dead

import (
	"encoding/hex"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/messages"
)

// Content is a dead letter with its content.
type Content struct {
	Letter
	Call    *call.Record      // nil for a message
	Arrival *messages.Arrival // a message that did not become a call
}

// Find returns the dead letter for a call or a message.
func Find(view kv.View, id messages.CallID) (Content, bool) {
	if place, ok := call.Find(view, id); ok {
		rec := call.At(view, place)
		l := Content{Letter{At: rec.Finished, Kind: Call, Seq: rec.Seq}, rec, nil}
		return l, rec.Finished != 0 && Has(view, l.Letter)
	}
	if a, ok := gate.Find(view, id); ok {
		l := Content{Letter{At: a.Ended, Kind: Arrival, Seq: a.Seq}, nil, a}
		return l, a.Ended != 0 && Has(view, l.Letter)
	}
	return Content{}, false
}

// EditedTo returns the large values that an edited letter references.
func EditedTo(view kv.View, l Letter) []messages.Reference {
	with, ok := Edited(view, l)
	switch {
	case !ok:
		return nil
	case Open(view, l).IsMessage():
		return messages.References(with)
	}
	return call.DecodeArguments(with).References()
}

// Open loads the content of a listed letter.
func Open(view kv.View, l Letter) Content {
	if l.Kind == Arrival {
		return Content{l, nil, gate.Get(view, l.Seq)}
	}
	rec, ok := call.Get(view, l.Seq)
	if !ok {
		codec.Fail("call %d is a dead letter and has no record", l.Seq)
	}
	return Content{l, rec, nil}
}

// Shown returns the letter as a call, for display.
func (l Content) Shown() *messages.Call {
	if l.Arrival != nil {
		return gate.UnjoinedCall(l.Arrival)
	}
	return l.Call.Call
}

// Redriven returns the ID of the letter's retry. A letter is retried once; a failed retry becomes a
// new letter.
func (l Content) Redriven(group messages.GroupID) messages.CallID {
	return RedrivenID(messages.CallIDFrom(l.Shown().Id), group)
}

// RedrivenID returns the ID of the retry of the letter with the given ID.
func RedrivenID(id messages.CallID, group messages.GroupID) messages.CallID {
	return messages.DeriveCallID(id.String(), "redrive", 1, group)
}

// IsMessage reports whether the letter has a single value. Calls and published copies have
// arguments instead.
func (l Content) IsMessage() bool { return l.Arrival != nil && l.Arrival.Arguments == nil }

// Arguments returns the arguments for retrying a letter that is not a message.
func (l Content) Arguments(view kv.View) *messages.Arguments {
	if edited, ok := Edited(view, l.Letter); ok {
		return call.DecodeArguments(edited)
	}
	if l.Arrival != nil {
		return l.Arrival.Arguments
	}
	return call.Arguments(view, l.Call)
}

// Value returns the value for retrying a message.
func (l Content) Value(view kv.View) []byte {
	if edited, ok := Edited(view, l.Letter); ok {
		return edited
	}
	return l.Arrival.Value
}

// Head returns the letter's summary for a list.
func (l Content) Head(view kv.View) *messages.DeadLetter {
	_, edited := Edited(view, l.Letter)
	return &messages.DeadLetter{Call: l.Shown(), Died: l.At, Edited: edited, Message: l.IsMessage(), Cursor: EncodeCursor(l.Cursor()),
		Before: EncodeCursor(l.Before()), Place: l.Seq}
}

// Full returns the letter with its retry arguments and its log.
func (l Content) Full(view kv.View) *messages.DeadLetter {
	d := l.Head(view)
	if l.IsMessage() {
		d.Call.Arguments = gate.Single(l.Arrival.Argument, l.Value(view))
		return d
	}
	if d.Call.Arguments = l.Arguments(view); l.Arrival != nil {
		return d
	}
	d.Call.Log, d.Call.Artifacts = call.LogUpTo(view, l.Call, l.Call.Attempt), call.Artifacts(view, l.Call)
	return d
}

// EncodeCursor encodes a position in the list of dead letters.
func EncodeCursor(b []byte) string { return hex.EncodeToString(b) }
