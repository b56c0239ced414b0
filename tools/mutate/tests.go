package main

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
)

// A test is one top-level test of a compiled package.
type test struct {
	binary, dir, name string
	duration          time.Duration // without a mutant
	reached           []int
}

// compileTests builds the tests of the packages with the overlay, and returns those that match -run.
func compileTests(dir, overlay string, packages []string) ([]*test, error) {
	var tests []*test
	for i, p := range packages {
		binary := filepath.Join(dir, fmt.Sprintf("%d.test", i))
		compile := exec.Command("go", "test", "-c", "-vet=off", "-ldflags=-s -w", "-overlay", overlay, "-o", binary, "./"+p)
		compile.Dir = *root
		if out, err := compile.CombinedOutput(); err != nil {
			return nil, fmt.Errorf("compile the tests of %s: %w\n%s", p, err, out)
		}
		list := exec.Command(binary, "-test.list", *run)
		list.Dir = filepath.Join(*root, p)
		names, err := list.Output()
		if err != nil {
			return nil, fmt.Errorf("list the tests of %s: %w", p, err)
		}
		for name := range strings.FieldsSeq(string(names)) {
			tests = append(tests, &test{binary: binary, dir: list.Dir, name: name})
		}
	}
	return tests, nil
}

// execute runs the test in its own network namespace.
func (t *test) execute(timeout time.Duration, variable string) ([]byte, error) {
	namespaces := "-rn"
	if os.Geteuid() == 0 {
		namespaces = "-n"
	}
	c := exec.Command("unshare", namespaces, "sh", "-c", `ip link set lo up && exec "$@"`, "sh",
		t.binary, "-test.short", "-test.failfast", "-test.timeout", timeout.String(), "-test.run", "^"+t.name+"$")
	c.Dir, c.Env = t.dir, append(os.Environ(), variable)
	c.WaitDelay = time.Second // a child of a test that timed out can keep the output open
	return c.CombinedOutput()
}

// testsByMutant runs each test without a mutant, and returns the tests that reach each mutant,
// fastest first. A test that fails is reported and left out.
func testsByMutant(dir string, tests []*test) (map[int][]*test, error) {
	var group errgroup.Group
	group.SetLimit(*parallel)
	for _, t := range tests {
		group.Go(func() error {
			folder, err := os.MkdirTemp(dir, "reached")
			if err != nil {
				return err
			}
			start := time.Now()
			if out, err := t.execute(5*time.Minute, "MUTANT_REACHED="+folder); err != nil {
				fmt.Fprintf(os.Stderr, "%s fails without a mutant and is left out: %v\n%.2000s\n", t.name, err, out)
				return nil
			}
			t.duration = time.Since(start)
			entries, err := os.ReadDir(folder)
			for _, entry := range entries {
				id, _ := strconv.Atoi(entry.Name())
				t.reached = append(t.reached, id)
			}
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	slices.SortFunc(tests, func(a, b *test) int { return cmp.Compare(a.duration, b.duration) })
	reaching := map[int][]*test{}
	for _, t := range tests {
		for _, id := range t.reached {
			reaching[id] = append(reaching[id], t)
		}
	}
	return reaching, nil
}

// An outcome is the result of one run of a test.
type outcome int

const (
	passed outcome = iota
	failed
	timedOut
)

// try runs the test with the given mutant, or without a mutant if the name is empty.
func (t *test) try(mutant string) outcome {
	out, err := t.execute(3*t.duration+10*time.Second, "MUTANT="+mutant)
	switch {
	case err == nil:
		return passed
	case bytes.Contains(out, []byte("panic: test timed out")):
		return timedOut
	}
	return failed
}

// verdict runs the tests with one mutant until one of them fails or times out. It accepts that
// outcome only if the test then passes without the mutant, and has the same outcome again with it.
func verdict(id int, tests []*test) (outcome, string) {
	if len(tests) == 0 {
		return passed, "not reached"
	}
	mutant, unstable := strconv.Itoa(id), ""
	deadline := time.Now().Add(*budget)
	for i, t := range tests {
		if time.Now().After(deadline) {
			return passed, fmt.Sprintf("survived %d of %d tests%s", i, len(tests), unstable)
		}
		switch result := t.try(mutant); {
		case result == passed:
		case t.try("") != passed || t.try(mutant) != result:
			unstable += fmt.Sprintf(" (%s is unstable)", t.name)
		case result == timedOut:
			return timedOut, "timed out in " + t.name
		default:
			return failed, "killed by " + t.name
		}
	}
	return passed, "survived" + unstable
}
