package api

import (
	"context"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/scoped"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// firstRepeatPause lets this node's model catch up with a partition. Each further pause is twice as long.
const firstRepeatPause = 5 * time.Millisecond

// changesKey is the context key of an *atomic.Bool that is set once a request may have changed something.
type changesKey struct{}

// repeatForNewShards serves a request again if a processor got a shard after the handler had read the model.
// Every waiting watcher would otherwise fail. A request that may have changed something is not repeated.
func repeatForNewShards(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, request connect.AnyRequest) (connect.AnyResponse, error) {
		m, ok := request.Any().(proto.Message)
		if !ok || isFrequent(request.Spec().Procedure) {
			return next(ctx, request)
		}
		original, changed := proto.Clone(m), new(atomic.Bool) // handlers modify their requests
		ctx = context.WithValue(ctx, changesKey{}, changed)
		for pause := firstRepeatPause; ; pause *= 2 {
			response, err := next(ctx, request)
			if !shardquery.IsOutdated(err) || changed.Load() || pause > rpc.Patience {
				return response, err
			}
			select {
			case <-time.After(pause):
			case <-ctx.Done():
				return nil, err
			}
			proto.Reset(m)
			proto.Merge(m, original)
		}
	}
}

// repeating applies repeatForNewShards to a handler that is called without interceptors.
func repeating[In, Out any](handle scoped.Method[In, Out]) scoped.Method[In, Out] {
	serve := repeatForNewShards(unary(handle))
	return func(ctx context.Context, request *connect.Request[In]) (*connect.Response[Out], error) {
		response, err := serve(ctx, request)
		typed, _ := response.(*connect.Response[Out]) // nil after an error
		return typed, err
	}
}

// isFrequent reports whether a method only sends, runs or awaits calls. Those follow a new route themselves, and
// their requests are not worth copying.
func isFrequent(procedure string) bool {
	switch procedure {
	case messagesconnect.TasksRunProcedure, messagesconnect.TasksSubmitProcedure, messagesconnect.TasksSubmitBatchProcedure,
		messagesconnect.TasksSendProcedure, messagesconnect.TasksPublishProcedure, messagesconnect.TasksWaitProcedure,
		messagesconnect.TasksResultProcedure, messagesconnect.TasksResultsProcedure, messagesconnect.ActorsReadProcedure, messagesconnect.ActorsLiveProcedure:
		return true
	}
	return false
}

// changeTracker records for repeatForNewShards that a request has sent a command that was not refused.
type changeTracker struct{ Cluster }

func noteChange(ctx context.Context) {
	if changed, ok := ctx.Value(changesKey{}).(*atomic.Bool); ok {
		changed.Store(true)
	}
}

func (c changeTracker) Propose(ctx context.Context, group messages.GroupID, m proto.Message) (*messages.Reply, *messages.Position, error) {
	reply, position, err := c.Cluster.Propose(ctx, group, m)
	if reply.GetError() == nil {
		noteChange(ctx)
	}
	return reply, position, err
}

func (c changeTracker) Call(ctx context.Context, m *messages.Enqueue) (*messages.CallResponse, error) {
	noteChange(ctx)
	return c.Cluster.Call(ctx, m)
}
