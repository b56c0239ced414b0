package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"
)

// A test is one top-level test of a compiled package, with the results of a run without a mutant.
type test struct {
	Binary, Folder, Name string
	Duration, CPU        time.Duration
	Reached              []int
	Failure              string
}

func (t *test) String() string { return t.Folder + "." + t.Name }

// execute runs the test in its own network namespace, and returns its output and CPU time. It limits
// the memory to 4 GiB, because a mutant can allocate in an endless loop. A mutant can also start a
// node in the default data directory, so that is a temporary one.
func (t *test) execute(timeout time.Duration, variable string) ([]byte, time.Duration, error) {
	data, err := os.MkdirTemp("", "data")
	if err != nil {
		return nil, 0, err
	}
	defer os.RemoveAll(data)
	namespaces := "-rn"
	if os.Geteuid() == 0 {
		namespaces = "-n"
	}
	c := exec.Command("unshare", namespaces, "sh", "-c", `ulimit -d 4194304; ip link set lo up && exec "$@"`, "sh",
		t.Binary, "-test.short", "-test.failfast", "-test.timeout", timeout.String(), "-test.run", "^"+t.Name+"$")
	c.Dir, c.Env = filepath.Join(*root, t.Folder), append(os.Environ(), "XDG_DATA_HOME="+data, variable)
	c.WaitDelay = time.Second // a child of a test that timed out can keep the output open
	out, err := c.CombinedOutput()
	if c.ProcessState == nil {
		return out, 0, err
	}
	return out, c.ProcessState.UserTime() + c.ProcessState.SystemTime(), err
}

// trace runs the test without a mutant, and records which mutants it reaches. If it fails, it reaches none.
func (t *test) trace() error {
	folder, err := os.MkdirTemp("", "reached")
	if err != nil {
		return err
	}
	defer os.RemoveAll(folder)
	start := time.Now()
	out, cpu, err := t.execute(5*time.Minute, "MUTANT_REACHED="+folder)
	if err != nil {
		t.Failure = fmt.Sprintf("%v\n%.2000s", err, out)
		return nil
	}
	t.Duration, t.CPU = time.Since(start), cpu
	entries, err := os.ReadDir(folder)
	for _, entry := range entries {
		id, _ := strconv.Atoi(entry.Name())
		t.Reached = append(t.Reached, id)
	}
	return err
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
	out, _, err := t.execute(3*t.Duration+10*time.Second, "MUTANT="+mutant)
	switch {
	case err == nil:
		return passed
	case bytes.Contains(out, []byte("panic: test timed out")):
		return timedOut
	}
	return failed
}

// A trial is the progress of one mutant through the tests.
type trial struct {
	mutant
	id              int
	result          outcome
	killer          *test
	tried, reaching int // numbers of tests
	unstable        string
}

// run runs the tests with the mutant until one of them fails or times out. It accepts that outcome
// only if the test then passes without the mutant, and has the same outcome again with it.
func (r *trial) run(tests []*test) {
	r.reaching += len(tests)
	id, spent := strconv.Itoa(r.id), time.Duration(0)
	for _, t := range tests {
		if spent > *budget {
			return
		}
		spent += t.CPU
		r.tried++
		switch result := t.try(id); {
		case result == passed:
		case t.try("") != passed || t.try(id) != result:
			r.unstable += fmt.Sprintf(" (%s is unstable)", t)
		default:
			r.result, r.killer = result, t
			return
		}
	}
}

func (r *trial) verdict() string {
	switch {
	case r.result == failed:
		return "killed by " + r.killer.String()
	case r.result == timedOut:
		return "timed out in " + r.killer.String()
	case r.reaching == 0:
		return "not reached"
	}
	return fmt.Sprintf("survived %d of %d tests%s", r.tried, r.reaching, r.unstable)
}
