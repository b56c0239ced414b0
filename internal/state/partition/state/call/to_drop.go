package call

import (
	"bytes"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// decodeToDrop reads of a record what is asked of a call that is to be dropped, and passes over the rest: its
// events and texts cost more to decode than the dropping.
func decodeToDrop(value []byte) *Record {
	r := codec.Reader{What: "record of a call", Rest: bytes.Clone(value)}
	rec := &Record{Call: new(messages.Call), Block: r.Uint(), Expires: int64(r.Uint())}
	for b := r.Rest; len(b) > 0; {
		field, kind, n := protowire.ConsumeTag(b)
		if n < 0 {
			codec.Fail("a call record is truncated")
		}
		b = b[n:]
		if n = protowire.ConsumeFieldValue(field, kind, b); n < 0 {
			codec.Fail("a call record is truncated")
		}
		switch kind {
		case protowire.VarintType:
			number, _ := protowire.ConsumeVarint(b)
			rec.setNumber(field, number)
		case protowire.BytesType:
			text, _ := protowire.ConsumeBytes(b)
			rec.setBytes(field, text)
		}
		b = b[n:]
	}
	return rec
}

// setNumber sets a field that dropping a call needs, and reports whether the field is one of those.
func (r *Record) setNumber(field protowire.Number, n uint64) bool {
	switch field {
	case 4:
		r.State = messages.CallState(n)
	case 8:
		r.Finished = int64(n)
	case 14:
		r.Attempt = uint32(n)
	case 18:
		r.Seq = n
	case 32:
		r.HasResult = n != 0
	case 33:
		r.Size = n
	case 35:
		r.HasOutput = n != 0
	case 46:
		r.Tick = int64(n)
	case 56:
		r.Large = n != 0
	case 57:
		r.HasLog = n != 0
	case 81:
		r.NotBefore = int64(n)
	case 82:
		r.Kind = messages.FunctionKind(n)
	case 88:
		r.Group = n
	case 92:
		r.Appended = n != 0
	case 221:
		r.HasArtifacts = n != 0
	case 222:
		r.RetainedBytes = n
	case 705:
		r.Overdue = n != 0
	case 1125:
		r.BatchSeq = n
	default:
		return false
	}
	return true
}

// setBytes is like setNumber. The record shares the memory of text.
func (r *Record) setBytes(field protowire.Number, text []byte) bool {
	switch field {
	case 1:
		r.Id = text
	case 10:
		r.Tracking = text
	case 20:
		r.Content = text
	case 30:
		r.short = text
	case 39:
		r.Arrivals = append(r.Arrivals, text)
	case 110:
		r.Tags = append(r.Tags, string(text))
	case 260:
		r.SeenState = text
	case 310:
		r.SeenEntries = text
	case 720:
		r.RunTags = decodeRunTags(text)
	case 721:
		r.SetTags = append(r.SetTags, string(text))
	default:
		return false
	}
	return true
}

func decodeRunTags(encoded []byte) *messages.RunTags {
	tags := new(messages.RunTags)
	if err := messages.Decode(encoded, tags); err != nil {
		codec.Fail("cannot decode a call's run tags: %v", err)
	}
	return tags
}
