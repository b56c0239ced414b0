//go:build e2e

package chaos

import (
	"context"
	"fmt"
	"testing"
	"time"
)

// promptly repeats a command until one run takes at most limit, and returns that run's output. A
// busy machine delays some runs, but a wait in the product would delay all of them.
func promptly(t *testing.T, limit time.Duration, command func() Output) (out Output) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), soon)
	defer cancel()
	var took time.Duration
	if err := Until(ctx, fmt.Sprint("a run within ", limit), func() bool {
		began := time.Now()
		out = command()
		took = time.Since(began)
		return took <= limit
	}); err != nil {
		t.Errorf("%v; the last took %v: %+v", err, took, out)
	}
	return out
}

// awaitCalls waits until n more calls of a ledger have completed.
func awaitCalls(t *testing.T, ledger *Ledger, n int) {
	t.Helper()
	before := ledger.Len()
	eventually(t, fmt.Sprint(n, " more calls to complete"), func() bool { return ledger.Len() >= before+n })
}
