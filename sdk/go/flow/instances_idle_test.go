//go:build go1.25

package flow

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestIdleInstancesAreLimitedInNumberAndTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var counts shelves
		h := newMethodHost(t, counts.handlers()...)
		expect := func(when string, opened, closed int32) {
			t.Helper()
			if synctest.Wait(); counts.opened.Load() != opened || counts.closed.Load() != closed {
				t.Fatalf("%s: %d activations and %d deactivations, want %d and %d", when, counts.opened.Load(), counts.closed.Load(), opened, closed)
			}
		}
		cache := h.runner.app["t.Shelf.read"].instances
		cache.limit = 2
		for _, id := range strings.Fields("a b a c a") {
			h.run("t.Shelf.write", id, order{})
		}
		expect("with three actors", 3, 1)
		time.Sleep(instanceLifetime - time.Second)
		h.run("t.Shelf.read", "a", order{Action: "nothing"})
		expect("just before the timeout", 3, 1)
		time.Sleep(time.Second)
		expect("after the timeout of c", 3, 2)
		time.Sleep(instanceLifetime)
		expect("after the timeout of a", 3, 3)

		cache.limit = maxInstances
		for i := range maxActorInstances + 1 {
			h.states["a"] = aheadState{tag: fmt.Sprint("elsewhere", i), state: raw("{}")}
			h.run("t.Shelf.read", "a", order{Action: "nothing"})
		}
		expect("after readers of many states", 4+maxActorInstances, 4)
		h.run("t.Shelf.write", "a", order{})
		expect("after a writer", 4+maxActorInstances, 3+maxActorInstances)
		cache.join()()
		expect("after another runner has stopped", 4+maxActorInstances, 3+maxActorInstances)
	})
}
