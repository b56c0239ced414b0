package main

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestSummaryOfInterleavedGoTests(t *testing.T) {
	s := summarize(`=== RUN   TestB
--- PASS: TestB (9.00s)
PASS
ok  	example/one	(cached)
=== RUN   TestA
    a_test.go:1: needs root
=== CONT  TestB
    b_test.go:2: got 1, want 2
=== NAME  TestC
    c_test.go:3: SKIPPED: the last section
--- SKIP: TestA (0.00s)
--- FAIL: TestB (1.00s)
--- PASS: TestC (2.00s)
=== RUN   TestD
panic: oops
FAIL	example/two	3.0s`)
	if want := []skip{{"TestA", "needs root"}, {"TestC", "the last section"}}; !slices.Equal(s.skips, want) {
		t.Errorf("got the skips %q, want %q", s.skips, want)
	}
	if want := []timing{{"TestB", time.Second}, {"TestC", 2 * time.Second}}; !slices.Equal(s.timings, want) {
		t.Errorf("got the times %v, want %v", s.timings, want)
	}
	if want := "    b_test.go:2: got 1, want 2\n--- FAIL: TestB (1.00s)\npanic: oops\nFAIL\texample/two\t3.0s\n"; s.failures != want {
		t.Errorf("got the failures %q, want %q", s.failures, want)
	}
}

func TestReportListsTheSkipsOfEveryRunner(t *testing.T) {
	for line, test := range map[string]string{
		`test_a (module.Case.test_a) ... skipped 'SKIPPED: no npm'`: "test_a",
		`A docstring. ... skipped "no npm"`:                         "stage",
		`skipped 'no npm'`:                                          "stage",
		`SKIPPED [2] test_b.py:7: no npm`:                           "test_b.py:7",
		`  ﹣ many calls (0.5ms) # no npm`:                           "many calls",
	} {
		var out strings.Builder
		printSkips(&out, []result{{job: job{stage: stage{name: "stage"}}, summary: summarize(line)}}, []stage{{name: "lint", suite: check}})
		if want := "\nSkipped:\n  stage: no npm\n      " + test + "\n  the stages of `make check`\n      lint\n"; out.String() != want {
			t.Errorf("%s: got %q, want %q", line, &out, want)
		}
	}
}
