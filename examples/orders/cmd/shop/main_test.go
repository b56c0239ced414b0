package main

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"example.com/orders"
	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/flowtest"
)

func TestAnExpiredCardIsDeclined(t *testing.T) {
	if _, err := (bank{t.TempDir()}).charge(t.Context(), orders.Order{Card: "expired"}); !errors.Is(err, orders.ErrDeclined) {
		t.Errorf("got %v, want ErrDeclined", err)
	}
}

func TestAnOrderIsChargedOrReleased(t *testing.T) {
	var charges atomic.Int32
	n := flowtest.Start(t, handlers(func(_ context.Context, o orders.Order) (string, error) {
		if o.Card == "expired" {
			return "", orders.ErrDeclined
		}
		charges.Add(1)
		return "receipt", nil
	})...)
	ctx := t.Context()
	approve := func(call *flow.Call[string]) error { return orders.Approved.Answer(ctx, n.Client, call.ID(), "ada") }
	for _, test := range []struct {
		sku, card string
		act       func(*flow.Call[string]) error
		want      error
		held      int
	}{
		{"approved", "visa", approve, nil, 2},
		{"declined", "expired", approve, orders.ErrDeclined, 0},
		{"cancelled", "visa", func(call *flow.Call[string]) error { return call.Cancel(ctx, "") }, flow.ErrCancelled, 0},
		{"forgotten", "visa", func(*flow.Call[string]) error { return nil }, flow.ErrTimeLimit, 0},
	} {
		call, err := orders.Fulfil.Enqueue(ctx, n.Client, orders.Order{SKU: test.sku, Count: 2, Card: test.card})
		if err != nil {
			t.Fatal(err)
		}
		n.Advance(71 * time.Hour)
		if err := test.act(call); err != nil {
			t.Fatal(err)
		}
		n.Advance(2 * time.Hour)
		if _, err := call.Result(ctx); !errors.Is(err, test.want) {
			t.Errorf("%s: got %v, want %v", test.sku, err, test.want)
		}
		if held, err := orders.Held.Run(ctx, n.Client, test.sku, flow.None{}); err != nil || held != test.held {
			t.Errorf("%s: %d units are held, want %d: %v", test.sku, held, test.held, err)
		}
	}
	if charges.Load() != 1 {
		t.Errorf("%d orders were charged, want 1", charges.Load())
	}
}
