package external

import (
	"cmp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/pools"
	"github.com/elasticcode/flow/internal/state/model/servers"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/messages"
)

// The model forgets a worker node soon after it has gone. A departure remembers whether the last
// external node with some queues was stopped or lost.

// MaxDepartures limits the departures of a processor. Nodes with the same queues share one.
const MaxDepartures = 32

// RecordDeparture notes that a node has just gone down, if it was running a processor's new calls.
func RecordDeparture(c Context, node *messages.Object) {
	e := node.GetNode().External
	processor := store.Load(c, messages.Kind_KIND_PROCESSOR, e.GetProcessor())
	if processor == nil || processor.Status == store.Deleting || !pools.HasLoaded(e) || e.PinnedOnly || !store.KnowsExpected(c) {
		return
	}
	if state, _ := ReadVersions(c, processor).CountNodes(c).state(e.Version); state == messages.VersionHeld || state == messages.VersionRejected {
		return
	}
	record := &messages.Object{Id: store.Derive(e.Processor, strings.Join(e.AppOptions, " "), strings.Join(e.GetDeclaration().GetQueues(), " ")), Name: node.Name, Message: node.Message,
		Spec: &messages.Object_Node{Node: &messages.Node{DownSince: c.Now(), External: e}}}
	c.Set(store.Path(store.DeparturesPrefix, e.Processor, record.Id), store.Encode(record))
	if all := DeparturesOf(c, e.Processor); len(all) > MaxDepartures {
		c.Delete(store.Path(store.DeparturesPrefix, e.Processor, all[MaxDepartures].Id))
	}
}

// DeparturesOf returns a processor's departures, newest first.
func DeparturesOf(view kv.View, processor string) (all []*messages.Object) {
	prefix := store.Path(store.DeparturesPrefix, processor, "")
	for key, value := range view.Scan(prefix, kv.PrefixEnd(prefix)) {
		all = append(all, store.Decode(key, value))
	}
	slices.SortStableFunc(all, func(a, b *messages.Object) int { return cmp.Compare(b.GetNode().DownSince, a.GetNode().DownSince) })
	return all
}

func dropDepartures(c Context, processor string) {
	for _, o := range DeparturesOf(c, processor) {
		c.Delete(store.Path(store.DeparturesPrefix, processor, o.Id))
	}
}

// Vacancy describes a processor or a queue for which no node is ready.
type Vacancy struct {
	Since    int64  // when its last node went down, or 0 if that is unknown
	LostNode string // the name of that node, unless it was stopped
}

// VacancyOf reports whether an external processor has no ready node for a Celery queue. If the queue
// is empty, it considers all nodes of the current version.
func VacancyOf(view kv.View, processor *messages.Object, queue string) (v Vacancy, vacant bool) {
	switch {
	case !processor.GetProcessor().RunsExternally():
		return v, false
	case queue == "" && WhyNoExternalNode(view, processor) == "":
		return v, false
	case queue != "" && !slices.Contains(QueuesWithoutNode(view, processor.Id), queue):
		return v, false
	}
	serves := func(node *messages.Object) bool {
		e := node.GetNode().External
		return e.GetProcessor() == processor.Id && pools.HasLoaded(e) && !e.PinnedOnly && (queue == "" || ServesQueue(view, node, queue))
	}
	all := DeparturesOf(view, processor.Id)
	if at := slices.IndexFunc(all, serves); at >= 0 {
		v.Since = all[at].GetNode().DownSince
		// A node that an operator has disabled since is not a loss.
		disabled := slices.ContainsFunc(store.AllNodes(view), func(o *messages.Object) bool { return o.Status == store.Up && !o.Enabled && serves(o) })
		if all[at].Message != servers.ReasonLeaving && !disabled {
			v.LostNode = all[at].Name
		}
	}
	return v, true
}
