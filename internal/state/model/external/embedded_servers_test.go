package external_test

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/connectors"
	"github.com/elasticcode/flow/internal/state/model/external"
	. "github.com/elasticcode/flow/internal/state/model/modeltest"
	"github.com/elasticcode/flow/messages"
)

func startEmbedded(w *World, name string, boot uint64, label string) {
	w.T.Helper()
	w.Do(EmbeddedUp(name, boot, label))
	w.Do(&messages.Report{Node: "node-" + name, Boot: boot, VersionManifest: w.Manifest(1, "a.f")})
}

func TestEmbeddedServerRunsOnlyItsOwnProcessor(t *testing.T) {
	w := Founded(t, 8)
	startEmbedded(w, "a", 2, "v1")
	w.Do(Processor("other", 1, "f"))
	if w.WantCurrent("v1"); w.Deployed() != "shop@a=1" || len(model.Servers(w.State)) != 1 {
		t.Errorf("the slots are %s, and the servers are %v", w.Deployed(), model.Servers(w.State))
	}
	if why := model.WhyNoNode(w.State, w.Processor("other")); !strings.Contains(why, "flow-node --role worker") {
		t.Errorf("the other processor has no node because %q", why)
	}

	w.Mentions("an outbox", external.EmbeddedOnlyProblem(FromText(new(messages.Object), "name:'box' processor{gitrepo:'"+messages.BuiltinPrefix+connectors.OutboxConnection+"'}")), "flowcli proc stop box")

	plain := NodeInfo("a", 3, 2) // flow-node opens the same directory
	if w.Do(&messages.NodeUp{Node: plain}); w.Deployed() != "other@a=1" {
		t.Errorf("the slots are %s", w.Deployed())
	}
}

func TestEmbeddedCodeIsIgnoredBelowItsLevel(t *testing.T) {
	w := AtLevel(t, messages.LevelEmbeddedServers-1)
	if n := w.Do(EmbeddedUp("a", 2, "v1")).Object.GetNode(); n.External != nil || n.Role != messages.RoleServer {
		t.Errorf("the node is %v", n)
	}
	w.Gone(messages.Kind_KIND_PROCESSOR, "shop")
}

func TestOnlyTheOnlyNodeReturnsToAnOlderVersionImmediately(t *testing.T) {
	w := Founded(t, 8)
	startEmbedded(w, "a", 2, "v1")
	startEmbedded(w, "a", 3, "v2")
	w.WantCurrent("v2")
	startEmbedded(w, "a", 4, "v1")
	w.WantCurrent("v1")

	startEmbedded(w, "b", 1, "v2")
	w.WantCurrent("v2")
	w.Do(&messages.NodeDown{Node: "node-b", Boot: 1})
	w.WantCurrent("v2")
	w.Elapse(messages.VersionTimeout)
	w.WantCurrent("v1")
}

func TestServerWithRefusedCodeStillJoins(t *testing.T) {
	w := Founded(t, 8)
	w.Do(Processor("shop", 1, "f"))
	w.Do(EmbeddedUp("b", 1, "v1"))
	if w.WantNode("b", false, "only apps"); len(model.Servers(w.State)) != 2 || w.Deployed() != "shop@a=1" {
		t.Errorf("the slots are %s, and the servers are %v", w.Deployed(), model.Servers(w.State))
	}
}

func TestLimitsOfAProcessDoNotFitANodeThatRunsCallsItself(t *testing.T) {
	for field, p := range map[string]*messages.Processor{
		"memory": {Memory: 64 << 20}, "cputime": {Cputime: 1000}, "lost_after": {LostAfter: messages.MinLostAfter.Milliseconds()},
	} {
		w := Founded(t, 8)
		startEmbedded(w, "a", 2, "v1")
		w.Set("shop", p, "processor."+field)
		if why := model.WhyNoNode(w.State, w.Processor("shop")); w.Deployed() != "" || why != external.InProcessProblem {
			t.Errorf("with %s, the slots are %q because %q", field, w.Deployed(), why)
		}
		w.WantNode("a", false, "does not support")

		up := EmbeddedUp("b", 1, "v1")
		up.Node.Embedded.InProcess = false
		w.Do(up)
		if w.Do(&messages.Report{Node: "node-b", Boot: 1, VersionManifest: w.Manifest(1, "a.f")}); w.Deployed() != "shop@b=1" {
			t.Errorf("with %s and a node that starts processes, the slots are %q", field, w.Deployed())
		}
	}
}

func TestVariablesAreRefusedIfOnlyLibrariesRunTheProcessor(t *testing.T) {
	for field, p := range map[string]*messages.Processor{"env": {Env: []string{"DRY_RUN=1"}}, "secrets": {Secrets: []string{"KEY=key"}}} {
		w := Founded(t, 8)
		startEmbedded(w, "a", 2, "v1")
		update := &messages.Update{Kind: messages.Kind_KIND_PROCESSOR, Name: "shop", Fields: []string{"processor." + field},
			Object: &messages.Object{Spec: &messages.Object_Processor{Processor: p}}}
		w.Refused(update, messages.Invalid, "does not receive them")
		w.Set("shop", &messages.Processor{}, "processor."+field)
	}
}

func TestVariablesAreAcceptedIfANodeStartsProcesses(t *testing.T) {
	w := Founded(t, 8)
	startEmbedded(w, "a", 2, "v1")
	up := EmbeddedUp("b", 1, "v1")
	up.Node.Embedded.InProcess = false
	w.Do(up)
	if w.Set("shop", &messages.Processor{Env: []string{"DRY_RUN=1"}}, "processor.env"); len(w.Processor("shop").GetProcessor().Env) != 1 {
		t.Errorf("the processor is %v", w.Processor("shop"))
	}
}
