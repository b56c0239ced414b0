package doctor

import (
	"slices"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestBuildProblemsAreGroupedWarnings(t *testing.T) {
	problems := []*messages.BuildProblem{{Processor: "S", Node: "a", Message: "tax differs"}, {Processor: "F", Node: "a", Failed: true},
		{Processor: "S", Node: "a", Unforked: true, Message: "explain shows this"}}
	for _, node := range []string{"e", "d", "c", "b"} {
		problems = append(problems, &messages.BuildProblem{Processor: "S", Node: node, Failed: true, Message: "pip failed on " + node + "\nno index\n"})
	}
	var got []string
	for _, f := range examineBuilds(problems, []*messages.Object{{Id: "S", Name: "shop", Status: "running"}, {Id: "F", Status: "failed"}}) {
		got = append(got, f.Details)
	}
	if want := []string{"on a, tax differs", "cannot be built on b, c, d and 1 more: no index"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
