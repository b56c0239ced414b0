package main

import (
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
	group.SetLimit(parallelism)
	for _, t := range tests {
		group.Go(func() error {
			folder, err := os.MkdirTemp(dir, "reached")
			if err != nil {
				return err
			}
			start := time.Now()
			if out, err := t.execute(5*time.Minute, "MUTANT_REACHED="+folder); err != nil {
				fmt.Fprintf(os.Stderr, "%s fails without a mutant and is left out: %v\n%.400s\n", t.name, err, out)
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

const killed = "killed"

// verdict runs the tests with one mutant until one of them fails or times out.
func verdict(id int, tests []*test) string {
	if len(tests) == 0 {
		return "not reached"
	}
	deadline := time.Now().Add(*budget)
	for i, t := range tests {
		if time.Now().After(deadline) {
			return fmt.Sprintf("survived %d of %d tests", i, len(tests))
		}
		if _, err := t.execute(3*t.duration+10*time.Second, fmt.Sprint("MUTANT=", id)); err != nil {
			return killed
		}
	}
	return "survived"
}
