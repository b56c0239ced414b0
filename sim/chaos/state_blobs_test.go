//go:build e2e

package chaos

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// Both models hold the numbers from 0, and train adds one to the first. Python uses a numpy array if it
// can, and otherwise the bytes of an array.
const (
	pythonModel = `
from array import array
from elasticcode import actor, blob, readonly, this_call
try:
    import numpy
except ImportError:
    numpy = None

@actor
class Model:
    def fill(self, count):
        self.weights = blob(numpy.arange(count, dtype="float64")) if numpy else array("d", range(count)).tobytes()

    def train(self):
        if numpy:
            self.weights[0] += 1
        else:
            self.weights = array("d", [array("d", self.weights[:8])[0] + 1]).tobytes() + self.weights[8:]

    @readonly
    def total(self):
        return int(self.weights.sum() if numpy else sum(array("d", self.weights)))

    def delete(self):
        this_call().delete_state()
`
	nodeModel = `
const { blob, thisCall } = require("elasticcode");

/** @actor */
exports.Model = class Model {
  fill(count) { this.weights = blob(new Float64Array(count).map((_, i) => i)); }
  train() { this.weights[0]++; }
  /** @readonly */
  total() { return this.weights.reduce((a, b) => a + b, 0); }
  delete() { thisCall().deleteState(); }
};
`
)

func TestArrayInStateSurvivesFailoverAndRestore(t *testing.T) {
	for file, code := range map[string]string{"model.py": pythonModel, "model.js": nodeModel} {
		t.Run(file, func(t *testing.T) {
			if _, err := exec.LookPath("node"); err != nil && code == nodeModel {
				t.Skip("SKIPPED: there is no Node.js")
			}
			t.Parallel()
			l := newLab(t, 3)
			l.cli("spawn", "-g", l.code(file, code), "-m", "model", "-w", "1")
			l.arraySurvives()
		})
	}
}

func (l *lab) arraySurvives() {
	count := 100_000_000 / 8
	if testing.Short() {
		count /= 50
	}
	wantTotal := func(trained int) {
		l.t.Helper()
		l.gives("model.Model.total", `["m"]`, strconv.Itoa(count*(count-1)/2+trained))
	}
	hash := ""
	hasFile := func(n *Node) bool {
		_, err := os.Stat(filepath.Join(n.Data, "blobs", "held", hash))
		return err == nil
	}
	filled := l.run("model.Model.fill", fmt.Sprintf(`["m", %d]`, count), "finished")
	id, err := messages.ParseCallID(filled.Id)
	l.must(err)
	l.killLeader(uint32(id.Partition()))
	wantTotal(0)
	l.run("model.Model.train", `["m"]`, "finished")
	wantTotal(1)

	backup := filepath.Join(l.t.TempDir(), "backup")
	l.cli("backup", backup)
	l.w.Close()
	(&shop{storm: &storm{lab: l}}).restore(backup)
	wantTotal(1)
	if hash = regexp.MustCompile("[0-9a-f]{64}").FindString(l.cli("actor", "show", "model.Model", "m")); hash == "" || !hasFile(l.w.Nodes[0]) {
		l.t.Fatalf("the restored server does not hold the blob %q", hash)
	}
	l.run("model.Model.delete", `["m"]`, "finished")
	// A blob whose write was repeated, as can happen on a busy machine, stays for ValueKept.
	l.until("the blob to be deleted", messages.ValueKept+soon, func() bool { return !hasFile(l.w.Nodes[0]) })
}
