package worker

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/elasticcode/flow/messages"
)

// nodeSchemas defines Standard Schemas that accept an object whose member n is a number, and double it.
const nodeSchemas = `const { actor, call, durable, errorType, Event, event, settle, shield, sleep, step, task, thisCall, webhook } = elasticcode
const schema = (validate, more) => ({ "~standard": { version: 1, validate }, ...more })
const check = (value) => typeof value?.n === "number" ? { value: { n: 2 * value.n } } : { issues: [{ message: "expected a number", path: [{ key: "n" }] }] }
const Doubled = schema(check, { entries: { n: {} } }), Slow = schema(async (value) => check(value))
`

// inDeclaredNodeJS starts a single module, and returns the manifest that it reports.
func inDeclaredNodeJS(t *testing.T, code string) (*subject, *messages.Manifest) {
	t.Helper()
	env := nodeModule(t, nodeSchemas+code)
	env.Manifest, env.AppPrefix = "{}", "team."
	s, manifest := startIn(t, launcher(t, Limits{}), env), new(messages.Manifest)
	if err := protojson.Unmarshal([]byte(expect[Ready](s).Manifest), manifest); err != nil {
		t.Fatal(err)
	}
	return s, manifest
}

func TestNodeJSReportsItsDeclarations(t *testing.T) {
	t.Parallel()
	_, manifest := inDeclaredNodeJS(t, `
task({ name: "other.unexported", run() {} })
exports.again = exports.a = task({ name: "functions.keyed", input: Doubled, per: "fields.id", retryDelay: 2 * 3, cache: undefined, noRetry: [errorType("Declined"), "TypeError"], run() {} })
exports.b = task({ name: "functions.optional", input: schema((value) => ({ value }), { entries: { n: {} } }), *run() {} })
exports.c = durable({ name: "functions.moved", parameters: ["a", "b"], async run(a, b = 1) { await Promise.allSettled([]) } })
exports.d = webhook({ name: "functions.hook", verify: "github", secret: "key", retries: 1, run() { return Promise.allSettled([]) } })
exports.e = actor({ name: "functions.Cart", expire: "1d", methods: { total: { kind: "readonly", retries: 0 } }, class: class { total() {} hidden() {} } })`)
	var got []string
	for _, f := range manifest.Functions {
		words := []string{f.Name, f.Kind.Word()}
		for _, p := range f.Parameters {
			words = append(words, fmt.Sprintf("%s:%v", p.Name, p.Kind))
		}
		for _, s := range f.Settings {
			words = append(words, s.Name+"="+s.Value)
		}
		got = append(got, strings.Join(append(words, f.GetWebhook().GetSecrets()...), " "))
	}
	const want = `functions.moved is durable and uses Promise.allSettled, which hides a cancellation; use settle() from elasticcode
keyed plain n:KEYWORD_ONLY fields:KEYWORD_ONLY input:VAR_POSITIONAL fields_:VAR_KEYWORD per=fields.id retry_delay=6 no_retry=Declined,TypeError
optional generator input:POSITIONAL_ONLY fields:VAR_KEYWORD
moved durable a:POSITIONAL_OR_KEYWORD b:POSITIONAL_OR_KEYWORD fields:VAR_KEYWORD
hook plain request:POSITIONAL_OR_KEYWORD retries=1 key
Cart.total readonly_method actor_id:POSITIONAL_OR_KEYWORD args:VAR_POSITIONAL fields:VAR_KEYWORD expire=1d retries=0`
	if text := strings.Join(append(manifest.Warnings, got...), "\n"); text != want {
		t.Errorf("got:\n%s\nwant:\n%s", text, want)
	}
}

func TestNodeJSRefusesAmbiguousDeclarations(t *testing.T) {
	t.Parallel()
	const one = `exports.one = task({ name: "functions.a", run() {} });`
	for _, c := range []struct{ code, want string }{
		{one + `exports.two = durable({ name: "functions.a", run() {} })`, "the name functions.a is declared twice"},
		{`exports.two = task({ name: "functions.tagged", run() {} })`, "the name tagged is declared twice"},
		{`exports.two = actor({ name: "functions.Cart", class: class { other() {} }, methods: { other: {} } })`, "the name functions.Cart is declared twice"},
		{`exports.one = task({ name: "functionsa", run() {} })`, `must start with "functions."`},
	} {
		s := inNodeJS(t, nodeSchemas+c.code, takes("tagged"), takes("Cart.add", "actor_id"))
		if got := fmt.Sprintf("%+v", expect[Exited](s)); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.code, got, c.want)
		}
	}
}

func TestNodeJSBindsAndChecksDeclaredInput(t *testing.T) {
	t.Parallel()
	s, _ := inDeclaredNodeJS(t, `const echo = (...values) => values
const Declined = errorType("Declined")
exports.a = task({ name: "functions.one", run: echo })
exports.b = task({ name: "functions.two", parameters: ["a", "b"], run: echo })
exports.c = task({ name: "functions.doubled", input: Doubled, run: echo })
exports.d = task({ name: "functions.slow", input: Slow, run: echo })
exports.e = task({ name: "functions.declined", run() { throw new Declined("no") } })
exports.f = task({ name: "functions.routed", parameters: ["a", "plugs"], run: echo })
exports.h = task({ name: "functions.keyed", per: "n", run: echo })
exports.optional = task({ name: "functions.optional", input: schema((value = { n: 5 }) => check(value)), run: (value) => value })
exports.anything = task({ name: "functions.anything", input: schema((value) => ({ value })), run: (value) => value })
exports.g = actor({ name: "functions.Box", methods: { put: { input: Doubled }, slow: { input: Slow }, any: {} },
  class: class { put(value) { return value } slow() {} any(...values) { exports.a.run(1); return values } } })`)
	for _, c := range [][]string{
		{"one", `OK []`},
		{"one", `7`, `OK [7]`},
		{"one", `a=1`, `__proto__=2`, `OK [{"a":1,"__proto__":2}]`},
		{"one", `7`, `a=1`, `BAD_RESULT bad_value: one: bad input: there is no parameter a`},
		{"two", `b=2`, `a=1`, `OK [1,2]`},
		{"two", `1`, `vat=2`, `OK [1,{"vat":2}]`},
		{"two", `b=2`, `c=3`, `BAD_RESULT bad_value: two: bad input: there is no parameter c`},
		{"routed", `1`, `OK [1,{}]`},
		{"doubled", `n=2`, `OK [{"n":4}]`},
		{"doubled", `{"n":2}`, `OK [{"n":4}]`},
		{"doubled", `n="2"`, `BAD_RESULT bad_value: doubled: bad input: n: expected a number`},
		{"keyed", `"2030-01-02T03:04:05Z"`, `OK [{}]`},
		{"optional", `"2030-01-02T03:04:05Z"`, `OK {"n":10}`},
		{"anything", `"2030-01-02T03:04:05Z"`, `OK "2030-01-02T03:04:05Z"`},
		{"keyed", `"2030"`, `OK ["2030"]`},
		{"one", `"2030-01-02T03:04:05Z"`, `OK ["2030-01-02T03:04:05Z"]`},
		{"slow", `n=2`, `OK [{"n":4}]`},
		{"slow", `BAD_RESULT bad_value: slow: bad input: n: expected a number`},
		{"declined", `EXCEPTION Declined: no`},
		{"Box.put", `"ada"`, `n=2`, `OK {"n":4}`},
		{"Box.put", `actor_id="ada"`, `n=null`, `BAD_RESULT bad_value: Box.put: bad input: n: expected a number`},
		{"Box.slow", `"ada"`, `n=2`, `BAD_RESULT bad_value: Box.slow: bad input: the schema is asynchronous…`},
		{"Box.any", `"ada"`, `1`, `2`, `OK [1,2] 1:team.functions.one[1]`},
	} {
		w, want := work(strings.Join(c, " "), c[0], c[1:len(c)-1]...), c[len(c)-1]
		if strings.Contains(c[0], ".") {
			w.Kind, w.ActorID = messages.FunctionKind_FUNCTION_METHOD, "ada"
		}
		if got := nodeSummary(nodeAttempt(s, w)); !matchesSummary(got, want) {
			t.Errorf("%q: got %s", c, got)
		}
	}
}

const nodeCancelledFunctions = `const run = {
  async settles() {
    try {
      await settle([call("a.row"), sleep(9).catch(() => call("a.cleanup"))])
    } catch (error) {
      const [undone] = await settle([call("a.undo")])
      throw undone.status === "fulfilled" ? error : new Error("not undone")
    }
  },
  async shielded() {
    const work = shield(async () => (await settle([call("a.row")]))[0].status)
    return work.catch(() => work)
  },
  async listens() {
    const { signal } = thisCall()
    signal.addEventListener("abort", () => call("a.heard", signal.reason.name).then(() => {}))
    await Promise.allSettled([sleep(9)])
    await sleep(1)
    signal.throwIfAborted()
  },
  async answered() { return event(new Event("go", Doubled)) },
}
for (const name in run) exports[name] = durable({ name: "functions." + name, run: run[name] })
exports.checked = durable({ name: "functions.checked", input: Doubled, run: async (input) => input })
let parses = 0
exports.changing = durable({ name: "functions.changing", input: schema(() => ({ value: { id: parses++ } })), run: async (input) => input })
exports.tagged = async () => { await Promise.allSettled([sleep(9)]); return thisCall().signal.aborted }`

func TestNodeJSDeclaredFunctionReceivesItsCancellationOnce(t *testing.T) {
	t.Parallel()
	s, _ := inDeclaredNodeJS(t, nodeCancelledFunctions)
	cancel := &messages.TurnInput{Kind: messages.InputKind_INPUT_CANCEL}
	cancelled := &messages.TurnInput{Kind: messages.InputKind_INPUT_OUTCOME, Request: 1, State: messages.CallState_CANCELLED}
	const warning = ` log="warning: the call finished after a cancellation…`
	type turn struct {
		input *messages.TurnInput
		want  string
	}
	for function, turns := range map[string][]turn{
		"settles": {{nil, "SUSPENDED 1:a.row[] deadline=10s"}, {cancel, "SUSPENDED 2:cancel(1)"}, {cancelled, "SUSPENDED 3:a.cleanup[]"},
			{nodeResult(3, "1"), "SUSPENDED 4:a.undo[]"}, {nodeResult(4, "1"), "TURN_CANCELLED"}},
		"shielded": {{nil, "SUSPENDED 1:a.row[]"}, {cancel, "SUSPENDED"}, {nodeResult(1, "1"), `OK "fulfilled"` + warning}},
		"listens":  {{nil, "SUSPENDED deadline=10s"}, {cancel, `SUSPENDED 1:a.heard["Cancelled"] deadline=3s`}, {nil, "TURN_CANCELLED"}},
		"tagged":   {{nil, "SUSPENDED deadline=10s"}, {cancel, "OK false" + warning}},
		"checked":  {{nil, "BAD_RESULT bad_value: checked: bad input: n: expected a number"}},
		"changing": {{nil, "BAD_RESULT bad_value: changing: bad input: the schema gives a different result each time…"}},
		"answered": {{nodeAnswer("go", `{}`), `SUSPENDED awaits=go@functions.cjs:25 log="skipped an answer: the answer to go does not fit the event: n: expected a number\n"`},
			{nodeAnswer("go", `{"n":1}`), `OK {"n":2}`}},
	} {
		for _, cold := range []bool{false, true} {
			j := newNodeJournal(s, function, cold)
			j.version = 3
			for i, turn := range turns {
				var inputs []*messages.TurnInput
				if turn.input != nil {
					inputs = append(inputs, turn.input)
				}
				if got := nodeSummary(j.turn(inputs...)); !matchesSummary(got, turn.want) {
					t.Errorf("turn %d of %s (replayed: %t):\n got %s\nwant %s", i+1, function, cold, got, turn.want)
				}
			}
		}
	}
}

func TestNodeJSReportsSchemasAndDiscardedAnswers(t *testing.T) {
	t.Parallel()
	// Like zod with a random default, this schema runs the user's code. That must not change a replay.
	s, _ := inDeclaredNodeJS(t, `
const go = new Event("go", { "~standard": { version: 1, validate: check, jsonSchema: { input: () => { try { elasticcode.random() } catch {} return { type: "object" } } } } })
exports.typed = durable({ name: "functions.typed", async run() { await event(go); return elasticcode.random() } })`)
	var results []string
	for _, cold := range []bool{false, true} {
		j := newNodeJournal(s, "typed", cold)
		j.version = 3
		c := j.turn(nodeAnswer("go", `{}`)).Changes
		if d := c.GetDiscarded(); len(d) != 1 || d[0].Input != 1 || d[0].Reason != "n: expected a number" || c.Awaits[0].Schema != `{"type":"object"}` {
			t.Errorf("the first turn's changes are %v", c)
		}
		last := j.turn(nodeAnswer("go", `{"n":1}`))
		if results = append(results, string(last.Result)); len(last.Changes.GetDiscarded()) > 0 {
			t.Errorf("the second turn reports the answer again (replayed: %t)", cold)
		}
	}
	if results[0] == "" || results[0] != results[1] {
		t.Errorf("the results are %q", results)
	}
}
