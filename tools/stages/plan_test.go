package main

import (
	"slices"
	"strings"
	"testing"
)

func TestPlanHasTheNamedStagesAndWhatTheyNeed(t *testing.T) {
	table := []stage{
		{name: "a"}, {name: "b", after: []string{"a"}}, {name: "c", suite: test},
		{name: "d", suite: check, after: []string{"b"}}, {name: "e", suite: testRoot}, {name: "early", after: []string{"late"}}, {name: "late"},
	}
	for name, want := range map[string]string{"test": "c", "d": "abd", "long": "abcd", "misspelt": "", "early": ""} {
		plan, err := planOf(table, []string{name})
		got := ""
		for _, s := range plan {
			got += s.name
		}
		if got != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %q and %v, want %q", name, got, err, want)
		}
	}
}

func TestEveryStageBelongsToASuite(t *testing.T) {
	table := slices.Concat(setup, stages)
	if plan, err := planOf(table, []string{"long", "test-root"}); len(plan) != len(table) {
		t.Errorf("the suites run %d of %d stages: %v", len(plan), len(table), err)
	}
}

func TestMakeTestNeedsNoProgramOrEnvironment(t *testing.T) {
	plan, err := planOf(slices.Concat(setup, stages), []string{"test"})
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range plan {
		if len(s.programs) > 0 || s.key != "" {
			t.Errorf("make test runs %s", s.name)
		}
	}
}

func TestAllMissingProgramsAreNamed(t *testing.T) {
	err := checkPrograms([]stage{{name: "a", programs: []string{"absent-1", "absent-2|bash"}}, {name: "b", programs: []string{"absent-3"}}})
	if err == nil || !strings.HasSuffix(err.Error(), ":\n  absent-1, for the stage a\n  absent-3, for the stage b") {
		t.Errorf("got %v", err)
	}
}
