package audit

import (
	"strings"
	"testing"
)

func TestTopicFindsEachViolation(t *testing.T) {
	subscribers := []string{"f", "A"}
	messages := []Message{{"x1", "x", true, subscribers}, {"x2", "x", true, subscribers}, {"x3", "x", false, subscribers}, {"y1", "y", true, subscribers}}
	for received, want := range map[string]string{
		"f:y1,x2,x1 A:x1,y1,x2 B:y1,x2": "",
		"f:x1,x2 A:x1,x2,y1":            "f has not received y1",
		"f:x1,x2,y1,x1 A:x1,x2,y1":      "f has received x1 twice",
		"f:x1,x2,x3,y1 A:x1,x2,y1":      "f has received x3, which was never committed",
		"f:x1,x2,y1 A:x2,x1,y1":         "A of ann has received x1 after x2",
		"f:x1,x2,y1 A:x1,x2,y1 B:y1,x2": "B and A of ann have received their messages in different orders",
	} {
		var deliveries []Delivery
		for each := range strings.FieldsSeq(received) {
			subscriber, tokens, _ := strings.Cut(each, ":")
			for token := range strings.SplitSeq(tokens, ",") {
				deliveries = append(deliveries, Delivery{token, subscriber, map[bool]string{true: "ann"}[subscriber != "f"]})
			}
		}
		var got []string
		for _, p := range Topic(messages, deliveries) {
			got = append(got, p.Detail)
		}
		if strings.Join(got, "; ") != want {
			t.Errorf("%s: got %q, want %q", received, got, want)
		}
	}
}
