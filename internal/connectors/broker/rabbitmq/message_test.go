package rabbitmq

import (
	"encoding/binary"
	"errors"
	"strings"
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/elasticcode/flow/internal/connectors/broker"
)

func sized(content string) string {
	return string(binary.BigEndian.AppendUint32(nil, uint32(len(content)))) + content
}

func TestHeadersOfEveryTypeAreRead(t *testing.T) {
	const invalid = "invalid"
	for field, want := range map[string]string{
		"V": "null", "t\x01": "true", "b\xff": "-1", "B\xff": "255", "s\xff\xfe": "-2", "u\xff\xfe": "65534",
		"I\xff\xff\xff\xfd": "-3", "i\xff\xff\xff\xff": "4294967295", "l" + strings.Repeat("\xff", 8): "-1",
		"f\x3f\xc0\x00\x00": "1.5", "d\x3f\xf8\x00\x00\x00\x00\x00\x00": "1.5", "D\x02\x00\x00\x00\x07": `{"Scale":2,"Value":7}`,
		"S" + sized("\xff"): "\xff", "x" + sized("\xfe"): "\xfe", "F" + sized("\x01aA"+sized("VS"+sized("b"))): `{"a":[null,"b"]}`,
		"?": invalid, "S\xff\xff\xff\xff": invalid, "A" + sized("I"): invalid,
	} {
		m, _ := message(amqp.Delivery{Body: []byte(sized("\x01h"+field) + "body")})
		got := string(m.Headers[0].Value)
		if m.Invalid != "" {
			got = invalid
		}
		if got != want || string(m.Body) != "body" {
			t.Errorf("%q: got %q with the body %q, want %q", field, got, m.Body, want)
		}
	}
}

func TestAMessageThatWouldCloseTheConnectionIsRejected(t *testing.T) {
	long := strings.Repeat("x", maxName+1)
	for i, m := range []broker.Outgoing{
		{Headers: []broker.Header{{Value: make([]byte, frameSize)}}}, {Headers: []broker.Header{{Name: long}}}, {Properties: broker.Properties{ReplyTo: long}},
	} {
		if _, err := publishing(m, frameSize); !errors.Is(err, broker.ErrRejected) {
			t.Errorf("message %d: %v", i, err)
		}
	}
}
