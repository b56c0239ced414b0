package main

import (
	"fmt"
	"os/exec"
	"strings"
)

// quickJobs run in CI. `make long` runs all jobs.
var quickJobs = []string{
	"old/python/test_node.py",
	"old/go/TestReadmeAndThenTutorialWorkAsShown",
	"new/python/test_node_durable.py",
	"new/python/test_local.py",
	"new/python/test_sending.py",
	"new/go/TestReadmeAndThenTutorialWorkAsShown",
	"new/typescript/client.cjs",
}

// manualTests matches the release's Go tests that follow its manual or run its TypeScript programs.
const manualTests = `Works?AsShown|TestTutorial|TestTheGoGuide|TestTypeScript`

// scripts has the bash script for each kind of job. It runs in the checkout $TREE, with the job's name in $1.
var scripts = map[string]string{
	"go":         `cd sim/features; ../../bin/features.test -test.short -test.v -test.run "^$1$"`,
	"module":     `cd "$1"; FLOW_BIN=$TREE/bin go test -short -v -count=1 ./...`,
	"typescript": `node --test --test-reporter=tap "sdk/typescript/tests/$1"`,
	"pytest":     `cd "$1"; PYTHONPATH=$TREE/sdk/python "$TREE/bin/env/python/bin/python3" -m pytest -q -rsfE -p no:cacheprovider -p elasticcode._pytest .`,
	"python": `
		case $1 in data_tests/* | dev_tests/* | typing_tests/* | test_frameworks.py | test_anyio.py) env=python ;; *) env=basic ;; esac
		cd "sdk/python/tests/$(dirname "$1")"
		PATH=$PATH:$TREE/bin/env/programs/bin FLOW_TEST_FRAMEWORKS=1 "$TREE/bin/env/$env/bin/python3" -m unittest -v "$(basename "$1" .py)"`,
}

// listPrograms prints the release's Go tests and Python modules. It reads them from git, because CI
// lists its jobs before it decides whether to build the release.
const listPrograms = `
	cd "$(git rev-parse --show-toplevel)"
	release=$(cat sim/chaos/testdata/releases/LATEST)
	git grep -hoE '^func Test\w+' "$release" -- ':(glob)sim/features/*_test.go' | grep -E '` + manualTests + `' | sed 's|^func |go/|'
	git ls-tree -r --name-only "$release:sdk/python/tests" | grep -E '^([^/]+/)?test_[^/]*\.py$' | grep -v ^agent_tests/ | sed 's|^|python/|'`

// allJobs returns the names of the jobs, as CLIENT/KIND/NAME.
func allJobs() ([]string, error) {
	programs := []string{"pytest/sdk/python/tests/agent_tests", "pytest/examples/chat", "pytest/examples/prices", "pytest/examples/support",
		"module/examples/orders", "typescript/browser.mjs", "typescript/client.cjs"}
	listing, err := exec.Command("bash", "-euo", "pipefail", "-c", listPrograms).CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("list the release's tests, which needs git's full history: %w\n%s", err, listing)
	}
	programs = append(programs, strings.Fields(string(listing))...)
	var jobs []string
	for _, program := range programs {
		jobs = append(jobs, "old/"+program, "new/"+program)
	}
	return jobs, nil
}
