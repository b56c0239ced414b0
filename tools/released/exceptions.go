package main

import (
	_ "embed"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

//go:embed exceptions.txt
var exceptionsFile string

var (
	exception = regexp.MustCompile(`^((?:old|new)/\S+) +\| (.+?) +\| ((?:private name|wording|corrected result|older node|newer format): .+)$`)
	// failedTest matches a failure in the output of unittest, pytest, go test or node --test. The name of
	// a failed setUpClass includes its class, so that its exception covers no other class.
	failedTest = regexp.MustCompile(`(?m)^(?:ERROR: (setUpClass \(\S+\))|(?:FAIL|ERROR): (\w+) \(|(?:FAILED|ERROR) (\S+\.py\S*)| *--- FAIL: (\S+)| *not ok \d+ - (.+)| *✖ (.+) \([\d.]+ms\))`)
	// completed matches the line that each of them prints after a failed run that did not crash.
	completed = regexp.MustCompile(`(?m)^(FAILED \(|\d+ failed.* in \d|FAIL$|# fail \d)`)
)

// exceptionsOf returns the tests of a job that are expected to fail, each with its reason.
func exceptionsOf(file, job string) (map[string]string, error) {
	reasons := map[string]string{}
	for i, line := range strings.Split(file, "\n") {
		if line == "" || line[0] == '#' {
			continue
		}
		m := exception.FindStringSubmatch(line)
		if m == nil {
			return nil, fmt.Errorf("exceptions.txt:%d: want JOB | TEST | KIND: REASON", i+1)
		}
		if m[1] == job {
			reasons[m[2]] = m[3]
		}
	}
	return reasons, nil
}

// verdict returns an error unless a run completed, and exactly the expected tests failed.
func verdict(output string, failure error, expected map[string]string) error {
	var failed []string
	if failure != nil {
		for _, m := range failedTest.FindAllStringSubmatch(output, -1) {
			failed = append(failed, strings.Join(m[1:], ""))
		}
		if len(failed) == 0 || !completed.MatchString(output) {
			return failure
		}
	}
	slices.Sort(failed)
	if got, want := slices.Compact(failed), slices.Sorted(maps.Keys(expected)); !slices.Equal(got, want) {
		return fmt.Errorf("the tests %q failed, but tools/released/exceptions.txt lists %q", got, want)
	}
	return nil
}
