package scenario

import (
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition/slots"
	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// node is a node and its agent. The agent runs what the model assigns to it. Each of its slots holds
// one call, and changes to a new commit immediately.
type node struct {
	info  *messages.NodeInfo
	down  bool
	sent  *messages.Report // the latest report
	slots map[string]*slot // by PROCESSOR.NUMBER
}

type slot struct {
	partition *group
	planned   *messages.Grant // what the assignment asks for; nil if only the command grant has created the slot
	granted   *messages.Grant
}

func (n *node) session() string {
	return messages.SessionID{Node: messages.NodeID(n.info.Id), Boot: n.info.Boot}.String()
}

func (w *world) addNode(name string, cpus int) *node {
	n := &node{slots: map[string]*slot{},
		info: &messages.NodeInfo{Id: name, Name: name, Hostname: name, Boot: 1, Cpus: int32(cpus), FeatureLevel: messages.FeatureLevel}}
	w.nodes = append(w.nodes, n)
	return n
}

// findNode returns a node, or nil.
func (w *world) findNode(name string) *node {
	w.meta()
	if i := slices.IndexFunc(w.nodes, func(n *node) bool { return n.info.Name == name }); i >= 0 {
		return w.nodes[i]
	}
	return nil
}

func (w *world) node(name string) *node {
	n := w.findNode(name)
	if n == nil {
		var names []string
		for _, n := range w.nodes {
			names = append(names, n.info.Name)
		}
		script.Fatalf("%s", script.Unknown("node", name, names))
	}
	return n
}

// runAgents lets each agent follow its assignments, and reports whether any sent a command.
func (w *world) runAgents() (acted bool) {
	for _, n := range w.nodes {
		if n.down {
			continue
		}
		assignments := model.Assignments(w.model(), messages.NodeID(n.info.Id))
		if w.report(n, assignments) || w.grantSlots(n, assignments) {
			acted = true
		}
	}
	return acted
}

// report sends the model a node's report if it has changed, and reports whether it has.
func (w *world) report(n *node, assignments []model.Assignment) bool {
	report := &messages.Report{Node: n.info.Id, Boot: n.info.Boot}
	for _, a := range assignments {
		report.Deployments = append(report.Deployments, w.deploymentReport(a))
	}
	if proto.Equal(report, n.sent) {
		return false
	}
	n.sent = report
	w.must(w.meta(), report)
	return true
}

const buildError = "the build failed"

func (w *world) deploymentReport(a model.Assignment) *messages.DeploymentReport {
	requested := a.Processor
	r := &messages.DeploymentReport{Processor: a.Processor.Id, Commit: a.Processor.GetProcessor().ResolvedCommit, Status: w.codeOf(a.Processor).build}
	switch r.Status {
	case model.Ready:
		r.Status = model.Running
		r.Running = a.Deployment.GetDeployment().Cpus
	case model.Failed:
		r.Message = buildError
		r.Unbuilt = true
	}
	if a.Next != nil {
		requested = a.Next
		r.NextCommit = a.Next.GetProcessor().ResolvedCommit
		r.NextStatus = w.codeOf(a.Next).build
		if r.NextStatus == model.Failed {
			r.NextMessage = buildError
		}
	}
	p := requested.GetProcessor()
	r.Epoch = max(p.AppRevision(), a.Deployment.GetDeployment().Epoch)
	if c := w.codeOf(requested); c.build == model.Ready && (p.ManifestRevision != p.AppRevision() || !p.Proven) {
		r.Manifest = proto.CloneOf(c.manifest)
		r.Manifest.Revision = p.AppRevision()
	}
	return r
}

// grantSlots grants the slots that are new or have a new commit, and drains those that are no longer
// assigned. It reports whether there were any.
func (w *world) grantSlots(n *node, assignments []model.Assignment) (changed bool) {
	assigned := map[string]bool{}
	for _, a := range assignments {
		p := a.Processor.GetProcessor()
		if w.codeOf(a.Processor).build != model.Ready {
			continue
		}
		for index, partition := range shard.Open(p) {
			for i := range a.Deployment.GetDeployment().Cpus {
				name := fmt.Sprint(a.Processor.Name, ".", i+1)
				if index > 0 {
					name += fmt.Sprint("@p", partition)
				}
				assigned[name] = true
				grant := &messages.Grant{Session: n.session(), Slot: name, Processor: a.Processor.Id, Commit: p.ResolvedCommit, Window: 1, Node: n.info.Name}
				if s := n.slots[name]; (s == nil || !proto.Equal(s.planned, grant)) && !w.isStopped(w.groups[partition]) {
					n.slots[name] = &slot{partition: w.groups[partition], planned: grant, granted: grant}
					w.must(w.groups[partition], grant)
					changed = true
				}
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(n.slots)) {
		if n.slots[name].planned != nil && !assigned[name] && w.drain(n, name) {
			changed = true
		}
	}
	return changed
}

// drain closes a slot, and revokes it when it holds no call. It reports whether it has done either.
func (w *world) drain(n *node, name string) bool {
	s := n.slots[name]
	busy := slices.ContainsFunc(slots.Leases(s.partition.state, n.session()), func(lease *messages.Start) bool { return lease.Slot == name })
	switch {
	case !busy:
		w.revoke(n, name, "the slot is no longer assigned")
	case s.planned.Window > 0:
		s.planned = proto.CloneOf(s.granted)
		s.planned.Window = 0
		s.granted = s.planned
		w.must(s.partition, s.granted)
	default:
		return false
	}
	return true
}

func (w *world) revoke(n *node, slot, reason string) {
	w.must(n.slots[slot].partition, &messages.Revoke{Session: n.session(), Slot: slot, Reason: reason})
	delete(n.slots, slot)
}
