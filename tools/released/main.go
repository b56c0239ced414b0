// Command released runs the last release's own tests and manual examples against this build's node.
// `make released` prepares the checkouts with trees.sh, and calls it in the root of the repository:
//
//	released [-short]                 # lists the jobs
//	released old/python/test_node.py  # runs one, with the old or the new client
//
// A job passes if the tests that fail are exactly those in exceptions.txt.
package main

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

const trees = "bin/released-trees"

func main() {
	short := flag.Bool("short", false, "list only the quick jobs")
	flag.Parse()
	if err := run(flag.Arg(0), *short); err != nil {
		fmt.Fprintln(os.Stderr, "released:", err)
		os.Exit(1)
	}
}

func run(job string, short bool) error {
	if job != "" {
		return runJob(job)
	}
	jobs, err := allJobs()
	if err != nil {
		return err
	}
	if short {
		for _, job := range quickJobs {
			if !slices.Contains(jobs, job) {
				return fmt.Errorf("the release has no job %s", job)
			}
		}
		jobs = quickJobs
	}
	fmt.Println(strings.Join(jobs, "\n"))
	return nil
}

func runJob(job string) error {
	expected, err := exceptionsOf(exceptionsFile, job)
	if err != nil {
		return err
	}
	client, program, _ := strings.Cut(job, "/")
	tree, err := filepath.Abs(filepath.Join(trees, client))
	if err != nil {
		return err
	}
	kind, name, _ := strings.Cut(program, "/")
	if scripts[kind] == "" {
		return fmt.Errorf("there is no job %s", job)
	}
	c := exec.Command("bash", "-euc", scripts[kind], "released", name)
	c.Dir, c.Env = tree, append(os.Environ(), "TREE="+tree, "FLOW_BIN="+tree+"/bin")
	output, failure := c.CombinedOutput()
	fmt.Printf("%s", output)
	for test, reason := range expected {
		fmt.Printf("SKIPPED: %s is expected to fail (%s)\n", test, reason)
	}
	return verdict(string(output), failure, expected)
}
