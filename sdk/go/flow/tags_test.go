package flow_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/flowtest"
)

// sdk/conformance tests the rules that all languages share.
func TestRunTagsFollowTheContext(t *testing.T) {
	const send = flow.Socket[none, none]("t.send")
	row := func(ctx context.Context, options ...flow.Option) (written any, err error) {
		_, err = send.EnqueueTx(ctx, func(_ context.Context, _ string, args ...any) error { written = args[4]; return nil }, none{}, options...)
		return written, err
	}
	outer := flow.WithRunTag(flow.WithRunTag(t.Context(), "b", "1"), "a", "")
	equal(t, must(row(flow.WithRunTag(outer, "b", "2"), flow.NoRunTag("a"), flow.Tag("c", "3"))), `{"tags":["c=3"],"runTags":["b=2"]}`)
	equal(t, must(row(flow.WithoutRunTag(outer, "b"), flow.RunTag("a", "2"))), `{"runTags":["a=2"]}`)
	equal(t, must(row(outer)), `{"runTags":["a=","b=1"]}`)
	equal(t, must(row(t.Context())), `{}`)
	for key, value := range map[string]string{"": "", "a=": "", "flow.a": "", "a": "\n", "b": "\xff", "c": strings.Repeat("x", 127)} {
		is(t, errorOf(row(flow.WithRunTag(outer, key, value))), flow.ErrInvalid)
		is(t, flow.ThisCall(outer).SetTag(key, value), flow.ErrInvalid)
	}
	for i := range 6 {
		outer = flow.WithRunTag(outer, fmt.Sprint(i), strings.Repeat("x", 126))
	}
	is(t, errorOf(row(outer, flow.RunTag("c", ""))), flow.ErrInvalid, "too many run tags: 9")
	is(t, errorOf(row(outer, flow.RunTag("c", ""), flow.NoRunTag("a"))), nil)
}

func TestACallHasTheTraceOfItsClientAndTheRunTagsOfMiddleware(t *testing.T) {
	t.Parallel()
	const (
		child  = flow.Socket[none, none]("t.child")
		submit = flow.Method[none, none]("t.A.submit")
		trace  = "00-0123456789abcdef0123456789abcdef-"
	)
	seen := make(chan flow.Attempt, 1)
	n := flowtest.Start(t,
		flow.HandleTask(child, func(ctx context.Context, _ none) (none, error) { seen <- flow.ThisCall(ctx); return none{}, nil }),
		flow.HandleMethod(submit, func(_ *struct{}, tx *flow.Tx, _ none) (none, error) {
			child.Submit(tx, none{})
			return none{}, tx.SetTag("own", "1")
		}, flow.Around(func(ctx context.Context, _ flow.Invocation, next func(context.Context) error) error {
			return next(flow.WithRunTag(ctx, "payer", flow.ThisCall(ctx).Tag("tenant")))
		})))
	client := must(flow.NewClient(flow.Config{Addresses: []string{n.Address}, Trace: func(context.Context) string { return trace + "0123456789abcdef-01" }}))
	must(submit.Run(t.Context(), client, "a", none{}, flow.RunTag("tenant", "acme")))
	got := <-seen
	equal(t, got.Tags(), map[string]string{"tenant": "acme", "payer": "acme"})
	contains(t, got.Traceparent, trace)
	n.Advance(0)
	contains(t, fmt.Sprint(got.SetTag("late", "1")), "already ended")
}
