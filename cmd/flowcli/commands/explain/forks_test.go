package explain

import (
	"slices"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestNodesWithTheSameReasonNotToForkShareALine(t *testing.T) {
	got := unforkedTexts([]*messages.BuildProblem{
		{Processor: "p", Node: "n2", Unforked: true, Message: "a thread"},
		{Processor: "p", Node: "n1", Unforked: true, Message: "a thread"},
		{Processor: "p", Node: "n3", Unforked: true, Message: "isolation"},
		{Processor: "p", Node: "n4", Message: "other packages"},
		{Processor: "q", Node: "n5", Unforked: true, Message: "a thread"},
	}, "p")
	want := []string{"workers on n1 and 1 more are not forked, so each imports the app: a thread", "workers on n3 are not forked, so each imports the app: isolation"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
