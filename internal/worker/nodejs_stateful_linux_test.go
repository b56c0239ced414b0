package worker

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

// nodeAttempt sends one attempt and returns its end.
func nodeAttempt(s *subject, w Work) *Done {
	s.t.Helper()
	if err := s.Send(w); err != nil {
		s.t.Fatal(err)
	}
	expect[Begun](s)
	return expect[*Done](s)
}

// nodeSummary describes the end of an attempt in one line.
func nodeSummary(d *Done) string {
	words := []string{d.Outcome.String()}
	add := func(present bool, format string, values ...any) {
		if present {
			words = append(words, fmt.Sprintf(format, values...))
		}
	}
	c := d.Changes
	add(d.Outcome == messages.Outcome_OK, "%s", d.Result)
	add(d.Failure != nil, "%s: %s", d.Failure.GetType(), d.Failure.GetMessage())
	for _, r := range c.GetRequests() {
		add(r.Of == 0, "%d:%s%s%s", r.Number, r.Target, r.Workflow, r.Arguments.GetPositional())
		add(r.Of != 0, "%d:cancel(%d)", r.Number, r.Of)
		add(r.Delay != 0, "delay=%d", r.Delay)
		add(r.NotBefore != 0, "at=%d", r.NotBefore)
		add(len(r.Tags) > 0, "tags=%s", r.Tags)
	}
	for _, r := range c.GetReminders() {
		add(true, "remind(%s,%d,%d,%t)", r.Method, r.After, r.Every, r.Cancel)
	}
	for _, a := range c.GetAwaits() {
		add(true, "awaits=%s@%s", a.Event, a.Path)
	}
	for _, o := range c.GetOrphans() {
		add(true, "orphan=%d", o.Number)
	}
	for _, u := range c.GetUnread() {
		add(true, "unread=%d", u.Number)
	}
	add(len(c.GetState()) > 0, "state=%s", c.GetState())
	add(c.GetDeleteState(), "deleted")
	add(c.GetDeadline() != 0, "deadline=%v", time.Duration(c.GetDeadline())*time.Microsecond)
	add(c.GetEscaped() != 0, "escaped=%d", c.GetEscaped())
	add(c.GetContinueAsNew() != nil, "continue=%s", c.GetContinueAsNew().GetPositional())
	add(len(d.Log) > 0, "log=%q", d.Log)
	return strings.Join(words, " ")
}

// matchesSummary reports whether a summary equals want, in which … stands for the rest.
func matchesSummary(got, want string) bool {
	prefix, open := strings.CutSuffix(want, "…")
	return got == want || open && strings.HasPrefix(got, prefix)
}

func TestNodeJSMethodIsATransaction(t *testing.T) {
	s := inNodeJS(t, `const { actor, call, thisCall } = elasticcode
exports.Cart = class Cart {
  items = {}; owner = "nobody"; #calls = 0
  add(sku, n = 1) { this.items[sku] = (this.items[sku] ?? 0) + n; return [thisCall().actorId, ++this.#calls] }
  async order() { await new Promise(r => setTimeout(r, 1)); actor("shop.Stock", 7).hold(2); call({socket: "mail.send", delay: "1m"}); thisCall().remind(this.add, {every: "1h"}) }
  fail() { this.items.x = 1; call("mail.send"); this.#calls++; throw new RangeError("no") }
  disown() { this.owner = undefined; thisCall().remind("add", null) }
  map() { this.items.seen = new Map() }
  huge() { this.items.text = "x".repeat(256 << 10) }
  flood() { for (let i = 0; i < 4097; i++) call("mail.send") }
  async waits() { await call("mail.send") }
  tagged() { call({socket: "mail.send", tags: {order: 7}}); actor("shop.Stock", 7, {retries: 2, at: new Date(5), tags: {order: 8}}).hold(2) }
  clear() { thisCall().deleteState() }
  show() { return this }
}`, takes("Cart.add", "actor_id", "sku", "n"))
	expect[Ready](s)
	const plain, readonly = messages.FunctionKind_FUNCTION_METHOD, messages.FunctionKind_FUNCTION_READONLY_METHOD
	var state []byte
	var tag string
	for i, c := range []struct {
		kind         messages.FunctionKind
		method, edit string
		arguments    []string
		want         string
	}{
		{readonly, "show", "", nil, `OK {"items":{},"owner":"nobody"}`},
		{plain, "show", "", nil, `OK {"items":{},"owner":"nobody"} state={"items":{},"owner":"nobody"}`}, // the constructor's values
		{plain, "show", "", nil, `OK {"items":{},"owner":"nobody"}`},
		{plain, "add", "", []string{`"tea"`}, `OK ["ada",1] state={"items":{"tea":1},"owner":"nobody"}`},
		{plain, "add", "", []string{`n=2`, `sku="tea"`}, `OK ["ada",2] state={"items":{"tea":3},"owner":"nobody"}`},
		{plain, "fail", "", nil, `EXCEPTION RangeError: no`},
		{plain, "add", "", []string{`"tea"`, `0`}, `OK ["ada",1]`},
		{plain, "add", `{"items":{},"newer":18446744073709551616}`, []string{`"jam"`}, `OK ["ada",1] state={"items":{"jam":1},"owner":"nobody","newer":18446744073709551616}`},
		{plain, "order", "", nil, `OK null 1:shop.Stock.hold[7 2] 2:mail.send[] delay=60000 remind(add,3600000,3600000,false)`},
		{plain, "tagged", "", nil, `OK null 1:mail.send[] tags=[order=7] 2:{"run":"shop.Stock.hold","args":[7,2],"retries":2,"input":false}[] at=5000 tags=[order=8]`},
		{plain, "disown", `{}`, nil, `OK null remind(add,0,0,true) state={"items":{},"owner":null}`},
		{readonly, "add", "", []string{`"tea"`}, `BAD_RESULT read_only: Cart.add: the method is @readonly, but it changed the actor's state`},
		{readonly, "order", "", nil, `BAD_RESULT read_only: Cart.order: the method is @readonly, but it submitted a call`},
		{plain, "map", "", nil, `BAD_RESULT bad_result: Cart.map: this.items.seen is of type Map, which JSON cannot restore…`},
		{plain, "huge", "", nil, `BAD_RESULT bad_result: Cart.huge: state is too large…`},
		{plain, "flood", "", nil, `BAD_RESULT bad_result: Cart.flood: the method submitted 4097 calls (limit 4096)…`},
		{plain, "waits", "", nil, `EXCEPTION TypeError: an actor method cannot await or return a call…`},
		{plain, "clear", "", nil, `OK null deleted`},
		{plain, "gone", "", nil, `EXCEPTION ReferenceError: module functions has no method Cart.gone…`},
	} {
		if c.edit != "" {
			state, tag = []byte(c.edit), fmt.Sprint("edit ", i)
		}
		w := work(fmt.Sprint(i), "Cart."+c.method, append([]string{`"ada"`}, c.arguments...)...)
		w.Kind, w.ActorID, w.State, w.StateTag = c.kind, "ada", state, tag
		d := nodeAttempt(s, w)
		if got := nodeSummary(d); !matchesSummary(got, c.want) {
			t.Errorf("call %d of %s:\n got %s\nwant %s", i, c.method, got, c.want)
		}
		if next := d.Changes.GetState(); len(next) > 0 {
			state, tag = next, messages.StateTag(w.Call, w.Attempt)
		}
	}
}

// nodeJournal plays the partition's part for one durable call. Turn n runs at second n.
type nodeJournal struct {
	*subject
	work    Work
	cold    bool // the worker must replay for every turn, one recorded turn at a time
	history []*messages.Turn
	inputs  uint32
	version uint32 // of the replay rules
}

func newNodeJournal(s *subject, function string, cold bool, arguments ...string) *nodeJournal {
	s.calls++
	j := &nodeJournal{subject: s, work: work(fmt.Sprint(s.calls), function, arguments...), cold: cold}
	j.work.Kind, j.work.Attempt = messages.FunctionKind_FUNCTION_DURABLE, 0
	if strings.Contains(function, ".") {
		j.work.Kind, j.work.ActorID, j.work.State = messages.FunctionKind_FUNCTION_DURABLE_METHOD, "ada", []byte(`{"n":1}`)
	}
	return j
}

func (j *nodeJournal) turn(inputs ...*messages.TurnInput) *Done {
	j.t.Helper()
	number := len(j.history) + 1
	turn := &messages.Turn{Number: uint32(number), Time: int64(number) * 1e6}
	for _, in := range inputs {
		j.inputs++
		turn.Inputs = append(turn.Inputs, &messages.TurnInput{Number: j.inputs, Time: turn.Time - 1, Kind: in.Kind, Request: in.Request, State: in.State, Value: in.Value, Error: in.Error, Event: in.Event})
	}
	seed, _ := hex.DecodeString("6146ced53822c2f4b29eddae60727fc0")
	j.work.Turn = &messages.TurnStart{Turn: turn, Seed: seed, Tag: j.work.Attempt, Version: j.version}
	if j.cold {
		j.work.Turn.Tag = 0
	}
	j.work.Attempt++
	d := nodeAttempt(j.subject, j.work)
	for d.Miss > 0 {
		if !j.cold {
			j.t.Fatalf("turn %d missed the cache", number)
		}
		j.work.Turn.History = j.history[d.Miss-1 : d.Miss]
		d = nodeAttempt(j.subject, j.work)
	}
	turn.Requests, turn.Deadline, turn.More = d.Changes.GetRequests(), d.Changes.GetDeadline(), d.Changes.GetMore()
	j.history = append(j.history, turn)
	return d
}

func nodeResult(request uint32, value string) *messages.TurnInput {
	return &messages.TurnInput{Kind: messages.InputKind_INPUT_OUTCOME, Request: request, State: messages.CallState_FINISHED, Value: []byte(value)}
}

func nodeFailure(request uint32) *messages.TurnInput {
	return &messages.TurnInput{Kind: messages.InputKind_INPUT_OUTCOME, Request: request, State: messages.CallState_FAILED,
		Error: &messages.Failure{Type: "ValueError", Message: "declined", Bases: []string{"Exception"}}}
}

func nodeAnswer(event, value string) *messages.TurnInput {
	return &messages.TurnInput{Kind: messages.InputKind_INPUT_EVENT, Event: event, Value: []byte(value)}
}

const nodeDurableFunctions = `const { call, event, sleep, now, random, uuid, continueAsNew, thisCall, TimeLimit } = elasticcode
exports.saga = async () => {
  try {
    console.log("start"); await call("stock.reserve", 1)
    const by = await event("approved", {timeout: "2.5s"})
    return await call("pay.charge", by)
  } catch (error) { await call("orders.undo", error.name); throw error }
}
exports.values = async () => { await sleep(1); return [now(), thisCall().key, random(), uuid()] }
exports.race = async () => { const slow = call("a.slow"); const first = await Promise.race([slow, sleep(0.5)]); slow.cancel(); return [first, await slow] }
exports.orphan = async () => { call("a.b"); const seen = call("a.b"); await sleep(1); return seen.catch(e => e.is("Exception")) }
exports.late = async () => { await event("go", {timeout: 0.5}).catch(() => {}); await sleep(1); return event("go") }
exports.again = async () => { await sleep(1); return continueAsNew(2) }
exports.timer = async () => { await new Promise(r => setTimeout(r, 1)) }
exports.file = async () => { call("a.b"); await require("node:fs/promises").readFile(__filename) }
exports.fetches = async () => { await fetch("data:,x") }
exports.stuck = async () => { await new Promise(() => {}) }
exports.ticks = async () => { for (let i = 0; i < 3; i++) await new Promise(process.nextTick); return 3 }
exports.Counter = class { n = 0; async add() { this.n += await call("a.b", thisCall().actorId); return this.n } }
exports.many = async () => { for (let i = 0; i < 300; i++) call("a.b", i); return "sent" }
exports.digest = async () => { await call("pay.charge", {sku: "tea", id: 7}) }
let runs = 0
exports.impure = async () => { await call("pay.charge", runs++) }
exports.drifts = async () => { await sleep(10 + runs++) }
`

func TestNodeJSRunsTurns(t *testing.T) {
	s := inNodeJS(t, nodeDurableFunctions)
	expect[Ready](s)
	type turn struct {
		want   string
		inputs []*messages.TurnInput
	}
	then := func(want string, inputs ...*messages.TurnInput) turn { return turn{want, inputs} }
	cancel := &messages.TurnInput{Kind: messages.InputKind_INPUT_CANCEL}
	reserve, reserved := then(`SUSPENDED 1:stock.reserve[1] log="start\n"`), then(`SUSPENDED awaits=approved@functions.cjs:5 deadline=4.5s`, nodeResult(1, "null"))
	approved := then(`SUSPENDED 2:pay.charge["ada"]`, nodeAnswer("approved", `"ada"`))
	for _, c := range []struct {
		function string
		turns    []turn
	}{
		{"saga", []turn{reserve, reserved, approved, then(`OK 5`, nodeResult(2, "5"))}},
		{"saga", []turn{reserve, reserved, approved, then(`SUSPENDED 3:orders.undo["RemoteError"]`, nodeFailure(2)), then(`EXCEPTION ValueError: declined escaped=2`, nodeResult(3, "null"))}},
		{"saga", []turn{reserve, reserved, {want: reserved.want}, {want: reserved.want}, then(`SUSPENDED 2:orders.undo["TimeLimit"]`, nodeAnswer("approved", "1"))}},
		{"saga", []turn{reserve, then(`SUSPENDED 2:cancel(1)`, cancel), then(`SUSPENDED 3:orders.undo["Cancelled"]`, nodeResult(1, "null")), then(`TURN_CANCELLED`, nodeResult(3, "null"))}},
		{"saga", []turn{then(`SUSPENDED 1:stock.reserve[1] 2:cancel(1) log="start\n"`, cancel)}},
		{"saga", []turn{reserve, reserved, then(`SUSPENDED 2:orders.undo["Cancelled"]`, cancel)}},
		{"values", []turn{then(`SUSPENDED deadline=2s`), then(`OK ["1970-01-01T00:00:02.000Z","6146ced53822c2f4b29eddae60727fc0",0.3712049123540918,"669f5f30-5316-451c-bba1-e26e285d7c77"]`)}},
		{"race", []turn{then(`SUSPENDED 1:a.slow[] deadline=1.5s`), then(`OK [null,7] 2:cancel(1)`, nodeResult(1, "7"))}},
		{"orphan", []turn{then(`SUSPENDED 1:a.b[] 2:a.b[] deadline=2s`), then(`OK true orphan=1`, nodeFailure(1), nodeFailure(2))}},
		{"late", []turn{then(`SUSPENDED awaits=go@functions.cjs:12 deadline=1.5s`), then(`SUSPENDED deadline=3s`, nodeAnswer("go", "8")), then(`OK 8`)}},
		{"again", []turn{then(`SUSPENDED deadline=2s`), then(`SUSPENDED unread=1 continue=[2]`, nodeAnswer("go", "8"))}},
		{"timer", []turn{then(`STALLED forbidden_io: turn 1, functions.cjs:14: a durable function cannot use timers;…`)}},
		{"file", []turn{then(`STALLED forbidden_io: turn 1, functions.cjs:15: a durable function cannot access files;…`)}},
		{"fetches", []turn{then(`STALLED forbidden_io: turn 1, functions.cjs:16: a durable function cannot use the network;…`)}},
		{"stuck", []turn{then(`STALLED forbidden_io: turn 1, functions.cjs: a durable function cannot wait for anything but calls, sleeps and events;…`)}},
		{"ticks", []turn{then(`OK 3`)}},
		{"gone", []turn{then(`STALLED missing_code: module functions has no function gone…`)}},
		{"Counter.add", []turn{then(`SUSPENDED 1:a.b["ada"]`), then(`OK 3 state={"n":3}`, nodeResult(1, "2"))}},
	} {
		for _, cold := range []bool{false, true} {
			j := newNodeJournal(s, c.function, cold, `"ada"`)
			for i, turn := range c.turns {
				if got := nodeSummary(j.turn(turn.inputs...)); !matchesSummary(got, turn.want) {
					t.Errorf("%s, turn %d, cold %t:\n got %s\nwant %s", c.function, i+1, cold, got, turn.want)
					break
				}
			}
		}
	}

	many := newNodeJournal(s, "many", true)
	if first, last := many.turn(), many.turn(); len(first.Changes.GetRequests()) != 256 || !first.Changes.More || !strings.HasPrefix(nodeSummary(last), `OK "sent" 257:a.b[256] `) {
		t.Errorf("300 calls were sent as %.60s, and %.60s", nodeSummary(first), nodeSummary(last))
	}
	if r := newNodeJournal(s, "digest", false).turn().Changes.GetRequests()[0]; hex.EncodeToString(r.Digest) != "4c96ac117e0b4984d8758ef148a08625" || !r.Awaited || r.Line != "functions.cjs:21" {
		t.Errorf("the request is %v", r)
	}
}

func TestNodeJSStallsOnAMismatch(t *testing.T) {
	s := inNodeJS(t, nodeDurableFunctions)
	expect[Ready](s)
	for function, want := range map[string]string{
		"impure": "STALLED mismatch: turn 1, functions.cjs:23: pay.charge has other arguments than recorded",
		"drifts": "STALLED mismatch: turn 1, functions.cjs:24: a sleep or timeout changed when the function was resumed: the time left is …",
	} {
		j := newNodeJournal(s, function, true)
		j.turn()
		if got := nodeSummary(j.turn()); !matchesSummary(got, want) {
			t.Errorf("got %s\nwant %s", got, want)
		}
	}
	j := newNodeJournal(s, "drifts", true)
	j.turn()
	j.history[0].Deadline = -1
	if d := j.turn(); d.Outcome != messages.Outcome_SUSPENDED {
		t.Errorf("a negative deadline did not match: %s", nodeSummary(d))
	}
}

func TestNodeJSStreamsItemsAndCheckpoints(t *testing.T) {
	s := inNodeJS(t, `const { thisCall } = elasticcode
exports.count = function* (n) { for (let i = (thisCall().lastCheckpoint ?? -1) + 1; i < n; i++) { thisCall().checkpoint(i); yield i } return process.env.FLOW_CALL }
exports.skips = async function* () { for (let i = 0; i < 130; i++) thisCall().checkpoint(i); await new Promise(setImmediate); yield "x"; thisCall().checkpoint("dropped"); return process.env.FLOW_CALL }
exports.plain = () => { thisCall().checkpoint(thisCall().lastCheckpoint + 1); return thisCall().id }
exports.length = text => text.length
exports.endless = function* () { try { for (;;) yield 1 } finally { console.log("closed") } }`)
	expect[Ready](s)
	const generator = messages.FunctionKind_FUNCTION_GENERATOR
	for i, c := range []struct {
		function      string
		kind          messages.FunctionKind
		frames, waits int
		first, last   string
	}{
		{"plain", 0, 1, 1, "10:", "10:"}, // with blocking reads
		{"count", generator, 290, 2, "10:10", "299:299"},
		{"skips", generator, 130, 1, "0:", `129:"x"`},
		{"plain", 0, 1, 1, "10:", "10:"}, // with the event loop
	} {
		w := work(fmt.Sprint(i), c.function, "300")
		w.Kind, w.Checkpoint = c.kind, []byte("9")
		// A large call arrives before the acknowledgement.
		if err := s.Send(w, work(fmt.Sprint("next", i), "length", `"`+strings.Repeat("x", 300_000)+`"`)); err != nil {
			t.Fatal(err)
		}
		expect[Begun](s)
		var frames []string
		waits := 0
		for range c.frames {
			a := expect[Append](s)
			if frames = append(frames, fmt.Sprintf("%s:%s", a.Checkpoint, a.Item)); a.Wait {
				waits++
				s.Appended(a.Call, a.Attempt)
			}
		}
		if frames[0] != c.first || frames[len(frames)-1] != c.last || waits != c.waits || len(slices.Compact(frames)) != c.frames {
			t.Errorf("%s waited %d times, and sent %v", c.function, waits, frames)
		}
		d := expect[*Done](s)
		if !d.Next {
			expect[Begun](s)
		}
		if next := expect[*Done](s); string(d.Result) != `"`+w.Call.String()+`"` || string(next.Result) != "300000" {
			t.Errorf("%s ended as %s, and the next call as %s", c.function, nodeSummary(d), nodeSummary(next))
		}
	}

	w := work("endless", "endless")
	w.Kind = generator
	if err := s.Send(w); err != nil {
		t.Fatal(err)
	}
	expect[Begun](s)
	for !expect[Append](s).Wait {
	}
	s.Terminate(limit)
	if d := expect[*Done](s); d.Outcome != messages.Outcome_RELEASED || string(d.Log) != "closed\n" {
		t.Errorf("the interrupted generator ended as %s", nodeSummary(d))
	}
}
