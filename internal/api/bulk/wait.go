package bulk

import (
	"context"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/calls"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

const (
	// maxWait is the longest that a Wait stays open. It is below the usual timeouts of proxies.
	maxWait = 20 * time.Second

	// lingerPerItem is how long a Wait continues after its first result, for each other item. The
	// client sends the remaining items again, so this keeps that cost in proportion.
	lingerPerItem = 10 * time.Microsecond

	// maxResponse is the size in bytes at which a response takes no further results.
	maxResponse = 4 * messages.MaxSome
)

// Wait returns the calls that have ended, as soon as one has. After the timeout it returns none.
func (s *Service) Wait(ctx context.Context, request *connect.Request[messages.WaitRequest]) (*connect.Response[messages.WaitResponse], error) {
	const op = "wait"
	items := request.Msg.Items
	if err := checkCount(op, len(items)); err != nil {
		return nil, err
	}
	limit, err := rpc.Timeout(op, request.Msg.Timeout)
	if err != nil {
		return nil, err
	}
	if limit == 0 || limit > maxWait {
		limit = maxWait
	}
	if err := s.waiting.Enter(op); err != nil {
		return nil, err
	}
	defer s.waiting.Leave()
	wait, stop := context.WithTimeout(ctx, limit)
	defer stop()

	c := &collector{stop: stop, linger: time.Duration(len(items)-1) * lingerPerItem}
	await := func(i int) {
		var ended []*messages.CallInfo
		size := 0
		info := s.serveItem(ctx, messagesconnect.TasksWaitProcedure, func() (err error) {
			ended, size, err = s.await(wait, items[i])
			return err
		})
		if info == nil || wait.Err() == nil { // otherwise the error only means that the wait is over
			c.add(&messages.WaitResult{Item: uint32(i), Calls: ended, Error: info}, size)
		}
	}
	var all sync.WaitGroup
	awaitEach := func(indexes []int) {
		for _, i := range indexes {
			all.Go(func() { await(i) })
		}
	}
	lists, others := listsOf(items, limit)
	for _, l := range lists {
		all.Go(func() {
			if !s.awaitList(wait, l, items, c) && wait.Err() == nil {
				awaitEach(l.indexes)
			}
		})
	}
	if len(others) > 0 {
		awaitEach(others[1:])
		await(others[0])
	}
	all.Wait()
	if c.timer != nil {
		c.timer.Stop()
	}
	if len(c.results) == 0 && ctx.Err() != nil { // the node is stopping, or the client has left
		return nil, ctx.Err()
	}
	return connect.NewResponse(&messages.WaitResponse{Results: c.results}), nil
}

// collector gathers the results of one Wait, and ends it.
type collector struct {
	stop   func()
	linger time.Duration

	mu      sync.Mutex
	results []*messages.WaitResult
	size    int
	timer   *time.Timer // set with the first result
}

func (c *collector) add(result *messages.WaitResult, size int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.size >= maxResponse {
		return // the client's next Wait finds it
	}
	c.results, c.size = append(c.results, result), c.size+size
	switch {
	case c.size >= maxResponse || c.linger == 0:
		c.stop()
	case c.timer == nil:
		c.timer = time.AfterFunc(c.linger, c.stop)
	}
}

// await waits until a call of the item has ended. It returns the ended calls and their size.
func (s *Service) await(ctx context.Context, item *messages.WaitItem) (ended []*messages.CallInfo, size int, err error) {
	const op = "wait for"
	// The calls of a batch share their socket and owner, so one check covers a range.
	if err := s.guard.Allow(ctx, messagesconnect.TasksResultProcedure, &messages.ResultRequest{Id: item.GetId()}); err != nil {
		return nil, 0, err
	}
	id, err := s.calls.ParseID(ctx, op, item.GetId())
	if err != nil {
		return nil, 0, err
	}
	if item.Count <= 1 {
		call, err := s.awaitOne(ctx, id)
		if err != nil {
			return nil, 0, rpc.Annotate(ctx, err, op, "call "+item.Id)
		}
		info := outcome(call)
		info.Id = id.String()
		return []*messages.CallInfo{info}, call.Weight(), nil
	}
	if item.Count > messages.MaxBatch || id.Index()+int(item.Count) > 1<<16 {
		return nil, 0, messages.Errorf(messages.Invalid, op, "batch "+item.Id, "too many results requested at once: %d (limit %d)", item.Count, messages.MaxBatch)
	}
	known := item.Known[:min(len(item.Known), messages.MaxBatch/8)]
	some, err := s.cluster.AwaitSome(ctx, &messages.AwaitSomeRequest{First: id.Bytes(), Count: item.Count, Known: known})
	for _, call := range some {
		ended, size = append(ended, outcome(call)), size+call.Weight()
	}
	return ended, size, rpc.Annotate(ctx, err, op, "batch "+item.Id)
}

// awaitOne waits for a call. A past round of a loop has its result in the call that started the
// loop.
func (s *Service) awaitOne(ctx context.Context, id messages.CallID) (*messages.Call, error) {
	call, err := s.cluster.Await(ctx, id)
	if loop := call.GetStep().GetLoop(); err == nil && loop.GetPassed() {
		return s.cluster.Await(ctx, messages.CallIDFrom(loop.Call))
	}
	return call, err
}

// outcome returns how a call ended, without the details that cost time to encode and decode.
func outcome(call *messages.Call) *messages.CallInfo {
	info := calls.Info(call)
	failure, node, commit, attempts, path, events := info.Error, info.Node, info.Commit, info.Attempts, info.Path, info.Events
	*info = messages.CallInfo{Id: info.Id, State: info.State, Result: info.Result, ResultSize: info.ResultSize, IsWorkflow: info.IsWorkflow, Workflow: info.Workflow}
	if call.State != messages.CallState_FINISHED {
		info.Error, info.Node, info.Commit, info.Attempts, info.Path = failure, node, commit, attempts, path
	}
	if call.State == messages.CallState_CANCELLED {
		info.Events = events // one of them has the reason
	}
	return info
}

// HasOnlyResult reports whether a call in a response of Wait has finished, and has no fields except its
// ID, state and result.
func HasOnlyResult(info *messages.CallInfo) bool {
	return info.State == "finished" && info.Result != nil && info.ResultSize == 0 && !info.IsWorkflow && info.Workflow == ""
}
