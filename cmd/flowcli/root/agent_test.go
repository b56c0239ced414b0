package root

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/discovery"
)

func TestAgentStartStartsNodeIfNoneIsRunning(t *testing.T) {
	s := newShell(t, &fake{})
	s.env = nil
	complains(t, s.run("agent", "start"), 0, "flow-node")
	s.screen = true
	r := s.run(strings.Fields("agent start -n one --clean -b redis://x --cpus=4")...)
	if r.code != 0 || r.out != "node [--name one --cpus 4]\n" || !strings.Contains(r.err, "--clean, -b") {
		t.Errorf("%+v", r)
	}
	complains(t, s.run("agent", "start", "-h", "far"), 2, "another machine")
	s.live = []discovery.Entry{{Name: "one", API: s.address}}
	if r := s.run("agent", "start"); r.code != 0 || r.out != "" || !strings.Contains(r.err, "node one and its agent are already running") {
		t.Errorf("%+v", r)
	}
}
