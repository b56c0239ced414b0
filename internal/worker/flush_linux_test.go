package worker

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

// rejectsSubmissions imitates the package elasticcode after a call was not accepted.
const rejectsSubmissions = `
import flow_runner
def flush(): raise LookupError("not accepted")
flow_runner.flush = flush
async def returns(): return 1
async def raises(): raise ValueError("own")
`

// pinsAnOldWheel imitates a wheel that predates the hook.
const pinsAnOldWheel = `
import sys, types
sys.modules["elasticcode._batch"] = types.SimpleNamespace(sender=lambda: types.SimpleNamespace(drain=lambda: print("drained")))
async def returns(): return 1
`

func TestRunnerFlushesBeforeItReports(t *testing.T) {
	for name, begin := range map[string]func(code string) func(function string) *Done{
		"one call at a time": func(code string) func(string) *Done {
			s := start(t, code)
			expect[Ready](s)
			return func(function string) *Done { return s.call(function) }
		},
		"concurrent calls": func(code string) func(string) *Done {
			l := lanes(t, 2, 2, code)[0]
			return func(function string) *Done {
				l.send(function, function)
				next[Begun](l)
				return next[*Done](l)
			}
		},
	} {
		call := begin(rejectsSubmissions)
		for function, want := range map[string]string{"returns": "LookupError", "raises": "ValueError"} {
			if d := call(function); d.Outcome != messages.Outcome_EXCEPTION || d.Failure.Type != want {
				t.Errorf("%s: %s ended with %s %v, want %s", name, function, d.Outcome, d.Failure, want)
			}
		}
		if d := begin(pinsAnOldWheel)("returns"); d.Outcome != messages.Outcome_OK || string(d.Log) != "drained\n" {
			t.Errorf("%s: with an old wheel the call ended with %s and the log %q", name, d.Outcome, d.Log)
		}
	}
}
