//go:build e2e

package features

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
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
			l.CLI("spawn", "-g", l.NewRepository(file, code), "-m", "model", "-w", "1")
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
		l.T.Helper()
		l.WantResult("model.Model.total", `["m"]`, strconv.Itoa(count*(count-1)/2+trained))
	}
	hash := ""
	hasFile := func(n *chaos.Node) bool {
		_, err := os.Stat(filepath.Join(n.Data, "blobs", "held", hash))
		return err == nil
	}
	filled := l.Run("model.Model.fill", fmt.Sprintf(`["m", %d]`, count), "finished")
	id, err := messages.ParseCallID(filled.Id)
	l.Must(err)
	l.KillLeader(uint32(id.Partition()))
	wantTotal(0)
	l.Run("model.Model.train", `["m"]`, "finished")
	wantTotal(1)

	backup := filepath.Join(l.T.TempDir(), "backup")
	l.CLI("backup", backup)
	l.Network.Close()
	l.Lab = l.Restore(backup)
	wantTotal(1)
	if hash = regexp.MustCompile("[0-9a-f]{64}").FindString(l.CLI("actor", "show", "model.Model", "m")); hash == "" || !hasFile(l.Network.Nodes[0]) {
		l.T.Fatalf("the restored server does not hold the blob %q", hash)
	}
	l.Run("model.Model.delete", `["m"]`, "finished")
	// A blob whose write was repeated, as can happen on a busy machine, stays for ValueKept.
	l.Until("the blob to be deleted", messages.ValueKept+soon, func() bool { return !hasFile(l.Network.Nodes[0]) })
}
