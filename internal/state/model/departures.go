package model

import (
	"cmp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// The model forgets a worker node soon after it has gone. A departure remembers whether the last
// external node with some queues was stopped or lost.

// maxDepartures limits the departures of a processor. Nodes with the same queues share one.
const maxDepartures = 32

// recordDeparture notes that a node has just gone down, if it was running a processor's new calls.
func (c *change) recordDeparture(node *messages.Object) {
	e := node.GetNode().External
	processor := load(c, messages.Kind_KIND_PROCESSOR, e.GetProcessor())
	if processor == nil || processor.Status == Deleting || !hasLoaded(e) || e.PinnedOnly || !knowsExpected(c) {
		return
	}
	if state, _ := readVersions(c, processor).countNodes(c).state(e.Version); state == messages.VersionHeld || state == messages.VersionRejected {
		return
	}
	record := &messages.Object{Id: derive(e.Processor, strings.Join(e.AppOptions, " "), strings.Join(e.GetDeclaration().GetQueues(), " ")), Name: node.Name, Message: node.Message,
		Spec: &messages.Object_Node{Node: &messages.Node{DownSince: c.now, External: e}}}
	c.Set(path(departures, e.Processor, record.Id), encode(record))
	if all := departuresOf(c, e.Processor); len(all) > maxDepartures {
		c.Delete(path(departures, e.Processor, all[maxDepartures].Id))
	}
}

// departuresOf returns a processor's departures, newest first.
func departuresOf(view kv.View, processor string) (all []*messages.Object) {
	prefix := path(departures, processor, "")
	for key, value := range view.Scan(prefix, kv.PrefixEnd(prefix)) {
		all = append(all, decode(key, value))
	}
	slices.SortStableFunc(all, func(a, b *messages.Object) int { return cmp.Compare(b.GetNode().DownSince, a.GetNode().DownSince) })
	return all
}

func (c *change) dropDepartures(processor string) {
	for _, o := range departuresOf(c, processor) {
		c.Delete(path(departures, processor, o.Id))
	}
}

// Vacancy describes a processor or a queue for which no external node is ready.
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
	case queue == "" && whyNoExternalNode(view, processor) == "":
		return v, false
	case queue != "" && !slices.Contains(QueuesWithoutNode(view, processor.Id), queue):
		return v, false
	}
	serves := func(node *messages.Object) bool {
		e := node.GetNode().External
		return e.GetProcessor() == processor.Id && hasLoaded(e) && !e.PinnedOnly && (queue == "" || ServesQueue(view, node, queue))
	}
	all := departuresOf(view, processor.Id)
	if at := slices.IndexFunc(all, serves); at >= 0 {
		v.Since = all[at].GetNode().DownSince
		// A node that an operator has disabled since is not a loss.
		disabled := slices.ContainsFunc(allNodes(view), func(o *messages.Object) bool { return o.Status == Up && !o.Enabled && serves(o) })
		if all[at].Message != ReasonLeaving && !disabled {
			v.LostNode = all[at].Name
		}
	}
	return v, true
}
