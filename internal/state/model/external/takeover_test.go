package external_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/apps"
	"github.com/elasticcode/flow/internal/state/model/deployed"
	"github.com/elasticcode/flow/internal/state/model/external"
	. "github.com/elasticcode/flow/internal/state/model/modeltest"
	"github.com/elasticcode/flow/internal/state/model/rollouts"
	"github.com/elasticcode/flow/internal/state/model/scheduling"
	"github.com/elasticcode/flow/messages"
)

func TestNewerVersionTakesOverWithAsManyReadyNodes(t *testing.T) {
	w := WithExternal(t)
	w.StartNodes("v1-a", "v1-b", "v1-c", "v2-a", "v2-b", "v2-pinned")
	w.Do(ExternalUp("v2-loading"))
	w.WantCurrent("v1")
	w.WantNode("v2-a", true, "as many ready nodes")
	w.WantNode("v2-loading", false, "loading")
	before := model.Candidates(w.State, "worker-v2-a")[0].GetProcessor()
	w.StopNodes("v1-a")
	w.WantCurrent("v2")
	if after := model.Candidates(w.State, "worker-v2-a")[0].GetProcessor(); !deployed.SameCode(deployed.CodeOf(before), deployed.CodeOf(after)) || before.AppRevision() != after.AppRevision() {
		t.Error("the takeover makes the node import its app again")
	}
	if got := w.ShopConfiguration().Versions; !slices.Equal(got, []string{Version("v1")}) {
		t.Errorf("pinned calls can run on %v", got)
	}
	if model.Candidates(w.State, "worker-v2-pinned")[0].GetProcessor().Proven {
		t.Error("a node with --pinned-only opens slots for the current version")
	}
}

func TestOlderVersionWaitsForTheTimeout(t *testing.T) {
	w := WithExternal(t)
	w.StartNodes("v1-a", "v2-a", "v3-a", "v1-b", "v1-c")
	w.Elapse(time.Hour)
	w.WantCurrent("v3")
	w.StopNodes("v3-a")
	w.Elapse(9 * time.Second)
	w.WantCurrent("v3")
	w.Elapse(time.Second)
	w.WantCurrent("v2")
	if scheduling.RebalanceDue(w.State) {
		t.Error("the leader keeps proposing")
	}
}

func TestADowntimeDoesNotCountTowardTheTimeoutFromLevel080(t *testing.T) {
	for level, want := range map[uint32]string{messages.Level080 - 1: "v1", messages.Level080: "v2"} {
		w := WithExternalAt(t, level)
		w.StartNodes("v1-a", "v2-a")
		w.StopNodes("v2-a")
		w.Elapse(time.Second)
		gap := &messages.ClockGap{Since: w.Now, Length: time.Hour.Microseconds()}
		w.Now += gap.Length
		w.Do(gap)
		w.Elapse(8 * time.Second)
		w.WantCurrent(want)
		w.Elapse(time.Second)
		w.WantCurrent("v1")
	}
}

func TestPinnedOnlyNodeNeverTakesOver(t *testing.T) {
	w := WithExternal(t)
	w.StartNodes("v1-a", "v2-a", "v1-pinned", "v0-pinned")
	w.StopNodes("v1-a", "v2-a")
	w.Elapse(time.Hour)
	w.WantCurrent("v2")
	w.WantNode("v0-pinned", true, "only the calls that are pinned")
}

func TestRolledBackVersionTakesOverWithItsFirstNode(t *testing.T) {
	w := WithExternal(t)
	w.StartNodes("v1-a")
	w.Refused(w.ShopRollback(), messages.Conflict, "no previous version")
	w.StartNodes("v2-a", "v2-b")
	w.StopNodes("v1-a")
	w.Do(w.ShopRollback())
	w.Do(w.ShopRollback())
	w.WantCurrent("v2")
	w.StartNodes("v1-a", "v2-c")
	w.Do(w.ShopRollback())
	w.WantCurrent("v1")
	w.StartNodes("v3-a")
	w.WantCurrent("v3")
	w.Do(w.ShopRollback())
	w.WantCurrent("v1")
}

func TestRollbackEndsARollout(t *testing.T) {
	w := WithExternal(t)
	w.StartNodes("v1-a", "v2-a", "v2-b", "v3-a")
	w.Do(w.ShopRollback())
	w.StartNodes("v3-b", "v3-c")
	w.WantCurrent("v2")
}

func TestRollbackRejectsHeldVersions(t *testing.T) {
	for _, field := range []string{rollouts.LockField, rollouts.CanaryField} {
		w := WithExternal(t)
		w.StartNodes("v1-a")
		w.Set("shop", &messages.Processor{Lock: "sale", Canary: "10%"}, field)
		w.StartNodes("v2-a", "v3-a")
		w.WantNode("v2-a", false, "held")
		w.Do(w.ShopRollback())
		w.WantNode("v2-a", false, "rejected: it was rolled back")
		w.StopNodes("v1-a")
		w.Elapse(time.Minute)
		w.WantCurrent("v1")
	}
}

func TestLockHoldsNewerVersions(t *testing.T) {
	w := WithExternal(t)
	w.StartNodes("v1-a", "v2-a")
	w.Set("shop", &messages.Processor{Lock: "sale"}, rollouts.LockField)
	w.StartNodes("v3-a")
	w.WantNode("v3-a", false, "locked: sale")
	w.StopNodes("v2-a")
	w.Elapse(time.Minute)
	w.WantCurrent("v1")
	w.StartNodes("v2-b")
	w.WantCurrent("v2")
	w.Set("shop", &messages.Processor{}, rollouts.LockField)
	w.WantCurrent("v3")
}

func TestVersionRunsAsACanary(t *testing.T) {
	w := WithExternal(t)
	w.Set("shop", &messages.Processor{Canary: "10%"}, rollouts.CanaryField)
	w.StartNodes("v1-a", "v1-b")
	w.StartWith("v2-a", w.Manifest(1, "a.f", "b.g"))
	w.WantCurrent("v1")
	w.WantNode("v2-a", false, "a canary")
	if c := w.ShopConfiguration(); c.Canary.GetShare() != 10 || c.Canary.Code.Commit != Version("v2") || !c.Canary.Adds("b.g") {
		t.Fatalf("the route is %v", c.Canary)
	}
	w.ShopVerdict("it fails")
	w.WantNode("v2-a", false, "rejected: it fails")
	if c := w.ShopConfiguration(); c.Canary != nil || !slices.Equal(c.Missing, []string{"b.g"}) {
		t.Fatalf("after the rejection, the configuration is %v", c)
	}
	w.StopNodes("v1-a", "v1-b")
	w.Elapse(time.Hour)
	w.WantCurrent("v1")

	w.StartNodes("v1-a", "v1-b", "v3-a")
	w.ShopVerdict("")
	w.WantCurrent("v3")
	w.WantNode("v3-a", true, "current")

	durable := w.Manifest(1, "a.f")
	durable.Functions[0].Kind = messages.FunctionKind_FUNCTION_DURABLE
	w.StartWith("v4-a", durable)
	w.WantNode("v4-a", false, "--canary 0")
	w.Set("shop", &messages.Processor{}, rollouts.CanaryField)
	w.WantCurrent("v4")
}

// The world checks the model's invariants after each command.
func TestRandomNodesAndCommandsKeepVersionsConsistent(t *testing.T) {
	for seed := range uint64(12) {
		w, rng := WithExternal(t), rand.New(rand.NewPCG(seed, 0))
		var up []string
		update := func(p *messages.Processor, fields ...string) {
			_, _ = w.Try(&messages.Update{Kind: messages.Kind_KIND_PROCESSOR, Name: "shop", Fields: fields, // a lock refuses most
				Object: &messages.Object{Spec: &messages.Object_Processor{Processor: p}}})
		}
		manifest := func(node string) *messages.Manifest { return w.Manifest(int32(node[1]), "a.f", "b."+node[:2]) }
		for step := range 120 {
			switch roll, either := rng.IntN(22), rng.IntN(2); {
			case roll < 6 || len(up) == 0:
				node := fmt.Sprintf("v%d-%d", step/30+rng.IntN(3), step)
				w.StartWith(node, manifest(node))
				up = append(up, node)
			case roll < 11:
				i := rng.IntN(len(up))
				w.StopNodes(up[i])
				up = slices.Delete(up, i, i+1)
			case roll < 13:
				w.Elapse(messages.VersionTimeout)
			case roll < 14:
				_, _ = w.Try(w.ShopRollback())
			case roll < 15:
				w.ShopVerdict([]string{"", "it fails"}[either])
			case roll < 17:
				update(&messages.Processor{Lock: []string{"", "", "sale"}[rng.IntN(3)]}, rollouts.LockField)
			case roll < 18:
				update(&messages.Processor{Canary: []string{"", "10%"}[either]}, rollouts.CanaryField)
			case roll < 19:
				update(&messages.Processor{Env: []string{fmt.Sprint("STEP=", step)}}, apps.EnvField)
				w.Do(Loaded(up[0], manifest(up[0])))
			case roll < 20:
				w.Ask("shop", []string{model.Running, model.Running, model.Paused, model.Stopped}[rng.IntN(4)])
			case roll < 21 && either == 0:
				update(&messages.Processor{Gitrepo: "https://example.org/r", ResolvedCommit: "c1"}, external.ExternalField, "processor.gitrepo", "processor.resolved_commit")
			default:
				update(&messages.Processor{External: true}, external.ExternalField)
			}
			if c := w.ShopConfiguration(); messages.IsVersion(c.Commit) {
				want := []string{"a.f", "b." + c.Commit[:2]}
				if got := deployed.FunctionNames(deployed.ServingFunctions(w.State, c.Processor)); !slices.Equal(got, want) || slices.Contains(c.Missing, want[1]) {
					t.Fatalf("seed %d, step %d: version %s serves %v and lacks %v", seed, step, c.Commit, got, c.Missing)
				}
			}
		}
	}
}

func TestVersionIsRefusedIfASocketCannotLoseItsSettings(t *testing.T) {
	w := WithNodeQueues(t)
	up, m := w.ScriptedNode("v1-a", []string{"alias=x"})
	m.Sockets[1].Socket = &messages.Socket{Function: "a.f", Debounce: 1000}
	w.Do(up)
	w.Do(Loaded("v1-a", m))
	w.Do(UpdateFromText("socket", "x", "max_wait:5000"))
	w.Play("start v2-a; node v2-a ~ max_wait has no effect without debounce; versions ~ v1:current")
}
