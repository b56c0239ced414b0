package worker

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// Each class behaves well until its method has run more often than a worker samples at first.
const nodeLateMistakes = `
const STOCK = [], EMPTY = { items: [] }
let lent
const late = (actor) => ++actor.calls > 20

exports.Twice = class Twice {
  calls = 0
  rows = [{}]
  run() { if (late(this)) this.last = this.rows[0] }
}
exports.Accessor = class Accessor {
  calls = 0
  _n = 0
  get n() { return this._n }
  set n(value) { this._n = value }
  run() { if (late(this)) this.n++ }
}
exports.Borrower = class Borrower {
  calls = 0
  items = []
  run() { if (late(this)) this.calls === 21 ? (this.items = STOCK) : STOCK.push(1) }
}
exports.Lender = class Lender {
  calls = 0
  items = []
  run() { if (++this.calls > 20) this.calls === 21 ? (this.items = lent = []) : lent.push(1) } // it passes itself to no function
}
exports.Template = class Template {
  calls = 0
  cart = null
  _client = new AbortController()
  run() {
    if (late(this)) this.calls === 21 ? (this.cart = { ...EMPTY }) : this.cart.items.push("tea")
    return EMPTY.items.length
  }
}`

func TestNodeJSChecksTheStateOfANewCommitInEveryCall(t *testing.T) {
	t.Parallel()
	env := nodeModule(t, nodeLateMistakes)
	env.Edition, env.Strict = 3, true
	s := startIn(t, launcher(t, Limits{}), env)
	expect[Ready](s)
	actor := &actorSubject{subject: s}
	for class, want := range map[string]string{
		"Twice":    "occurs twice in the state",
		"Accessor": "Accessor.n is not stored",
		"Borrower": "was part of Borrower.items",
		"Lender":   "was part of Lender.items",
		"Template": "OK; 0", // the module's object is unchanged
	} {
		actor.state, actor.tag = nil, ""
		var last *Done
		for call := 1; call <= 22; call++ {
			if last = actor.invoke(class + ".run"); call <= 20 && last.Outcome != messages.Outcome_OK {
				t.Fatalf("%s, call %d: %s", class, call, summary(last))
			}
		}
		if got := summary(last); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", class, got, want)
		}
	}
}
