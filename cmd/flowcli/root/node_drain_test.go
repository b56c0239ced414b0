package root

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestDrainReportsWhetherNodeCanStop(t *testing.T) {
	s := newShell(t, processorIn(1))
	s.fake.objects = append(s.fake.objects, &messages.Object{Kind: messages.Kind_KIND_NODE, Name: "node1", Enabled: true})
	if r := s.run("node", "drain", "node1"); r.code != 0 || !strings.Contains(r.out, "node node1 has no work") {
		t.Errorf("%+v", r)
	}
	last := s.fake.asked[0].(*messages.UpdateRequest)
	if last.Name != "node1" || last.Object.Enabled || last.Fields[0] != "enabled" {
		t.Errorf("it asks for %v", last)
	}
}

func TestDrainHonoursGracePeriod(t *testing.T) {
	for line, want := range map[string]int64{"": 0, "--for 60s": 60_000, "--for 90": 90_000, "--for 2h": 7_200_000} {
		s := newShell(t, twoNodes())
		if r := s.run(append([]string{"node", "drain", "node2"}, strings.Fields(line)...)...); r.code != 0 {
			t.Fatalf("%q: %+v", line, r)
		}
		if m := last[*messages.UpdateRequest](t, s.fake); m.Grace != want {
			t.Errorf("%q asks for %d ms", line, m.Grace)
		}
	}
	s := newShell(t, twoNodes())
	if complains(t, s.run("node", "drain", "node2", "--for", "0s"), 2, "--for 1s"); !s.fake.objects[1].Enabled {
		t.Error("it was drained all the same")
	}
}
