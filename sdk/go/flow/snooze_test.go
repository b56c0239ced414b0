package flow_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/flowtest"
)

func TestAWaitReportsAStallUntilItsDeadline(t *testing.T) {
	t.Parallel()
	const ask, llm = flow.Socket[int, none]("t.ask"), flow.Limit("llm")
	n, ctx := flowtest.Start(t, flow.HandleLimit(llm, flow.Concurrency(1)),
		flow.HandleTask(ask, func(ctx context.Context, snoozes int) (none, error) {
			if flow.ThisCall(ctx).Snoozes < snoozes {
				return none{}, fmt.Errorf("status 429: %w", flow.Snooze(time.Hour, flow.PauseLimit()))
			}
			return none{}, errors.New("down")
		}, flow.SharedLimit(llm), flow.Retries(0), flow.AfterRetries("stall"), flow.Deadline(3*time.Hour))), t.Context()
	snoozed := must(ask.Enqueue(ctx, n.Client, 2))
	n.Advance(0)
	paused := must(ask.Enqueue(ctx, n.Client, 0, flow.Deadline(time.Minute)))
	n.Advance(90 * time.Minute)
	is(t, errorOf(paused.Result(ctx)), flow.ErrExpired)
	n.Advance(time.Hour)
	contains(t, fmt.Sprint(errorOf(snoozed.Result(ctx))), "t.ask has stalled", "down")
	n.Advance(time.Hour)
	is(t, errorOf(snoozed.Result(ctx)), flow.ErrDeadline)
	contains(t, fmt.Sprint(errorOf(ask.Run(ctx, n.Client, 0))), "t.ask has stalled")

	const tooLong = 3651 * 24 * time.Hour
	for _, o := range []flow.Option{flow.Deadline(-1), flow.Deadline(tooLong), flow.AfterRetries(""), flow.SharedLimit(llm), flow.PauseKey()} {
		is(t, errorOf(ask.Enqueue(ctx, n.Client, 0, o)), flow.ErrInvalid)
	}
	for _, err := range []error{flow.Snooze(-1), flow.Snooze(tooLong), flow.Snooze(1, flow.Retries(1))} {
		is(t, err, flow.ErrBadResult)
	}
}
