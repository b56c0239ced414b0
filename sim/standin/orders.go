package standin

import (
	"math/rand/v2"
	"time"

	"github.com/elasticcode/flow/messages"
)

// The sockets of the orders that a bad release damages. The first argument of each call is its order's key.
const (
	Order   = "shop.order"
	Reserve = "bank.reserve"
	Price   = "shop.price" // fails in BadRelease
	Charge  = "bank.charge"
	release = "shop.release" // fails in BadRelease
)

// Paid is the event that an order awaits before its charge.
const Paid = "paid"

// paymentTimeout is longer than any run.
const paymentTimeout = 24 * time.Hour

// BadRelease is the commit whose orders need a repair.
var BadRelease = CanaryCommit(0, true)

// OrderSockets returns the sockets of orders. A run has either these or those of Sockets.
func OrderSockets() []Socket {
	return []Socket{{Name: Order, Function: "saga"}, {Name: Reserve, Function: "sink"}, {Name: Price, Function: "step"},
		{Name: Charge, Function: "sink"}, {Name: release, Function: "step"}}
}

// NewOrder returns the arguments of an order. In BadRelease it stays open without a price, fails, or
// fails after a compensation.
func NewOrder(rng *rand.Rand, key string) *messages.Arguments {
	call := func(do, socket string, values ...any) Step {
		return Step{Do: do, Target: socket, Args: raw(values...), Count: 1}
	}
	steps := []Step{call(doAwait, Reserve, key)}
	switch rng.IntN(3) {
	case 0:
		steps = append(steps, call(doGather, Price, key, ""))
	case 1:
		steps = append(steps, call(doAwait, Price, key, ""))
	default:
		steps = append(steps, call(doGather, Price, key, ""), call(doAwait, release, key, ""))
	}
	return arguments(key, append(steps, Step{Do: doEvent, Target: Paid, Millis: paymentTimeout.Milliseconds()}, call(doAwait, Charge, key)))
}
