package tree

import (
	"strings"
	"testing"
)

func TestAStepTakesNamedArgumentsAndOptions(t *testing.T) {
	p := Socket("shop.pay").Step(3, byName{"to": "bob"}, Priority(2))
	if err := Check(p); err != nil || len(p.Args) != 1 || string(p.Named["to"]) != `"bob"` || p.Priority != 2 {
		t.Errorf("%+v: %v", p, err)
	}
	if Check(Socket("a").Segment(2)) == nil || Check(Socket("a").Segment(2, []any{}...)) != nil {
		t.Error("a segment without tuples is not told from one with none")
	}
	if err := Check(nil); err == nil {
		t.Error("no tree was taken for one")
	}
}

func TestKeysOfOtherToolsGetHints(t *testing.T) {
	for text, want := range map[string]string{
		"steps: [a]": "did you mean pipeline?", "{run: a, kwargs: {}}": "did you mean named?",
		"{run: a, args: {to: bob}}": "named", "{name: a}": "has no action", "{run: a, map: b}": "has run and map",
		"{run: a, cron: x}": "saved workflow", "shop.pay: {retries: 3}": "{run: shop.pay, …}",
		"task: a": "did you mean run?", "{segment: a, size: 2}": "needs an explicit list of tuples", "{segment: a, size: 2, over: [[1]]}": "needs an explicit list of tuples",
		"map: a\nover:\n": "\"over\" must be a list", "name: a\npipeline:\n  - run: a\n   args: [1]": "line 4",
	} {
		if _, err := ReadYAML([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

type byName map[string]any

func (n byName) ByName() map[string]any { return n }
