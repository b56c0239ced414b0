package main

import (
	"errors"
	"testing"
)

func TestEveryExceptionHasAnAllowedReason(t *testing.T) {
	if _, err := exceptionsOf(exceptionsFile, ""); err != nil {
		t.Error(err)
	}
	if _, err := exceptionsOf("new/python/test_a.py | test_b | flaky: it often fails", ""); err == nil {
		t.Error("an unknown kind of reason was accepted")
	}
}

func TestJobPassesOnlyIfExactlyItsExceptionsFail(t *testing.T) {
	const file = "new/python | test_a | wording: x\nnew/go | TestA | wording: x\nnew/pytest | a.py::test_a | wording: x\nnew/typescript | sends a call | wording: x\n" +
		"new/class | setUpClass (m.C) | older node: x"
	exit := errors.New("exit status 1")
	for _, c := range []struct {
		job, output string
		failure     error
		passes      bool
	}{
		{"old/python", "OK", nil, true},
		{"old/python", "Segmentation fault", exit, false},
		{"old/python", "FAIL: test_a (m.C)\nFAILED (failures=1)", exit, false},
		{"new/python", "FAIL: test_a (m.C)\nFAILED (failures=1)", exit, true},
		{"new/python", "FAIL: test_a (m.C)\nERROR: test_b (m.C)\nFAILED (failures=1, errors=1)", exit, false},
		{"new/python", "OK", nil, false},
		{"new/class", "ERROR: setUpClass (m.C)\nFAILED (errors=1)", exit, true},
		{"new/class", "ERROR: setUpClass (m.C)\nERROR: setUpClass (m.D)\nFAILED (errors=2)", exit, false},
		{"new/go", "--- FAIL: TestA (1s)\nFAIL\n", exit, true},
		{"new/go", "--- FAIL: TestA (1s)\npanic: oops\n", exit, false},
		{"new/pytest", "FAILED a.py::test_a - oops\n1 failed, 2 passed in 1.0s", exit, true},
		{"new/typescript", "not ok 3 - sends a call\n# fail 1", exit, true},
		{"new/typescript", "  ✖ sends a call (1.5ms)\n✖ failing tests:\nFAIL\n", exit, true},
	} {
		expected, err := exceptionsOf(file, c.job)
		if err != nil {
			t.Fatal(err)
		}
		if err := verdict(c.output, c.failure, expected); (err == nil) != c.passes {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
