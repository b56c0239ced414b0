package worker

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

const pythonInstances = `
import time
from elasticcode import actor, connect, this_call

@actor
class Board:
    def __init__(self):
        self.rows, self._calls, self._index = [{"n": 0}], 0, None
        self._early = self.rows
    def calls(self):
        self._calls += 1
        return self._calls
    def indexed(self):
        self._index = self._index or {"first": self.rows[0]}
        self._index["first"]["n"] += 1
    def early(self):
        self._early.append(1)
    def deep(self):
        for _ in range(250):
            self.rows = [self.rows]
    def hold(self, size):
        self._model, self._cycle = b"x" * (size << 20), self
        return int(open("/proc/self/statm").read().split()[1]) >> 8
    def announce(self):
        self.rows[0]["n"] += 1
        this_call().notify(self.rows[0]["n"])
    def fail(self):
        self.announce()
        raise ValueError
    def delete(self):
        this_call().delete_state()
    def ask(self, address):
        try:
            connect(address).ask("Objects/List", {})
        except BaseException:
            pass

@actor
class Slow:
    def __init__(self):
        time.sleep(0.01)
    def calls(self):
        pass
`

const nodeInstances = `
exports.Board = class Board {
  rows = [{n: 0}]; _calls = 0; _early = this.rows
  calls() { return ++this._calls }
  indexed() { (this._index ??= new Map([["first", this.rows[0]]])).get("first").n++ }
  early() { this._early.push(1) }
  deep() { for (let i = 0; i < 250; i++) this.rows = [this.rows] }
  hold(size) { this._model = Buffer.alloc(size << 20, 1); return process.memoryUsage.rss() >> 20 }
  announce() { elasticcode.thisCall().notify(++this.rows[0].n) }
  fail() { this.announce(); throw new Error("no") }
  delete() { elasticcode.thisCall().deleteState() }
  async ask(address) { await elasticcode.connect(address).call("0193a1b2-c3d4-7001-8f00-0123456789ab").cancel().catch(() => {}) }
}
exports.Slow = class Slow {
  constructor() { Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10) }
  calls() {}
}`

// actorSubject stores the state of one actor, as its partition would.
type actorSubject struct {
	*subject
	calls int
	state []byte
	tag   string
}

func withActors(t *testing.T, test func(*testing.T, *actorSubject)) {
	run := func(t *testing.T, s *subject) {
		expect[Ready](s)
		test(t, &actorSubject{subject: s})
	}
	t.Run("Python", func(t *testing.T) { run(t, start(t, pythonInstances)) })
	t.Run("Node.js", func(t *testing.T) { run(t, inNodeJS(t, nodeInstances)) })
}

func (s *actorSubject) invoke(method string, changes ...func(*Work)) *Done {
	s.calls++
	w := work(fmt.Sprint(s.calls), method, `"ada"`)
	w.Kind, w.ActorID, w.State, w.StateTag = messages.FunctionKind_FUNCTION_METHOD, "ada", s.state, s.tag
	for _, change := range changes {
		change(&w)
	}
	d := nodeAttempt(s.subject, w)
	if state := d.Changes.GetState(); len(state) > 0 {
		s.state, s.tag = state, messages.StateTag(w.Call, w.Attempt)
	}
	return d
}

func TestWriteThroughAnAliasIsStoredOrReported(t *testing.T) {
	withActors(t, func(t *testing.T, s *actorSubject) {
		for range 3 {
			s.invoke("Board.indexed")
		}
		if d := s.invoke("Board.early"); d.Outcome != messages.Outcome_OK || !strings.Contains(string(d.Log), "._early") {
			t.Errorf("a write through the constructor's alias: %s", nodeSummary(d))
		}
		if string(s.state) != `{"rows":[{"n":3}]}` {
			t.Errorf("state = %s", s.state)
		}
	})
}

func TestEveryCommittedStateCanBeLoaded(t *testing.T) {
	withActors(t, func(t *testing.T, s *actorSubject) {
		d := s.invoke("Board.deep")
		for d.Outcome == messages.Outcome_OK {
			d = s.invoke("Board.deep")
		}
		if next := s.invoke("Board.calls"); d.Outcome != messages.Outcome_BAD_RESULT || !strings.Contains(d.Failure.Message, "nested too deeply") || next.Outcome != messages.Outcome_OK {
			t.Errorf("write %d: %.200s; the next call: %.200s", s.calls-1, nodeSummary(d), nodeSummary(next))
		}
	})
}

func TestReaderOfAnOlderStateKeepsTheNewerInstance(t *testing.T) {
	withActors(t, func(t *testing.T, s *actorSubject) {
		reads := func(w *Work) { w.Kind = messages.FunctionKind_FUNCTION_READONLY_METHOD }
		older := func(w *Work) { w.State, w.StateTag = nil, "" }
		got := ""
		for _, changes := range [][]func(*Work){{}, {reads}, {reads, older}, {reads, older}, {}} {
			got += string(s.invoke("Board.calls", changes...).Result)
		}
		if got != "12123" {
			t.Errorf("the instances counted %s", got)
		}
	})
}

func TestSlowConstructorIsReportedOnce(t *testing.T) {
	withActors(t, func(t *testing.T, s *actorSubject) {
		cold, warm := s.invoke("Slow.calls"), s.invoke("Slow.calls")
		fast := s.invoke("Board.calls", func(w *Work) { w.SlowLoad = true })
		if cold.Changes.GetLoadTime() < 10 || warm.Changes != nil || fast.Changes.GetLoadTime() == 0 {
			t.Errorf("cold: %v; warm: %v; no longer slow: %v", cold.Changes, warm.Changes, fast.Changes)
		}
	})
}

func TestSharedProcessReportsASlowConstructorOnlyWithTheSetting(t *testing.T) {
	for name, env := range map[string]messages.Environment{"Python": module(t, pythonInstances), "Node.js": nodeModule(t, nodeInstances)} {
		w := work("slow", "Slow.calls", `"ada"`)
		w.Kind, w.ActorID = messages.FunctionKind_FUNCTION_METHOD, "ada"
		if d := newTestPool(t, env).join().execute(w); d.Changes.GetLoadTime() < 10 {
			t.Errorf("%s: %s, with the changes %v", name, nodeSummary(d), d.Changes)
		}
	}
	w := work("slow", "Slow.calls", `"ada"`)
	w.Kind, w.ActorID = messages.FunctionKind_FUNCTION_METHOD, "ada"
	l := lanes(t, 1, 2, pythonInstances+"    async def calls(self): pass\n")[0]
	if d := l.execute(w); d.Outcome != messages.Outcome_OK || d.Changes.GetLoadTime() != 0 {
		t.Errorf("without the setting: %s, with the changes %v", nodeSummary(d), d.Changes)
	}
}

func TestIdleInstancesFitTheMemoryLimit(t *testing.T) {
	const limit = 256 // MiB
	// The allocator keeps the memory of the smaller instances. The larger ones need over a quarter of the limit.
	for size, actors := range map[int]int{20: 80, 84: 5} {
		withActors(t, func(t *testing.T, s *actorSubject) {
			for i := range actors {
				d := s.invoke("Board.hold", func(w *Work) {
					w.ActorID, w.Memory = fmt.Sprint(i), limit<<20
					w.Arguments.Positional = append(w.Arguments.Positional, fmt.Append(nil, size))
				})
				if used, err := strconv.Atoi(string(d.Result)); err != nil || used > limit {
					t.Fatalf("actor %d of %d MiB: %s", i, size, nodeSummary(d))
				}
			}
		})
	}
}

func TestChainContinuesFromTheLastSuccessfulMethod(t *testing.T) {
	withActors(t, func(t *testing.T, s *actorSubject) {
		var last string
		var notified []string
		follows := func(w *Work) {
			w.RunAhead, w.After, w.State, w.StateTag = true, last, nil, ""
			last = messages.StateTag(w.Call, w.Attempt)
		}
		s.invoke("Board.fail", follows)
		for _, method := range []string{"announce", "fail", "calls", "announce", "delete"} {
			base := s.tag
			d := s.invoke("Board."+method, follows)
			if d.Changes == nil || d.Changes.Base == nil || *d.Changes.Base != base {
				t.Fatalf("%s reports %v, want the base %q", method, d.Changes, base)
			}
			notified = append(notified, d.Changes.Notifications...)
		}
		if d := s.invoke("Board.calls", follows); d.Miss != 1 || fmt.Sprint(notified) != "[1 2]" {
			t.Errorf("the notifications are %v; after the deletion: %s", notified, nodeSummary(d))
		}
	})
}

func TestMethodThatRunsAheadSendsNoRequest(t *testing.T) {
	withActors(t, func(t *testing.T, s *actorSubject) {
		s.invoke("Board.calls", func(w *Work) { w.RunAhead = true })
		follows := func(w *Work) { w.RunAhead, w.After, w.State, w.StateTag = true, s.tag, nil, "" }
		base := s.tag
		if d := s.invoke("Board.indexed", follows); d.Changes.GetBase() != base {
			t.Fatalf("a method without a request: %s", nodeSummary(d))
		}
		api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			t.Errorf("the method sent %s", r.URL)
			w.WriteHeader(http.StatusBadRequest)
		}))
		defer api.Close()
		to := func(w *Work) {
			w.Arguments.Positional = append(w.Arguments.Positional, strconv.AppendQuote(nil, api.URL))
		}
		if d := s.invoke("Board.ask", follows, to); d.Miss != 1 {
			t.Errorf("got %s, want a miss", nodeSummary(d))
		}
	})
}
