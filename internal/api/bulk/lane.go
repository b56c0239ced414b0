package bulk

import (
	"context"
	"net/http"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/tasks"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// laneSender stores some items of a request in order. It splits them into parts that fit one command, and
// proposes a part only after the previous one is durable. The order therefore holds even when a
// resent request runs alongside the original. A spread socket's part has one command for each shard, and its
// order holds only within a shard.
//
// Its methods take the request's context, and a bounded one that also ends at the request's timeout.
type laneSender struct {
	*Service
	request *connect.Request[messages.SendRequest]
	results []*messages.SendResult // of the whole request; they start as skipped

	// checkLimit is the longest that checks may delay a part. Without it, slow checks could use up
	// the timeout of every resend.
	checkLimit time.Duration

	parked parkedShards     // by the client; all lanes share it
	failed []tasks.ShardKey // the shards that this request has parked

	part    tasks.LanePart
	pending []checked // the items of the part, and the rejected items between them
}

// checked is an item of the request after its checks. Exactly one of item and refused is set.
type checked struct {
	index   int
	item    *tasks.Item          // it is in the part
	refused *messages.SendResult // it is not proposed
}

// send stores the items with the given indexes, and fills in their results.
func (l *laneSender) send(ctx, bounded context.Context, indexes []int) {
	began := time.Now()
	for _, i := range indexes {
		if bounded.Err() != nil {
			return
		}
		var item *tasks.Item
		sent := l.request.Msg.Items[i]
		failure := l.serveItem(ctx, messagesconnect.TasksSendProcedure, func() (err error) {
			item, err = l.check(bounded, sent)
			return rpc.Annotate(ctx, err, "send", "socket "+socketOf(sent))
		})
		if time.Since(began) > l.checkLimit || failure == nil && item.Lost() == nil && !l.part.Fits(item) {
			if !l.flush(ctx, bounded) {
				return
			}
			began = time.Now()
		}
		refused := &messages.SendResult{Error: failure}
		if failure == nil {
			refused = l.refuseForShard(ctx, bounded, item)
		}
		if refused == nil {
			l.pending = append(l.pending, checked{index: i, item: item})
			l.part.Add(item)
		} else if l.pending = append(l.pending, checked{index: i, refused: refused}); l.blocksLane(sent, refused) {
			break
		}
	}
	l.flush(ctx, bounded)
}

// refuseForShard returns the result of an item whose shard is lost or parked, or nil.
func (l *laneSender) refuseForShard(ctx, bounded context.Context, item *tasks.Item) *messages.SendResult {
	behind := l.behindParked(item)
	if item.Lost() == nil || behind.GetError() != nil {
		return behind
	}
	result := l.resultOf(ctx, func() tasks.Outcome { return tasks.Outcome{Err: item.Lost()} })
	l.nameShard(bounded, item, result)
	return result
}

// errOvertook replaces the outcome of an item that another shard has handled after an item that must be resent.
// Clients assume that a socket's items are complete once its last item is.
var errOvertook = messages.Errorf(messages.Unavailable, "send", "item", "an earlier item of the request has not been stored yet").
	WithHint("resend both items with the same keys")

// flush stores the pending items, and reports whether the lane can continue.
func (l *laneSender) flush(ctx, bounded context.Context) bool {
	var outcomes []*tasks.Outcome
	defect := l.serveItem(ctx, messagesconnect.TasksSendProcedure, func() error {
		outcomes = l.tasks.ProposeLane(bounded, &l.part)
		return nil
	})
	blocked := false
	for _, c := range l.pending {
		var (
			result  *messages.SendResult
			outcome *tasks.Outcome
		)
		if c.item != nil && defect == nil {
			outcome, outcomes = outcomes[0], outcomes[1:]
		}
		switch {
		case c.item != nil && defect != nil:
			result = &messages.SendResult{Error: defect}
		case outcome != nil && blocked && l.part.Spreads():
			result = l.resultOf(ctx, func() tasks.Outcome { return tasks.Outcome{Err: errOvertook} })
		case outcome != nil: // it was proposed, so it must not count as skipped
			if result = l.resultOf(ctx, func() tasks.Outcome { return *outcome }); !blocked {
				l.nameShard(bounded, c.item, result)
			}
		case blocked:
			continue
		case c.refused != nil:
			result = c.refused
		case bounded.Err() != nil:
			blocked = true
			continue
		default:
			if result = l.behindParked(c.item); result == nil {
				result = l.resultOf(ctx, func() tasks.Outcome { return l.tasks.SubmitItem(bounded, c.item) })
				l.nameShard(bounded, c.item, result)
			}
		}
		l.results[c.index] = result
		blocked = blocked || l.blocksLane(l.request.Msg.Items[c.index], result)
	}
	l.part, l.pending = tasks.LanePart{}, l.pending[:0]
	return !blocked
}

// resultOf converts the outcome that get returns.
func (l *laneSender) resultOf(ctx context.Context, get func() tasks.Outcome) *messages.SendResult {
	result := new(messages.SendResult)
	result.Error = l.serveItem(ctx, messagesconnect.TasksSendProcedure, func() error {
		outcome := get()
		if outcome.Err == nil {
			result.Id, result.Duplicate = outcome.ID, outcome.Duplicate
			if l.request.Msg.Details {
				result.State, result.Position = outcome.State, outcome.Position
			}
		}
		return outcome.Err
	})
	return result
}

// blocksLane reports whether the client may send a failed item again, so that later items must
// not overtake it. A rejected batch may come back as single calls.
func (l *laneSender) blocksLane(item *messages.SendItem, result *messages.SendResult) bool {
	if m := l.request.Msg; result.Shard != "" && (m.ByShard || len(m.ParkedShards) > 0) { // it blocks only that shard
		return false
	}
	return result.Error != nil && (!isPermanent(result.Error) || item.GetBatch() != nil)
}

// isPermanent reports whether the same request would fail again.
func isPermanent(err *messages.ErrorInfo) bool {
	switch err.Kind {
	case messages.ErrorKind_INVALID, messages.ErrorKind_NOT_FOUND, messages.ErrorKind_CONFLICT, messages.ErrorKind_DENIED, messages.ErrorKind_GONE:
		return true
	}
	return false
}

// check authorizes and validates an item as Submit or SubmitBatch would. An item never waits for a
// full mailbox, since that would delay the response for all other lanes.
func (l *laneSender) check(ctx context.Context, item *messages.SendItem) (*tasks.Item, error) {
	switch run, batch := item.GetRun(), item.GetBatch(); {
	case (run == nil) == (batch == nil):
		return nil, messages.Errorf(messages.Invalid, "send", "item", "exactly one of the fields \"run\" and \"batch\" must be set")
	case run != nil:
		if err := l.admit(ctx, messagesconnect.TasksSubmitProcedure, run); err != nil {
			return nil, err
		}
		run.WaitFull = false
		return l.tasks.PrepareRun(ctx, l.headerOf(item), run, item.Blocking)
	default:
		if err := l.admit(ctx, messagesconnect.TasksSubmitBatchProcedure, batch); err != nil {
			return nil, err
		}
		batch.WaitFull = false
		return l.tasks.PrepareBatch(ctx, l.headerOf(item), batch)
	}
}

// admit checks an item as the interceptors of a method would.
func (l *laneSender) admit(ctx context.Context, procedure string, m proto.Message) error {
	if err := l.guard.Allow(ctx, procedure, m); err != nil {
		return err
	}
	return l.levels.CheckFields(ctx, "send", m)
}

// headerOf returns the headers of the request, with the item's parent.
func (l *laneSender) headerOf(item *messages.SendItem) http.Header {
	header := l.request.Header()
	if item.Parent != "" {
		header = header.Clone()
		header.Set(rpc.ParentHeader, item.Parent)
	}
	return header
}
