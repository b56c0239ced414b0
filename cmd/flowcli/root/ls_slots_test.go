package root

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestLsSlots(t *testing.T) {
	f := socketIn()
	f.slots = []*messages.NodeSlots{
		{Node: "a", Cpus: 1, Slots: []*messages.SlotInfo{
			{Processor: "etl", State: "busy", Since: 1_600_000_000_000_000, Process: 4711},
			{Processor: "report", State: "waiting", Place: 2, Since: 1_600_000_000_000_000},
		}},
		{Node: "b", Error: "no answer"},
	}
	r := newShell(t, f).run("ls", "slots")
	for _, want := range []string{"etl", "4711", "busy", "waiting, 2 in line"} {
		if !strings.Contains(r.out, want) {
			t.Errorf("it lacks %q: %s", want, r.out)
		}
	}
	if r.code != 0 || !strings.Contains(r.err, "could not get the slots of node b") {
		t.Errorf("exit %d: %s", r.code, r.err)
	}
}
