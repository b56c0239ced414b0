package objects

import (
	"context"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/rollouts"
	"github.com/elasticcode/flow/messages"
)

// ListCommits reads the history of a processor's branch from its repository.
func (o *Service) ListCommits(ctx context.Context, request *connect.Request[messages.ListCommitsRequest]) (*connect.Response[messages.ListCommitsResponse], error) {
	bounded, cancel := context.WithTimeout(ctx, lookPatience)
	defer cancel()
	response := &messages.ListCommitsResponse{}
	p, err := o.known(bounded, request.Msg.Processor, nil)
	if err == nil {
		err = o.loadUpload(bounded, p, nil)
	}
	if history, ok := o.source.(backend.Commits); ok && err == nil && !p.BuiltinEcho && !p.RunsExternally() {
		response.Commits, err = history.Commits(bounded, p)
	}
	return rpc.Respond(response, rpc.Annotate(ctx, err, "list commits of", "processor "+request.Msg.Processor))
}

// ListVersions returns the stored versions of a function's source code.
func (o *Service) ListVersions(ctx context.Context, request *connect.Request[messages.ListVersionsRequest]) (*connect.Response[messages.ListVersionsResponse], error) {
	const op = "list versions of"
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	m, response := request.Msg, &messages.ListVersionsResponse{}
	err := o.reads.Latest(bounded, nil, func(view kv.View, _ uint64) error {
		processor, ok := model.Get(view, messages.Kind_KIND_PROCESSOR, m.Processor)
		if !ok {
			return backend.NotFound(view, op, messages.Kind_KIND_PROCESSOR, m.Processor)
		}
		response.Texts = rollouts.Texts(view, processor.Id, m.Function)
		return nil
	})
	return rpc.Respond(response, rpc.Annotate(ctx, err, op, "processor "+m.Processor))
}
