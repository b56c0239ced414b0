//go:build e2e

package main

import (
	"context"
	"testing"
)

// TestDemoPassesItsChecks runs `make demo`, which the README and the tutorial recommend.
func TestDemoPassesItsChecks(t *testing.T) {
	t.Chdir("../../..")
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	if err := run(ctx); err != nil {
		t.Fatal(err)
	}
}
