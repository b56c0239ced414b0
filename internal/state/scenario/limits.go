package scenario

import (
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

var limitCommands = []command{
	{Usage: "override-limit PROCESSOR LIMIT [FIELD=VALUE...]", Run: overrideLimit,
		Help: "Overrides a shared limit, with the fields key, concurrency, rate, cost_rate, paused or clear."},
	{Usage: "override-key SOCKET KEY [FIELD=VALUE...]", Run: overrideKey,
		Help: "Overrides the limits of one key, with the fields concurrency, rate, paused or clear."},
}

func overrideLimit(w *world, l *script.Line) {
	o, g := w.processor(l.Words[0])
	m := &messages.OverrideLimit{Processor: o.Id, Name: l.Words[1]}
	w.setFields(m, l.Rest)
	w.request(g, m)
}

// explainFromHome completes the explanation of a call that waits for a shared limit outside home, as the API does.
func (w *world) explainFromHome(id messages.CallID, why *messages.Explanation) {
	socket, ok := model.Get(w.model(), messages.Kind_KIND_SOCKET, why.GetSocket())
	if !ok || why.Cause != partition.SharedLimit {
		return
	}
	if o, home := w.processor(socket.GetSocket().Processor); home.id != id.Partition() {
		page, err := partition.Limits(home.state, &messages.ListLimitsRequest{Processor: o.Id, Name: why.SharedLimit, Key: &why.LimitKey}, w.now)
		script.Check(err)
		partition.ExplainFromHome(why, page)
	}
}

func overrideKey(w *world, l *script.Line) {
	o, g := w.socket(l.Words[0])
	if s := o.GetSocket(); s.Kind.Method() {
		processor, _ := w.processor(s.Processor)
		class, _ := messages.SplitMethod(s.Function)
		g = w.ownerOf(processor, class, l.Words[1])
	}
	m := &messages.ConfigureKey{Socket: o.Id, Key: l.Words[1]}
	w.setFields(m, l.Rest)
	if route := model.Route(w.model(), o); route.GetKey() != nil {
		g = w.holderOf(o, route, m.Key)
	}
	w.request(g, m)
}

// holderOf returns the partition that can change a mailbox key, or its owner if the API would wait for its move.
func (w *world) holderOf(socket *messages.Object, route *messages.Route, key string) *group {
	name := move.Name{Processor: socket.GetSocket().Processor, Class: shard.KeysOf(socket.Id)}
	owner := w.groups[shard.BucketIn(route, key).Owner(shard.Owners(route))]
	g := owner
	for range w.groups {
		refusal := move.Elsewhere(g.state, name, key, true, false)
		if refusal == nil {
			return g
		}
		if to, hasMoved := shard.MovedTo(refusal); hasMoved {
			g = w.groups[to]
		}
	}
	return owner
}
