package objects

import (
	"context"
	"slices"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/compose"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/external"
	"github.com/elasticcode/flow/internal/state/model/secrets"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

func (o *Service) Get(ctx context.Context, request *connect.Request[messages.GetRequest]) (*connect.Response[messages.ObjectResponse], error) {
	m, op := request.Msg, "get"
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	var response *messages.ObjectResponse
	err := o.reads.Latest(bounded, m.After, func(view kv.View, applied uint64) (err error) {
		response, err = describe(view, applied, op, m, o.guard.Seen(ctx, view))
		return err
	})
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, subjectOf(m.Kind, m.Name))
	}
	if response.Object.Kind == messages.Kind_KIND_WORKER {
		this := []*messages.Object{response.Object}
		o.weigh(bounded, this)
		response.Object = this[0]
	}
	if response.Object.Kind == messages.Kind_KIND_SINK {
		this := []*messages.Object{response.Object}
		o.addSinkStatus(bounded, this, true)
		response.Object = this[0]
	}
	if response.Object.Kind == messages.Kind_KIND_SOURCE {
		this := []*messages.Object{response.Object}
		o.addSourceReports(bounded, this)
		response.Object = this[0]
	}
	if response.Held, response.HeldBytes, err = o.countUnended(bounded, response.Object, false); err != nil && !o.hasLostShard(response.Object) {
		return nil, rpc.Annotate(ctx, err, op, subjectOf(m.Kind, m.Name))
	}
	if response.Gate, err = o.gate(bounded, response.Object); err != nil && !o.hasLostShard(response.Object) {
		return nil, rpc.Annotate(ctx, err, op, subjectOf(m.Kind, m.Name))
	}
	response.Canary = o.canaryCounts(bounded, response.Object)
	o.addPinnedCalls(bounded, response)
	if m.CodeChanges {
		if response.CodeChanges, err = o.codeChanges(bounded, response.Object, true); err != nil {
			return nil, rpc.Annotate(ctx, err, op, subjectOf(m.Kind, m.Name))
		}
	}
	if m.Pins {
		if response.Pinned, err = o.isPinned(bounded, response.Object); err != nil {
			return nil, rpc.Annotate(ctx, err, op, subjectOf(m.Kind, m.Name))
		}
	}
	return connect.NewResponse(response), nil
}

// hasLostShard reports whether an object has several shards, of which one has no quorum. Clients read such an object
// before they call its other shards, so Get omits what it cannot read.
func (o *Service) hasLostShard(object *messages.Object) bool {
	shards := shard.OfObject(object)
	return o.IsLost != nil && len(shards) > 1 && slices.ContainsFunc(shards, o.IsLost)
}

// Watch gives an object and what hangs on it, now and after each change of
// either, until the client goes or the object does.
func (o *Service) Watch(ctx context.Context, request *connect.Request[messages.GetRequest], stream *connect.ServerStream[messages.ObjectResponse]) error {
	m, op := request.Msg, "watch"
	changed := o.reads.Changed()
	var seen *messages.ObjectResponse
	take := func(view kv.View, applied uint64) (err error) {
		seen, err = describe(view, applied, op, m, o.guard.Seen(ctx, view))
		return err
	}
	first, cancel := context.WithTimeout(ctx, rpc.Patience)
	err := o.reads.Latest(first, m.After, take)
	cancel()
	if err != nil {
		return rpc.Annotate(ctx, err, op, subjectOf(m.Kind, m.Name))
	}
	for sent := (*messages.ObjectResponse)(nil); ; {
		if sent == nil || !sameObjects(sent, seen) {
			if err := stream.Send(seen); err != nil {
				return err
			}
			sent = seen
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		changed = o.reads.Changed() // before the view, so that no change falls between
		if err := o.reads.View(ctx, take); err != nil {
			return rpc.Annotate(ctx, err, op, subjectOf(m.Kind, m.Name))
		}
	}
}

// describe gives an object with what hangs on it, without credentials.
func describe(view kv.View, applied uint64, op string, m *messages.GetRequest, seen func(*messages.Object) bool) (*messages.ObjectResponse, error) {
	object, ok := model.Get(view, m.Kind, m.Name)
	if !ok {
		return nil, backend.NotFound(view, op, m.Kind, m.Name)
	}
	response := &messages.ObjectResponse{Object: compose.Shown(secrets.WithUsers(view, object, seen)), Position: &messages.Position{Group: uint32(messages.Meta), Index: applied}}
	response.Cause, response.Versions = model.Cause(view, object), external.Versions(view, object)
	for _, other := range related(view, object) {
		response.Related = append(response.Related, compose.Shown(other))
	}
	return response, nil
}

// related gives the objects that hang on one, and those that it needs to be
// understood: a socket's function with its arguments.
func related(view kv.View, object *messages.Object) []*messages.Object {
	id := object.Id
	switch object.Kind {
	case messages.Kind_KIND_PROCESSOR:
		return hanging(view, model.Filter{Processor: id}, messages.Kind_KIND_DEPLOYMENT, messages.Kind_KIND_SOCKET, messages.Kind_KIND_TASK, messages.Kind_KIND_WORKER)
	case messages.Kind_KIND_QUEUE:
		return socketsOf(view, object)
	case messages.Kind_KIND_SOCKET:
		plugs := hanging(view, model.Filter{Socket: id}, messages.Kind_KIND_PLUG)
		if task, ok := model.TaskOf(view, object); ok {
			return append(append(plugs, task), model.TaskArguments(view, task.Id)...)
		}
		return plugs
	case messages.Kind_KIND_TASK:
		return model.TaskArguments(view, id)
	case messages.Kind_KIND_NODE:
		return hanging(view, model.Filter{Node: id}, messages.Kind_KIND_AGENT, messages.Kind_KIND_DEPLOYMENT, messages.Kind_KIND_WORKER)
	case messages.Kind_KIND_SCHEDULER:
		return slices.DeleteFunc(listed(view, messages.Kind_KIND_NODE, model.Filter{}), func(node *messages.Object) bool { return node.GetNode().Scheduler != id })
	case messages.Kind_KIND_AGENT:
		return hanging(view, model.Filter{Node: object.GetAgent().GetNode()}, messages.Kind_KIND_WORKER)
	case messages.Kind_KIND_DEPLOYMENT:
		d := object.GetDeployment()
		return hanging(view, model.Filter{Node: d.GetNode(), Processor: d.GetProcessor()}, messages.Kind_KIND_WORKER)
	}
	return nil
}

// hanging gives the objects of some kinds that a filter lets pass.
func hanging(view kv.View, filter model.Filter, kinds ...messages.Kind) (found []*messages.Object) {
	for _, kind := range kinds {
		found = append(found, listed(view, kind, filter)...)
	}
	return found
}

// listed gives the first objects of a kind that a filter lets pass, as many as
// the longest page has.
func listed(view kv.View, kind messages.Kind, filter model.Filter) []*messages.Object {
	found, _ := model.List(view, kind, filter, "", messages.MaxPageRows)
	return found
}

func sameObjects(a, b *messages.ObjectResponse) bool {
	if len(a.Related) != len(b.Related) || !proto.Equal(a.Object, b.Object) {
		return false
	}
	for i := range a.Related {
		if !proto.Equal(a.Related[i], b.Related[i]) {
			return false
		}
	}
	return slices.EqualFunc(a.Versions, b.Versions, func(x, y *messages.VersionStatus) bool { return proto.Equal(x, y) })
}
