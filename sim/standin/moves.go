package standin

import (
	"math/rand/v2"
	"slices"

	"github.com/elasticcode/flow/messages"
)

// Accounts returns the IDs of the accounts that methods are called on. A change of shards moves some of them.
func Accounts() []string {
	return []string{keys[0], keys[1], Notifying, WithMap, "c", "d", "e", "f"}
}

// Transfers returns the calls of one account that transfers amounts to an account of a processor. Their deposits
// must run in this order.
func Transfers(rng *rand.Rand, from, to string, count int) Action {
	g := &generator{rng: rng}
	a, sender, receiver := Action{Verb: Submit, Target: from + "." + Transfer}, pick(g, Accounts()...), pick(g, Accounts()...)
	for range count {
		a.Calls = append(a.Calls, arguments(sender, 1+rng.IntN(99), to+"."+Deposit, receiver))
	}
	return a
}

// Holding returns a call that keeps an account of a processor busy while it sleeps.
func Holding(rng *rand.Rand, processor string) Action {
	g := &generator{rng: rng}
	silent := slices.DeleteFunc(Accounts(), func(id string) bool { return id == Notifying || id == WithMap }) // Hold writes no notification
	call := arguments(pick(g, silent...), []Step{{Do: doSleep, Millis: 100 + g.millis(200)}})
	return Action{Verb: Submit, Target: processor + "." + Hold, Calls: []*messages.Arguments{call}}
}

// MovingKey returns two series of calls for one key of a socket, which a move should separate. Half of the time, the
// socket runs two calls of a key, so that the key leaves the first series behind.
func MovingKey(rng *rand.Rand) (before, after Action) {
	g := &generator{rng: rng}
	socket, key := "bank.double", pick(g, Accounts()...)
	if g.oneIn(2) {
		socket = pick(g, "shop.single", "bank.paced", "shop.joined", "shop.replaced", "bank.debounced", "bank.cached")
	}
	series := func() Action {
		return Action{Verb: Submit, Target: socket, Calls: []*messages.Arguments{arguments(key, "x"), arguments(key, "y")}}
	}
	return series(), series()
}
