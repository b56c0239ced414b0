package target

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestDecoratorsMayChangeArguments(t *testing.T) {
	for text, want := range map[string]bool{
		"def f(a): pass\n": false,
		"@functools.lru_cache(maxsize=1)\ndef f(a): pass\n":           false,
		"@inject\ndef f(session, a): pass\n":                          true,
		"@cache\n@app.task(\n  bind=True,\n)\nasync def f(a): pass\n": true,
		"def f(a):\n    pass\n@other\n":                               false,
	} {
		if got := decorated(&messages.Task{Source: text}); got != want {
			t.Errorf("%q: %v", text, got)
		}
		if got := decorated(&messages.Task{Source: "@inject", Code: text}); got != want {
			t.Errorf("%q put in the function's place: %v", text, got)
		}
	}
}
