package messages

import "google.golang.org/protobuf/proto"

// The messages that every call passes through have decoders in codec_generated.go. Whatever is
// not as this version writes it is left to protobuf, so that nothing is read otherwise than
// protobuf reads it: fuzz tests hold them to each other.

// Decode reads into a message that is empty what protobuf would read. Bytes of what nodes
// hand to each other stay in b.
func Decode(b []byte, m proto.Message) error {
	if decodeTold(b, m) {
		return nil
	}
	return proto.Unmarshal(b, m)
}

// decodeTold says whether it could. If not, there may be something in the message.
func decodeTold(b []byte, m proto.Message) bool {
	r := newReader(b, true)
	return r.message(m)
}

func (r *reader) message(m proto.Message) bool {
	switch m := m.(type) {
	case *RunRequest:
		r.readRunRequest(m)
	case *StreamRequest:
		r.readStreamRequest(m)
	case *CallRequest:
		r.readCallRequest(m)
	case *CallResponse:
		r.readCallResponse(m)
	case *AwaitSomeResponse:
		r.readAwaitSomeResponse(m)
	case *CallInfo:
		r.readCallInfo(m, new(callInfoParts))
	case *StreamResponse:
		r.readStreamResponse(m)
	case *ResultsResponse:
		r.readResultsResponse(m)
	default:
		return false
	}
	return !r.bad
}

// decodeOften decodes a command that has a decoder, and shares words with the one before it; ok: it could.
func decodeOften(c Command, before proto.Message) (m proto.Message, ok bool) {
	return decodeFrom(newReader(c.Body, false), c.Type, before)
}

func decodeFrom(r reader, t CommandType, before proto.Message) (m proto.Message, ok bool) {
	switch t {
	case CommandEnqueue:
		like, _ := before.(*Enqueue)
		m = r.enqueue(like)
	case CommandEnqueueBatch:
		batch := new(EnqueueBatch)
		r.readEnqueueBatch(batch)
		m = batch
	case CommandComplete:
		complete := new(Complete)
		like, _ := before.(*Complete)
		r.readComplete(complete, like)
		m = complete
	case CommandCompleteBatch:
		like, _ := before.(*CompleteBatch)
		m = r.completeBatch(like)
	case CommandPutChunk:
		chunk := new(PutChunk)
		r.readPutChunk(chunk)
		m = chunk
	default:
		return nil, false
	}
	return m, !r.bad
}

// DecodeCall reads a call, which shares no memory with b.
func DecodeCall(b []byte) (*Call, error) {
	r := newReader(b, false)
	if c := r.call(); !r.bad {
		return c, nil
	}
	c := new(Call)
	return c, proto.Unmarshal(b, c)
}

// DecodeArguments reads arguments, and copies what it gives.
func DecodeArguments(b []byte) (*Arguments, error) {
	r := newReader(b, false)
	return r.onlyArguments()
}

// ReadArguments reads arguments whose values stay where they are, in b.
func ReadArguments(b []byte) (*Arguments, error) {
	r := newReader(b, true)
	return r.onlyArguments()
}

func (r *reader) onlyArguments() (*Arguments, error) {
	b := r.body
	if a := r.arguments(); !r.bad {
		return a, nil
	}
	a := new(Arguments)
	return a, proto.Unmarshal(b, a)
}
