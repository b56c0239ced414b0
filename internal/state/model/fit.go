package model

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/placement"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// fitter describes nodes and processors to package placement, using the fields that apply at the
// network's level.
type fitter struct {
	view       kv.View
	schedulers map[string]*messages.Object // by name; nil below LevelSchedulers
}

func newFitter(view kv.View) fitter {
	f := fitter{view: caching(view)}
	if hasSchedulers(f.view) {
		f.schedulers = map[string]*messages.Object{}
		for _, o := range all(view, messages.Kind_KIND_SCHEDULER) {
			f.schedulers[o.Name] = o
		}
	}
	return f
}

func (f fitter) host(node *messages.Object) placement.Host {
	n := node.GetNode()
	h := placement.Host{Node: node.Id, CPUs: int(n.Cpus), Apart: takesApart(node), Labels: n.Labels}
	if f.schedulers != nil {
		h.Scheduler, h.Memory = n.Scheduler, n.Memsize
	}
	h.Resources, h.InProcess = n.Resources, n.External.GetInProcess()
	if n.Role == messages.RoleServer {
		h.Scheduler = "" // no processor fits
	}
	if e := n.External; hasLoaded(e) && !e.PinnedOnly {
		h.Scheduler = versionPool(e.Processor, e.Version)
	} else if e != nil {
		h.Scheduler = ""
	}
	return h
}

func (f fitter) want(o *messages.Object) placement.Want {
	p := o.GetProcessor()
	w := placement.Want{Processor: o.Id, Slots: wantedSlots(o), Size: int(p.CallCpus), Apart: isApart(f.view, o), Needs: needsOf(f.view, o)}
	if p.Hostname != "" {
		w.Pinned, w.Pin = true, named(f.view, messages.Kind_KIND_NODE, p.Hostname).GetId()
	}
	if f.schedulers == nil {
		return w
	}
	w.Scheduler, w.Strategy, w.Memory = f.schedulers[schedulerName(o)].GetId(), f.strategy(o), p.Memory
	if p.RunsExternally() {
		w.Scheduler = versionPool(o.Id, servingCode(p).Commit)
	}
	w.OwnProcess = needsOwnProcess(p)
	w.Resources = resourcesOf(f.view, o)
	if p.Prefer != "" {
		w.Prefer = named(f.view, messages.Kind_KIND_NODE, p.Prefer).GetId()
	}
	return w
}

func (f fitter) strategy(o *messages.Object) string {
	return cmp.Or(o.GetProcessor().GetStrategy(), f.schedulers[schedulerName(o)].GetScheduler().GetStrategy())
}

// Packed returns the IDs of the processors that run only where they are placed, so that other nodes
// stay empty.
func Packed(view kv.View, processors []*messages.Object) map[string]bool {
	f, packed := newFitter(view), map[string]bool{}
	for _, o := range processors {
		if f.strategy(o) == placement.Efficient {
			packed[o.Id] = true
		}
	}
	return packed
}

// bestNodes returns the nodes that come closest to fitting a processor, and what they lack.
func bestNodes(view kv.View, o *messages.Object) (lack placement.Misfit, nodes []*messages.Object) {
	f := newFitter(view)
	want := f.want(o)
	for _, node := range allNodes(view) {
		switch m := want.Misfit(f.host(node)); {
		case m > lack:
			lack, nodes = m, []*messages.Object{node}
		case m == lack:
			nodes = append(nodes, node)
		}
	}
	return lack, nodes
}

func takesWork(node *messages.Object) bool { return node.Status == Up && node.Enabled }

// Cause returns a machine-readable reason why a processor has no slots or its update failed, or "".
// ObjectResponse.cause lists the values.
func Cause(view kv.View, o *messages.Object) string {
	switch p := o.GetProcessor(); {
	case p == nil:
		return ""
	case UpdateFailed(view, o):
		return "update_failed"
	case p.Shortfall < p.RequestedSlots() || IsPaused(view):
		return ""
	case p.RunsExternally():
		return "node_gone"
	}
	switch lack, nodes := bestNodes(view, o); {
	case lack != placement.Fits:
		return [...]string{placement.OtherNode: "node_gone", placement.OtherScheduler: "scheduler", placement.NotApart: "apart",
			placement.NoLabel: "labels", placement.LittleMemory: "memory", placement.NoResource: "resources"}[lack]
	case slices.ContainsFunc(nodes, takesWork):
		return "no_cpu"
	case slices.ContainsFunc(nodes, func(node *messages.Object) bool { return node.Status == Up }):
		return "node_drained"
	}
	return "node_down"
}

// WhyNoNode returns the reason why no running node meets a processor's requirements, or "" if one
// does.
func WhyNoNode(view kv.View, o *messages.Object) string {
	if o.GetProcessor().RunsExternally() {
		return whyNoExternalNode(view, o)
	}
	if why := labelProblem(view, o); why != "" || !hasSchedulers(view) {
		return why
	}
	p, scheduler := o.GetProcessor(), schedulerName(o)
	switch lack, nodes := bestNodes(view, o); {
	case lack == placement.OtherScheduler && p.Hostname != "":
		return storedtext.PinnedNodeScheduler.At(FeatureLevel(view), p.Hostname, scheduler)
	case lack == placement.OtherScheduler && scheduler == DefaultScheduler && slices.ContainsFunc(nodes, isEmbeddedServer):
		return embeddedOnlyProblem(o)
	case lack == placement.OtherScheduler:
		return fmt.Sprintf("scheduler %s has no node", scheduler)
	case lack == placement.NotApart:
		return storedtext.NoEligibleIsolation.At(FeatureLevel(view))
	case lack == placement.NoLabel:
		return fmt.Sprintf("no node of scheduler %s has %s", scheduler, strings.Join(p.Needs, " and "))
	case lack == placement.LittleMemory:
		largest := slices.MaxFunc(nodes, func(a, b *messages.Object) int { return cmp.Compare(a.GetNode().Memsize, b.GetNode().Memsize) })
		return storedtext.NotEnoughMemory.At(FeatureLevel(view), p.Memory>>20, largest.Name, largest.GetNode().Memsize>>20)
	case lack == placement.NoResource:
		return resourceProblem(p, nodes)
	case lack == placement.Fits && p.Hostname == "" && !slices.ContainsFunc(nodes, takesWork):
		return storedtext.NodesUnavailable.At(FeatureLevel(view), listed(namesOf(nodes)))
	}
	return ""
}
