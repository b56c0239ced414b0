package model

import (
	"cmp"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/placement"
	"github.com/elasticcode/flow/messages"
)

// Get gives the object of a kind with a name or an id. An argument's full name
// is TASK.ARGUMENT. It may hold credentials: see Redacted.
func Get(view kv.View, kind messages.Kind, name string) (*messages.Object, bool) {
	o := find(view, kind, name)
	return o, o != nil
}

// Network gives the network's id and the number of its partitions. ok is false
// before it is founded.
func Network(view kv.View) (id string, partitions uint32, ok bool) {
	o := network(view)
	return o.GetId(), o.GetNetwork().GetPartitions(), o != nil
}

func network(view kv.View) *messages.Object {
	prefix := nameKey(messages.Kind_KIND_NETWORK, "")
	for _, id := range view.Scan(prefix, kv.PrefixEnd(prefix)) {
		return load(view, messages.Kind_KIND_NETWORK, string(id))
	}
	return nil
}

// Assignment is what a node runs of a processor.
type Assignment struct {
	Processor  *messages.Object // with the code that serves
	Next       *messages.Object // with the code that is to take its place once it is known to start; nil: none
	Deployment *messages.Object
}

// Assignments gives what is placed on a node, by the deployment's name.
func Assignments(view kv.View, node messages.NodeID) []Assignment {
	var found []Assignment
	for _, d := range referring(view, reference{messages.Kind_KIND_NODE, string(node)}, messages.Kind_KIND_DEPLOYMENT) {
		o := load(view, messages.Kind_KIND_PROCESSOR, d.GetDeployment().Processor)
		a := Assignment{Deployment: d}
		if o.GetProcessor().RunsExternally() {
			a.Processor = asSeenBy(view, load(view, messages.Kind_KIND_NODE, string(node)))
		} else if serving, pending := Serving(o); pending {
			a.Processor, a.Next = serving, o
		} else {
			a.Processor = o
		}
		found = append(found, a)
	}
	return found
}

// Candidates returns the processors that may have spare slots on a node, oldest first. These are the
// processors for which it is a standby node, and those that are placed on it.
func Candidates(view kv.View, node messages.NodeID) []*messages.Object {
	host := load(view, messages.Kind_KIND_NODE, string(node))
	if host == nil {
		return nil
	}
	if host.GetNode().External != nil {
		return slices.DeleteFunc([]*messages.Object{asSeenBy(view, host)}, func(o *messages.Object) bool { return o == nil })
	}
	fit, placed := newFitter(view), map[string]bool{}
	for _, id := range keysBelow(view, path(referrers, host.Kind.Word(), host.Id, messages.Kind_KIND_DEPLOYMENT.Word(), "")) {
		placed[id] = true
	}
	ids := slices.DeleteFunc(keysBelow(view, objectKey(messages.Kind_KIND_PROCESSOR, "")), func(id string) bool {
		return !standsBy(view, id, node) && !placed[deploymentID(id, host.Id)]
	})
	found := loadAll(view, messages.Kind_KIND_PROCESSOR, ids)
	sortBy(found, byAge)
	found = slices.DeleteFunc(found, func(o *messages.Object) bool {
		return wantedSlots(o) == 0 || fit.want(o).Misfit(fit.host(host)) != placement.Fits
	})
	for i, o := range found {
		found[i], _ = Serving(o)
	}
	return found
}

// TaskArguments gives the arguments of a task by their position.
func TaskArguments(view kv.View, task string) []*messages.Object {
	found := referring(view, reference{messages.Kind_KIND_TASK, task}, messages.Kind_KIND_ARGUMENT)
	sortBy(found, func(a, b *messages.Object) int {
		return cmp.Compare(a.GetArgument().Position, b.GetArgument().Position)
	})
	return found
}

// TaskOf gives the task that a socket leads to.
func TaskOf(view kv.View, socket *messages.Object) (*messages.Object, bool) {
	o := load(view, messages.Kind_KIND_TASK, socket.GetSocket().GetTask())
	return o, o != nil
}

// Tasks gives the tasks of a processor, by name.
func Tasks(view kv.View, processor string) []*messages.Object {
	return referring(view, reference{messages.Kind_KIND_PROCESSOR, processor}, messages.Kind_KIND_TASK)
}
