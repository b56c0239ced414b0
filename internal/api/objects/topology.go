package objects

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/calls"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/topics"
	"github.com/elasticcode/flow/internal/state/model/wiring"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/topic"
)

// Limits of a topology view. A larger graph is unreadable, and candidate sockets are queried one by
// one.
const (
	maxFlowRows  = 300
	maxFlowDepth = 16
	flowDepth    = 2
	maxFlowSeen  = messages.MaxPageRows
)

// Topology selects sockets from the model and queries their backlog. It reads from any replica, so
// that a view polled every second puts no load on the leaders.
func (o *Service) Topology(ctx context.Context, request *connect.Request[messages.TopologyRequest]) (*connect.Response[messages.TopologyResponse], error) {
	const op, subject = "view", "the data flow graph"
	m := request.Msg
	rows, err := rpc.Rows(op, subject, m.Rows, maxFlowRows, maxFlowRows)
	if err != nil {
		return nil, err
	}
	if m.Depth < 0 || m.Depth > maxFlowDepth {
		return nil, messages.Errorf(messages.Invalid, op, subject, "invalid depth %d (must be 1 to %d)", m.Depth, maxFlowDepth)
	}
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	var waiting []string
	known := false
	if m.Waiting {
		waiting, known = o.waitingSockets(bounded)
	}
	var chosen, kept []*messages.Object
	var near map[string]bool
	total := 0
	filter := filter{model.Filter{Processor: m.Processor, Queue: m.Queue, Name: m.Text}}
	err = o.reads.Latest(bounded, nil, func(view kv.View, _ uint64) error {
		if err := filter.names(view, op); err != nil {
			return err
		}
		if queue, _ := model.Get(view, messages.Kind_KIND_QUEUE, m.Queue); topics.Is(queue) { // its subscribers belong to other queues
			subscribers := subscriberIDs(view, queue.Name)
			if known {
				subscribers = slices.DeleteFunc(subscribers, func(id string) bool { return !slices.Contains(waiting, id) })
			}
			waiting, known, filter.Queue, m.Weighed = subscribers, true, "", false
		}
		var middle *messages.Object
		if m.Around != "" { // search all sockets, even thousands
			var ok bool
			middle, ok = model.Get(view, messages.Kind_KIND_SOCKET, m.Around)
			if !ok {
				return backend.NotFound(view, op, messages.Kind_KIND_SOCKET, m.Around)
			}
			near = around(view, middle.Id, depthOf(m))
			if known {
				waiting = slices.DeleteFunc(waiting, func(id string) bool { return !near[id] })
			} else {
				waiting, known = slices.Collect(maps.Keys(near)), true
			}
		}
		if known {
			chosen = o.among(ctx, view, waiting, filter.Filter)
			if middle != nil {
				slices.SortFunc(chosen, func(a, b *messages.Object) int { // always include the requested socket
					return cmp.Or(cmp.Compare(distance(middle, a), distance(middle, b)), strings.Compare(a.Name, b.Name))
				})
			}
			total = len(chosen)
			chosen = chosen[:min(len(chosen), maxFlowSeen)]
		} else {
			chosen, total = model.ListSeen(view, messages.Kind_KIND_SOCKET, filter.Filter, o.guard.Seen(ctx, view), "", maxFlowSeen)
		}
		if m.RoutingKey != "" {
			chosen = taking(view, chosen, m.Queue, m.RoutingKey)
			total = len(chosen)
		}
		keep := m.Keep
		if middle != nil {
			keep = append([]string{middle.Id}, keep...)
		}
		kept = o.among(ctx, view, keep, filter.Filter)
		return nil
	})
	if err == nil && m.Weighed && !m.Waiting && total > rows {
		chosen, err = o.selectSockets(bounded, filter.Filter, near, kept, chosen, rows)
	}
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	response := &messages.TopologyResponse{Total: int64(total)}
	if !m.Waiting {
		chosen = chosen[:min(len(chosen), rows)]
	}
	response.Sockets = o.figures(bounded, chosen, m.Waiting)
	if m.Waiting {
		response.Total = int64(len(response.Sockets))
		slices.SortStableFunc(response.Sockets, longestFirst)
		response.Sockets = response.Sockets[:min(len(response.Sockets), rows)]
	}
	if m.Rates {
		o.addRates(bounded, response.Sockets)
	}
	err = o.reads.View(bounded, func(view kv.View, _ uint64) error {
		for _, s := range response.Sockets {
			describeSocket(view, s)
			s.Place = wiring.PlaceOf(view, s.Id, m.View)
		}
		response.Plugs = plugsBetween(view, response.Sockets)
		return nil
	})
	return rpc.Respond(response, rpc.Annotate(ctx, err, op, subject))
}

func subscriberIDs(view kv.View, topic string) (ids []string) {
	for _, socket := range topics.Subscribers(view, topic) {
		ids = append(ids, socket.Id)
	}
	return ids
}

// among returns the sockets that match a filter and that the caller may see.
func (o *Service) among(ctx context.Context, view kv.View, ids []string, filter model.Filter) []*messages.Object {
	found := model.Among(view, messages.Kind_KIND_SOCKET, ids, filter)
	if seen := o.guard.Seen(ctx, view); seen != nil {
		found = slices.DeleteFunc(found, func(s *messages.Object) bool { return !seen(s) })
	}
	return found
}

func distance(middle, o *messages.Object) int {
	if o.Id == middle.Id {
		return 0
	}
	return 1
}

func depthOf(m *messages.TopologyRequest) int {
	if m.Connected {
		return maxFlowSeen
	}
	return cmp.Or(int(m.Depth), flowDepth)
}

// taking returns the sockets that receive what is published to a queue with a routing key.
func taking(view kv.View, sockets []*messages.Object, name, key string) []*messages.Object {
	queue, ok := model.Get(view, messages.Kind_KIND_QUEUE, name)
	if !ok {
		return nil
	}
	takers, _ := topic.Select(&messages.ConfigureQueue{Qtype: queue.GetQueue().GetQtype()}, model.Bindings(view, queue), key) // an error means that no socket matches
	return slices.DeleteFunc(sockets, func(s *messages.Object) bool {
		return !slices.ContainsFunc(takers, func(b *messages.Binding) bool { return b.Socket == s.Id })
	})
}

// around returns the IDs of sockets that are at most depth plugs away from one.
func around(view kv.View, middle string, depth int) map[string]bool {
	near, edge := map[string]bool{middle: true}, []string{middle}
	for ; depth > 0 && len(near) < maxFlowSeen; depth-- {
		var next []string
		for _, id := range edge {
			for _, other := range pluggedTo(view, id) {
				if !near[other] {
					near[other] = true
					next = append(next, other)
				}
			}
		}
		edge = next
	}
	return near
}

// pluggedTo returns the IDs of the sockets at both ends of a socket's plugs, including its own.
func pluggedTo(view kv.View, id string) (ends []string) {
	for _, plug := range listed(view, messages.Kind_KIND_PLUG, model.Filter{Socket: id}) {
		ends = append(ends, plug.GetPlug().GetSource(), plug.GetPlug().GetTarget())
	}
	return ends
}

// longestFirst sorts by longest wait first, with unknown wait times last.
func longestFirst(a, b *messages.FlowSocket) int {
	since := func(s *messages.FlowSocket) uint64 { return uint64(s.Oldest.GetSince() - 1) } // 0 becomes the highest
	return cmp.Compare(since(a), since(b))
}

// describeSocket adds a socket's details from the model.
func describeSocket(view kv.View, s *messages.FlowSocket) {
	socket, ok := model.Get(view, messages.Kind_KIND_SOCKET, s.Id)
	if !ok {
		return
	}
	spec := socket.GetSocket()
	processor, _ := model.Get(view, messages.Kind_KIND_PROCESSOR, spec.GetProcessor())
	queue, _ := model.Get(view, messages.Kind_KIND_QUEUE, spec.GetQueue())
	s.Processor, s.Status, s.Queue, s.MaxLength, s.Function = processor.GetName(), processor.GetStatus(), queue.GetName(), queue.GetQueue().GetMaxLength(), spec.GetFunction()
	s.QueueType, s.Binding, s.MaxLengthBytes = queue.GetQueue().GetQtype(), spec.GetBinding(), queue.GetQueue().GetMaxLengthBytes()
	s.Subscriptions = spec.GetSubscriptions()
	for _, argument := range model.TaskArguments(view, spec.GetTask()) {
		s.Arguments = append(s.Arguments, argument.Name)
		s.TakesAny = s.TakesAny || argument.GetArgument().GetKind() == messages.ArgumentKind_VAR_KEYWORD
	}
	if spec.GetScheduled() && !spec.GetSchedulePaused() {
		if s.Schedule = spec.GetCron(); s.Schedule == "" {
			s.Schedule = (time.Duration(spec.GetInterval()) * time.Second).String()
		}
	}
	if s.Oldest != nil {
		calls.Refine(view, s.Oldest)
	}
}

// plugsBetween returns the plugs that have both ends in sockets.
func plugsBetween(view kv.View, sockets []*messages.FlowSocket) (plugs []*messages.FlowPlug) {
	names := map[string]string{}
	for _, s := range sockets {
		names[s.Id] = s.Name
	}
	for _, s := range sockets {
		for _, o := range listed(view, messages.Kind_KIND_PLUG, model.Filter{Socket: s.Id}) {
			p := o.GetPlug()
			if _, inside := names[p.GetTarget()]; inside && p.GetSource() == s.Id {
				plugs = append(plugs, &messages.FlowPlug{Name: o.Name, Type: p.GetType(), Source: s.Name, Target: names[p.GetTarget()], Argument: p.GetArgument()})
			}
		}
	}
	return plugs
}
