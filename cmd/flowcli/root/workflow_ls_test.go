package root

import (
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/messages"
)

func TestWorkflowListsAreNotCutSilently(t *testing.T) {
	const all = calls.ScanPageRows + 5 // more than one request returns
	f := ordersIn(slices.Repeat([]string{"running"}, all)...)
	for _, call := range f.calls {
		call.Awaits = []*messages.Awaited{{Event: "approved"}}
	}
	s := newShell(t, f)
	for _, test := range []struct {
		flags string
		rows  int
		more  bool
	}{
		{"--waiting", all, false},
		{"--waiting order", all, false},
		{"--waiting -o jsonl", all, false},
		{"--waiting -o json", all, false},
		{"--waiting --csv", all, false},
		{"--waiting -i", all, false},
		{"--waiting --rows 20", 20, true},
		{"--waiting --page 2 -o jsonl", 10, true},
		{"--waiting --page 2 --rows 1000", 5, false},
		{"--waiting --page 3 --rows 1000", 0, false},
		{"-o jsonl", all, false},
		{"order --csv", all, false},
		{"other --csv", 0, false},
		{"-i", all, false},
		{"-o json", 10, true},
		{"--rows 3 -o jsonl", 3, true},
	} {
		r := s.run(strings.Fields("workflow ls " + test.flags)...)
		rows, printed := 0, map[string]bool{}
		for word := range strings.FieldsFuncSeq(r.out, func(c rune) bool { return strings.ContainsRune(" \n\",|", c) }) {
			printed[word] = true
		}
		for _, call := range f.calls {
			if printed[call.Id] {
				rows++
			}
		}
		if more := strings.Contains(r.err, "more rows are available"); r.code != 0 || rows != test.rows || more != test.more {
			t.Errorf("%s: got exit code %d, %d rows and %q; want %d rows, more: %t", test.flags, r.code, rows, r.err, test.rows, test.more)
		}
		if strings.Contains(test.flags, "--csv") && strings.Count(r.out, "\n") != test.rows+1 {
			t.Errorf("%s: got %d lines, want one header and %d rows", test.flags, strings.Count(r.out, "\n"), test.rows)
		}
	}
}
