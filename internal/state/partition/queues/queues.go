package queues

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/queue"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// Commands lists the queue commands.
var Commands = []apply.Command{apply.On(Configure), apply.On(Bind), apply.Always(Remove), apply.On(Publish), apply.On(FanOut)}

// A queue is stored as a socket of its home partition. Each publish is a call of that socket, so it
// can be found, listed and counted like any call.

// Configure applies a queue's configuration from the model.
func Configure(ctx *apply.Context, c *messages.ConfigureQueue) (*messages.Reply, *messages.Error) {
	if refusal := apply.CheckID("configure", "queue", c.Queue); refusal != nil {
		return nil, refusal
	}
	k, ok := ctx.Socket(c.Queue)
	if ok && (k.Stage < socket.Removed || k.Config.Processor != "") {
		return nil, messages.Errorf(messages.Conflict, "configure", "queue "+c.Queue, "internal error: the ID already belongs to a socket")
	}
	if !ok {
		k = ctx.NewSocket(c.Queue)
	}
	if k.Counts.Ended() > 0 && !proto.Equal(k.Config.GetRetention(), c.Retention) {
		retention.SweepAt(ctx, k, ctx.Now)
	}
	k.Stage, k.Config = socket.Queue, &messages.ConfigureSocket{Socket: c.Queue, Name: c.Name, Retention: c.Retention}
	k.SaveConfig(ctx.Tx)
	queue.Save(ctx.Tx, c)
	return &messages.Reply{}, nil
}

// Bind applies a socket's binding from the model, or a processor's changes to its subscriptions.
func Bind(ctx *apply.Context, c *messages.Bind) (*messages.Reply, *messages.Error) {
	refusal := apply.CheckID("bind", "queue", c.Queue)
	isOfTopic := len(c.Bound)+len(c.Unbound) > 0
	if refusal == nil && !isOfTopic {
		refusal = apply.CheckID("bind", "socket", c.GetBinding().GetSocket())
	}
	if refusal == nil && queue.Load(ctx.Tx, c.Queue) == nil {
		refusal = messages.Errorf(messages.NotFound, "bind", "queue "+c.Queue, "the queue was deleted or is not ready yet (partition %d)", ctx.Group)
	}
	switch {
	case refusal != nil:
		return nil, refusal
	case isOfTopic:
		for _, id := range c.Unbound {
			queue.Unbind(ctx.Tx, c.Queue, id)
		}
		for _, b := range c.Bound {
			queue.Bind(ctx.Tx, c.Queue, b)
		}
	case c.Gone:
		queue.Unbind(ctx.Tx, c.Queue, c.Binding.Socket)
	default:
		queue.Bind(ctx.Tx, c.Queue, c.Binding)
	}
	return &messages.Reply{}, nil
}

// Remove stops a queue from accepting publishes.
func Remove(ctx *apply.Context, r *messages.RemoveQueue) *messages.Reply {
	k, ok := ctx.Socket(r.Queue)
	if !ok || k.Stage != socket.Queue {
		return ctx.Unchanged(&messages.Reply{})
	}
	k.Stage = socket.Removed
	k.SaveConfig(ctx.Tx)
	queue.Delete(ctx.Tx, r.Queue)
	return &messages.Reply{}
}
