package object

import (
	"fmt"
	"strings"
	"testing"
)

func TestBrokerURLsAreSplitIntoSettings(t *testing.T) {
	for text, want := range map[string]string{
		"kafka://k1:9093,k2:9093":        "{kafka [URL=kafka://k1:9093,k2:9093] }",
		"pyamqp://guest@rabbit//":        "{rabbitmq [USERNAME=guest URL=amqp://rabbit//] }",
		"amqps://ann:p%2Fw@d@rabbit/app": "{rabbitmq [USERNAME=ann URL=amqps://rabbit/app] p/w@d}",
	} {
		if got, err := parseBrokerURL(text); err != nil || fmt.Sprint(got) != want {
			t.Errorf("%s: got %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"redis://:hidden@cache", "amqp://ann:hidden%@rabbit", "amqp://ann:hidden@", "amqp://rabbit?password=hidden"} {
		if _, err := parseBrokerURL(text); err == nil || strings.Contains(err.Error(), "hidden") {
			t.Errorf("%s: got the error %v", text, err)
		}
	}
}
