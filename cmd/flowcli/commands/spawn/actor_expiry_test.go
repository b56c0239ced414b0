package spawn

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestOnlyAnAddedOrShorterExpiryIsReported(t *testing.T) {
	method := func(function string, expire int64) *messages.Object {
		return &messages.Object{Name: "app." + function, Spec: &messages.Object_Socket{Socket: &messages.Socket{Kind: messages.FunctionKind_FUNCTION_METHOD, Function: function, Expire: expire}}}
	}
	for change, want := range map[[2]int64]bool{{0, 5}: true, {9, 5}: true, {5, 5}: false, {5, 9}: false, {5, 0}: false, {0, 0}: false} {
		before := expiriesOf("app", []*messages.Object{method("Cart.add", change[0])})
		if got := before.shortens("app", method("Cart.add", change[1])); got != want {
			t.Errorf("from %d to %d: got %v", change[0], change[1], got)
		}
		if before.shortens("app", method("Cart.clear", change[1])) || before.shortens("app", method("New.add", change[1])) {
			t.Errorf("from %d to %d: a second method or a new class was reported", change[0], change[1])
		}
	}
}
