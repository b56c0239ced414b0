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

func TestEveryStageThatCICanDeferHasItsOwnFiles(t *testing.T) {
	for _, s := range stages {
		if deferrable := s.suite == testRoot || s.suite == check && !s.fixed; deferrable && s.files == "" {
			t.Errorf("stage %s has no files", s.name)
		}
	}
}

func TestOnlyStagesWithBrowsersOrBrokersAreRepeated(t *testing.T) {
	for _, s := range slices.Concat(setup, stages) {
		outside := slices.Contains(s.after, "browser") || s.name == "brokers" || s.name == "celery-redis"
		if s.retry && !outside {
			t.Errorf("a second run of %s could hide a bug in Flow", s.name)
		}
	}
}

func TestNoStageRunsAtALowPriority(t *testing.T) {
	for _, s := range slices.Concat(setup, stages) {
		if s.heavy && strings.Contains(s.script, "nice ") {
			t.Errorf("%s would delay every other heavy stage", s.name)
		}
	}
}
