//go:build e2e

package features

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
	"github.com/elasticcode/flow/messages/tree/treetest"
	"github.com/elasticcode/flow/sim/chaos"
)

// onSample rewrites a tree's document to use the sockets of the example module.
func onSample(t *testing.T, document json.RawMessage) string {
	t.Helper()
	root, err := tree.Read(document)
	if err != nil {
		t.Fatal(err)
	}
	rename(root)
	text, err := root.MarshalJSON()
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func rename(p *tree.Part) {
	if p.Socket != "" {
		p.Socket = chaos.Sample + "." + p.Socket
	}
	for _, child := range append([]*tree.Part{p.OrElse, p.OnError}, p.Parts...) {
		if child != nil {
			rename(child)
		}
	}
}

// The test runs each tree of the golden file from a file.
func TestWorkflowResultsMatchGoldenFile(t *testing.T) {
	l := newLab(t, 1)
	l.CLI("spawn", "-g", l.Repository, "-m", chaos.Sample)
	file := filepath.Join(t.TempDir(), "tree.yaml")
	for _, c := range treetest.Read(t, "../../messages/tree/testdata/trees.json").Cases {
		if err := os.WriteFile(file, []byte(onSample(t, c.Tree)), 0o600); err != nil {
			t.Fatal(err)
		}
		args := []string{"workflow", "run", file, "--no-wait"}
		if c.Input != nil {
			args = append(args, "--data", string(c.Input))
		}
		state := "finished"
		if c.Error != nil {
			state = "failed"
		}
		id := strings.TrimSpace(l.CLI(args...))
		for event, value := range c.Answers {
			l.awaits(id, event)
			l.CLI("workflow", "answer", id, event, string(value))
		}
		for event, reason := range c.Refused {
			l.awaits(id, event)
			l.CLI("workflow", "answer", id, event, "--refuse", reason)
		}
		call := l.Ended(id, state)
		if f := call.GetError(); c.Error != nil && (f.GetPath() != c.Error.Path || f.GetType() != c.Error.Type || f.GetMessage() != c.Error.Message) {
			t.Errorf("%s: it fails with %v, and should with %+v", c.Name, f, *c.Error)
		}
		if c.Error == nil && !treetest.Same(t, json.RawMessage(call.GetResult()), c.Result) {
			t.Errorf("%s: it gives %s, and should give %s", c.Name, call.GetResult(), c.Result)
		}
	}
}

// The test kills the node that leads the most groups while workflows are at every step.
func TestWorkflowsSurviveNodeFailure(t *testing.T) {
	chaos.Long(t)
	const workflows = 60
	l := newLab(t, 3)
	l.CLI("spawn", "-g", l.Repository, "-m", chaos.Sample, "--concurrency", "3")
	document := fmt.Sprintf(`{"pipeline":["%[1]s.emit_one",{"map":{"pipeline":["%[1]s.later","%[1]s.emit_two"]}},{"parallel":["%[1]s.emit_one","%[1]s.later"]}]}`, chaos.Sample)
	ids := make([]string, workflows)
	for i := range ids {
		if i == workflows/2 {
			chaos.LeaderOf(t, l.Network).Kill()
		}
		input := fmt.Sprintf("[%d, %d]", i, -i)
		call, err := l.Client.Submit(t.Context(), &messages.RunRequest{Workflow: document, Data: &input})
		if err != nil {
			t.Fatal(err)
		}
		ids[i] = call.Id
	}
	for i, id := range ids {
		want := fmt.Sprintf("[[%d,%d],[%d,%d]]", i, -i, i, -i)
		if got := l.Ended(id, "finished").GetResult(); got != want {
			t.Errorf("workflow %d gives %s, and should give %s", i, got, want)
		}
	}
}
