package access

import (
	"slices"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestAppNeedsPermissionForEverySocketName(t *testing.T) {
	for _, c := range []struct {
		processor *messages.Processor
		want      []string
	}{
		{&messages.Processor{}, nil},
		{&messages.Processor{App: messages.AppPython}, []string{"socket *", "queue shop", "queue shop"}},
		{&messages.Processor{App: messages.AppPython, AppPrefix: "team.", AppQueue: "jobs"}, []string{"socket team.*", "queue jobs", "queue jobs"}},
	} {
		var got []string
		for _, need := range add(&messages.Object{Kind: messages.Kind_KIND_PROCESSOR, Name: "shop", Spec: &messages.Object_Processor{Processor: c.processor}}) {
			if need.Kind == messages.Kind_KIND_SOCKET || need.Kind == messages.Kind_KIND_QUEUE {
				got = append(got, need.Kind.Word()+" "+need.Name)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%v needs %v, want %v", c.processor, got, c.want)
		}
	}
}
