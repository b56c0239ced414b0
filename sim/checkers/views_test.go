package checkers

import (
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/sim/standin"
)

func TestEachWrongLiveReadBreaksItsPromise(t *testing.T) {
	const one, two = `shown 1 shop a {"version":1};`, `shown 1 shop a {"version":2};`
	const read, private = `viewed 7 id shop.Account.read a false {"version":2};`, "shown 1 shop " + standin.PrivateAccount
	for notes, want := range map[string][]string{
		one + read + "settling 1 shop a;" + two + "settled 1 shop a":       nil,
		one + "settling 1 shop a;" + read + "settled 1 shop a":             nil,
		one + read + "unshown 1 shop a;settling 1 shop a;settled 1 shop a": nil,
		one + read + "settling 1 shop a;settled 1 shop a":                  {promiseConverges},
		two + `shown 2 shop a {"version":1}`:                               nil,
		two + "unshown 1 shop a;" + one:                                    {promiseForward},
		private + ` {"tenant":"1"}`:                                        nil,
		private + ` {"tenant":"2"}`:                                        {promisePrivate},
	} {
		lines := strings.Split(notes, ";")
		h := make(History, len(lines))
		for i, line := range lines {
			h[i].Line = line
		}
		var got []string
		for _, v := range checkViews(h) {
			got = append(got, v.Promise)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", notes, got, want)
		}
	}
}
