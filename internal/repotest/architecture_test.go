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

// vocabulary is what everybody may import.
var vocabulary = []string{"messages", "internal/state/kv", "internal/state/outbox", "internal/state/storedtext", "internal/fault/plant"}

// pure is what the shells may read besides: state machines, which other pure
// packages do not know.
var pure = []string{"internal/state/partition", "internal/state/model", "internal/state/access"}

// shells do the work of the world. They meet in node, and nowhere else.
var shells = []string{"cluster", "raftstore", "actors", "internal/worker", "internal/code", "internal/api", "client", "internal/connectors/sink", "internal/connectors/ingest"}

// concurrency is what goroutines have in common that wait for each other. Pure packages start none.
var concurrency = []string{"internal/conc/wake", "internal/conc/pool", "internal/conc/batch"}

// rules says what of the house each of its rooms may import besides its own
// subpackages. A room that is not listed may not be built: give it a rule.
func rules() map[string][]string {
	everything := slices.Concat(vocabulary, concurrency, pure, shells, []string{"internal/blob", "internal/archive", "internal/archive/backup", "internal/archive/bucket", "internal/archive/continuous", "internal/archive/restore", "internal/discovery", "internal/calendar", "internal/calendar/planner", "internal/signature", "internal/connectors/builtin", "internal/connectors/broker", "internal/node", "sim", "internal/fault/buggify"})
	r := map[string][]string{
		"":         everything, // the tests in the root
		"messages": nil,
		// ui is files for browsers, and the types of the API for them.
		"ui": {"messages"},
		// sdk/python is the Python package as files: workers have it, and flowcli hands it out.
		"sdk/python":                nil,
		"sdk/typescript":            nil,
		"internal/state/kv":         nil,
		"internal/conc/wake":        nil,
		"internal/conc/pool":        nil,
		"internal/conc/batch":       nil,
		"internal/state/outbox":     {"messages", "internal/state/kv", "internal/fault/plant"},
		"internal/state/storedtext": {"messages"},
		// internal/worker/python is the source reader for Python as a file.
		"internal/worker/python": nil,
		// plant is mistakes that tests put into the program.
		"internal/fault/plant": nil,
		// buggify is what the simulated world makes happen often; pure packages leave nothing to chance.
		"internal/fault/buggify": nil,
		"internal/node":          everything,
		"sim":                    everything,
		"cmd/bench":              everything,
		"examples":               {"messages", "client"},
		"deploy":                 {},
		"cmd/node":               {"messages", "internal/node", "ui", "internal/archive/restore", "internal/archive/bucket", "internal/blob"},
		"cmd/dist":               {"sdk/python"},
		"cmd/sim":                {"sim", "internal/fault/plant"},
		// flowcli is a client like any other, so that whatever it can do, all can.
		"cmd/flowcli": {"messages", "client", "internal/discovery", "internal/archive", "internal/archive/restore", "internal/archive/bucket", "internal/blob", "sdk/python", "sdk/typescript"},
		// discovery is how nodes and clients of a machine find each other.
		"internal/discovery": {"messages"},
		// archive is what a backup is, for the node that writes it and whoever reads it; archive/restore
		// puts state machines and stores together, as node does, to make a data directory of it.
		"internal/archive":         slices.Concat(vocabulary, []string{"internal/blob"}),
		"internal/archive/backup":  slices.Concat(vocabulary, concurrency, pure, []string{"internal/archive", "internal/blob", "raftstore"}),
		"internal/archive/restore": slices.Concat(vocabulary, pure, []string{"internal/archive", "internal/archive/bucket", "internal/blob", "internal/discovery", "raftstore", "cluster"}),
		// bucket defines the objects of a backup in S3, and continuous writes them.
		"internal/archive/bucket":     slices.Concat(vocabulary, []string{"internal/archive", "internal/blob"}),
		"internal/archive/continuous": slices.Concat(vocabulary, concurrency, []string{"internal/archive", "internal/archive/backup", "internal/archive/bucket", "internal/blob", "raftstore"}), // its tests implement backup.Snapshot
		// calendar is what cron lines and zones mean: the API checks them, nodes ask when.
		"internal/calendar": {"messages"},
		// planner computes the ticks of a partition's named schedules.
		"internal/calendar/planner": {"messages", "internal/state/kv", "internal/calendar", "internal/state/partition"},
		// signature verifies the webhooks that the API receives, and signs those that sinks send.
		"internal/signature": {"messages"},
		// storedrepo converts stored commits to git objects, for the API, the mirrors and flowcli.
		"internal/code/storedrepo": {"messages"},
		// project reads the [tool.elasticcode] table, for nodes and flowcli.
		"internal/code/project": {"messages"},
		// yamlpaste explains invalid compose and workflow files, for the API and flowcli.
		"internal/yamlpaste": {"messages"},
		// pydef is the only parser of signatures and annotations in Go.
		"internal/code/pydef": {"messages"},
		// gosdk has the Go SDK as files, and builds programs with it.
		"internal/code/gosdk": {"messages"},
		// testports reserves ports for the nodes and servers that tests start.
		"internal/testports": nil,
	}
	for _, p := range pure {
		r[p] = vocabulary
	}
	for _, s := range shells {
		r[s] = slices.Concat(vocabulary, concurrency, pure, []string{"internal/fault/buggify", "internal/blob"})
	}
	r["internal/blob"] = vocabulary
	// The meta group stores clock gaps as a partition does.
	r["internal/state/partition/state/gap"] = slices.Concat(vocabulary, []string{"internal/state/partition"})
	for _, user := range []string{"internal/state/model", "internal/state/partition", "internal/node"} {
		r[user] = slices.Concat(r[user], []string{"internal/state/partition/state/gap"})
	}
	// flowcli finds and runs code on the user's machine by the same rules as a node.
	r["cmd/flowcli"] = append(r["cmd/flowcli"], "internal/code", "internal/worker")
	r["cluster"] = append(r["cluster"], "internal/discovery")
	r["client"] = append(r["client"], "internal/discovery")
	r["internal/worker"] = append(r["internal/worker"], "sdk/python", "sdk/typescript")
	r["internal/code"] = append(r["internal/code"], "sdk/python", "internal/worker/python", "internal/connectors/builtin/catalog")
	// The tests of expr run workflows in a partition, and those of builtin use the node's end of the
	// worker protocol and the sinks' test servers.
	r["internal/connectors/expr"] = []string{"messages", "internal/state/partition"}
	r["internal/connectors/builtin"] = []string{"messages", "internal/connectors/expr", "internal/connectors/builtin/catalog", "internal/worker", "internal/connectors/sink", "internal/blob"}
	r["internal/connectors/builtin/catalog"] = []string{"messages"}
	r["internal/api"] = append(r["internal/api"], "internal/calendar", "internal/signature")
	for _, user := range []string{"internal/api", "actors", "cmd/flowcli"} {
		r[user] = append(r[user], "internal/connectors/builtin/catalog")
	}
	r["internal/connectors/sink"] = append(r["internal/connectors/sink"], "internal/signature")
	// The tests of the brokers' clients use the sinks' test servers.
	r["internal/connectors/broker"] = []string{"messages", "internal/connectors/sink"}
	for _, user := range []string{"internal/connectors/ingest", "internal/connectors/sink", "internal/connectors/builtin"} {
		r[user] = append(r[user], "internal/connectors/broker")
	}
	for _, user := range []string{"internal/api", "internal/code", "cmd/flowcli"} {
		r[user] = append(r[user], "internal/code/storedrepo", "internal/code/project", "internal/code/pydef")
	}
	for _, user := range []string{"internal/api", "cmd/flowcli"} {
		r[user] = append(r[user], "internal/yamlpaste")
	}
	for _, user := range []string{"internal/node", "internal/connectors/sink", "sim", "cmd/bench"} {
		r[user] = slices.Concat(r[user], []string{"internal/testports"})
	}
	for _, user := range []string{"internal/code", "internal/worker", "cmd/flowcli", "cmd/bench", "sim"} {
		r[user] = slices.Concat(r[user], []string{"internal/code/gosdk"})
	}
	return r
}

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
	Standard     bool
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
	command := exec.Command("go", append([]string{"list", "-json=ImportPath,Dir,GoFiles,Imports,TestImports,XTestImports,Deps,Export,Standard"}, args...)...)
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
	r := rules()
	for _, p := range list(t, "./...") {
		for _, message := range foreignImports(r, p) {
			t.Error(message)
		}
	}
}

func foreignImports(r map[string][]string, p pkg) (wrong []string) {
	home, ok := room(r, p.short())
	if !ok {
		return []string{fmt.Sprintf("%s has no rule: say in architecture_test.go what it may import", p.short())}
	}
	for _, imported := range slices.Concat(p.Imports, p.TestImports, p.XTestImports) {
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

// subjects are the packages of a partition that hold its commands. They stand on
// stores, each of which knows how one thing is kept, and none of the commands.
var subjects = []string{"requests", "apply", "values", "retention", "plugs", "calls", "gates", "queues", "schedules", "slots", "letters", "durable", "workflows", "sinks", "sources", "storedcode", "erasure"}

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
			if to := (pkg{ImportPath: imported}).short(); to == "actors/leader" || to == "actors/agent" || to == "actors/actorstest" {
				t.Errorf("%s imports %s; shared code belongs in package actors", p.short(), to)
			}
		}
	}
}

// Package main reaches the families through package root.
func TestOnlyMainImportsCommandFamilies(t *testing.T) {
	for _, p := range list(t, "./cmd/flowcli/...") {
		for _, imported := range p.Imports {
			if p.short() != "cmd/flowcli/root" && strings.HasPrefix(imported, modulePath+"/cmd/flowcli/commands/") {
				t.Errorf("%s imports %s; move the shared code to cli or view", p.short(), imported)
			}
		}
	}
}

// servicesOfTheAPI are its packages with methods that clients call. Those beside them have
// what several services share, and know none of them.
var servicesOfTheAPI = []string{"bulk", "calls", "tasks", "letters", "objects", "stream", "listen", "journals", "keyed", "webhooks", "erasures"}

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
	} {
		p := pkg{ImportPath: modulePath + "/" + test.from, XTestImports: []string{modulePath + "/" + test.to}}
		if wrong := foreignImports(rules(), p); (len(wrong) == 0) != test.allowed {
			t.Errorf("%s imports %s: %v", test.from, test.to, wrong)
		}
	}
	p := pkg{ImportPath: modulePath + "/raftstore", Deps: []string{"fmt", "github.com/cockroachdb/pebble/v2/sstable"}}
	if len(storesBelow(p)) != 1 {
		t.Error("a store below raftstore was not found")
	}
}
