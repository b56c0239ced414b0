package root

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestACallShowsItsPolicy(t *testing.T) {
	f, retries, limit := callsIn("running"), uint32(0), int64(30_000)
	f.calls[0].Policy = &messages.StepPolicy{Retries: &retries, Timelimit: &limit, NoRetry: []string{"Declined"}}
	for format, wanted := range map[string][]string{
		"table": {"Policy", "Retries: 0", "Time limit: 30s", "Not retried: Declined"},
		"jsonl": {`"policy":{"retries":0,"timelimit":30000,"no_retry":["Declined"]}`},
	} {
		r := newShell(t, f).run("-o", format, "ls", "call", f.calls[0].Id)
		for _, want := range wanted {
			if !strings.Contains(r.out, want) {
				t.Errorf("the output lacks %s:\n%s%s", want, r.out, r.err)
			}
		}
	}
}

func TestCallDocumentListsAwaitedEvents(t *testing.T) {
	f := callsIn("running")
	f.calls[0].Awaits = []*messages.Awaited{{Event: "approved", Path: "2"}}
	if r := newShell(t, f).run("-o", "json", "ls", "calls"); !strings.Contains(r.out, `"event": "approved"`) {
		t.Errorf("%s%s", r.out, r.err)
	}
}
