package client

import (
	"context"
	"errors"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
)

// maxOrderedBytes limits the size of one Tasks/Send request. A larger call is sent alone.
const maxOrderedBytes = 512 << 10

// isOrderedSocket reports whether the order of a socket's calls can change their results. It assumes so if
// the socket cannot be read, for example without the permission.
func (s *Stream) isOrderedSocket(name string) bool {
	s.mu.Lock()
	needsOrder, known := s.needsOrder[name]
	s.mu.Unlock()
	if known || name == "" {
		return needsOrder
	}
	response, err := s.client.Get(s.ctx, messages.Kind_KIND_SOCKET, name)
	socket := response.GetObject().GetSocket()
	needsOrder = err != nil || socket.GetKind().Method() || socket.GetOrdered() || socket.GetPer() != ""
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, known := s.needsOrder[name]; !known {
		s.needsOrder[name] = needsOrder
	}
	return s.needsOrder[name]
}

// sendOrdered stores the calls in ordered until the stream ends. It sends one request at a time,
// and each request starts with the oldest of them. Retries therefore keep the order.
func (s *Stream) sendOrdered() {
	for {
		batch := s.orderedBatch()
		if len(batch) == 0 {
			select {
			case <-s.wakeOrdered:
				continue
			case <-s.ctx.Done():
				return
			}
		}
		first := batch[0]
		as := asks{room: first.message.Run.WaitFull}
		if timeout := first.message.Run.Timeout; timeout > 0 {
			as.end = first.queued.Add(time.Duration(timeout) * time.Millisecond)
		}
		_, err := doAs(s.ctx, s.client, as, func(ctx context.Context, to *lane) (struct{}, error) {
			return struct{}{}, sendBatch(ctx, s, to, s.orderedBatch())
		})
		if endsStream(s.ctx, err) {
			s.fail(err)
			s.cancel()
			return
		}
		if err != nil {
			s.answerOrdered([]Answer{{Tag: first.message.Tag, Err: err}})
		}
	}
}

// orderedBatch returns the oldest unanswered calls that fit one request.
func (s *Stream) orderedBatch() []*request {
	s.mu.Lock()
	defer s.mu.Unlock()
	size := 0
	for i, r := range s.ordered {
		if size += r.size; i > 0 && size > maxOrderedBytes {
			return slices.Clone(s.ordered[:i])
		}
	}
	return slices.Clone(s.ordered)
}

// sendBatch sends calls, and delivers their final answers. If there are none, it returns the first
// call's error.
func sendBatch(ctx context.Context, s *Stream, to *lane, batch []*request) error {
	m := &messages.SendRequest{Details: true}
	for _, r := range batch {
		m.Items = append(m.Items, &messages.SendItem{Run: r.message.Run})
	}
	response, err := answer(to.tasks.Send(ctx, connect.NewRequest(m)))
	if err != nil && len(batch) > 1 && ctx.Err() == nil && !tryAgain(ctx, restored(err)) {
		return sendBatch(ctx, s, to, batch[:len(batch)/2]) // the cause may be a later call, such as one that is too large for a proxy
	}
	if err != nil {
		return err
	}
	if len(response.Results) != len(batch) {
		return messages.Errorf(messages.Unavailable, "send on", "stream", "the node returned %d results for %d calls", len(response.Results), len(batch))
	}
	var answers []Answer
	for i, result := range response.Results {
		tag, run, err := batch[i].message.Tag, batch[i].message.Run, result.Error.Err()
		switch {
		case result.Skipped:
		case err == nil:
			s.client.wrote(result.Position)
			answers = append(answers, Answer{Tag: tag, Call: &messages.CallInfo{Id: result.Id, Name: run.Socket, Socket: run.Socket,
				State: result.State, Duplicate: result.Duplicate, Position: result.Position}})
		case !tryAgain(ctx, err) && (!run.WaitFull || !errors.Is(err, messages.Exhausted)):
			answers = append(answers, Answer{Tag: tag, Err: err})
		}
	}
	if len(answers) > 0 {
		s.answerOrdered(answers)
		return nil
	}
	if err := response.Results[0].Error.Err(); err != nil {
		return err
	}
	return messages.Errorf(messages.Unavailable, "send on", "stream", "the node timed out before it stored the call")
}

// answerOrdered removes calls from ordered. The stream waits for a stored call by repeating it with its key.
func (s *Stream) answerOrdered(answers []Answer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, a := range answers {
		r := s.pending[a.Tag]
		if r.inOrdered = false; a.Err != nil || r.message.NoWait {
			s.deliver(a)
			continue
		}
		r.isNew, s.unsent = !a.Call.Duplicate, append(s.unsent, a.Tag)
		s.nudge()
	}
	s.ordered = slices.DeleteFunc(s.ordered, func(r *request) bool { return !r.inOrdered })
}

// endsStream reports whether an error concerns the whole stream, and not one call.
func endsStream(ctx context.Context, err error) bool {
	var e *messages.Error
	return err != nil && (ctx.Err() != nil || !errors.As(err, &e) || errors.Is(e, messages.Unavailable) && e.Op == opReach)
}
