//go:build e2e

package damage

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/sim/chaos"
)

// pinned are the cases that always run. Each fails on a node that has its bug.
var pinned = []struct {
	bug  plant.Bug // empty if the case has no planted bug
	name string
	want string // a regular expression for the failure
}{
	{plant.MissingReplicaIsNew, "1,killed,wal,default,groups/N-N,remove,,founder,stopped,restart", `acknowledged data is wrong`},
	{plant.FounderBootstraps, "3,released,wal,given,groups/N-N,remove,,founder,stopped,lag", `acknowledged data is wrong`},
	{plant.SecretNotCopied, "1,killed,wal,default,lock,none,,founder,stopped,move", `cannot run a function`},
	{plant.StartUnchecked, "1,snapshotted,wal,given,state/marker.manifest.N.MANIFEST-N,remove,,founder,stopped,restart", `although the damage was undone|the refused start`},
	{plant.ScrubSkipsFiles, "1,killed,wal,default,groups/N-N/stable.db,remove,,founder,running,restart", `its files had passed a check`},
	{plant.OldDamageStops, "3,killed,wal,given,groups/N-N/wal/N-N.wal,flip,call,leader,running,lag", `for the victim and the lagging server to serve`},
	{plant.VotersUnverified, "3,killed,wal,given,groups/N-N/kind,flip,start,follower+leader,running,restart", `its files had passed a check`},
	{"", "3,killed,wal,given,groups/N-N/kind,flip,start,follower+leader,running,advice", ""},
	{plant.ManualRepairsOverlap, "3,killed,wal,given,lock,none,,follower+leader,stopped,repairs", `did not wait for its turn|for the victims to recover`},
	{plant.MinorityDiverges, "3,killed,wal,given,state,diverge,,follower,stopped,advice", `without a quorum|the undamaged server \w+ has stopped`},
	{plant.LogEndIgnored, "1,killed,wal,default,groups/N-N/wal/N-N.wal,flip,end,founder,stopped,restart", `acknowledged data is wrong`},
	{plant.ServesWhileForming, "3,forming,wal,given,groups,remove,,founder,stopped,restart", `for the intact quorum to serve`},
	{"", "3,killed,wal,given,blobs/held,remove,,follower,running,advice", ""},
	{"", "1,snapshotted,wal,given,identity,older,,founder,stopped,restart", ""},
}

func TestPinnedCasesFindPlantedBugs(t *testing.T) {
	chaos.Long(t)
	bin := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-tags=plant,grpcnotrace", "-ldflags=-s -w", "-o", bin, "../../cmd/node").CombinedOutput(); err != nil {
		t.Fatalf("cannot build a node with bugs: %v\n%s", err, out)
	}
	chaos.Succeeds(t, os.Symlink(filepath.Join(chaos.Bin(t), "flowcli"), filepath.Join(bin, "flowcli")))
	for _, p := range pinned {
		if p.bug == "" {
			continue
		}
		t.Run(string(p.bug), func(t *testing.T) {
			t.Parallel()
			cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestEveryDamage$")
			cmd.Env = append(os.Environ(), "NEW_BIN="+bin, "PLANT="+string(p.bug), "DAMAGE="+p.name, "DAMAGE_TIMEOUT=1m")
			out, err := cmd.CombinedOutput()
			failure := regexp.MustCompile(`_test\.go:.*(`+p.want+`).*`).FindAll(out, -1)
			if err == nil || failure == nil {
				t.Fatalf("%s did not fail with %q: %v\n%s", p.name, p.want, err, out)
			}
			t.Logf("failed as expected: %s", failure)
		})
	}
}
