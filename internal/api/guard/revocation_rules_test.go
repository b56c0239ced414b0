package guard

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestABatchRevokesOnlyIfOneOfItsChangesDoes(t *testing.T) {
	deleting := func(kind messages.Kind) *messages.ModelChange {
		return &messages.ModelChange{Change: &messages.ModelChange_Delete{Delete: &messages.Delete{Kind: kind}}}
	}
	for kind, want := range map[messages.Kind]bool{
		messages.Kind_KIND_USER: true, messages.Kind_KIND_ROLE: true, messages.Kind_KIND_TOKEN: true, messages.Kind_KIND_QUEUE: false,
	} {
		batch := &messages.ApplyChanges{Changes: []*messages.ModelChange{deleting(messages.Kind_KIND_SOCKET), deleting(kind)}}
		if got := new(Guard).Revokes(t.Context(), batch); got != want {
			t.Errorf("%v: got %t", kind, got)
		}
	}
}
