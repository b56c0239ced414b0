package objects

import (
	"context"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/internal/model"
	"github.com/elasticcode/flow/internal/outbox"
	"github.com/elasticcode/flow/messages"
)

// evaluatorSlots is the evaluator's initial concurrency. With two, one slow expression does not delay
// the others.
const evaluatorSlots = 2

// Evaluator returns the partition of the evaluator's socket. It creates the evaluator if necessary,
// and returns only when that partition accepts its calls.
func (o *Service) Evaluator(ctx context.Context) (messages.GroupID, error) {
	if known := o.evaluator.Load(); known != 0 { // the socket is never deleted or moved
		return messages.GroupID(known), nil
	}
	sent, position, err := o.sentToEvaluator(ctx)
	if err == nil && sent == nil {
		if err = o.createEvaluator(ctx); err == nil {
			sent, position, err = o.sentToEvaluator(ctx)
		}
	}
	if err != nil {
		return 0, rpc.Annotate(ctx, err, "create", "the expression evaluator")
	}
	if sent == nil || !o.acks.wait(ctx, position, []*messages.Deliveries{sent}) { // another request may have created it a moment ago
		return 0, messages.Errorf(messages.Unavailable, "create", "the expression evaluator", "the built-in function that runs a workflow's expressions is still being set up").WithHint("retry with the same idempotency key")
	}
	o.evaluator.Store(sent.To)
	return messages.GroupID(sent.To), nil
}

// sentToEvaluator returns the model's last message to the evaluator's partition, or nil if the
// evaluator's socket does not exist.
func (o *Service) sentToEvaluator(ctx context.Context) (sent *messages.Deliveries, position *messages.Position, err error) {
	err = o.reads.Latest(ctx, nil, func(view kv.View, applied uint64) error {
		if socket, ok := model.Get(view, messages.Kind_KIND_SOCKET, messages.EvaluatorSocket); ok {
			to := socket.GetSocket().Partition
			sent, position = &messages.Deliveries{To: to, Seq: outbox.Last(view, messages.GroupID(to))}, &messages.Position{Index: applied}
		}
		return nil
	})
	return sent, position, err
}

// createEvaluator creates the evaluator's objects. Their IDs are fixed, so creating one again changes
// nothing. The commands name no user, because the network is their author.
func (o *Service) createEvaluator(ctx context.Context) error {
	module, _ := messages.BuiltinOf(messages.Evaluator)
	p := &messages.Processor{Gitrepo: messages.Evaluator, Module: module, Concurrency: evaluatorSlots, Timelimit: messages.EvaluatorTimeLimit.Milliseconds(),
		Description: "Evaluates the expressions of workflows."}
	commit, functions, err := o.source.Inspect(ctx, p)
	if err != nil {
		return err
	}
	p.ResolvedCommit = commit
	socket := &messages.Socket{Processor: messages.EvaluatorProcessor, Queue: messages.EvaluatorQueue, Function: messages.EvaluatorFunction}
	for _, create := range []*messages.Create{
		{Object: &messages.Object{Id: messages.EvaluatorQueue, Kind: messages.Kind_KIND_QUEUE, Spec: &messages.Object_Queue{Queue: &messages.Queue{Qtype: "direct", Durable: true, Reliable: true}}}},
		{Object: &messages.Object{Id: messages.EvaluatorProcessor, Kind: messages.Kind_KIND_PROCESSOR, Spec: &messages.Object_Processor{Processor: p}}, Functions: functions},
		{Object: &messages.Object{Id: messages.EvaluatorSocket, Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: socket}}},
	} {
		create.Object.Name = messages.Evaluator
		reply, _, err := o.cluster.Propose(ctx, messages.Meta, create)
		if err := rpc.Refusal(reply, err); err != nil {
			return err
		}
	}
	return nil
}

// checkNotEvaluator rejects a request to create or delete one of the evaluator's objects.
func checkNotEvaluator(op string, object *messages.Object) error {
	if !messages.IsEvaluator(object.Id) {
		return nil
	}
	return messages.Errorf(messages.Invalid, op, subjectOf(object.Kind, object.Name), "this built-in object cannot be changed: the network uses it to evaluate workflow expressions")
}

// checkBuiltin rejects a built-in source while some nodes may not have it.
func (o *Service) checkBuiltin(ctx context.Context, p *messages.Processor) error {
	if _, builtin := messages.BuiltinOf(p.Gitrepo); !builtin {
		return nil
	}
	return o.reads.Latest(ctx, nil, func(view kv.View, _ uint64) error {
		if level := model.FeatureLevel(view); level < messages.LevelExpressions {
			return messages.Errorf(messages.Conflict, "use", p.Gitrepo, "upgrade required: the network is at feature level %d, but built-in functions need level %d", level, messages.LevelExpressions).
				WithHint("upgrade all nodes, then run `flowcli upgrade finish`")
		}
		return nil
	})
}
