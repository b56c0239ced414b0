package code

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/messages"
)

func TestAnOverrideHidesOnlyAChangeOfItsOwnFunction(t *testing.T) {
	t.Parallel()
	const (
		fixed   = "def price():\n    return 2\n"
		imports = "from elasticcode import task\n"
	)
	task := func(arguments, body string) string {
		return imports + "@task(" + arguments + ")\ndef price():\n    return " + body + "\n"
	}
	base := func(body string) string { return "class Base:\n    def price(self):\n        return " + body + "\n" }
	type subject struct{ module, app, function, code, file, text string }
	var (
		python = subject{"shop", "", "price", fixed, "shop.py", task("", "1")}
		app    = subject{"shop", "python", "shop.price", fixed, "shop.py", task("", "1")}
		named  = subject{"shop", "python", "orders.cost", fixed, "shop.py", task(`name="orders.cost"`, "1")}
		node   = subject{"shop", "", "price", "function price() { return 2 }", "shop.mjs", "export function price() { return 1 }\n"}
		bash   = subject{"shop", "", "price", "price() { echo 2; }", "shop.sh", "price() { echo 1; }\n"}
	)
	s := newSource(t)
	for name, c := range map[string]struct {
		subject
		file, text string // of the new commit
		isHidden   bool
	}{
		"the function":               {python, "shop.py", task("", "3"), true},
		"another function":           {python, "shop.py", python.text + "def tax(): return price()\n", false},
		"the hotfix is committed":    {python, "shop.py", task("", "2"), false},
		"its name in another module": {python, "other.py", task("", "3"), false},
		"a task":                     {app, "shop.py", task("", "3"), true},
		"another module's task":      {app, "other.py", task("", "3"), false},
		"a task with its own name":   {named, "shop.py", task(`name="orders.cost"`, "3"), true},
		"a base class":               {app, "base.py", base("3"), true},
		"Node.js":                    {node, "shop.mjs", "export function price() { return 3 }\n", true},
		"a hotfix in Node.js":        {node, "shop.mjs", "export function price() { return 2 }\n", false},
		"bash":                       {bash, "shop.sh", "price() { echo 3; }\n", true},
		"another function in bash":   {bash, "shop.sh", bash.text + "tax() { price; }\n", false},
	} {
		r := codetest.NewRepository(t, map[string]string{c.subject.file: c.subject.text, "base.py": base("1")})
		old := r.Processor(c.module)
		old.App, old.Commit, old.Overrides = c.app, r.Commit("first", nil), []*messages.Override{{Function: c.function, Code: c.code}}
		fresh := proto.CloneOf(old)
		fresh.Commit = r.Commit("second", map[string]string{c.file: c.text})
		if got, err := s.HiddenChange(t.Context(), old, fresh); err != nil || (got == c.function) != c.isHidden {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
		fresh.Overrides[0].Code += "\n"
		if got, err := s.HiddenChange(t.Context(), old, fresh); err != nil || got != "" {
			t.Errorf("%s, with a new override: got %q, %v", name, got, err)
		}
	}
}
