package cluster

import (
	"io"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

func TestStatusSeparatesAResultFromABrokenStream(t *testing.T) {
	encode := func(result error) string {
		var stream strings.Builder
		wantError(t, "write", WriteStatus(&stream, result), nil)
		return stream.String()
	}
	denied := encode(messages.Errorf(messages.Denied, "upload", "", "no receipt"))
	for name, test := range map[string]struct {
		stream      string
		result, err error
	}{
		"success":   {encode(nil), nil, nil},
		"failure":   {denied, messages.Denied, nil},
		"closed":    {"", nil, io.EOF},
		"truncated": {denied[:len(denied)-1], nil, io.ErrUnexpectedEOF},
		"malformed": {"\x00\x00\x00\x01\xff", nil, proto.Error},
	} {
		result, err := ReadStatus(strings.NewReader(test.stream))
		wantError(t, name+" result", result, test.result)
		wantError(t, name, err, test.err)
	}
}
