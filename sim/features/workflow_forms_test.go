//go:build e2e

package features

import (
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages/tree"
	"github.com/elasticcode/flow/sim/chaos"
)

// What examples/workflows/nested.py prints, line by line.
const (
	forkText    = "TEXT:['TEXT:TEXT:TEXT:OneTwoFour', 'TEXT:TEXT:TEXT:OneTwoFive']Three"
	joinedText  = `TEXT:['TEXT:Eight', ["` + forkText + `", 'TEXT:Six', 'TEXT:Seven'], 'TEXT:Nine']Four`
	nestedLines = "TEXT:TEXT:TEXT:OneTwoThree\nTEXT:TEXT:preOneTwo\n" + forkText + "\n" + `["` + forkText + `", 'TEXT:Six', 'TEXT:Seven']` + "\n" + joinedText + "\n"
)

// The test runs nested workflows from Python, Go and YAML on one node, and on three nodes while it
// kills the one that leads the most groups.
func TestPythonGoAndYAMLWorkflowsAgree(t *testing.T) {
	t.Run("one node", func(t *testing.T) {
		l := newLab(t, 1)
		l.CLI("spawn", "-g", l.Repository, "-m", chaos.Sample)
		l.fromPython()
		l.fromGo()
		l.fromYAML()
	})
	t.Run("three nodes, one of them killed", func(t *testing.T) {
		chaos.Long(t)
		rounds := 8
		l := newLab(t, 3)
		l.CLI("spawn", "-g", l.Repository, "-m", chaos.Sample, "--concurrency", "3")
		var forms sync.WaitGroup
		half := make(chan struct{}, 3)
		for _, form := range []func(){l.fromPython, l.fromGo, l.fromYAML} {
			forms.Go(func() {
				begun := sync.OnceFunc(func() { half <- struct{}{} })
				defer begun() // also on failure
				for round := range rounds {
					if form(); round == rounds/4 {
						begun()
					}
				}
			})
		}
		for range 3 {
			<-half
		}
		chaos.LeaderOf(t, l.Network).Kill()
		forms.Wait()
	})
}

func (l *lab) fromPython() {
	c := exec.Command("python3", "../../examples/workflows/nested.py")
	c.Env = append(os.Environ(), "PYTHONPATH=../../sdk/python", "FLOW_API="+strings.Join(l.Network.Addresses(), ","))
	if text, err := c.CombinedOutput(); err != nil || string(text) != nestedLines {
		l.T.Errorf("Python: %v\n%s\nshould be\n%s", err, text, nestedLines)
	}
}

func (l *lab) fromGo() {
	say := tree.Socket(chaos.Sample + ".do_something")
	fork := tree.Pipeline(say.Step("One"), say.Step("Two"), tree.Parallel(say.Step("Four"), say.Step("Five")), say.Step("Three"))
	several := tree.Parallel(fork, say.Step("Six"), say.Step("Seven"))
	for _, row := range []struct {
		root  *tree.Part
		given []any
		want  any
	}{
		{tree.Pipeline(say.Step("One"), say.Step("Two"), say.Step("Three")), nil, "TEXT:TEXT:TEXT:OneTwoThree"},
		{tree.Pipeline(say.Step("One"), say.Step("Two")), []any{"pre"}, "TEXT:TEXT:preOneTwo"},
		{fork, nil, forkText},
		{several, nil, []any{forkText, "TEXT:Six", "TEXT:Seven"}},
		{tree.Funnel(say.Step("Four"), say.Step("Eight"), several, say.Step("Nine")), nil, joinedText},
	} {
		got, err := client.Get[json.RawMessage](l.T.Context(), l.Client, row.root, row.given...)
		if want, _ := json.Marshal(row.want); err != nil || string(got) != string(want) {
			l.T.Errorf("Go: it gives %s (%v), and should give %s", got, err, want)
		}
	}
}

func (l *lab) fromYAML() {
	run := func(file, data, want string) {
		args := []string{"workflow", "run", file}
		if data != "" {
			args = append(args, "--data", data)
		}
		if got := strings.TrimSuffix(l.CLI(args...), "\n"); got != want {
			l.T.Errorf("YAML: it gives %s, and should give %s", got, want)
		}
	}
	say := func(args string) string { return "{run: " + chaos.Sample + ".do_something, args: [" + args + "]}" }
	fork := "pipeline: [" + say("One") + ", " + say("Two") + ", {parallel: [" + say("Four") + ", " + say("Five") + "]}, " + say("Three") + "]"
	for text, want := range map[string]string{
		"pipeline: [" + say("One") + ", " + say("Two") + ", " + say("Three") + "]": "TEXT:TEXT:TEXT:OneTwoThree",
		fork: forkText,
		"parallel: [{" + fork + "}, " + say("Six") + ", " + say("Seven") + "]": `["` + forkText + `","TEXT:Six","TEXT:Seven"]`,
	} {
		run(l.file(text), "", want)
	}
	run(l.file("pipeline: ["+say("One")+", "+say("Two")+"]"), `"pre"`, "TEXT:TEXT:preOneTwo")
	run("../../examples/workflows/nested.yaml", "", joinedText)
}
