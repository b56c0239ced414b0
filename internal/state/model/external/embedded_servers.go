package external

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/apps"
	"github.com/elasticcode/flow/internal/state/model/connectors"
	"github.com/elasticcode/flow/internal/state/model/pools"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/messages"
)

// An embedded server brings the code of one processor, as an external node does. It announces the role
// server, so that it gets no calls below LevelEmbeddedServers.

func isEmbedded(view kv.View, info *messages.NodeInfo) bool {
	return info.Embedded != nil && info.Role == messages.RoleServer && store.FeatureLevel(view) >= messages.LevelEmbeddedServers
}

// withEmbeddedCode returns an embedded server's announcement as the model stores it. A server whose code
// is refused still joins, because its replicas may be needed.
func withEmbeddedCode(c Context, op string, info *messages.NodeInfo, known *messages.Object) *messages.NodeInfo {
	stored := proto.CloneOf(info)
	stored.Role, stored.External = messages.RoleWorker, info.Embedded
	if _, refusal := ExternalCode(DryRun(c), op, stored, known); refusal != nil {
		stored.External = &messages.ExternalCode{Version: info.Embedded.Version, InProcess: true, Refusal: apps.ReasonOf(refusal)}
	} else {
		stored.External, _ = ExternalCode(c, op, stored, known)
	}
	stored.Role = ""
	return stored
}

// EmbeddedOnlyProblem explains why embedded servers do not run another processor.
func EmbeddedOnlyProblem(processor *messages.Object) string {
	if connectors.IsOutbox(processor) {
		return "embedded servers run only their own program; an outbox needs no workers, so for that, run: flowcli proc stop " + processor.Name
	}
	return "embedded servers run only their own program; add a node with: flow-node --role worker"
}

// InProcessProblem explains a misfit for which NeedsOwnProcess is the reason.
const InProcessProblem = "calls run in the node's own process, which does not support --memory, --cputime, --lost-after or --resource; remove these settings, or use flow-node worker"

// isInProcessMisfit reports whether a node is up with a processor's code, but cannot enforce its settings.
func isInProcessMisfit(node, processor *messages.Object) bool {
	e := node.GetNode().External
	return node.Status == store.Up && e.GetInProcess() && e.Processor == processor.Id && pools.NeedsOwnProcess(processor.GetProcessor())
}

func hasInProcessMisfit(view kv.View, processor *messages.Object) bool {
	return slices.ContainsFunc(store.AllNodes(view), func(node *messages.Object) bool { return isInProcessMisfit(node, processor) })
}

// checkVariables refuses a new variable or secret that no code would see, because all of the processor's nodes
// run its calls in their own process. Removing one is always allowed.
func checkVariables(view kv.View, op string, old, fresh *messages.Object) *messages.Error {
	before, after := old.GetProcessor(), fresh.GetProcessor()
	known := slices.Concat(before.Env, before.Secrets)
	isAdded := slices.ContainsFunc(slices.Concat(after.Env, after.Secrets), func(pair string) bool { return !slices.Contains(known, pair) })
	if !isAdded || store.FeatureLevel(view) < messages.Level080 || !runsOnlyInProcess(view, old) {
		return nil
	}
	return messages.Errorf(messages.Invalid, op, old.Name, "cannot set variables or secrets, because the processor's calls run in your own program, which does not receive them").
		WithHint("set them in the environment of that program")
}

// runsOnlyInProcess reports whether a processor has nodes, and all of them are libraries.
func runsOnlyInProcess(view kv.View, processor *messages.Object) (found bool) {
	for _, node := range store.AllNodes(view) {
		if e := node.GetNode().External; e.GetProcessor() == processor.Id {
			if found = e.InProcess; !found {
				return false
			}
		}
	}
	return found
}

// isOnlyNode reports whether the network has no node but one embedded server. No other node can then
// return with the current version.
func isOnlyNode(view kv.View) bool {
	nodes := store.AllNodes(view)
	return len(nodes) == 1 && IsEmbeddedServer(nodes[0])
}

func IsEmbeddedServer(node *messages.Object) bool {
	return !node.IsWorkerNode() && node.GetNode().External != nil
}
