package objects

import (
	"context"
	"slices"

	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/deployed"
	"github.com/elasticcode/flow/messages"
)

// keptFromPruning returns the functions that new code lacks, but whose sockets must stay. These are the
// methods with unfinished calls or reminders, and the functions with stalled calls. A pruned socket would
// end its reminders, and its function could not be deployed again until its calls had ended.
func (o *Service) keptFromPruning(ctx context.Context, processor *messages.Object, functions []*messages.Function) (kept []string, err error) {
	var sockets []*messages.Object
	err = o.reads.View(ctx, func(view kv.View, _ uint64) error {
		for _, socket := range socketsWithout(view, processor, functions) {
			// Without --prune, the model refuses code that removes a function.
			if task, _ := model.TaskOf(view, socket); deployed.Prunes(view, processor) || task.GetTask().GetRetired() {
				sockets = append(sockets, socket)
			}
		}
		return nil
	})
	for _, socket := range sockets {
		s := socket.GetSocket()
		stats, err := shardquery.Stats(ctx, o.queryLatest, socket)
		if err != nil {
			return nil, err
		}
		if stats.GetStalled() > 0 || s.Kind.Method() && stats.GetQueued()+stats.GetRunning() > 0 {
			kept = append(kept, s.Function)
		}
	}
	return kept, err
}

// refuseBacklogLoss rejects code that prunes a subscriber whose messages are still waiting. The sockets of the
// functions in kept stay.
func (o *Service) refuseBacklogLoss(ctx context.Context, processor *messages.Object, functions []*messages.Function, kept []string) error {
	var subscribers []*messages.Object
	err := o.reads.View(ctx, func(view kv.View, _ uint64) error {
		subscribers = slices.DeleteFunc(socketsWithout(view, processor, functions), func(socket *messages.Object) bool {
			s := socket.GetSocket()
			return len(s.Subscriptions) == 0 || slices.Contains(kept, s.Function) || !deployed.Prunes(view, processor)
		})
		return nil
	})
	for _, socket := range subscribers {
		stats, err := shardquery.Stats(ctx, o.queryLatest, socket)
		if err != nil {
			return err
		}
		if stats.GetQueued() > 0 {
			return messages.Errorf(messages.Conflict, "update", subjectOf(processor.Kind, processor.Name), "the new code removes the subscriber %s, which has a backlog of %d", socket.Name, stats.GetQueued()).
				WithHint("first deploy the function without its subscription and let it finish, or use --force")
		}
	}
	return err
}
