package worker

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

func inShell(t *testing.T, code string, programs map[string]string) *subject {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "functions.sh"), []byte(code), 0o700); err != nil {
		t.Fatal(err)
	}
	return startIn(t, launcher(t, Limits{}), messages.Environment{Language: messages.Shell, Interpreter: python(t), Dir: dir, Module: "functions", ModulePath: "functions.sh", Shell: "bash", Programs: programs})
}

func TestShellOutputIsTheResult(t *testing.T) {
	s := inShell(t, `#!/bin/bash
set -e
add() { echo $(($1 + $2)); }
by_name() { echo "$greeting, $name"; }
object() { printf '{"all":%s}' "$FLOW_ARGUMENTS"; }
call() { echo "$FLOW_SOCKET $1"; echo "to the log" >&2; }
quiet() { :; }
bad() { echo "no such order" >&2; exit 3; }
[[ $1 == run ]] && add 1 1
`, nil)
	expect[Ready](s)
	for _, c := range []struct {
		function  string
		arguments []string
		want      string
	}{
		{"add", []string{`1`, `2`}, `3`},
		{"by_name", []string{`greeting="Hello"`, `name="a b; $(id) '"`}, `"Hello, a b; $(id) '"`},
		{"object", []string{`1`, `"two"`, `x=null`}, `{"all":[1,"two",{"x":null}]}`},
		{"call", []string{`{"a":[1,true]}`}, `"the socket {\"a\": [1, true]}"`},
		{"quiet", nil, `null`},
	} {
		d := s.call(c.function, c.arguments...)
		if string(d.Result) != c.want {
			t.Errorf("%s(%s) gives %s %v, want %s", c.function, c.arguments, d.Result, d.Failure, c.want)
		}
		if log := string(d.Log); c.function == "call" && log != "to the log\n" {
			t.Errorf("its log is %q", log)
		}
	}
	if f := s.call("bad").Failure; f.GetType() != "ExitStatus" || f.GetMessage() != "bad exited with status 3: no such order" || strings.Contains(f.Traceback, "flow_runner") {
		t.Errorf("it fails with %v", f)
	}
}

func TestCommonScriptIdioms(t *testing.T) {
	s := inShell(t, `set -eu
beside() { ls "$(dirname "$0")"; }
same() { echo "$1"; }
complain() { echo "no such order"; return 2; }
if [[ $0 -ef $BASH_SOURCE ]]; then echo main; fi
"$@"
`, nil)
	expect[Ready](s)
	for _, c := range []struct{ function, argument, want string }{
		{"beside", `1`, `"functions.sh"`},
		{"same", `"12345e678"`, `"12345e678"`},
		{"complain", `1`, "complain exited with status 2: no such order"},
		{"same", `"a\u0000"`, "an argument contains a NUL"},
		{"same", `BASH_ENV="file"`, "an argument cannot be named BASH_ENV"},
		{"same", `PATH="."`, "an argument cannot be named PATH"},
	} {
		d := s.call(c.function, c.argument)
		if got := string(d.Result) + d.Failure.GetMessage(); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s(%s) gives %s, want %s", c.function, c.argument, got, c.want)
		}
	}
}

func TestNumbersKeepTheirSpellingBetweenScripts(t *testing.T) {
	s := inShell(t, `echo "the setup prints"
same() { echo "$1$named"; }
all() { echo "$FLOW_ARGUMENTS"; }
`, nil)
	expect[Ready](s)
	for printed, want := range map[string]string{
		`3.10`: `3.10`, `3.1`: `3.1`, `-0`: `-0`, `1.50e+03`: `1.50e+03`, `0.12345678901234567890`: `0.12345678901234567890`,
		`1234e56`: `"1234e56"`, `0E0`: `"0E0"`, `007`: `"007"`, `1.0e+999`: `"1.0e+999"`,
		`{"v": [3.10, "é", null]}`: `{"v":[3.10,"é",null]}`, `["\ud800", 1.10]`: `["\ud800",1.10]`,
	} {
		d := s.call("same", strconv.Quote(printed))
		if string(d.Result) != want {
			t.Errorf("printing %s returns %s %v, want %s", printed, d.Result, d.Failure, want)
		}
		if strings.Contains(printed, "ud800") {
			continue // a lone surrogate cannot be an argument
		}
		for _, argument := range []string{want, "named=" + want} {
			if next := s.call("same", argument); string(next.Result) != want {
				t.Errorf("passing %s returns %s %v", argument, next.Result, next.Failure)
			}
		}
	}
	if d := s.call("all", "3.10", "x=1.0e3"); string(d.Result) != `[3.10,{"x":1.0e3}]` {
		t.Errorf("FLOW_ARGUMENTS is %s", d.Result)
	}
}

func TestScriptCanKeepItsStandardOutput(t *testing.T) {
	s := inShell(t, "exec 3>&1 1>&2\nf() { echo noise; echo result >&3; }\n", nil)
	expect[Ready](s)
	if d := s.call("f"); string(d.Result) != `"result"` {
		t.Errorf("got %s %v", d.Result, d.Failure)
	}
}

func TestStringParameterGetsTheSpellingOfANumber(t *testing.T) {
	declared := takes("f", "a", "b", "*", "c")
	declared.Parameters[0].Type, declared.Parameters[2].Type = "string", "string null"
	for name, begin := range map[string]func(*testing.T) *subject{
		"Python": func(t *testing.T) *subject {
			return start(t, "from typing import Optional\ndef f(a: str, b, *, c: Optional[str] = None): return [a, b, c]\n")
		},
		"Node.js": func(t *testing.T) *subject {
			return inNodeJS(t, "exports.f = (a, b, {c = null}) => [a, b, c]", declared)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := begin(t)
			expect[Ready](s)
			for arguments, want := range map[string]string{
				`3.10 3.10 c=12345678901234567890`: `["3.10",3.1,"12345678901234567890"]`,
				`a=-1.0 b="2" c=null`:              `["-1.0","2",null]`,
				`true 1`:                           `[true,1,null]`,
			} {
				if d := s.call("f", strings.Fields(arguments)...); string(d.Result) != want {
					t.Errorf("f(%s) returns %s %v, want %s", arguments, d.Result, d.Failure, want)
				}
			}
		})
	}
}

func TestProgramStartErrorsNameTheCause(t *testing.T) {
	for code, want := range map[string]string{"echo\n": "no shebang line such as #!", "#!/bin/sh\r\n": "CRLF", "#!/usr/bin/env sh\r\n": "CRLF", "#!/no/ruby\n": "missing: /no/ruby",
		"\ufeff#!/bin/sh\n": "byte order mark", "#!/usr/bin/env bash\n\r\n": "CRLF"} {
		s := inShell(t, code, map[string]string{"f": "functions.sh"})
		expect[Ready](s)
		if f := s.call("f").Failure; !strings.Contains(f.GetMessage(), want) {
			t.Errorf("%q fails with %v, want %s", code, f, want)
		}
	}
}

// Executables in any language can be functions.
func TestProgramsAreFunctions(t *testing.T) {
	s := inShell(t, "#!/usr/bin/env python3\nimport sys\nprint(sys.argv[1:])\n", map[string]string{"list": "functions.sh"})
	expect[Ready](s)
	if d := s.call("list", `"a b"`, `1`); string(d.Result) != `"['a b', '1']"` {
		t.Errorf("it gives %s, %v", d.Result, d.Failure)
	}
}

func TestShellCleansUp(t *testing.T) {
	s := inShell(t, `wait_long() { trap 'echo cleaned up >&2; exit' TERM; echo begun >&2; while :; do sleep 0.01; done; }`, nil)
	expect[Ready](s)
	s.send("wait_long")
	expect[Begun](s)
	s.printsSomething()
	s.Terminate(time.Hour)
	if d := expect[*Done](s); d.Outcome != messages.Outcome_RELEASED || !strings.HasSuffix(string(d.Log), "cleaned up\n") || d.Failure.GetTraceback() != "" {
		t.Errorf("it ended as %v with %q, %v", d.Outcome, d.Log, d.Failure)
	}
}

// printsSomething waits until the first call has printed, which shows that it is running.
func (s *subject) printsSomething() {
	s.t.Helper()
	s.awaitPrinting(work("call 1", ""))
}

// awaitPrinting waits until a running attempt has printed something.
func (s *subject) awaitPrinting(w Work) {
	s.t.Helper()
	sent, _ := s.runs(w.Call, w.Attempt)
	for begin := time.Now(); time.Since(begin) < limit; {
		if printed, _ := s.live.head(sent.Seq); printed > 0 {
			return
		}
	}
	s.t.Fatal("it prints nothing")
}
