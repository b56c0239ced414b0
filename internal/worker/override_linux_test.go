package worker

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestOverrideRunsInTheModulesNamespace(t *testing.T) {
	env := module(t, "secret = 7\ndef one(): return 1\ndef two(): return one()\n")
	env.Overrides = []*messages.Override{{Function: "one", Code: "def one():\n    return secret"}, {Function: "bad", Code: "def bad():\n    raise ValueError(two())"}}
	s := startIn(t, launcher(t, Limits{}), env)
	expect[Ready](s)
	for _, function := range []string{"one", "two"} {
		if d := s.call(function); string(d.Result) != "7" {
			t.Errorf("%s gives %s, %v", function, d.Result, d.Failure)
		}
	}
	d := s.call("bad")
	if d.Failure.GetMessage() != "7" || !strings.Contains(d.Failure.GetTraceback(), "code of bad") || !strings.Contains(d.Failure.GetTraceback(), "raise ValueError(two())") {
		t.Errorf("it failed with %v", d.Failure)
	}
}

// TestOverridesOfOtherLanguages: a text takes a function's place for calls, and for the module's other functions.
func TestOverridesOfOtherLanguages(t *testing.T) {
	node, _ := exec.LookPath("node")
	for name, c := range map[string]struct {
		file, code string
		env        messages.Environment
		overrides  []*messages.Override
	}{
		"CommonJS": {"m.cjs", "const secret = 7; function one() { return 1 }; exports.one = one; exports.two = () => one()",
			messages.Environment{Language: messages.NodeJS, Interpreter: node}, []*messages.Override{{Function: "one", Code: "function one() { return secret }"}, {Function: "three", Code: "const three = () => two(); const two = () => 3"}}},
		"ES module": {"m.mjs", "import { sep } from 'node:path'; const secret = 7; export function one() { return 1 }; export const two = () => one()",
			messages.Environment{Language: messages.NodeJS, Interpreter: node}, []*messages.Override{{Function: "one", Code: "// better\nexport function one() { return sep === '/' ? secret : 0 }"}, {Function: "three", Code: "async function three() { return 3 }"}}},
		"bash": {"m.sh", "secret=7\none() { echo 1; }\ntwo() { one; }\n",
			messages.Environment{Language: messages.Shell, Interpreter: python(t), Shell: "bash"}, []*messages.Override{{Function: "one", Code: "one() { echo $secret; }"}, {Function: "three", Code: "three() { echo 3; }"}}},
	} {
		t.Run(name, func(t *testing.T) {
			if c.env.Interpreter == "" {
				t.Skip("SKIPPED: there is no Node.js")
			}
			c.env.Dir, c.env.Module, c.env.ModulePath, c.env.Overrides = t.TempDir(), "m", c.file, c.overrides
			if err := os.WriteFile(filepath.Join(c.env.Dir, c.file), []byte(c.code), 0o600); err != nil {
				t.Fatal(err)
			}
			s := startIn(t, launcher(t, Limits{}), c.env)
			expect[Ready](s)
			for function, want := range map[string]string{"one": "7", "two": "7", "three": "3"} {
				if d := s.call(function); string(d.Result) != want {
					t.Errorf("%s gives %s, %v; want %s", function, d.Result, d.Failure, want)
				}
			}
		})
	}
}
