// The functions of test_tenants.py. Each returns the tenant that its hook has selected.
package main

import (
	"context"
	"errors"

	"github.com/elasticcode/flow/sdk/go/flow"
)

const (
	saga  = flow.Socket[int, []any]("go.saga")
	stock = flow.Method[flow.None, any]("go.Stock.read")
)

type tenantKey struct{}

func main() {
	flow.Main(
		flow.ForAll(flow.Concurrency(10), flow.Around(selectTenant)),
		flow.HandleTask("go.relay", relay),
		flow.HandleDurable(saga, runSaga),
		flow.HandleMethod(stock, func(_ *struct{}, tx *flow.Tx, none flow.None) (any, error) { return read(tx, none) }),
	)
}

func selectTenant(ctx context.Context, _ flow.Invocation, next func(context.Context) error) error {
	return next(context.WithValue(ctx, tenantKey{}, flow.ThisCall(ctx).Tag("tenant")))
}

func read(ctx context.Context, _ flow.None) (any, error) { return ctx.Value(tenantKey{}), nil }

func relay(ctx context.Context, order int) ([]any, error) {
	seen, err := saga.Run(ctx, flow.ThisCall(ctx).Client(), order)
	return append(seen, ctx.Value(tenantKey{})), err
}

func runSaga(d *flow.Durable, _ int) ([]any, error) {
	inStep, stepErr := flow.Step(d, "read", read, flow.None{}).Wait(d)
	inMethod, methodErr := stock.Submit(d, "tea", flow.None{}).Wait(d)
	return []any{inStep, inMethod}, errors.Join(stepErr, methodErr)
}
