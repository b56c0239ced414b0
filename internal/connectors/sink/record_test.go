package sink

import (
	"bytes"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// Programs read this format, so its names and types must stay the same.
func TestRecordFormat(t *testing.T) {
	c := &messages.Call{
		Id: bytes.Repeat([]byte{0x11}, 16), Tracking: bytes.Repeat([]byte{0x22}, 16), Name: "a.b", Socket: "A", State: messages.CallState_FAILED,
		Received: 1, Finished: 2_000_000, Attempt: 3, Error: &messages.Failure{Type: "ValueError", Message: "<\n>"},
		Arguments: &messages.Arguments{Positional: [][]byte{[]byte("1.0"), []byte("[ 2 ]")}, Named: []*messages.NamedValue{{Name: `"`, Value: []byte("3")}, {Name: "b", Value: []byte("4")}}},
	}
	const want = `{"id":"11111111-1111-1111-1111-111111111111","name":"a.b","socket_id":"A","state":"failed","owner":null,` +
		`"received":"1970-01-01T00:00:00.000001Z","started":null,"finished":"1970-01-01T00:00:02Z","lastupdated":null,` +
		`"tracking":"22222222-2222-2222-2222-222222222222","parent":null,"taskparent":null,"flowparent":null,"attempts":3,"node":null,"commit":null,` +
		`"arguments":{"positional":[1.0,[2]],"named":{"\"":3,"b":4}},"result":null,"output":null,"error":"ValueError","message":"<\n>","traceback":null,"tags":null}`
	if got := string(line(c)); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
