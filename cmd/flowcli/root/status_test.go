package root

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestStatusReportsProblems(t *testing.T) {
	s := newShell(t, sampleNetwork())
	var status struct {
		Status          string
		Running, Queued *int
	}
	r := s.run("status", "-o", "json")
	if err := json.Unmarshal([]byte(r.out), &status); err != nil || r.code != 0 || status.Status != "healthy" || *status.Running != 1 || *status.Queued != 2 {
		t.Errorf("%+v, %v", r, err)
	}
	s.fake.problem = "no quorum"
	r = s.run("status")
	for _, want := range []string{"failing", "unknown running", "Needs attention", "no quorum"} {
		if r.code != 5 || !strings.Contains(r.out, want) {
			t.Errorf("want exit code 5 and %q: %+v", want, r)
		}
	}
}

func TestUIOpensABrowserOnlyOnATerminal(t *testing.T) {
	s := newShell(t, &fake{pages: true})
	url := "http://" + strings.TrimPrefix(s.address, "http://") + "/ui/\n"
	wants(t, s.run("ui"), 0, url)
	s.screen = true
	wants(t, s.run("ui"), 0, url+"browser "+url)
	wants(t, s.run("ui", "--no-browser"), 0, url)
}
