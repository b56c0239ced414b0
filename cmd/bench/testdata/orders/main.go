// This program has two tasks, an actor and two durable functions that each receive the text of an order.
package main

import (
	"context"

	"github.com/elasticcode/flow/sdk/go/flow"
)

func price(_ context.Context, order string) (int, error) { return len(order), nil }

type request struct {
	Tenant string `json:"tenant"`
	Order  string `json:"order"`
}

func quote(ctx context.Context, r request) (int, error) { return price(ctx, r.Order) }

type customer struct{ Last string }

func (c *customer) buy(_ *flow.Tx, order string) (int, error) {
	c.Last = order
	return len(order), nil
}

func fulfil(d *flow.Durable, order string) (size int, err error) {
	for _, step := range []string{"reserve", "charge", "ship"} {
		size, err = flow.Step(d, step, func(ctx context.Context, _ int) (int, error) { return price(ctx, order) }, size).Wait(d)
		if err != nil {
			return 0, err
		}
	}
	return size, nil
}

const bank = flow.Limit("bank")

// checkout has five steps, of which one needs a place in a limit that is never full.
func checkout(d *flow.Durable, order string) (size int, err error) {
	for _, step := range []string{"check", "reserve", "charge", "pack", "ship"} {
		var options []flow.Option
		if step == "charge" {
			options = append(options, flow.SharedLimit(bank))
		}
		size, err = flow.Step(d, step, func(ctx context.Context, _ int) (int, error) { return price(ctx, order) }, size, options...).Wait(d)
		if err != nil {
			return 0, err
		}
	}
	return size, nil
}

func main() {
	flow.Main(
		flow.HandleLimit(bank, flow.Concurrency(1000)),
		flow.HandleDurable("orders.checkout", checkout),
		flow.HandleTask("orders.price", price),
		flow.HandleTask("orders.quote", quote, flow.Per("tenant"), flow.KeyConcurrency(1)),
		flow.HandleMethod("orders.Customer.buy", (*customer).buy),
		flow.HandleDurable("orders.fulfil", fulfil),
	)
}
