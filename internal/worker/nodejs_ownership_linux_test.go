package worker

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
)

// nodeQueue runs queued jobs in the context of the call that drains it, as a limiter does.
const nodeQueue = `const { bindCall, StoredMap } = elasticcode, jobs = []
const queued = (job) => new Promise((resolve, reject) => jobs.push(() => (async () => job())().then(resolve, reject)))
const drain = exports.drain = async () => { await new Promise((done) => setImmediate(() => done(Promise.all(jobs.splice(0).map((job) => job()))))) }
`

// expectWrites checks the end of a method, and the keys that it has written to its maps.
func expectWrites(l lane, summary, keys string) {
	l.t.Helper()
	got := ""
	for _, m := range expectEnd(l, summary).Changes.GetMaps() {
		for _, e := range m.Entries {
			got += e.Key
		}
	}
	if got != keys {
		l.t.Errorf("the method wrote the keys %q, want %q", got, keys)
	}
}

// warnings returns the new warnings of the calls that have ended.
func (p *nodePool) warnings() (texts []string) {
	for len(p.strays) > 0 {
		texts = append(texts, expect[Warning](&subject{t: p.t, events: p.strays}).Text)
	}
	return texts
}

func TestNodeJSMapBelongsToItsInstance(t *testing.T) {
	p := newNodePool(t, nodeQueue+`const common = new StoredMap(), cached = {}
exports.Box = class {
  map = new StoredMap()
  drain() { return drain() }
  put(key) { return queued(() => this.map.set(key, 0)) }
  leave() { queued(() => this.map.set(9, 0)).catch((error) => console.log(error.message)).finally(gate("left").open) }
  consume(name) { gate(name).then(drain) }
  wake(name, binds) { const job = () => this.map.set(3, 0); gate(name).open(); return queued(binds ? bindCall(job) : job) }
  cache(fails) { (cached[thisCall().actorId] ??= this.map).set(4, 0); if (fails) throw new Error("no") }
}
exports.Twin = class { map = common; async put(key) { await gate("twins"); this.map.set(key, 0) } }`)
	const refused = "cannot change the actor: the method has already ended"

	put := p.start("Box.put", `"a"`, "1")
	expectWrites(p.start("Box.drain", `"b"`), "OK…", "")
	expectWrites(put, "OK…", "1")
	put = p.start("Box.put", `"c"`, "2")
	p.call("drain")
	expectWrites(put, "OK…", "2")
	if got := p.warnings(); len(got) > 0 {
		t.Errorf("correct writes got the warnings %q", got)
	}

	p.call("Box.leave", `"d"`)
	expectWrites(p.start("Box.drain", `"e"`), "OK…", "")
	eventually(t, "the late write has failed", func() bool { return len(p.output) > 0 })
	if text := <-p.output; !strings.HasPrefix(text, refused) {
		t.Errorf("the late write failed with %q", text)
	}

	// An ended method of the same instance has started the consumer.
	p.call("Box.consume", `"f"`, `"f"`)
	expectWrites(p.start("Box.wake", `"f"`, `"f"`, "false"), "EXCEPTION Error: "+refused+"…", "")
	p.call("Box.consume", `"g"`, `"g"`)
	expectWrites(p.start("Box.wake", `"g"`, `"g"`, "true"), "OK…", "3")

	// The failure discards the instance whose map is cached.
	p.call("Box.cache", `"h"`, "true")
	expectWrites(p.start("Box.cache", `"h"`, "false"), "OK…", "4")

	first, second := p.start("Twin.put", `"a"`, "5"), p.start("Twin.put", `"b"`, "6")
	p.call("open", `"twins"`)
	expectWrites(first, "OK…", "5")
	expectWrites(second, "OK…", "6")
}

func TestNodeJSMethodFailsIfItEnqueuesInAnEndedMethod(t *testing.T) {
	p := newNodePool(t, nodeQueue+`const send = elasticcode.task({ name: "mail.send", run() {} })
exports.Box = class {
  consume(name) { gate(name).then(drain) }
  ship(name, binds) { const job = () => { send.enqueue() }; gate(name).open(); return queued(binds ? bindCall(job) : job) }
  reply(name) {
    const to = name === "socket" ? send : elasticcode.connect().call("01a2d559-211b-7001-a2be-c539a75c0000")
    gate(name).open()
    return queued(() => { to[name === "socket" ? "answer" : name]("paid", "yes", { tags: {} }) })
  }
}`)
	p.call("Box.consume", `"a"`, `"unbound"`)
	expectEnd(p.start("Box.ship", `"b"`, `"unbound"`, "false"), "EXCEPTION Error: cannot change the actor: the method has already ended…")
	if got := p.warnings(); len(got) != 1 || !strings.Contains(got[0], "bindCall()") {
		t.Errorf("got the warnings %q, want one that names bindCall()", got)
	}
	p.call("Box.consume", `"a"`, `"bound"`)
	expectEnd(p.start("Box.ship", `"b"`, `"bound"`, "true"), "OK null 1:mail.send…")
	for _, name := range []string{`"answer"`, `"refuse"`, `"ask"`, `"socket"`} {
		p.call("Box.consume", `"a"`, name)
		expectEnd(p.start("Box.reply", `"b"`, name), "EXCEPTION Error: cannot change the actor: the method has already ended…")
	}
}

func TestNodeJSBoundFunctionRunsInItsCall(t *testing.T) {
	p := newNodePool(t, nodeQueue+`const tenant = new (require("async_hooks").AsyncLocalStorage)(), outside = bindCall(drain) === drain
exports.shape = () => { const bound = bindCall(function sum(a, b) { return this.n + a + b }); return [outside, bound.name, bound.length, bound.call({ n: 1 }, 2, 3)] }
exports.Box = class {
  drain() { return drain() }
  ship() { return tenant.run("acme", () => queued(bindCall(async () => { await null; console.log("own"); elasticcode.call("mail.send"); return [thisCall().actorId, tenant.getStore()] }))) }
}`)
	expectEnd(p.start("shape"), `OK [true,"sum",2,6]`)
	ship := p.start("Box.ship", `"a"`)
	expectEnd(p.start("Box.drain", `"b"`), "OK null")
	expectEnd(ship, `OK ["a","acme"] 1:mail.send[] log="own\n"`)
	if got := p.warnings(); len(got) > 0 {
		t.Errorf("bound code got the warnings %q", got)
	}
}

func TestNodeJSBoundFunctionKeepsItsEndedCall(t *testing.T) {
	s := inNodeJS(t, `let first; exports.id = () => (first ??= elasticcode.bindCall(() => elasticcode.thisCall().id))()`)
	expect[Ready](s)
	first := nodeAttempt(s, work("1", "id"))
	if got := nodeAttempt(s, work("2", "id")); string(got.Result) != strconv.Quote(first.Call.String()) {
		t.Errorf("the bound function ended as %s, want the call %s", nodeSummary(got), first.Call)
	}
}

func TestNodeJSDurableContextStaysWithItsCall(t *testing.T) {
	p := newNodePool(t, nodeQueue+`exports.run = () => {
  const call = thisCall()
  return step("a", () => { const { signal } = thisCall(); return queued(() => (call.progress(1, 2, "own"), call.signal === signal)) })
}`)
	step := p.begin(p.firstSteps("run")[0])
	p.call("drain")
	if d := expectEnd(step, "OK true"); d.Progress.GetMessage() != "own" {
		t.Errorf("the step has the progress %v", d.Progress)
	}
}

func TestNodeJSWarnsOnceAboutCodeThatItsCallDoesNotAwait(t *testing.T) {
	p := newNodePool(t, nodeQueue+`exports.reads = () => queued(() => thisCall().key)
exports.binds = () => queued(() => void bindCall(drain))
exports.Box = class { ship() { return queued(() => void elasticcode.call("mail.send")) }
  drain() { return drain() }
  async safe() { thisCall(); await later(); await Promise.all([later(), later().then(thisCall)]); elasticcode.call("mail.send") }
}
const later = async () => { await new Promise(setImmediate); thisCall() }
exports.stepped = () => step("a", later)
elasticcode.aroundCall(async (_, next) => { await later(); next().catch(() => {}); await next(); thisCall() })`)
	expectEnd(p.start("Box.safe", `"a"`), "OK…")
	expectEnd(p.begin(p.firstSteps("stepped")[0]), "OK null")
	if got := p.warnings(); len(got) > 0 {
		t.Errorf("awaited code got the warnings %q", got)
	}
	for i, c := range [][2]string{{"reads", "thisCall()"}, {"binds", "bindCall()"}, {"Box.ship", "a method's transaction"}} {
		for range 2 {
			l := p.start(c[0], `"a"`)
			p.call("Box.drain", `"b"`)
			expectEnd(l, "OK…")
		}
		want := fmt.Sprintf("functions.cjs:%d: %s is used in a callback", strings.Count(nodeGates+nodeQueue, "\n")+1+i, c[1])
		if got := p.warnings(); len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("got the warnings %q, want one with %q", got, want)
		}
	}
}
