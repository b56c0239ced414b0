// This program has two tasks, an actor and a durable function that each receive the text of an order.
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

func main() {
	flow.Main(
		flow.HandleTask("orders.price", price),
		flow.HandleTask("orders.quote", quote, flow.Per("tenant"), flow.KeyConcurrency(1)),
		flow.HandleMethod("orders.Customer.buy", (*customer).buy),
		flow.HandleDurable("orders.fulfil", fulfil),
	)
}
