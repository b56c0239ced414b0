package objects

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestTheStatusOfAnUpdateIsNotThatOfThePreviousCode(t *testing.T) {
	for _, test := range []struct{ previous, next, want string }{
		{"failed", "", "starting"}, {"failed", "building", "starting"}, {"failed", "failed", "failed: new"}, {"starting", "failed", "failed: new"},
		{"running", "failed", "running: old"}, {"stopped", "", "stopped: old"},
	} {
		r := withStatusOfUpdate(&messages.ObjectResponse{
			Object:  &messages.Object{Status: test.previous, Message: "old", Spec: &messages.Object_Processor{Processor: &messages.Processor{Serving: new(messages.Code)}}},
			Related: []*messages.Object{{Spec: &messages.Object_Deployment{Deployment: &messages.Deployment{NextStatus: test.next, NextMessage: "new"}}}},
		})
		if got := StatusText(r.Object); got != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

func TestAFailedUpdateHasItsReasonWhileThePreviousCodeStarts(t *testing.T) {
	refused := &messages.Object{Spec: &messages.Object_Deployment{Deployment: &messages.Deployment{NextStatus: "failed", NextMessage: "a field was renamed"}}}
	for status, want := range map[string]string{"starting": "a field was renamed", "running": "its own", "failed": "its own"} {
		r := &messages.ObjectResponse{Object: &messages.Object{Status: status, Message: "its own"}, Related: []*messages.Object{refused}}
		if got := withReason(r).Message; got != want {
			t.Errorf("%s: got %q, want %q", status, got, want)
		}
	}
}
