package allowlist

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

var missing = messages.Reference{Size: 1 << 20}.Value()

// places has a function for each field of an outcome that holds a value.
var places = map[string]func(*messages.Complete, []byte){
	"result":   func(c *messages.Complete, v []byte) { c.Result = v },
	"output":   func(c *messages.Complete, v []byte) { c.Output = v },
	"workflow": func(c *messages.Complete, v []byte) { c.Workflow = v },
	"plug":     func(c *messages.Complete, v []byte) { c.Routed = []*messages.NamedValue{{Name: "p", Value: v}} },
	"state":    func(c *messages.Complete, v []byte) { c.Changes.State = v },
	"continue": func(c *messages.Complete, v []byte) { c.Changes.ContinueAsNew = messages.Only(v) },
	"tree":     func(c *messages.Complete, v []byte) { c.Changes.Requests = []*messages.Request{{Workflow: v}} },
	"argument": func(c *messages.Complete, v []byte) {
		c.Changes.Requests = []*messages.Request{{Arguments: &messages.Arguments{Named: []*messages.NamedValue{{Name: "n", Value: v}}}}}
	},
}

func TestOutcomeWithAnInvalidValueIsABadResult(t *testing.T) {
	for name, set := range places {
		for value, valid := range map[string]bool{"{}": true, string(missing): true, " " + string(missing): false, "[1,": false, string(messages.Reference{}.Value()): false} {
			c := &messages.Complete{Outcome: messages.Outcome_OK, Changes: new(messages.Changes)}
			set(c, []byte(value))
			sanitizeOutcome(c)
			if kept := len(valuesOf(c)) > 0; kept != valid || (c.Outcome == messages.Outcome_OK) != valid {
				t.Errorf("%s %q: got %v", name, value, c)
			}
		}
	}
	if checkItems(&messages.AppendItems{Items: [][]byte{missing}}) == nil || checkItems(&messages.AppendItems{Checkpoint: missing}) == nil {
		t.Error("an item or a checkpoint that is not JSON was accepted")
	}
}

// The world fails the test if Apply fails or breaks an invariant.
func TestPartitionSurvivesMutatedOutcomes(t *testing.T) {
	values := [][]byte{nil, []byte("{}"), []byte(" [1] "), []byte("\"\xff\""), missing, append([]byte(" "), missing...), fmt.Appendf(nil, "[%s]", missing)}
	kinds := []messages.FunctionKind{0, messages.FunctionKind_FUNCTION_METHOD, messages.FunctionKind_FUNCTION_DURABLE}
	for seed := range uint64(300) {
		random, w := rand.New(rand.NewPCG(seed, 0)), partitiontest.NewWorld(t)
		w.Do(&messages.SetFeatureLevel{Level: messages.FeatureLevel})
		w.Method("f", kinds[random.IntN(len(kinds))])
		w.Invoke("f", "actor", "call")
		c := partitiontest.CompleteOf(w.Grant("n/1", "s", 1)[0])
		c.Outcome, c.Changes = messages.Outcome(random.IntN(11)), new(messages.Changes)
		c.Failure = &messages.Failure{Args: "[", Attributes: "{"}
		for _, name := range []string{"result", "output", "plug", "state", "continue"} { // the others need a resolver
			if random.IntN(3) == 0 {
				places[name](c, values[random.IntN(len(values))])
			}
		}
		sanitizeOutcome(c)
		w.Try(c)
		w.After(60e6)
	}
}

func TestReportIsTruncated(t *testing.T) {
	long, m := strings.Repeat("é", 1<<20), new(messages.Report)
	for range 2 * maxReported {
		m.Deployments = append(m.Deployments, &messages.DeploymentReport{Processor: "p", Commit: long, Status: long, Message: long, NextCommit: long, NextStatus: long, NextMessage: long, ManifestDigest: long})
		m.Workers = append(m.Workers, &messages.Object{Name: long, Status: long, Message: long, Spec: &messages.Object_Worker{Worker: &messages.Worker{
			Processor: "p", Hostname: long, Workerdir: long, Commit: long, State: long, Agent: long}}})
	}
	truncateReport(m)
	if len(m.Deployments) != 1 || len(m.Workers) != maxReported {
		t.Fatalf("%d deployments and %d workers are left", len(m.Deployments), len(m.Workers))
	}
	if d, w := proto.Size(m.Deployments[0]), proto.Size(m.Workers[0]); d > 2*(maxMessage+maxCommit)+512 || w > maxCommit+768 {
		t.Errorf("a deployment has %d bytes, and a worker %d", d, w)
	}
}

func TestReportKeepsTheLongestVersion(t *testing.T) {
	version := strings.Repeat("v", 128) + "~0123456789ab"
	m := &messages.Report{Deployments: []*messages.DeploymentReport{{Commit: version, NextCommit: version}},
		Workers: []*messages.Object{{Spec: &messages.Object_Worker{Worker: &messages.Worker{Commit: version}}}}}
	want := proto.CloneOf(m)
	if truncateReport(m); !proto.Equal(m, want) {
		t.Errorf("got %v, want %v", m, want)
	}
}
