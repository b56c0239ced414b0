package guard

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// restricted returns the caller's identity if some things are hidden from the caller, and nil
// otherwise.
func (g *Guard) restricted(ctx context.Context) *identity {
	p := g.now()
	if !g.closed(p) {
		return nil
	}
	who, err := g.identify(p, known(ctx))
	if err != nil {
		return &identity{Name: "nobody"}
	}
	if who.mayAll() {
		return nil
	}
	return who
}

// mayAll reports whether the caller has all permissions on everything.
func (who *identity) mayAll() bool {
	return len(who.Revoked)+len(who.Only) == 0 &&
		slices.ContainsFunc(who.Grants, func(g access.Grant) bool { return g.On == "" && g.Right == access.All })
}

// Seen returns a filter for the objects that the caller may see, or nil for all.
func (g *Guard) Seen(ctx context.Context, view kv.View) func(*messages.Object) bool {
	who := g.restricted(ctx)
	if who == nil {
		return nil
	}
	return func(o *messages.Object) bool { return sees(view, who, o) }
}

// Sight returns a filter for the calls that the caller may see, or nil for all. The filter must not be modified.
func (g *Guard) Sight(ctx context.Context) (s *messages.Sight, err error) {
	who := g.restricted(ctx)
	if who == nil {
		return nil, nil
	}
	return g.sightOf(ctx, who)
}

func (g *Guard) sightOf(ctx context.Context, who *identity) (*messages.Sight, error) {
	if all, _ := who.Has("READ_SOCKET"); all {
		return nil, nil
	}
	s, err := perIdentity(ctx, g, who, func(r *reading) *cache[identityAt, *messages.Sight] { return &r.sights }, who.sight)
	if err != nil {
		return new(messages.Sight), err // nil would show all calls
	}
	return s, nil
}

// sight returns the filter of an identity that cannot read all sockets. It decodes every socket.
func (who *identity) sight(view kv.View) *messages.Sight {
	s := &messages.Sight{Owner: who.Name, Since: who.since}
	limited := !who.keeps("READ_SOCKET")
	if limited {
		s.Owner, s.LimitedOwner = "", who.Name
		// A list does not know the steps of a workflow, so a token for some names lists no workflows.
		if who.keeps("READ_SOCKET", "") {
			s.LimitedSockets = []string{messages.WorkflowSocket}
		}
	}
	for after := ""; ; {
		page, _ := model.List(view, messages.Kind_KIND_SOCKET, model.Filter{}, after, messages.MaxPageRows)
		for _, o := range page {
			if who.mayOn(view, o, "READ_SOCKET") {
				s.Sockets = append(s.Sockets, o.Id)
			} else if limited && who.keeps("READ_SOCKET", namesOf(view, o)...) {
				s.LimitedSockets = append(s.LimitedSockets, o.Id)
			}
			after = o.Name
		}
		if len(page) < messages.MaxPageRows {
			return s
		}
	}
}

// InSight reports whether a sight includes a call.
func InSight(s *messages.Sight, c *messages.Call) bool { return s.Shows(c) }

// trim removes what the caller may not see from a response. It skips methods that filter their own
// responses with Seen and Sight.
func (g *Guard) trim(ctx context.Context, procedure string, who *identity, answer proto.Message) error {
	if call, ok := answer.(*messages.CallInfo); ok {
		g.trimControlled(ctx, procedure, call)
	}
	rule, _ := access.Of(procedure)
	switch answer.(type) {
	case *messages.CallInfo, *messages.SubmitResponse:
		if !rule.Filtered() { // the most frequent responses need no view
			return nil
		}
	}
	socket := func(view kv.View, name string) bool {
		o, ok := model.Get(view, messages.Kind_KIND_SOCKET, name)
		return ok && sees(view, who, o)
	}
	return g.config.Model.View(ctx, func(view kv.View, _ uint64) error {
		switch m := answer.(type) {
		case *messages.ObjectResponse:
			m.Related = slices.DeleteFunc(m.Related, func(o *messages.Object) bool { return !sees(view, who, o) })
			m.Object = who.shown(view, m.Object)
			for _, some := range [][]*messages.Object{m.Related, m.Objects} {
				for i, o := range some {
					some[i] = who.shown(view, o)
				}
			}
		case *messages.ListResponse, *messages.ListCallsResponse, *messages.FindCallsResponse, *messages.ListDeadResponse, *messages.Notice, *messages.SelectResponse:
		case *messages.DeadSummary, *messages.ListFlowsResponse, *messages.ResolveResponse, *messages.MetricsReport, *messages.HealthReport:
		case *messages.ListRepositoriesResponse:
		case *messages.ListSchedulesResponse:
			m.Schedules = slices.DeleteFunc(m.Schedules, func(s *messages.ScheduleInfo) bool { return !socket(view, s.Socket) })
		case *messages.TopologyResponse:
			all := len(m.Sockets)
			m.Sockets = slices.DeleteFunc(m.Sockets, func(s *messages.FlowSocket) bool { return !socket(view, s.Name) })
			m.Plugs = slices.DeleteFunc(m.Plugs, func(p *messages.FlowPlug) bool { return !socket(view, p.Source) || !socket(view, p.Target) })
			if len(m.Sockets) < all {
				m.Total = int64(len(m.Sockets))
			}
		case *messages.NetworkInfo:
			if ok, _ := who.Has("LS_NODES"); !ok {
				m.Nodes, m.Groups, m.Unreachable, m.SeenBy = nil, nil, nil, ""
				m.BuildProblems, m.ForeignServers, m.ServerProblems, m.OutdatedPrograms = nil, nil, nil, nil
			}
			m.BuildProblems = slices.DeleteFunc(m.BuildProblems, func(p *messages.BuildProblem) bool {
				o, ok := model.Get(view, messages.Kind_KIND_PROCESSOR, p.Processor)
				return !ok || !who.mayOn(view, o, access.ViewProcessorCode)
			})
		default:
			if rule.Filtered() {
				return messages.Errorf(messages.Denied, "call", procedure, "%s does not have permission to see all of the data in the response", who.Name)
			}
		}
		return nil
	})
}

// trimControlled reduces the response to a cancellation, resolution, pause or resumption to the call's state,
// unless the caller may read the call. CANCEL_TASK must not reveal a result.
func (g *Guard) trimControlled(ctx context.Context, procedure string, call *messages.CallInfo) {
	switch procedure {
	case messagesconnect.TasksCancelCallProcedure, messagesconnect.TasksResolveCallProcedure, messagesconnect.WorkflowsPauseProcedure, messagesconnect.WorkflowsResumeProcedure:
		if !g.May(ctx, messagesconnect.TasksGetCallProcedure, &messages.GetCallRequest{Id: call.Id}) {
			id, state, position := call.Id, call.State, call.Position
			call.Reset()
			call.Id, call.State, call.Position = id, state, position
		}
	}
}

// Readable returns a filter for the objects whose settings the caller may read in full. It returns
// nil if the caller has READ on everything.
func (g *Guard) Readable(ctx context.Context, view kv.View) func(*messages.Object) bool {
	who := g.restricted(ctx)
	if who == nil {
		return nil
	}
	if all, _ := who.Has(access.Read); all {
		return nil
	}
	return func(o *messages.Object) bool {
		if o.Kind == messages.Kind_KIND_PROCESSOR {
			return who.mayOn(view, o, access.ViewProcessorCode) && who.mayOn(view, o, access.ViewProcessorConfig)
		}
		return who.mayOn(view, o, access.ToGet(o.Kind)...)
	}
}

// allowListen rejects a name that matches nothing the caller may read, because the listener would wait
// forever.
func (g *Guard) allowListen(ctx context.Context, who *identity, name string) error {
	if all, _ := who.Has("READ_SOCKET"); all || name == "" || name == "*" {
		return nil
	}
	sight, err := g.sightOf(ctx, who)
	if err != nil {
		return err
	}
	return g.config.Model.View(ctx, func(view kv.View, _ uint64) error {
		if o, ok := model.Get(view, messages.Kind_KIND_PROCESSOR, name); ok && sees(view, who, o) {
			return nil // a lifecycle notice
		}
		for _, id := range sight.GetSockets() {
			o, _ := model.Get(view, messages.Kind_KIND_SOCKET, id)
			queue, _ := model.Get(view, messages.Kind_KIND_QUEUE, o.GetSocket().GetQueue())
			processor := codeOf(view, id)
			room := queue.GetName() + "." + processor.GetName()
			if slices.Contains([]string{id, o.GetName(), queue.GetId(), queue.GetName(), processor.GetId(), processor.GetName(), room}, name) {
				return nil
			}
		}
		return messages.Errorf(messages.NotFound, "listen", name, "no socket matches the name, or you do not have permission to read its calls").WithHint("%s", who.grantHint("READ_SOCKET", []string{name}))
	})
}

// AllowRepeated returns an error if a caller who reuses a key may not see the call that has it.
func (g *Guard) AllowRepeated(ctx context.Context, id messages.CallID) error {
	who := g.restricted(ctx)
	if who == nil {
		return nil
	}
	s, err := g.callOf(ctx, who, id.String())
	if err != nil || !s.there || s.seen || g.has(ctx, who, access.Need{Any: []access.Right{"READ_SOCKET"}, Call: id.String()}) == nil {
		return err
	}
	// Use the partition's text for different content, so that the error does not confirm a guess.
	return messages.Errorf(messages.Conflict, "run", id.String(), "the idempotency key was already used with other content").WithHint("use a different key")
}

// mayReceive reports whether the caller may read a notice.
func (g *Guard) mayReceive(ctx context.Context, who *identity, m *messages.Notice) (ok bool) {
	if m.Channel == "" { // about the stream itself
		return true
	}
	_ = g.config.Model.View(ctx, func(view kv.View, _ uint64) error {
		if o, found := model.Get(view, messages.Kind_KIND_SOCKET, m.Socket); found {
			ok = who.mayOn(view, o, "READ_SOCKET")
		} else if o, found := model.Get(view, messages.Kind_KIND_PROCESSOR, m.Room); found { // a lifecycle notice
			ok = sees(view, who, o)
		}
		return nil
	})
	return ok
}

// withoutSuggestion removes a hint that names objects, which the caller may not be allowed to see.
func withoutSuggestion(err error) error {
	_, err = rpc.SplitSuggestion(err)
	return err
}

// MayAll reports whether the caller has all permissions: an admin, or anyone on an open network.
func (g *Guard) MayAll(ctx context.Context) bool { return g.restricted(ctx) == nil }
