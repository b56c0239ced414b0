package repotest

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// A layer is a group of folders with the same import rules. A folder includes its subfolders, except
// those that the table lists separately. The folders of one layer do not import each other.
type layer struct {
	name    string
	folders string // separated by spaces
	imports string // names of lower layers; "*" means all of them
	inTests string // further layers that only its tests may import
}

// layers states the import rules, from the lowest layer to the highest. Imports are not transitive.
var layers = []layer{
	{name: "messages", folders: "messages"},
	{name: "kv", folders: "internal/state/kv"},
	{name: "plant", folders: "internal/fault/plant"},
	{name: "goroutines", folders: "internal/conc/wake internal/conc/pool internal/conc/batch internal/conc/timeout internal/fault/buggify"},
	{name: "embedded", folders: "sdk/python sdk/typescript internal/worker/python"},
	{name: "redact", folders: "internal/code/redact"},
	{name: "testports", folders: "internal/testsupport/testports"},
	{name: "testenv", folders: "internal/testsupport/testenv"},
	{name: "advice", folders: "internal/repotest/advice"},
	{name: "conditions", folders: "internal/testsupport/conditions internal/fault/raised", imports: "messages kv"},

	// Every replica computes these. See TestPurePackagesArePure.
	{name: "commitlevel", folders: "internal/state/commitlevel", imports: "messages"},
	{name: "codec", folders: "internal/state/partition/state/codec", imports: "messages kv"},
	{name: "records", folders: "internal/state/outbox internal/state/queueroute internal/state/shard internal/state/storedtext internal/state/partition/state/gap internal/state/access", imports: "messages kv plant codec"},
	{name: "state", folders: "internal/state/partition internal/state/model", imports: "messages kv plant codec records conditions commitlevel"},

	// Servers and clients share these libraries.
	{name: "formats", imports: "messages", inTests: "testenv", folders: `internal/api/spread internal/calendar internal/connectors/signature internal/api/yamlpaste
		internal/code/compare internal/code/project internal/code/pydef internal/code/storedrepo internal/connectors/builtin/catalog`},
	{name: "annotation", folders: "internal/code/annotation", imports: "messages formats"},
	{name: "gosdk", folders: "internal/code/gosdk", imports: "messages"},
	{name: "discovery", folders: "internal/discovery", imports: "messages"},
	{name: "blob", folders: "internal/blob", imports: "messages plant goroutines"},
	{name: "failtest", folders: "internal/fault/failtest", imports: "blob"}, // for the tests of all higher layers
	{name: "contract", folders: "internal/worker/contract", imports: "messages blob"},
	{name: "container", folders: "internal/worker/container", imports: "messages"},
	{name: "broker", folders: "internal/connectors/broker", imports: "messages"},
	{name: "expr", folders: "internal/connectors/expr", imports: "messages", inTests: "state conditions"},
	{name: "shardquery", folders: "internal/shardquery", imports: "messages plant records state"},
	{name: "query", folders: "internal/node/query", imports: "messages kv plant records state shardquery"},
	{name: "export", folders: "internal/archive/export", imports: "messages kv records state formats blob shardquery query"},
	{name: "planner", folders: "internal/calendar/planner", imports: "messages kv state formats"},

	// Only tests import these.
	{name: "script", folders: "internal/state/scenario/script", imports: "messages"},
	{name: "scenario", folders: "internal/state/scenario", imports: "messages kv records state conditions formats shardquery planner script"},

	// These do I/O, and do not import each other. The node connects them through interfaces.
	{name: "replication", folders: "raftstore cluster", imports: "messages kv plant goroutines records state blob discovery shardquery", inTests: "testenv"},
	{name: "services", folders: "actors internal/api", imports: "messages kv plant goroutines records state blob contract formats annotation shardquery query export conditions script commitlevel", inTests: "testenv"},
	{name: "code", folders: "internal/code internal/worker", imports: "messages redact plant goroutines embedded blob contract container formats annotation gosdk commitlevel"},
	{name: "connectors", folders: "internal/connectors/sink internal/connectors/ingest", imports: "messages kv plant goroutines records state blob formats broker shardquery testports"},
	{name: "builtin", folders: "internal/connectors/builtin", imports: "messages blob formats broker expr", inTests: "code connectors"},
	{name: "client", folders: "client", imports: "messages redact goroutines discovery"},
	{name: "api-tests", folders: "internal/api/integration", inTests: "messages kv plant goroutines records state blob formats shardquery query export services client conditions"},

	// These write and read backups.
	{name: "archive", folders: "internal/archive", imports: "messages kv plant records blob"},
	{name: "bucket", folders: "internal/archive/bucket", imports: "messages blob archive"},
	{name: "backup", folders: "internal/archive/backup", imports: "messages kv plant goroutines state blob query replication archive"},
	{name: "continuous", folders: "internal/archive/continuous", imports: "messages goroutines blob archive bucket backup", inTests: "replication"},
	{name: "restore", folders: "internal/archive/restore", imports: "messages kv plant records state discovery blob query replication archive bucket"},

	// These assemble the packages above.
	{name: "node", folders: "internal/node", imports: "*"},
	{name: "sim", folders: "sim", imports: "*"},
	{name: "bench", folders: "cmd/bench", imports: "*"},
	{name: "ui", folders: "ui", imports: "messages"},
	// flowcli reaches a network only through the client, so other programs can do all that it does.
	{name: "flowcli", folders: "cmd/flowcli", imports: "messages records redact embedded formats gosdk discovery blob code client export archive bucket restore commitlevel"},
	{name: "flow-node", folders: "cmd/node", imports: "messages blob bucket restore node ui", inTests: "advice flowcli"},
	{name: "sim-command", folders: "cmd/sim", imports: "plant sim"},
	{name: "dist", folders: "cmd/dist", imports: "embedded"},
	{name: "examples", folders: "examples", imports: "messages client"},
	{name: "checks", folders: "deploy internal/repotest"},
}

// rules maps each folder of the table to the folders that its source, or its tests, may import.
func rules(tests bool) map[string][]string {
	r := map[string][]string{}
	for i, l := range layers {
		names := strings.Fields(l.imports)
		if tests {
			names = append(names, strings.Fields(l.inTests+" failtest")...)
		}
		var folders []string
		for _, lower := range layers[:i] {
			if l.imports == "*" || slices.Contains(names, lower.name) {
				folders = append(folders, strings.Fields(lower.folders)...)
			}
		}
		for folder := range strings.FieldsSeq(l.folders) {
			r[folder] = folders
		}
	}
	return r
}

func TestLayersNameExistingFoldersAndLowerLayers(t *testing.T) {
	lower := []string{"*"}
	for _, l := range layers {
		for name := range strings.FieldsSeq(l.imports + " " + l.inTests) {
			if !slices.Contains(lower, name) {
				t.Errorf("layer %s imports %s, which is not a lower layer", l.name, name)
			}
		}
		for folder := range strings.FieldsSeq(l.folders) {
			if _, err := os.Stat(folder); err != nil {
				t.Errorf("layer %s: %v", l.name, err)
			}
		}
		lower = append(lower, l.name)
	}
}
