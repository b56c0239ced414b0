package code

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/messages"
)

const sample = `# -*- coding: utf-8 -*-
"""A module that must never be run by reading it."""
raise SystemExit("it was run")

@decorator(option="é")
def first(a, /, b, c=(1, 2), *args, d, e="x", **named):
    """Says é.

    And more.
    """
    return a

async def second(): pass

def _hidden(): pass

class Thing:
    def method(self): pass

def second(one): return one

lambda_ = lambda x: x
`

func TestInspectReadsSignaturesWithoutRunningTheModule(t *testing.T) {
	r := codetest.NewRepository(t, map[string]string{"pkg/sample.py": sample})
	commit := r.Commit("x", nil)
	got, functions, err := newSource(t).Inspect(context.Background(), r.Processor("pkg.sample"))
	if err != nil || got != commit {
		t.Fatalf("%s %v, want %s", got, err, commit)
	}
	if len(functions) != 2 || functions[0].GetName() != "first" || functions[1].GetName() != "second" {
		t.Fatalf("functions %v", functions)
	}
	want := `a POSITIONAL_ONLY false ; b POSITIONAL_OR_KEYWORD false ; c POSITIONAL_OR_KEYWORD true (1, 2); args VAR_POSITIONAL false ; ` +
		`d KEYWORD_ONLY false ; e KEYWORD_ONLY true "x"; named VAR_KEYWORD false ; `
	text := ""
	for _, p := range functions[0].GetParameters() {
		text += fmt.Sprint(p.GetName(), " ", p.GetKind(), " ", p.GetHasDefault(), " ", p.GetDefaultText(), "; ")
	}
	if text != want {
		t.Errorf("parameters\n%s\nwant\n%s", text, want)
	}
	if f := functions[0]; f.GetDoc() != "Says é.\n\nAnd more." || f.GetSource()[:10] != "@decorator" {
		t.Errorf("doc %q source %q", f.GetDoc(), f.GetSource())
	}
	if p := functions[1].GetParameters(); len(p) != 1 || p[0].GetName() != "one" {
		t.Errorf("a function defined again has parameters %v", p)
	}
}

func TestModuleIsFoundWherePythonWouldLook(t *testing.T) {
	r := codetest.NewRepository(t, map[string]string{
		"top.py": "", "pkg/__init__.py": "", "pkg/sub.py": "", "src/laid/out.py": "", "deep/down/far/away.py": "",
		"one/twice.py": "", "two/twice.py": "", "scripts/odd-name.py": "",
	})
	s := newSource(t)
	for _, c := range []struct {
		module, path     string
		name, root, file string // of the environment: name, directory that is searched, file
	}{
		{"top", "", "top", "", ""},
		{"pkg", "", "pkg", "", ""},
		{"pkg.sub", "", "pkg.sub", "", ""},
		{"laid.out", "", "laid.out", "src", ""},
		{"far.away", "", "far.away", "deep/down", ""},
		{"far.away", "deep/down/far/away.py", "far.away", "deep/down", ""},
		{"twice", "two/twice.py", "twice", "two", ""},
		{"", "pkg/sub.py", "pkg.sub", "", ""},
		{"", "scripts/odd-name.py", "odd_name", "", "scripts/odd-name.py"},
		{"mine", "scripts/odd-name.py", "mine", "", "scripts/odd-name.py"},
	} {
		p := r.Processor(c.module)
		p.Modulepath = c.path
		e, err := s.Prepare(context.Background(), p, nil)
		if err != nil || e.Module != c.name || e.ModulePath != c.file || e.Paths[0] != filepath.Join(e.Dir, c.root) {
			t.Errorf("module %q path %q: %+v %v", c.module, c.path, e, err)
		}
	}
	_, err := s.Prepare(context.Background(), r.Processor("twice"), nil)
	codetest.WantError(t, err, messages.Invalid, "several", "one/twice.py, two/twice.py")
}

func TestCheckoutStaysInItsDirectory(t *testing.T) {
	outside := t.TempDir()
	r := codetest.NewRepository(t, map[string]string{"m.py": "", "link": "-> " + outside, "inner": "-> m.py"})
	e, err := newSource(t).Prepare(context.Background(), r.Processor("m"), nil)
	if err != nil {
		t.Fatal(err)
	}
	if target, err := os.Readlink(filepath.Join(e.Dir, "inner")); err != nil || target != "m.py" {
		t.Errorf("link to %s, %v", target, err)
	}
	if entries, err := os.ReadDir(outside); err != nil || len(entries) != 0 {
		t.Errorf("outside there is %v, %v", entries, err)
	}
}

// TestWhatPythonSeesCounts: not how the text seems to begin.
func TestWhatPythonSeesCounts(t *testing.T) {
	r := codetest.NewRepository(t, map[string]string{"lib/real.py": `
import functools, sys
def _with_session(f):
    @functools.wraps(f)
    def inner(*args, **named):
        return f("session", *args, **named)
    return inner
def _with_key(key):
    def decorate(f):
        def inner(x): return f(x, key=key)
        return inner
    return decorate
@_with_session
def store(session, x): pass
@_with_key("k")
def named(x, key): pass
@elsewhere.known
def kept(a, b): pass
try:
    from no_such_package import fast
except ImportError:
    def fast(x): return x
if sys.version_info >= (3, 8):
    def new(x):
        return x
else:
    def old(): pass
if decided_later():
    def either(x): pass
else:
    def either(y, z): pass
if __name__ == "__main__":
    def main(): pass
def gone(): pass
del gone
`, "linked.py": "-> lib/real.py", "pkg": "-> lib", "out.py": "-> ../out.py", "round.py": "-> round.py"})
	s := newSource(t)
	want := "store(x) named(x) kept(a b) fast(x) new(x) either(args kwargs)"
	for _, module := range []string{"lib.real", "linked", "pkg.real"} {
		_, functions, err := s.Inspect(context.Background(), r.Processor(module))
		if err != nil {
			t.Fatalf("%s: %v", module, err)
		}
		var got []string
		for _, f := range functions {
			var names []string
			for _, p := range f.Parameters {
				names = append(names, p.Name)
			}
			got = append(got, f.Name+"("+strings.Join(names, " ")+")")
			if f.Name == "new" && f.Source != "def new(x):\n    return x\n" {
				t.Errorf("source %q", f.Source)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s has %s, want %s", module, got, want)
		}
	}
	for _, module := range []string{"out", "round"} {
		_, _, err := s.Inspect(context.Background(), r.Processor(module))
		codetest.WantError(t, err, messages.Invalid, module+".py is a symbolic link to")
	}
}

// The system resolves .. after a link from the link's target, so here/.. is outside the checkout.
func TestModuleBehindALinkStaysInTheCheckout(t *testing.T) {
	r := codetest.NewRepository(t, map[string]string{"here": "-> .", "out": "-> here/../lib", "lib/tool.sh": "f() { :; }\n",
		"deep": "-> a/b", "a/b/keep": "", "in": "-> deep/../../lib"})
	s, p := newSource(t), r.Processor("")
	p.Modulepath = "out/tool.sh"
	_, _, err := s.Inspect(t.Context(), p)
	codetest.WantError(t, err, messages.Invalid, "not in the repository")
	_, err = s.Prepare(t.Context(), p, nil)
	codetest.WantError(t, err, messages.Invalid, "not in the repository")
	p.Modulepath = "in/tool.sh"
	if _, _, err := s.Inspect(t.Context(), p); err != nil {
		t.Errorf("a link that stays inside: %v", err)
	}
}
