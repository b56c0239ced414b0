package wake_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/internal/conc/wake"
)

func TestSeveralChangesLeaveOneToken(t *testing.T) {
	c := make(chan struct{}, 1)
	wake.Up(c)
	wake.Up(c)
	if len(c) != 1 {
		t.Errorf("%d tokens", len(c))
	}
}

func TestWaitEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if !wake.After(ctx, time.Millisecond) || wake.Closed(ctx.Done()) {
			t.Error("it ended before its time")
		}
		if wake.After(ctx, time.Minute) || !wake.Closed(ctx.Done()) {
			t.Error("it went on behind its end")
		}
	})
}
