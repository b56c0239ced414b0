package cluster

import (
	"encoding/binary"
	"io"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

const maxStatus = 64 << 10

// WriteStatus sends the result of an operation on a stream, as the length (4 bytes) of an ErrorInfo
// and that message. The length is 0 if result is nil.
func WriteStatus(w io.Writer, result error) error {
	var body []byte
	if result != nil {
		body, _ = proto.Marshal(messages.InfoOf(result)) // the error's strings are valid
	}
	_, err := w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
	return err
}

// ReadStatus returns the result that the peer passed to WriteStatus. If the stream fails, it returns
// that error as err.
func ReadStatus(r io.Reader) (result, err error) {
	var size uint32
	if err := binary.Read(r, binary.BigEndian, &size); err != nil || size == 0 {
		return nil, err
	}
	body, failure := make([]byte, min(size, maxStatus)), new(messages.ErrorInfo)
	if _, err := io.ReadFull(r, body); err != nil {
		return nil, err
	}
	if err := proto.Unmarshal(body, failure); err != nil {
		return nil, err
	}
	return failure.Err(), nil
}
