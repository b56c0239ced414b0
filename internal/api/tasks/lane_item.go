package tasks

import (
	"context"
	"net/http"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/calls"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// Item is a checked call, batch or workflow that has not been proposed yet.
type Item struct {
	op, subject string
	group       messages.GroupID
	spread      bool             // other items of its lane can go to other shards
	route       uint32           // for a method or a key, the version of the route that has selected the group
	parcel      *messages.Parcel // nil if the item cannot share a command
	lane        string           // as in ShardKey
	isSharded   bool             // its processor has shards
	lost        error            // the refusal, if its shard is lost

	// submit sends the item in a command of its own, with its uploads and retries.
	submit func(context.Context) Outcome
}

// Shard returns the item's shard, unless its processor has none.
func (item *Item) Shard() (_ ShardKey, ok bool) {
	return ShardKey{Lane: item.lane, Route: item.route, Partition: item.group}, item.isSharded
}

// Lost returns the refusal of an item whose shard is lost, or nil. Such an item must not be proposed.
func (item *Item) Lost() error { return item.lost }

// PrepareRun checks a call or a workflow as Submit does. blocking is set if a call's parent waits for it.
func (t *Service) PrepareRun(ctx context.Context, header http.Header, m *messages.RunRequest, blocking bool) (*Item, error) {
	if m.Workflow != "" {
		return t.prepareWorkflow(ctx, header, m)
	}
	build, err := t.callBuilder(ctx, header, m)
	if err != nil {
		return nil, err
	}
	if blocking {
		build = t.asBlocking(build)
	}
	to, s, build, err := buildAhead(ctx, t.sockets, opSubmit, m.Socket, build)
	if err != nil {
		return nil, err
	}
	item := &Item{op: opSubmit, subject: "socket " + m.Socket, group: s.partition(), spread: shard.Spreads(to.Route), route: classRoute(to)}
	item.lane, item.isSharded, item.lost = to.Lane(), to.Route != nil, t.sockets.CheckPlaced(opSubmit, to, s.enqueue.Id, s.enqueue.Route)
	item.submit = func(ctx context.Context) Outcome {
		response, err := t.submitCall(ctx, m, build)
		return Outcome{ID: response.GetId(), Duplicate: response.GetDuplicate(), State: response.GetState(), Position: response.GetPosition(), Err: err}
	}
	if s.large() || s.texts != nil {
		return item, nil
	}
	return item, item.pack(s.enqueue)
}

// classRoute returns the version of the route of a class or of a socket's keys, or 0 for another socket.
func classRoute(to *target.Socket) uint32 {
	if !to.FollowsArguments() {
		return 0
	}
	return shard.Version(to.Route)
}

// asBlocking marks the calls of a builder as Run does.
func (t *Service) asBlocking(build builder[*sending]) builder[*sending] {
	return func(to *target.Socket) (*sending, error) {
		s, err := build(to)
		if err == nil {
			s.enqueue.Blocking = s.enqueue.Parent != nil
		}
		return s, err
	}
}

// PrepareBatch checks a batch as SubmitBatch does.
func (t *Service) PrepareBatch(ctx context.Context, header http.Header, m *messages.SubmitBatchRequest) (*Item, error) {
	build, err := t.batchBuilder(ctx, header, m)
	if err != nil {
		return nil, err
	}
	to, s, build, err := buildAhead(ctx, t.sockets, opBatch, m.Socket, build)
	if err != nil {
		return nil, err
	}
	item := &Item{op: opBatch, subject: "socket " + m.Socket, group: s.partition(), spread: shard.Spreads(to.Route), route: classRoute(to)}
	item.lane, item.isSharded, item.lost = to.Lane(), to.Route != nil, t.sockets.CheckPlaced(opBatch, to, s.batch.First, s.batch.Route)
	item.submit = func(ctx context.Context) Outcome {
		response, err := t.submitBatch(ctx, m, build)
		return Outcome{ID: response.GetFirst(), Duplicate: response.GetDuplicate(), Err: err}
	}
	if s.large() || to.FollowsArguments() && item.spread { // no later call may be stored before home has confirmed a repeated batch
		return item, nil
	}
	return item, item.pack(s.batch)
}

func (t *Service) prepareWorkflow(ctx context.Context, header http.Header, m *messages.RunRequest) (*Item, error) {
	w, err := t.prepare(ctx, header, m)
	if err == nil {
		err = t.place(ctx, w)
	}
	item := &Item{op: opWorkflow, subject: w.start.GetName()}
	if err == nil {
		item.group, item.spread = w.partition(), w.anchor != nil && shard.Spreads(w.anchor.Route)
		item.isSharded = w.anchor != nil && w.anchor.Route != nil
		if item.lost = t.checkShard(w); item.lost != nil {
			return item, nil
		}
		err = t.stow(ctx, item.group, w.start, true)
	}
	if err != nil {
		return nil, rpc.Annotate(context.WithoutCancel(ctx), err, item.op, item.subject)
	}
	item.submit = func(ctx context.Context) Outcome {
		enqueued, position, err := t.startStowed(ctx, w, false)
		return Outcome{ID: calls.IDText(w.start.Call.Id), Duplicate: enqueued.GetDuplicate(), State: calls.StateWord(enqueued.GetState()), Position: position, Err: err}
	}
	return item, item.pack(w.start)
}

// buildAhead builds a command for the current socket. The builder that it returns reuses the command
// unless the socket has been read again.
func buildAhead[T any](ctx context.Context, sockets *target.Cache, op, name string, build builder[T]) (first *target.Socket, built T, again builder[T], err error) {
	if first, err = sockets.Find(ctx, op, name); err != nil {
		return nil, built, nil, err
	}
	built, err = build(first)
	return first, built, func(to *target.Socket) (T, error) {
		if to == first || to.ID == first.ID && shard.Version(to.Route) == 0 {
			return built, nil
		}
		return build(to)
	}, err
}

// pack encodes an item's command for a lane.
func (item *Item) pack(m proto.Message) error {
	c, err := messages.NewCommand(m)
	item.parcel = &messages.Parcel{Type: uint32(c.Type), Command: c.Body}
	return err
}
