package messages

import (
	"fmt"

	"google.golang.org/protobuf/proto"
)

// Codec stands in the place of Connect's own for protobuf, on both sides: what clients ask
// for and are told of calls is encoded and decoded without reflection. Connect appends to memory that it
// uses again.
type Codec struct{}

// Name is the one under which Connect looks for it.
func (Codec) Name() string { return "proto" }

func (c Codec) Marshal(m any) ([]byte, error) { return c.MarshalAppend(nil, m) }

func (Codec) MarshalAppend(b []byte, m any) ([]byte, error) {
	told, ok := m.(proto.Message)
	if !ok {
		return nil, fmt.Errorf("internal error: cannot encode %T: not a protobuf message", m)
	}
	return Append(b, told)
}

func (Codec) Unmarshal(b []byte, m any) error {
	into, ok := m.(proto.Message)
	if !ok {
		return fmt.Errorf("internal error: cannot decode %T: not a protobuf message", m)
	}
	if err := Decode(b, into); err != nil {
		return fmt.Errorf("decode %T: %w", m, err)
	}
	return nil
}
