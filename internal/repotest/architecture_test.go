package repotest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"
)

const modulePath = "github.com/elasticcode/flow"

// pkg is a package as `go list` describes it.
type pkg struct {
	ImportPath   string
	Dir          string
	GoFiles      []string
	Imports      []string
	TestImports  []string
	XTestImports []string
	Deps         []string
	Export       string
}

// short is a package's path in the house: "raftstore/boltlog".
func (p pkg) short() string {
	return strings.TrimPrefix(strings.TrimPrefix(p.ImportPath, modulePath), "/")
}

// list runs `go list`, which knows the files that a build takes, and with
// -export compiles what it lists and says where the export data is.
func list(t *testing.T, args ...string) []pkg {
	t.Helper()
	return listFor(t, nil, args...)
}

// listFor lists as for another target.
func listFor(t *testing.T, environment []string, args ...string) []pkg {
	t.Helper()
	var stderr bytes.Buffer
	command := exec.Command("go", append([]string{"list", "-json=ImportPath,Dir,GoFiles,Imports,TestImports,XTestImports,Deps,Export"}, args...)...)
	command.Stderr = &stderr
	command.Env = append(os.Environ(), environment...)
	out, err := command.Output()
	if err != nil {
		t.Fatalf("go list %v: %v\n%s", args, err, stderr.String())
	}
	var packages []pkg
	for decoder := json.NewDecoder(bytes.NewReader(out)); ; {
		var p pkg
		if err := decoder.Decode(&p); err == io.EOF {
			return packages
		} else if err != nil {
			t.Fatal(err)
		}
		packages = append(packages, p)
	}
}

// room is the longest room of the house that a package lies in.
func room(r map[string][]string, short string) (string, bool) {
	for ; short != "."; short = path.Dir(short) {
		if _, ok := r[short]; ok {
			return short, true
		}
	}
	return "", false
}

// TestImportsFollowTheHouse keeps siblings apart, in tests too: a package that
// needs another's work says so in an interface of its own, which node fills.
func TestImportsFollowTheHouse(t *testing.T) {
	for _, p := range list(t, "./...") {
		for _, message := range foreignImports(p) {
			t.Error(message)
		}
	}
}

func foreignImports(p pkg) []string {
	return slices.Concat(forbidden(rules(false), p, p.Imports), forbidden(rules(true), p, slices.Concat(p.TestImports, p.XTestImports)))
}

func forbidden(r map[string][]string, p pkg, imports []string) (wrong []string) {
	home, ok := room(r, p.short())
	if !ok {
		return []string{fmt.Sprintf("%s is in no layer; add it to the table in layers_test.go", p.short())}
	}
	for _, imported := range imports {
		if !strings.HasPrefix(imported, modulePath+"/") {
			continue
		}
		to := pkg{ImportPath: imported}.short()
		if target, _ := room(r, to); target != home && !slices.Contains(r[home], target) {
			wrong = append(wrong, fmt.Sprintf("%s imports %s: %s may import %v only. Siblings meet in node, through interfaces of the one that needs, so that each can be read, tested and replaced alone",
				p.short(), to, home, r[home]))
		}
	}
	return wrong
}

// subjects are the packages of a partition that hold its commands, their rules and their checks. They stand on
// stores, each of which knows how one thing is kept, and none of the commands.
var subjects = []string{"requests", "apply", "values", "retention", "plugs", "calls", "gates", "queues", "schedules", "slots", "letters", "durable", "workflows", "sinks", "sources", "storedcode", "limits", "erasure",
	"actordata", "actorimport", "actorindex", "batches", "canaries", "idempotency", "moves", "overload", "ratelimits", "reruns", "visits", "invariants"}

func TestStoresOfAPartitionKnowNoCommands(t *testing.T) {
	for _, p := range list(t, "./internal/state/partition/...") {
		name := strings.TrimPrefix(strings.TrimPrefix(p.short(), "internal/state/partition"), "/")
		if name == "" || name == "partitiontest" || slices.Contains(subjects, name) {
			continue
		}
		for _, imported := range p.Imports {
			if to := (pkg{ImportPath: imported}).short(); to == "internal/state/partition" || slices.Contains(subjects, strings.TrimPrefix(to, "internal/state/partition/")) {
				t.Errorf("internal/state/partition/%s imports %s: only packages with commands do, so that how a thing is kept is read by itself; if it has commands now, add it to subjects", name, to)
			}
		}
	}
}

// The leader and the agent may be on different nodes, so they must communicate only by messages.
func TestLeaderAndAgentDoNotImportEachOther(t *testing.T) {
	for _, p := range list(t, "./actors/...") {
		for _, imported := range p.Imports {
			to := (pkg{ImportPath: imported}).short()
			ofAgent := strings.HasPrefix(to, "actors/agent") && !strings.HasPrefix(p.short(), "actors/agent")
			if to == "actors/leader" || ofAgent {
				t.Errorf("%s imports %s; shared code belongs in package actors", p.short(), to)
			}
		}
	}
}

func TestOnlyTestsImportTheHarnessesOfActors(t *testing.T) {
	harnesses := []string{"actors/actorstest", "actors/agent/stagetest", "internal/state/scenario/script"}
	for _, p := range list(t, "./actors/...", "./internal/api/...") {
		for _, imported := range p.Imports {
			if to := (pkg{ImportPath: imported}).short(); slices.Contains(harnesses, to) && !slices.Contains(harnesses, p.short()) {
				t.Errorf("%s imports %s, which is for tests", p.short(), to)
			}
		}
	}
}

// commandFamily returns the folder below cmd/flowcli/commands that contains a package, or "".
func commandFamily(importPath string) string {
	_, below, _ := strings.Cut(importPath, "/cmd/flowcli/commands/")
	family, _, _ := strings.Cut(below, "/")
	return family
}

// The package root builds the command tree for main.
func TestOnlyMainImportsCommandFamilies(t *testing.T) {
	inRoot := 0
	for _, p := range list(t, "./cmd/flowcli/...") {
		for _, imported := range p.Imports {
			switch family := commandFamily(imported); {
			case family == "" || family == commandFamily(p.ImportPath):
			case p.short() == "cmd/flowcli/root":
				inRoot++
			default:
				t.Errorf("%s imports the family %s; move the shared code to cli or view", p.short(), family)
			}
		}
	}
	if inRoot == 0 {
		t.Error("found no command family")
	}
}

// servicesOfTheAPI are its packages with methods that clients call. Those beside them have
// what several services share, and know none of them.
var servicesOfTheAPI = []string{"bulk", "calls", "tasks", "letters", "objects", "stream", "listen", "journals", "keyed", "webhooks", "erasures"}

func TestOnlyHarnessesImportConditions(t *testing.T) {
	for _, p := range list(t, "./internal/...", "./actors/...") {
		isHarness := strings.HasSuffix(p.ImportPath, "test") || p.short() == "internal/state/scenario"
		if slices.Contains(p.Imports, modulePath+"/internal/testsupport/conditions") && !isHarness {
			t.Errorf("%s imports internal/testsupport/conditions, which is for tests", p.short())
		}
	}
}

func TestOnlyTestsServeTheAPIInMemory(t *testing.T) {
	for _, p := range list(t, "./...") {
		if slices.Contains(p.Imports, modulePath+"/internal/api/apitest") {
			t.Errorf("%s imports api/apitest, which is for tests", p.short())
		}
	}
}

func TestSharedPackagesOfTheAPIKnowNoService(t *testing.T) {
	for _, p := range list(t, "./internal/api/...") {
		name := strings.TrimPrefix(strings.TrimPrefix(p.short(), "internal/api"), "/")
		if slices.Contains([]string{"", "apitest"}, name) || slices.Contains(servicesOfTheAPI, name) {
			continue // apitest serves the whole API to tests
		}
		for _, imported := range p.Imports {
			if to := (pkg{ImportPath: imported}).short(); to == "internal/api" || slices.Contains(servicesOfTheAPI, strings.TrimPrefix(to, "internal/api/")) {
				t.Errorf("internal/api/%s imports %s: what services share is read without them; if it serves methods now, add it to servicesOfTheAPI", name, to)
			}
		}
	}
}

// simulated are packages that the simulated world runs as they are. It is built
// for GOOS=wasip1, for which the stores do not compile: those stand behind
// interfaces, in leaves that only node imports.
var simulated = []string{"raftstore", "cluster", "actors", "internal/state/partition", "internal/state/model", "internal/api", "actors/leader", "actors/agent"}

var notSimulated = []string{"go.etcd.io/bbolt", "github.com/boltdb/bolt", "github.com/hashicorp/raft-boltdb", "github.com/hashicorp/raft-wal", "github.com/cockroachdb/pebble"}

func TestSimulatedPackagesNeedNoStore(t *testing.T) {
	for _, p := range listFor(t, []string{"GOOS=wasip1", "GOARCH=wasm"}, append([]string{"-e"}, there(simulated)...)...) {
		for _, message := range storesBelow(p) {
			t.Error(message)
		}
	}
}

// there gives the patterns of those rooms that have been built.
func there(rooms []string) (patterns []string) {
	for _, r := range rooms {
		if _, err := os.Stat(r); err == nil {
			patterns = append(patterns, "./"+r)
		}
	}
	return patterns
}

func storesBelow(p pkg) (wrong []string) {
	for _, dependency := range p.Deps {
		for _, store := range notSimulated {
			if dependency == store || strings.HasPrefix(dependency, store+"/") {
				wrong = append(wrong, fmt.Sprintf("%s depends on %s, which does not compile for the simulated world: put what needs it into a leaf behind an interface, and let node choose it",
					p.short(), dependency))
			}
		}
	}
	return wrong
}

// TestBreachesOfTheHouseAreFound shows that the rules bite.
func TestBreachesOfTheHouseAreFound(t *testing.T) {
	for _, test := range []struct {
		from, to string
		allowed  bool
	}{
		{"cluster", "raftstore", false}, {"cluster", "cluster/gossip", true}, {"raftstore/boltlog", "raftstore", true},
		{"internal/api", "internal/state/model", true}, {"internal/api", "internal/state/model/placement", true}, {"internal/state/model", "internal/state/partition", false}, {"internal/state/partition/state/mailbox", "internal/state/outbox", true}, {"internal/state/partition", "actors", false},
		{"internal/node", "raftstore/boltlog", true}, {"actors", "internal/node", false}, {"messages", "internal/state/kv", false}, {"cmd/flowcli", "internal/api", false}, {"cmd/other", "messages", false},
		{"internal/state/model", "internal/conc/wake", false}, {"internal/state/model", "internal/code/project", false}, {"internal/state/other", "messages", false},
		{"internal/api", "internal/code", false}, {"internal/api", "internal/code/project", true}, {"internal/node", "sim", false}, {"internal/connectors/expr", "internal/state/partition", true},
	} {
		p := pkg{ImportPath: modulePath + "/" + test.from, XTestImports: []string{modulePath + "/" + test.to}}
		if wrong := foreignImports(p); (len(wrong) == 0) != test.allowed {
			t.Errorf("%s imports %s: %v", test.from, test.to, wrong)
		}
	}
	if len(foreignImports(pkg{ImportPath: modulePath + "/internal/connectors/expr", Imports: []string{modulePath + "/internal/state/partition"}})) != 1 {
		t.Error("source code may import a layer that is only for its tests")
	}
	p := pkg{ImportPath: modulePath + "/raftstore", Deps: []string{"fmt", "github.com/cockroachdb/pebble/v2/sstable"}}
	if len(storesBelow(p)) != 1 {
		t.Error("a store below raftstore was not found")
	}
}
