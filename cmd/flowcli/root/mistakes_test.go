package root

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestWrongArgumentsGetAHint(t *testing.T) {
	s := newShell(t, &fake{})
	for _, line := range []string{"can-i", "can-i a b c", "node drain", "node undrain a b", "workflow run a b", "workflow save a b", "workflow answer a b c d"} {
		complains(t, s.run(strings.Fields(line)...), 2, "argument", "Hint:")
	}
	complains(t, s.run("workflow", "run", "nightly"), 3, "no such file or saved workflow")
}

func TestUnknownCommandsGetHints(t *testing.T) {
	s := newShell(t, socketIn())
	for line, says := range map[string]string{
		"spawn .":                              "flowcli spawn -g .",
		"spawn orders.py":                      "flowcli spawn -g . -m orders;",
		"spawn -m orders":                      "flowcli spawn -g . -m orders",
		"run a.b --name Joe":                   "NAME=VALUE",
		"run a.b --timeuot 1":                  "did you mean --timeout?",
		"run a.b --lines x":                    "--json-lines",
		"schedule add x":                       "update socket NAME --scheduled",
		"workflow signal x":                    "flowcli approve",
		"workflow stop x":                      "workflow cancel",
		"workflow wait x":                      "call result",
		"task run -s a.b --json-lines x.jsonl": "< x.jsonl",
		"workflow show x 0.3":                  "--path 0.3",
		"workflow run a.yaml b.csv":            "--lines b.csv",
		"workflow save a.yaml --cron now":      "update socket NAME --scheduled",
	} {
		complains(t, s.run(strings.Fields(line)...), 2, says)
	}
	if r := s.run("__complete", "workflow", "answer", ""); !strings.HasPrefix(r.out, "last\n") {
		t.Errorf("for a workflow's ID the shell offers %q", r.out)
	}
	complains(t, s.run("run", "a.yaml"), 3, "flowcli workflow run a.yaml")
	for text, says := range map[string]string{"pipeline:\n\t- a\n": "requires spaces", "# J\xf6rg\nrun: a\n": "UTF-8", "steps: [a]": "workflow --help"} {
		complains(t, s.pipe(text, "workflow", "run", "-"), 2, "Hint: ", says)
	}
}

func TestSlotDeadlockIsReported(t *testing.T) {
	f := callsIn("running", "queued")
	f.flow = []*messages.FlowSocket{
		{Oldest: &messages.Explanation{Id: f.calls[0].Id, State: "running"}},
		{Oldest: &messages.Explanation{Id: f.calls[1].Id, Socket: "jobs.fetch", Cause: "no_slot", Text: "update processor jobs -w 2"}},
	}
	s := newShell(t, f)
	if r := s.run("explain", "call", f.calls[0].Id); !strings.Contains(r.out, "jobs.fetch in its run cannot begin: update processor jobs -w 2") {
		t.Errorf("%+v", r)
	}
	f.flow[1].Oldest.Cause = "turn"
	if r := s.run("explain", "call", f.calls[0].Id); r.code != 0 || strings.Contains(r.out, "cannot begin") {
		t.Errorf("of a call that waits for its turn: %+v", r)
	}
}

func TestWhoamiReportsUntrustedCertificate(t *testing.T) {
	unknown := httptest.NewUnstartedServer(http.NotFoundHandler())
	unknown.EnableHTTP2 = true
	unknown.StartTLS()
	defer unknown.Close()
	if r := newShell(t, &fake{}).run("--api", unknown.URL, "whoami"); r.code == 0 || r.out != "" || !strings.Contains(r.err, "certificate") {
		t.Errorf("%+v", r)
	}
}
