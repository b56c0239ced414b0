//go:build e2e

package chaos

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/elasticcode/flow/internal/fault/plant"
)

// TestDrillsFindInjectedBugs runs the drills of CI, at their small size, on a node that has a bug.
// Each drill must fail, and report the damage that the bug does.
func TestDrillsFindInjectedBugs(t *testing.T) {
	drill(t)
	buggy := buildWithBugs(t)
	for _, c := range []struct {
		drill string
		bug   plant.Bug
		want  string // a regular expression
	}{
		{"TestKillsLoseNothing", plant.RequeueDropped, `the killed node's call did not run again: it is running`},
		{"TestPowerLossKeepsWhatWasAccepted/settled_true", plant.AckBeforeFsync, `[1-9]\d* of \d+ accepted calls are lost`},
		{"TestRecoveryFromAQuorumOfDisksLosesNothing", plant.ShorterCopy, `acknowledged call .*: no such call`},
		{"TestBackupAndRestore", plant.SnapshotNoDedup, `acknowledged call .*: no such call`},
		{"TestVersionsMix", plant.DeadLetterLost, `reported a divergence|the replicas differ`},
	} {
		t.Run(string(c.bug), func(t *testing.T) {
			t.Parallel()
			cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.short", "-test.run=^"+c.drill+"$")
			cmd.Env = append(os.Environ(), "NEW_BIN="+buggy, "PLANT="+string(c.bug))
			out, err := cmd.CombinedOutput()
			report := regexp.MustCompile(".*(" + c.want + ").*").Find(out)
			if err == nil || report == nil {
				t.Fatalf("%s did not fail with %q: %v\n%s", c.drill, c.want, err, out)
			}
			t.Logf("%s failed as expected:\n%s", c.drill, report)
		})
	}
}

// buildWithBugs returns a directory of binaries whose node has the bug that the variable PLANT names.
func buildWithBugs(t *testing.T) string {
	dir := t.TempDir()
	execute(t, "../..", "go", "build", "-tags=plant,grpcnotrace", "-ldflags=-s -w", "-o", dir, "./cmd/node")
	succeeds(t, os.Symlink(filepath.Join(bin(t), "flowcli"), filepath.Join(dir, "flowcli")))
	return dir
}
