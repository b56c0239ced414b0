package apitest

import (
	"context"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/node/query"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/messages"
)

// The following methods implement the cluster interface of the API.

func (w *world) isDown(ctx context.Context) bool {
	w.Mu.Lock()
	down := w.Leaderless
	w.Mu.Unlock()
	if down {
		<-ctx.Done()
	}
	return down
}

func (w *world) Propose(ctx context.Context, to messages.GroupID, m proto.Message) (*messages.Reply, *messages.Position, error) {
	if w.isDown(ctx) {
		return nil, nil, ctx.Err()
	}
	if _, isLost := w.lost.Load(to); isLost {
		return nil, nil, messages.Errorf(messages.Unavailable, "propose to", to.Name(), "no quorum")
	}
	w.Mu.Lock()
	w.Proposed = append(w.Proposed, m)
	stalled, before := w.Stalled, w.BeforePropose
	w.Mu.Unlock()
	if stalled {
		<-ctx.Done()
		return nil, nil, ctx.Err()
	}
	if before != nil {
		before()
	}
	if to != messages.Meta {
		w.raiseBefore(m)
	}
	reply, index := w.Change(to, m)
	return reply, &messages.Position{Group: uint32(to), Index: index}, nil
}

func (w *world) Call(ctx context.Context, m *messages.Enqueue) (*messages.CallResponse, error) {
	id := messages.CallIDFrom(m.Id)
	reply, position, err := w.Propose(ctx, id.Partition(), m)
	if err != nil {
		return nil, err
	}
	if reply.Error != nil {
		return nil, reply.Error.Err()
	}
	if reply.GetEnqueued().GetDropped() {
		return nil, messages.Dropped("run", "call "+id.String(), reply.GetEnqueued().State)
	}
	call, err := w.Await(ctx, id)
	return &messages.CallResponse{Call: call, Index: position.Index, Duplicate: reply.GetEnqueued().GetDuplicate()}, err
}

func (w *world) Calls(ctx context.Context, all []*messages.Enqueue, tell func(i int, answer *messages.CallResponse, err error)) {
	var calls sync.WaitGroup
	for i, m := range all {
		calls.Go(func() {
			answer, err := w.Call(ctx, m)
			tell(i, answer, err)
		})
	}
	calls.Wait()
}

func (w *world) Await(ctx context.Context, id messages.CallID) (*messages.Call, error) {
	if w.isDown(ctx) {
		return nil, ctx.Err()
	}
	w.raiseBefore(nil)
	w.Mu.Lock()
	if w.SlowWait {
		w.SlowWait = false
		w.Mu.Unlock()
		<-ctx.Done()
		return nil, ctx.Err()
	}
	call, ok := partition.GetCall(w.Groups[id.Partition()].state, id, false, w.now)
	if !ok {
		defer w.Mu.Unlock()
		return nil, retention.Missing(w.Groups[id.Partition()].state, "wait for", id)
	}
	ended := make(chan *messages.Call, 1)
	if call.Finished != 0 {
		ended <- call
	} else {
		w.Waiting[id] = append(w.Waiting[id], ended)
	}
	w.Mu.Unlock()
	select {
	case call := <-ended:
		return call, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (w *world) AwaitSome(ctx context.Context, q *messages.AwaitSomeRequest) ([]*messages.Call, error) {
	if len(q.Ids) > 0 {
		return w.endedAmong(q.Ids)
	}
	first := messages.CallIDFrom(q.First)
	if len(q.Known) > 0 && int(q.Known[0]) == 1<<q.Count-1 {
		return nil, messages.Errorf(messages.Invalid, "wait for", "batch "+first.String(), "all of its results are known")
	}
	for i := range int(q.Count) {
		if !messages.Known(q.Known).Has(i) {
			if _, err := w.Await(ctx, first.At(first.Index()+i)); err != nil {
				return nil, err
			}
			break
		}
	}
	w.Mu.Lock()
	defer w.Mu.Unlock()
	calls, _ := partition.Results(w.Groups[first.Partition()].state, first, int(q.Count), q.Known)
	return calls, nil
}

// endedAmong serves a list of which some calls have ended. It rejects any other list, so that
// each call gets a wait of its own.
func (w *world) endedAmong(list [][]byte) ([]*messages.Call, error) {
	var ids []messages.CallID
	for _, id := range list {
		ids = append(ids, messages.CallIDFrom(id))
	}
	w.Mu.Lock()
	defer w.Mu.Unlock()
	if ended, _ := partition.EndedAmong(w.Groups[ids[0].Partition()].state, ids); len(ended) > 0 && !w.Leaderless {
		return ended, nil
	}
	return nil, messages.Errorf(messages.Invalid, "wait for", "batch "+ids[0].String(), "all of its results are known")
}

func (w *world) ReadIndex(ctx context.Context, id messages.GroupID) (uint64, error) {
	if w.isDown(ctx) {
		return 0, ctx.Err()
	}
	if _, isLost := w.lost.Load(id); isLost {
		return 0, messages.Errorf(messages.Unavailable, "read from", id.Name(), "%s has no quorum", id.Name())
	}
	w.Mu.Lock()
	defer w.Mu.Unlock()
	return w.Groups[id].index, nil
}

// Deaf is a partition that does not respond to a listener's first poll.
type Deaf struct {
	Group  messages.GroupID
	Asked  chan struct{} // closed when the poll arrives
	GaveUp chan struct{} // closed when the caller stops waiting
}

func (w *world) hearsNot(ctx context.Context, group messages.GroupID) bool {
	if w.Deaf == nil || w.Deaf.Group != group || IsDone(w.Deaf.Asked) {
		return false
	}
	close(w.Deaf.Asked)
	<-ctx.Done()
	close(w.Deaf.GaveUp)
	return true
}

// IsDone reports whether a channel is closed.
func IsDone(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// Poll returns the responses that a test has put into polls, after an initial poll without a position.
func (w *world) Poll(ctx context.Context, q *messages.PollRequest) (*messages.PollResponse, error) {
	if w.hearsNot(ctx, messages.GroupID(q.Group)) {
		return nil, ctx.Err()
	}
	if q.Epoch == 0 {
		w.Mu.Lock()
		defer w.Mu.Unlock()
		state := w.Groups[messages.GroupID(q.Group)].state
		answer := &messages.PollResponse{Epoch: 1, Arrived: partition.LastArrival(state)}
		if q.Since > 0 {
			if answer.Notices, answer.Next = partition.Past(state, q); answer.Next != 0 {
				answer.Epoch = 0
			}
		}
		return answer, nil
	}
	if q.Group != 1 {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	select {
	case answer := <-w.Polls:
		return answer, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (w *world) Query(ctx context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error) {
	if w.isDown(ctx) {
		return nil, ctx.Err()
	}
	if changes := q.GetChanges(); changes != nil {
		w.Mu.Lock()
		g := w.Groups[messages.GroupID(q.Group)]
		applied := g.index
		w.Mu.Unlock()
		return &messages.QueryResponse{Changes: g.changes.Await(ctx, changes, applied)}, nil
	}
	w.raiseBefore(q)
	w.Mu.Lock()
	defer w.Mu.Unlock()
	g := w.Groups[messages.GroupID(q.Group)]
	if q.Index > g.index {
		return nil, messages.Errorf(messages.Unavailable, "query", "", "index %d is not applied yet", q.Index)
	}
	var view kv.View = g.state
	if w.OnQuery != nil {
		var err error
		if view, err = w.OnQuery(q, g.state); err != nil {
			return nil, err
		}
	}
	response := &messages.QueryResponse{Index: g.index}
	return response, query.DispatchContext(ctx, view, q, response, w.now)
}

func (w *world) View(_ context.Context, read func(kv.View, uint64) error) error {
	w.Mu.Lock()
	w.Reads++
	state, index := w.Groups[messages.Meta].state.Clone(), w.Groups[messages.Meta].index
	if w.lagging != nil {
		state = w.lagging.Clone()
	}
	w.Mu.Unlock()
	return read(state, index)
}

func (w *world) WaitApplied(context.Context, uint64) error {
	w.Mu.Lock()
	defer w.Mu.Unlock()
	if w.lagging != nil {
		w.lagging = nil
		close(w.changed)
		w.changed = make(chan struct{})
	}
	return nil
}

func (w *world) Changed() <-chan struct{} {
	w.Mu.Lock()
	defer w.Mu.Unlock()
	return w.changed
}
