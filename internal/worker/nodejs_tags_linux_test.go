package worker

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestNodeJSCallbackOfAStrictCommitCannotSendWithoutItsRunTags(t *testing.T) {
	env := nodeModule(t, `const { bindCall } = elasticcode, { AsyncResource } = require("async_hooks")
const sent = () => require.main.require("elasticcode/lib/run_tags.cjs").runTagFields()?.runTags.join() ?? ""
let unbound, bound
exports.leave = () => void ([unbound, bound] = [AsyncResource.bind(sent), bindCall(sent)])
exports.unbound = () => unbound()
exports.bound = () => bound()`)
	env.Strict = true
	s := startIn(t, launcher(t, Limits{}), env)
	expect[Ready](s)
	for i, c := range [][3]string{
		{"leave", "tenant=a", "OK null"},
		{"unbound", "tenant=b", "EXCEPTION Refused: cannot tell which run tags to pass on"},
		{"bound", "tenant=b", `OK "tenant=a"`},
		{"unbound", "tenant=a", `OK "tenant=a"`},
	} {
		w := work(strconv.Itoa(i), c[0])
		w.RunTags = &messages.RunTags{Pairs: []string{c[1]}}
		if err := s.Send(w); err != nil {
			t.Fatal(err)
		}
		expect[Begun](s)
		if got := nodeSummary(expect[*Done](s)); !strings.HasPrefix(got, c[2]) {
			t.Errorf("%s with %s: got %s, want %s", c[0], c[1], got, c[2])
		}
	}
}

// Nothing connects a rejection in the context of an ended call to the call that the callback works for.
func TestNodeJSCallbackThatWouldLoseItsRunTagsDoesNotContinue(t *testing.T) {
	env := nodeModule(t, `const { AsyncResource } = require("async_hooks"), flow = elasticcode.connect(), audit = flow.socket("a.audit")
const SENDS = {
  call: () => audit.enqueue(),
  workflow: () => flow.enqueue(audit.step()),
  answer: () => audit.answer("paid", 1, { match: 7 }),
  refusal: () => audit.refuse("paid", "no", { match: 7 }),
}
let pooled
exports.open = () => void (pooled = AsyncResource.bind((callback) => callback()))
exports.order = (send) => pooled(() => (SENDS[send](), "sent"))`)
	node := httptest.NewServer(http.NotFoundHandler())
	defer node.Close()
	env.Strict, env.Variables = true, map[string]string{"FLOW_API": node.URL}
	s := startIn(t, launcher(t, Limits{}), env)
	expect[Ready](s)
	w := work("first", "open")
	w.RunTags = &messages.RunTags{Pairs: []string{"tenant=a"}}
	nodeAttempt(s, w)
	for _, send := range []string{"call", "workflow", "answer", "refusal"} {
		w = work(send, "order", strconv.Quote(send))
		w.RunTags = &messages.RunTags{Pairs: []string{"tenant=b"}}
		if got := nodeSummary(nodeAttempt(s, w)); !strings.HasPrefix(got, "EXCEPTION Refused: cannot tell which run tags") {
			t.Errorf("a %s that is not awaited: got %s", send, got)
		}
	}
}

func TestNodeJSCallbackNeverSendsTheRunTagsOfAnotherCall(t *testing.T) {
	s := inNodeJS(t, `const { bindCall, withRunTags } = elasticcode, { AsyncResource } = require("async_hooks")
const sent = () => require.main.require("elasticcode/lib/run_tags.cjs").runTagFields()?.runTags.join() ?? ""
let left
exports.leave = () => withRunTags({ block: 1 }, () => (left = [AsyncResource.bind(sent), bindCall(sent)]).map((f) => f()))
exports.run = () => [...left, sent].map((f) => f())`)
	expect[Ready](s)
	for i, c := range []struct {
		function, tag, want string
		warns               bool
	}{
		{"leave", "tenant=a", `OK ["tenant=a,block=1","tenant=a,block=1"]`, false},
		{"run", "tenant=b", `OK ["","tenant=a,block=1","tenant=b"]`, true},
		{"run", "tenant=a", `OK ["tenant=a","tenant=a,block=1","tenant=a"]`, false},
	} {
		w := work(strconv.Itoa(i), c.function)
		w.RunTags = &messages.RunTags{Pairs: []string{c.tag}}
		if err := s.Send(w); err != nil {
			t.Fatal(err)
		}
		if expect[Begun](s); c.warns {
			expect[Warning](s)
		}
		if got := nodeSummary(expect[*Done](s)); got != c.want {
			t.Errorf("%s with %s: got %s, want %s", c.function, c.tag, got, c.want)
		}
	}
}

func TestNodeJSReplayIgnoresTagsDeadlinesAndLimits(t *testing.T) {
	s := inNodeJS(t, `const { call, step, thisCall, withRunTags } = elasticcode
const send = (added, sharedLimit) => Promise.race([call({ socket: "a.b", ...added }), call({ socket: "a.b", retries: 1, ...added }), step("c", () => {}, { sharedLimit, ...added })])
exports.before = async () => send()
exports.after = async () => {
  thisCall().setTags({ replayed: 1 })
  await withRunTags({ tenant: "a" }, () => send({ deadline: 1, afterRetries: "stall" }, "llm"))
  thisCall().setTags({ live: 1 })
}`)
	expect[Ready](s)
	j := newNodeJournal(s, "before", true)
	j.version = 3
	j.turn()
	j.work.Function = "after"
	if d := j.turn(nodeResult(1, "1"), nodeResult(3, "3")); d.Failure != nil || !slices.Equal(d.SetTags, []string{"live=1"}) {
		t.Errorf("got %s with the tags %q", nodeSummary(d), d.SetTags)
	}
}
