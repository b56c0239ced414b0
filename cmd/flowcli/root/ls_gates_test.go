package root

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestGatesSayWhatFilledThem(t *testing.T) {
	f := socketIn()
	f.gate = &messages.Gate{Socket: doThis, Limit: 10, Inputs: []*messages.GateInput{
		{Argument: "one", Waiting: 1, Oldest: []*messages.Arrival{{PlugName: "a"}}},
		{Argument: "two", Waiting: 1, Oldest: []*messages.Arrival{{}}},
		{Argument: "three"},
		{Plug: "b"},
	}}
	r := newShell(t, f).run("ls", "gates", doThis)
	for argument, from := range map[string]string{"one": "plug a", "two": "a call", "three": "None", "None": "plug b"} {
		if !strings.Contains(strings.Join(strings.Fields(r.out), " "), "| "+argument+" | "+from+" |") {
			t.Errorf("%s: not from %s:\n%s", argument, from, r.out)
		}
	}
}
