package dead

import (
	"encoding/hex"

	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/internal/partition/state/call"
	"github.com/elasticcode/flow/internal/partition/state/codec"
	"github.com/elasticcode/flow/internal/partition/state/gate"
	"github.com/elasticcode/flow/messages"
)

// Content is a dead letter with its content.
type Content struct {
	Letter
	Call    *call.Record      // nil: it is a message
	Arrival *messages.Arrival // of which no call was made
}

// Find finds the dead letter that a call, or a message, has become.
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

// EditedTo gives the large values that a letter names which was edited.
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

// Open reads the content of a letter of a list.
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

// Shown is a letter as it is shown where calls are.
func (l Content) Shown() *messages.Call {
	if l.Arrival != nil {
		return gate.UnjoinedCall(l.Arrival)
	}
	return l.Call.Call
}

// Redriven is the id of what a letter is sent again as: a letter is sent again
// once, and what comes of it may become a letter of its own.
func (l Content) Redriven(group messages.GroupID) messages.CallID {
	return RedrivenID(messages.CallIDFrom(l.Shown().Id), group)
}

// RedrivenID is the id of what a letter with an id is sent again as.
func RedrivenID(id messages.CallID, group messages.GroupID) messages.CallID {
	return messages.DeriveCallID(id.String(), "redrive", 1, group)
}

// IsMessage says that it has one value, and not arguments: calls have those, and
// what came of a publish and found its socket gone.
func (l Content) IsMessage() bool { return l.Arrival != nil && l.Arrival.Arguments == nil }

// Arguments are those that a letter is sent again with that is no message.
func (l Content) Arguments(view kv.View) *messages.Arguments {
	if edited, ok := Edited(view, l.Letter); ok {
		return call.DecodeArguments(edited)
	}
	if l.Arrival != nil {
		return l.Arrival.Arguments
	}
	return call.Arguments(view, l.Call)
}

// Value is what a message is sent again with.
func (l Content) Value(view kv.View) []byte {
	if edited, ok := Edited(view, l.Letter); ok {
		return edited
	}
	return l.Arrival.Value
}

// Head is a letter in a list.
func (l Content) Head(view kv.View) *messages.DeadLetter {
	_, edited := Edited(view, l.Letter)
	return &messages.DeadLetter{Call: l.Shown(), Died: l.At, Edited: edited, Message: l.IsMessage(), Cursor: EncodeCursor(l.Cursor()),
		Before: EncodeCursor(l.Before()), Place: l.Seq}
}

// Full is a letter with what it is sent again with, and what it printed.
func (l Content) Full(view kv.View) *messages.DeadLetter {
	d := l.Head(view)
	if l.IsMessage() {
		d.Call.Arguments = gate.Single(l.Arrival.Argument, l.Value(view))
		return d
	}
	if d.Call.Arguments = l.Arguments(view); l.Arrival != nil {
		return d
	}
	d.Call.Log = call.Log(view, l.Seq, l.Call.Attempt)
	return d
}

// EncodeCursor words a place in the list of letters.
func EncodeCursor(b []byte) string { return hex.EncodeToString(b) }
