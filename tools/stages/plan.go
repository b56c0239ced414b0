package main

import (
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// A suite is a make target that runs several stages.
type suite string

const (
	test     suite = "test"
	check    suite = "check"
	testRoot suite = "test-root"
	long     suite = "long" // includes test and check
)

// A stage is a bash script, which runs in the root of the checkout. It can use $ROOT, $LINT_CACHE,
// and $SHORT, which is "-test.short" or empty.
type stage struct {
	name, about string
	suite       suite    // empty for a stage that only prepares others
	programs    []string // must be installed; "a|b" accepts either
	after       []string // stages that must pass first
	script      string

	// each prints a list of items. The script runs as a separate job for each, with the item in $1.
	// It runs before any stage, so it cannot use what they build.
	each string
	// heavy marks a stage that uses all CPUs. One such job runs at a time, so nothing compiles twice.
	heavy bool
	// key marks a stage that installs an environment, and prints what its content depends on. The
	// script fills the directory $1. See shell.install.
	key string

	// Only CI uses the remaining fields. See budget.

	// fixed marks a stage that CI never defers. That also holds for every stage of the suite test.
	fixed bool
	// files has the git pathspecs of a job's own files, as bash words that can use $1.
	files string
	// usual estimates a job's duration with empty caches, until the machine has measured it.
	usual time.Duration
	// configuration marks a stage that compiles the whole program again, with other flags or sources.
	configuration bool
	// retry marks a stage that depends on outside programs. CI runs its failed jobs once more.
	retry bool
}

func (s stage) selectedBy(name string) bool {
	return name == s.name || name != "" && suite(name) == s.suite || suite(name) == long && (s.suite == test || s.suite == check)
}

// planOf returns the named stages and suites, and the stages that they need, in the table's order.
// In the table, a stage must follow those that it needs.
func planOf(table []stage, names []string) ([]stage, error) {
	for _, name := range names {
		if !slices.ContainsFunc(table, func(s stage) bool { return s.selectedBy(name) }) {
			return nil, fmt.Errorf("there is no target or stage %q; run `make` or `make stages` for a list", name)
		}
	}
	var plan []stage
	var needed []string
	for _, s := range slices.Backward(table) {
		if slices.Contains(needed, s.name) || slices.ContainsFunc(names, s.selectedBy) {
			needed = append(slices.DeleteFunc(needed, func(name string) bool { return name == s.name }), s.after...)
			plan = append(plan, s)
		}
	}
	if len(needed) > 0 {
		return nil, fmt.Errorf("stage %s must be listed before the stages that need it", needed[0])
	}
	slices.Reverse(plan)
	return plan, nil
}

// setupOf returns the stages of a plan that must pass before a stage, directly or not.
func setupOf(plan []stage, s stage) []stage {
	var setup []stage
	needed := slices.Clone(s.after)
	for _, earlier := range slices.Backward(plan) {
		if slices.Contains(needed, earlier.name) {
			needed = append(needed, earlier.after...)
			setup = append(setup, earlier)
		}
	}
	slices.Reverse(setup)
	return setup
}

// omitted returns the stages that a run of a suite leaves to other suites.
func omitted(table, plan []stage, names []string) []stage {
	if !slices.ContainsFunc(table, func(s stage) bool { return slices.Contains(names, string(s.suite)) }) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(table), func(s stage) bool {
		return slices.ContainsFunc(plan, func(planned stage) bool { return planned.name == s.name })
	})
}

// checkPrograms returns an error that names every missing program.
func checkPrograms(plan []stage) error {
	installed := func(name string) bool { _, err := exec.LookPath(name); return err == nil }
	var missing string
	for _, s := range plan {
		for _, program := range s.programs {
			if names := strings.Split(program, "|"); !slices.ContainsFunc(names, installed) {
				missing += fmt.Sprintf("\n  %s, for the stage %s", strings.Join(names, " or "), s.name)
			}
		}
	}
	if missing != "" {
		return errors.New("these programs are not installed (see docs/internals/testing.md):" + missing)
	}
	return nil
}
