package model

import (
	"cmp"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/placement"
	"github.com/elasticcode/flow/messages"
)

// DefaultScheduler is the built-in scheduler. Nodes and processors belong to it until they are
// assigned another.
const DefaultScheduler = "default"

// placingFields are the fields that can be set from LevelSchedulers on.
var placingFields = []string{"node.scheduler", "processor.scheduler", "processor.strategy", "processor.prefer"}

func hasSchedulers(view kv.View) bool { return FeatureLevel(view) >= messages.LevelSchedulers }

// KnowsSchedulers returns an error while some nodes may not support schedulers and preferred nodes.
func KnowsSchedulers(view kv.View, op, subject string) *messages.Error {
	if hasSchedulers(view) {
		return nil
	}
	return messages.Errorf(LowLevelKind(FeatureLevel(view)), op, subject, "upgrade required: the network is at feature level %d, but schedulers and preferred nodes need level %d", FeatureLevel(view), messages.LevelSchedulers).
		WithHint("flowcli upgrade check lists the nodes that need an upgrade")
}

func scheduler(view kv.View) *messages.Object {
	return named(view, messages.Kind_KIND_SCHEDULER, DefaultScheduler)
}

func schedulerName(processor *messages.Object) string {
	return cmp.Or(processor.GetProcessor().GetScheduler(), DefaultScheduler)
}

func checkStrategy(op, name, strategy string) *messages.Error {
	if strategy == placement.Balanced || strategy == placement.Efficient {
		return nil
	}
	return messages.Errorf(messages.Invalid, op, name, "invalid strategy %q", strategy).
		WithHint("strategies are %s and %s", placement.Balanced, placement.Efficient)
}

func (c *change) checkNewScheduler(op string, o *messages.Object) *messages.Error {
	s := o.GetScheduler()
	s.Strategy = cmp.Or(s.Strategy, placement.Balanced)
	return checkStrategy(op, o.Name, s.Strategy)
}

// checkPlacing validates and normalizes the placement fields that an update names. It ignores the
// others, because a preferred node may have been deleted since it was set.
func (c *change) checkPlacing(op string, o *messages.Object, fields []string) *messages.Error {
	if !slices.ContainsFunc(fields, func(field string) bool { return slices.Contains(placingFields, field) }) {
		return nil
	}
	if refusal := KnowsSchedulers(c, op, o.Name); refusal != nil {
		return refusal
	}
	node, p := o.GetNode(), o.GetProcessor()
	name := cmp.Or(node.GetScheduler(), schedulerName(o))
	of := find(c, messages.Kind_KIND_SCHEDULER, name)
	switch {
	case of == nil:
		return missing(c, op, o.Name, messages.Kind_KIND_SCHEDULER, name)
	case node != nil:
		node.Scheduler = of.Id
		return nil
	case of.Name == DefaultScheduler:
		p.Scheduler = ""
	default:
		p.Scheduler = of.Name
	}
	if p.Prefer != "" && slices.Contains(fields, "processor.prefer") {
		switch preferred := find(c, messages.Kind_KIND_NODE, p.Prefer); {
		case preferred != nil:
			p.Prefer = preferred.Name
		case c.together == nil: // a document may come from a network with other nodes
			return missing(c, op, o.Name, messages.Kind_KIND_NODE, p.Prefer)
		}
	}
	return checkStrategy(op, o.Name, cmp.Or(p.Strategy, placement.Balanced))
}

// deleteScheduler moves a scheduler's nodes to the default scheduler and, with force, its
// processors too.
func (c *change) deleteScheduler(op string, o *messages.Object, force bool) *messages.Error {
	if o.Name == DefaultScheduler {
		return messages.Errorf(messages.Invalid, op, o.Name, "the default scheduler is built in and cannot be deleted").WithHint("new nodes are assigned to this scheduler, so it must always exist")
	}
	processors := slices.DeleteFunc(all(c, messages.Kind_KIND_PROCESSOR), func(p *messages.Object) bool {
		return schedulerName(p) != o.Name || p.Status == Deleting
	})
	if len(processors) > 0 && !force {
		return messages.Errorf(messages.Conflict, op, o.Name, "still used by processors: %s", listed(namesOf(processors))).
			WithHint("move them with --scheduler, or use --force to move them to %s", DefaultScheduler)
	}
	tokens := joinTokensOf(c, o)
	if len(tokens) > 0 && !force {
		return messages.Errorf(messages.Conflict, op, o.Name, "still used by join tokens: %s", listed(namesOf(tokens))).
			WithHint("delete the tokens first, or use --force, which deletes the tokens and disconnects the worker nodes that joined with them")
	}
	for _, token := range tokens { // in another scheduler, a token would open that scheduler's secrets
		c.deleteJoinToken(token)
	}
	for _, p := range processors {
		p.GetProcessor().Scheduler = ""
		c.save(p)
	}
	for _, node := range all(c, messages.Kind_KIND_NODE) {
		if node.GetNode().Scheduler == o.Id {
			node.GetNode().Scheduler = scheduler(c).Id
			c.save(node)
		}
	}
	c.remove(o)
	c.place()
	return nil
}
