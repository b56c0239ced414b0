package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
)

type Order struct {
	ID       string  `json:"id"`
	Customer string  `json:"customer"`
	Total    float64 `json:"total"`
	Note     string  `json:"note"`
}

const (
	Price    = flow.Socket[Order, string]("go.price")
	Export   = flow.Socket[[]Order, flow.None]("go.export")
	Inspect  = flow.Socket[flow.File, flow.File]("go.inspect")
	Stamp    = flow.Socket[flow.Bytes, flow.Bytes]("go.stamp")
	Put      = flow.Method[Order, string]("go.Account.put")
	Get      = flow.Method[flow.None, string]("go.Account.get")
	Add      = flow.Method[[]Order, int]("go.Ledger.add")
	Scan     = flow.Method[flow.None, []Order]("go.Ledger.scan")
	approved = flow.Event[string]("approved")
	entries  = flow.StoredMap[string, Order]("entries")
)

func price(_ context.Context, o Order) (string, error) { return o.ID, nil }

func priceAll(_ context.Context, orders []Order) (results []flow.Result[string], _ error) {
	for _, o := range orders {
		results = append(results, flow.Result[string]{Value: o.ID})
	}
	return results, nil
}

func report(ctx context.Context, o Order) (string, error) {
	for range 20 {
		slog.WarnContext(ctx, "checked "+o.Note)
	}
	return o.ID, nil
}

// fragile fails unless its call is a redrive, which keeps the tracking ID of the original.
func fragile(ctx context.Context, o Order) (string, error) {
	if call := flow.ThisCall(ctx); call.Tracking == string(call.CallID) {
		return "", errors.New("the bank is down")
	}
	return o.ID, nil
}

func export(ctx context.Context, orders []Order) (flow.None, error) {
	for _, o := range orders {
		if err := flow.ThisCall(ctx).Emit(o); err != nil {
			return flow.None{}, err
		}
	}
	return flow.None{}, nil
}

func inspect(ctx context.Context, f flow.File) (flow.File, error) {
	r, err := f.Open(ctx)
	if err != nil {
		return f, err
	}
	defer r.Close()
	_, err = io.Copy(io.Discard, r)
	return f, err
}

func stamp(_ context.Context, data flow.Bytes) (flow.Bytes, error) { return append(data, '!'), nil }

func fanOut(d *flow.Durable, orders []Order) ([]string, error) {
	var children []flow.Future[string]
	for _, o := range orders {
		children = append(children, Price.Submit(d, o))
	}
	return flow.Results(d, children)
}

type Account Order

func (a *Account) put(_ *flow.Tx, o Order) (string, error) { *a = Account(o); return o.ID, nil }

func (a *Account) get(*flow.Tx, flow.None) (string, error) { return a.ID, nil }

type Ledger struct{}

func (*Ledger) add(tx *flow.Tx, orders []Order) (added int, _ error) {
	for _, o := range orders {
		if _, exists, err := entries.Get(tx, o.ID); err != nil {
			return 0, err
		} else if !exists {
			entries.Set(tx, o.ID, o)
			added++
		}
	}
	return added, nil
}

func (*Ledger) scan(tx *flow.Tx, _ flow.None) (orders []Order, _ error) {
	for entry, err := range entries.Range(tx, flow.Range[string]{}) {
		if err != nil {
			return nil, err
		}
		orders = append(orders, entry.Value)
	}
	return orders, nil
}

func handlers() []flow.Handler {
	all := []flow.Handler{
		flow.HandleTask(Price, price),
		flow.HandleBatch("go.price_all", 32, priceAll),
		flow.HandleTask("go.report", report),
		flow.HandleTask("go.fragile", fragile),
		flow.HandleTask("go.tick", func(_ context.Context, tick string) (string, error) { return tick, nil }),
		flow.HandleTask("go.echo", func(_ context.Context, orders []Order) ([]Order, error) { return orders, nil }),
		flow.HandleTask(Export, export),
		flow.HandleTask(Inspect, inspect),
		flow.HandleTask(Stamp, stamp),
		flow.HandleDurable("go.fan_out", fanOut),
		flow.HandleDurable("go.review", func(d *flow.Durable, _ Order) (string, error) { return approved.Wait(d, time.Hour) }),
		flow.HandleMethod(Put, (*Account).put, flow.Index("customer")),
		flow.HandleMethod(Get, (*Account).get, flow.ReadOnly()),
		flow.HandleMethod(Add, (*Ledger).add),
		flow.HandleMethod(Scan, (*Ledger).scan, flow.ReadOnly()),
	}
	// The topic "subscribers.N" has N subscribers.
	for _, n := range []int{2, 10, 100} {
		topic := flow.Topic[Order](fmt.Sprint("subscribers.", n))
		for i := range n {
			all = append(all, flow.HandleTask(flow.Socket[Order, string](fmt.Sprintf("go.subscriber_%d_%d", n, i)), price, flow.Subscribe(topic)))
		}
	}
	return all
}
