package worker

import (
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

// inNodeJS starts a worker of a CommonJS module.
func inNodeJS(t testing.TB, code string, functions ...*messages.Function) *subject {
	t.Helper()
	return startIn(t, launcher(t, Limits{}), nodeModule(t, code, functions...))
}

// nodeModule writes a CommonJS module, and returns its environment.
func nodeModule(t testing.TB, code string, functions ...*messages.Function) messages.Environment {
	t.Helper()
	program, err := exec.LookPath("node")
	if err != nil {
		t.Skip("SKIPPED: there is no Node.js")
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "functions.cjs"), []byte(code), 0o600); err != nil {
		t.Fatal(err)
	}
	return messages.Environment{Language: messages.NodeJS, Interpreter: program, Dir: dir, Module: "functions", ModulePath: "functions.cjs", Functions: functions}
}

// takes describes a function with positional parameters, followed by * and named ones.
func takes(name string, parameters ...string) *messages.Function {
	f, kind := &messages.Function{Name: name}, messages.ArgumentKind_POSITIONAL_OR_KEYWORD
	for _, p := range parameters {
		if p == "*" {
			kind = messages.ArgumentKind_KEYWORD_ONLY
			continue
		}
		f.Parameters = append(f.Parameters, &messages.Parameter{Name: p, Kind: kind})
	}
	return f
}

func TestNodeJSReturnsResults(t *testing.T) {
	s := inNodeJS(t, `
module.exports = {
  same: x => x, minus: (a, b = 1) => a - b, later: async x => { await new Promise(r => setTimeout(r, 1)); return x },
  price: (order, {vat = 0.2, country}) => [order, vat, country], nothing() {}, exits() { process.exit(0) },
  map: () => new Map([["a", new Set([1])]]), date: () => new Date(0), call: () => [process.env.FLOW_CALL === elasticcode.thisCall().id, process.env.FLOW_SOCKET],
  set: () => { process.env.LEFT = 1; process.chdir("/"); return process.env.LEFT }, left: () => [process.env.LEFT === undefined, process.cwd() !== "/"],
  zone: () => { process.env.TZ = "Asia/Tokyo"; return new Date(0).getHours() },
  into: (x, plugs) => { plugs.big = x },
}`, takes("same", "x"), takes("minus", "a", "b"), takes("later", "x"), takes("price", "order", "*", "vat", "country"), takes("into", "x", "plugs"))
	expect[Ready](s)
	for _, c := range []struct {
		function  string
		arguments []string
		want      string
	}{
		{"same", []string{`{"a":[1,"1",null,true,1.5]}`}, `{"a":[1,"1",null,true,1.5]}`},
		{"same", []string{`[9223372036854775809,"9223372036854775809 \" 12345678901234567",1.25e3]`}, `[9223372036854775809,"9223372036854775809 \" 12345678901234567",1250]`},
		{"same", []string{`"é\ud83d\ude00"`}, `"é😀"`},
		{"minus", []string{`5`}, `4`},
		{"minus", []string{`5`, `3`}, `2`},
		{"minus", []string{`b=3`, `a=5`}, `2`},
		{"later", []string{`7`}, `7`},
		{"price", []string{`1`, `country="at"`}, `[1,0.2,"at"]`},
		{"zone", nil, `9`},
		{"nothing", nil, `null`},
		{"exits", nil, `null`},
		{"map", nil, `{"a":[1]}`},
		{"date", nil, `"1970-01-01T00:00:00.000Z"`},
		{"call", nil, `[true,"the socket"]`},
		{"set", nil, `"1"`},
		{"left", nil, `[true,true]`},
	} {
		if d := s.call(c.function, c.arguments...); string(d.Result) != c.want {
			t.Errorf("%s(%s) gives %s %v, want %s", c.function, c.arguments, d.Result, d.Failure, c.want)
		}
	}
	if d := s.call("into", "3"); len(d.Routed) != 1 || d.Routed[0].Name != "big" || string(d.Routed[0].Value) != "3" {
		t.Errorf("it puts %v into plugs", d.Routed)
	}
}

func TestNodeJSReportsErrors(t *testing.T) {
	s := inNodeJS(t, `
class Empty extends RangeError {}
exports.empty = () => { throw new Empty("no stock") }
exports.later = async () => { throw new TypeError("later") }
exports.lost = () => new Promise(() => { setTimeout(() => { throw new Error("in a timer") }) })
exports.plain = () => { throw { status: 404 } }
exports.date = () => ({ day: new Date(NaN) })
exports.folder = () => elasticcode.file("/usr")
exports.one = x => x
exports.again = () => { throw new elasticcode.Retry("busy", { after: 1.5 }) }
exports.circle = () => { const a = {}; a.a = a; return a }
`, takes("one", "x"))
	expect[Ready](s)
	for _, c := range []struct {
		function, kind, message string
		bases                   string
	}{
		{"empty", "Empty", "no stock", "RangeError Error"},
		{"later", "TypeError", "later", "Error"},
		{"lost", "Error", "in a timer", ""},
		{"plain", "thrown", "{ status: 404 }", ""},
		{"date", "bad_result", `date: result, at "day", is an invalid date`, ""},
		{"folder", "bad_result", `folder: result cannot be sent: /usr is not a regular file; use directory()`, ""},
		{"circle", "bad_result", `circle: result is not JSON: Converting circular structure to JSON`, ""},
		{"gone", "ReferenceError", "module functions has no function gone; available: one", "Error"},
		{"again", "Retry", "busy", "Error"},
	} {
		d := s.call(c.function)
		if f := d.Failure; f.GetType() != c.kind || f.GetMessage() != c.message || strings.Join(f.GetBases(), " ") != c.bases {
			t.Errorf("%s fails with %v", c.function, f)
		}
		if c.function == "empty" && (!strings.Contains(d.Failure.Traceback, "functions.cjs:3") || strings.Contains(d.Failure.Traceback, "runner")) {
			t.Errorf("its traceback is %s", d.Failure.Traceback)
		}
		if c.function == "again" && d.Failure.RetryAfter != 1500 {
			t.Errorf("it is tried again after %d ms", d.Failure.RetryAfter)
		}
	}
}

func TestNodeJSPrintsIntoItsLog(t *testing.T) {
	s := inNodeJS(t, `
exports.say = (n) => { for (let i = 0; i < n; i++) console.log(String(i).padStart(9, "0")); console.error("end") }
exports.die = () => { console.log("last words"); process.kill(process.pid, "SIGKILL") }`, takes("say", "n"))
	expect[Ready](s)
	if d := s.call("say", "2"); string(d.Log) != "000000000\n000000001\nend\n" {
		t.Errorf("its log is %q", d.Log)
	}
	if log := string(s.call("say", "100000").Log); !strings.HasPrefix(log, "000000000\n") || !strings.HasSuffix(log, "000099999\nend\n") || !strings.Contains(log, "left out here") || len(log) > messages.MaxLog {
		t.Errorf("its log has %d bytes, from %.20q to %q", len(log), log, log[max(0, len(log)-20):])
	}
	s.send("die")
	expect[Begun](s)
	if e := expect[Exited](s); string(e.Log) != "last words\n" {
		t.Errorf("it ended %s with %q", e.Reason, e.Log)
	}
}

// Frames span reads, both before and after the event loop takes over.
func TestNodeJSReadsCallsOfAnySize(t *testing.T) {
	s := inNodeJS(t, `exports.now = x => x; exports.later = x => new Promise(r => setTimeout(r, 1, x))`)
	expect[Ready](s)
	random := rand.New(rand.NewPCG(1, 2))
	var texts []string
	for i := range 120 {
		texts = append(texts, `"`+strings.Repeat("é", random.IntN(1<<random.IntN(19)))+`"`)
		s.send([]string{"now", "later"}[i/60*i%2], texts[i])
	}
	for len(texts) > 0 {
		if d, done := expect[Event](s).(*Done); done {
			if string(d.Result) != texts[0] {
				t.Fatalf("%d bytes came back of %d: %v", len(d.Result), len(texts[0]), d.Failure)
			}
			texts = texts[1:]
		}
	}
}

// Background work completes even if no other call arrives.
func TestNodeJSFinishesBackgroundWork(t *testing.T) {
	s := inNodeJS(t, `exports.leave = () => { Promise.resolve().then(() => process.nextTick(() => setTimeout(() => process.exit(7), 20))) }`)
	expect[Ready](s)
	s.call("leave")
	expect[Exited](s)
}

// A function learns of its cancellation through its call's signal.
func TestNodeJSCleansUp(t *testing.T) {
	s := inNodeJS(t, `
exports.wait = async () => { const { signal } = elasticcode.thisCall(); await null; console.log("begun"); await new Promise(r => signal.addEventListener("abort", r)); console.log("cleaned up") }
`)
	expect[Ready](s)
	s.send("wait")
	expect[Begun](s)
	s.printsSomething()
	s.Terminate(time.Hour)
	if d := expect[*Done](s); d.Outcome != messages.Outcome_RELEASED || string(d.Log) != "begun\ncleaned up\n" {
		t.Errorf("it ended as %v with %q, %v", d.Outcome, d.Log, d.Failure)
	}
	expect[Exited](s)
}

// Calls run in order, and recalled ones are skipped.
func TestNodeJSRunsPipelinedCalls(t *testing.T) {
	s := inNodeJS(t, `exports.same = async x => x; exports.slow = x => { for (const end = Date.now() + 300; Date.now() < end;); return x }`, takes("same", "x"), takes("slow", "x"))
	expect[Ready](s)
	works := []Work{work("a", "slow", "0"), work("b", "same", "1"), work("c", "same", "2")}
	if err := s.Send(works...); err != nil {
		t.Fatal(err)
	}
	expect[Begun](s)
	for i, want := range []string{"0", "1", "2"} {
		if d := expect[*Done](s); string(d.Result) != want || d.Next != (i < 2) {
			t.Errorf("call %d gives %s, and the next begins: %v", i, d.Result, d.Next)
		}
	}
	if err := s.Send(works...); err != nil {
		t.Fatal(err)
	}
	expect[Begun](s)
	if n := s.Recall(); n != 2 {
		t.Errorf("%d were taken back", n)
	}
	if d := expect[*Done](s); string(d.Result) != "0" || d.Next {
		t.Errorf("the first gives %s, and the next begins: %v", d.Result, d.Next)
	}
	if d := s.call("same", "5"); string(d.Result) != "5" {
		t.Errorf("the next gives %s", d.Result)
	}
}

func TestNodeJSRejectsResultsThatWouldLoseTheirContent(t *testing.T) {
	s := inNodeJS(t, `class Money { #cents = 5; get cents() { return this.#cents } }
class Empty { method() {} }
exports.make = (code) => eval("(" + code + ")")`, takes("make", "code"))
	expect[Ready](s)
	for code, want := range map[string]string{
		`new Response('x')`: "of type Response", `{ h: new Headers({ a: 'b' }) }`: `at "h", is of type Headers`, `[/a/]`: "of type RegExp",
		`new URLSearchParams('a=1')`: "of type URLSearchParams", `new Blob(['x'])`: "of type Blob", `new WeakMap()`: "of type WeakMap",
		`new Money()`: "of type Money", `require('stream').Readable.from([])`: "of type Readable", `new Map([[{}, 1]])`: "a key of type Object", `{ '': Symbol() }`: "is a symbol",
	} {
		if d := s.call("make", `"`+code+`"`); d.Outcome != messages.Outcome_BAD_RESULT || !strings.Contains(d.Failure.GetMessage(), want) {
			t.Errorf("%s returns %s %v, want %s", code, d.Result, d.Failure, want)
		}
	}
	d := s.call("make", `"[{}, new Empty(), Object.create(null), new URL('a:b'), new Number(1), new Map(), require('querystring').parse('')]"`)
	if string(d.Result) != `[{},{},{},"a:b",1,{},{}]` {
		t.Errorf("got %s %v", d.Result, d.Failure)
	}
}

func TestNodeJSStrayErrorFailsNoOtherCall(t *testing.T) {
	s := inNodeJS(t, `
let release;
const later = () => new Promise((resolve) => { release = resolve });
const settle = () => new Promise((resolve) => setTimeout(resolve, 1));
let thrown;
exports.rejects = () => { later().then(() => { setImmediate(thrown); throw new Error("stray") }) }
exports.timer = () => { later().then(() => setTimeout(() => { setImmediate(thrown); throw new Error("stray") })) }
exports.innocent = () => new Promise((resolve) => { thrown = () => resolve("done"); release() })
exports.immediately = () => { Promise.reject(new Error("stray")) }
exports.own = () => new Promise(() => { settle().then(() => { throw new Error("own") }) })

let child;
exports.connect = () => { child = require("child_process").spawn("cat") }
exports.query = () => new Promise(() => { child.stdout.once("data", () => { throw new Error("own") }); child.stdin.write("x") })
`)
	expect[Ready](s)
	logged := func(call messages.CallID) {
		t.Helper()
		if stray := expect[Stray](s); stray.Call != call.String() || !strings.Contains(stray.Error, "Error: stray") || !strings.Contains(stray.Error, "functions.cjs") {
			t.Errorf("logged %+v, want the call %s", stray, call)
		}
	}
	logged(s.call("immediately").Call)
	for _, function := range []string{"rejects", "timer"} {
		cause := s.call(function).Call
		s.send("innocent")
		expect[Begun](s)
		logged(cause)
		if d := expect[*Done](s); string(d.Result) != `"done"` || len(d.Log) > 0 {
			t.Errorf("after %s: got %s %v with the log %q", function, d.Result, d.Failure, d.Log)
		}
	}
	s.call("connect")
	for _, function := range []string{"own", "query"} {
		if d := s.call(function); d.Failure.GetMessage() != "own" {
			t.Errorf("%s: got %s %v", function, d.Result, d.Failure)
		}
	}
}
