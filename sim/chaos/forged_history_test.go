//go:build e2e

package chaos

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"testing"

	"github.com/elasticcode/flow/sim/audit"
	"github.com/elasticcode/flow/sim/standin"
)

// checkForgeries shows that the linearizability check can fail. It adds one error at a time to the longest
// of the recorded histories, which must be valid.
func checkForgeries(t *testing.T, histories map[string][]audit.Operation) {
	ops := slices.MaxFunc(slices.Collect(maps.Values(histories)), func(a, b []audit.Operation) int { return cmp.Compare(len(a), len(b)) })
	acknowledged := slices.DeleteFunc(slices.Clone(ops), func(op audit.Operation) bool { return !op.Writes || op.Returned == math.MaxInt64 })
	if len(acknowledged) < 2 {
		t.Fatalf("the longest history has too few acknowledged writes: %+v", ops)
	}
	byVersion := func(a, b audit.Operation) int { return cmp.Compare(a.Result.Version, b.Result.Version) }
	first, last := slices.MinFunc(acknowledged, byVersion), slices.MaxFunc(acknowledged, byVersion)
	with := func(history []audit.Operation, op audit.Operation) []audit.Operation {
		return append(slices.Clone(history), op)
	}
	withoutFirst := slices.DeleteFunc(slices.Clone(ops), func(op audit.Operation) bool { return op == first })
	late := first
	late.Invoked, late.Returned = last.Returned+1, last.Returned+2
	beforeLast := standin.Account{Balance: last.Result.Balance - last.Amount, Version: last.Result.Version - 1}

	for name, forged := range map[string][]audit.Operation{
		"a stale read":                          with(ops, audit.Operation{Invoked: last.Returned + 1, Returned: last.Returned + 2, Result: beforeLast}),
		"a read of a future write":              with(ops, audit.Operation{Invoked: last.Invoked - 2, Returned: last.Invoked - 1, Result: last.Result}),
		"a lost write":                          with(ops, audit.Operation{Invoked: last.Returned + 1, Returned: last.Returned + 2, Writes: true, Amount: last.Amount, Result: last.Result}),
		"a write that no client has sent":       withoutFirst,
		"a write that overtakes an earlier one": with(withoutFirst, late),
	} {
		if audit.Linearizable(forged) {
			t.Errorf("the check accepts a history with %s", name)
		}
	}
	if !audit.Linearizable(with(ops, audit.Operation{Invoked: last.Invoked, Returned: last.Returned, Result: beforeLast})) {
		t.Error("the check rejects a read that returns the old state during a write")
	}
	t.Logf("the check rejects each forgery of a history with %d operations", len(ops))
}
