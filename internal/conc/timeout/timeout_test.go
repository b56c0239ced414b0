package timeout

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"testing"
	"time"
)

func TestExplainStatesTheLimitOnlyAfterATimeout(t *testing.T) {
	expired, cancel := After(t.Context(), time.Nanosecond)
	defer cancel()
	<-expired.Done()
	running, cancel := After(t.Context(), time.Hour)
	defer cancel()
	cancelled, cancel := After(t.Context(), time.Hour)
	cancel()
	killed, failed := exec.Command("sh", "-c", "kill -9 $$").Run(), exec.Command("sh", "-c", "exit 3").Run()
	for _, test := range []struct {
		ctx  context.Context
		err  error
		want string
	}{
		{expired, killed, "timed out after 1ns"},
		{expired, context.DeadlineExceeded, "timed out after 1ns"},
		{expired, fmt.Errorf("read: %w", io.EOF), "timed out after 1ns: read: EOF"},
		{expired, fmt.Errorf("read: %w", context.Cause(expired)), "read: timed out after 1ns"},
		{expired, nil, "<nil>"},
		{running, killed, "signal: killed"},
		{cancelled, killed, "context canceled"},
		{cancelled, failed, "exit status 3"},
	} {
		err := Explain(test.ctx, test.err)
		if fmt.Sprint(err) != test.want || err != nil && errors.Is(err, context.DeadlineExceeded) != (test.ctx == expired) {
			t.Errorf("%v: got %v, want %s", test.err, err, test.want)
		}
	}
}
