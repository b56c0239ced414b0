package client

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/conc/wake"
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

// sendOrdered stores the calls in ordered until the stream ends, except for the parked ones. It sends one request
// at a time, and each request starts with the oldest of them. Retries therefore keep the order.
func (s *Stream) sendOrdered() {
	for s.ctx.Err() == nil {
		if batch, _ := s.orderedBatch(""); len(batch) > 0 {
			s.advance("", batch)
			continue
		}
		select {
		case <-s.wakeOrdered:
		case <-s.ctx.Done():
		}
	}
}

// sendParked is like sendOrdered for the calls of a shard that has not responded. It returns when none is left.
func (s *Stream) sendParked(shard string) {
	for s.ctx.Err() == nil {
		batch, _ := s.orderedBatch(shard)
		if len(batch) == 0 {
			return
		}
		s.advance(shard, batch)
	}
}

// advance sends the calls of a parked shard, or with "" the others, until one has an outcome or has another sender.
func (s *Stream) advance(shard string, batch []*request) {
	first := batch[0]
	as := asks{room: first.message.Run.WaitFull}
	if timeout := first.message.Run.Timeout; timeout > 0 {
		as.end = first.queued.Add(time.Duration(timeout) * time.Millisecond)
	}
	_, err := doAs(s.ctx, s.client, as, func(ctx context.Context, to *lane) (struct{}, error) {
		latest, m := s.orderedBatch(shard)
		return struct{}{}, sendBatch(ctx, s, to, latest, m)
	})
	if err == nil {
		return
	}
	if endsStream(s.ctx, err) {
		s.fail(err)
		s.cancel()
		return
	}
	if shard == "" || !as.end.IsZero() || !errors.Is(err, messages.Unavailable) { // otherwise all have waited as long as the first
		batch = batch[:1]
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range batch {
		s.answerOrdered(r, Answer{Tag: r.message.Tag, Err: err})
	}
	s.dropAnswered()
}

// orderedBatch returns the oldest unanswered calls of a parked shard, or with "" of the others, that fit one
// request. It also returns that request without its items. A shard without calls is no longer parked.
func (s *Stream) orderedBatch(shard string) (batch []*request, m *messages.SendRequest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	size := 0
	for _, r := range s.ordered {
		if r.shard != shard {
			continue
		}
		if size += r.size; len(batch) > 0 && size > maxOrderedBytes {
			break
		}
		batch = append(batch, r)
	}
	if shard == "" {
		return batch, &messages.SendRequest{Details: true, ByShard: s.byShard, ParkedShards: slices.Sorted(maps.Keys(s.parked))}
	}
	if len(batch) == 0 {
		delete(s.parked, shard)
	}
	return batch, &messages.SendRequest{Details: true, ByShard: true}
}

// sendBatch sends calls in a request, and handles their results. If that changes nothing, it returns the first
// call's error.
func sendBatch(ctx context.Context, s *Stream, to *lane, batch []*request, options *messages.SendRequest) error {
	m := proto.CloneOf(options)
	for _, r := range batch {
		m.Items = append(m.Items, &messages.SendItem{Run: r.message.Run})
	}
	response, err := answer(to.tasks.Send(ctx, connect.NewRequest(m)))
	if err == nil && len(response.Results) != len(batch) {
		err = messages.Errorf(messages.Unavailable, "send on", "stream", "the node returned %d results for %d calls", len(response.Results), len(batch))
	}
	if err != nil {
		if !storedNothing(restored(err)) {
			for _, r := range batch {
				r.newKeys = 0
			}
		}
		if len(batch) > 1 && ctx.Err() == nil && !tryAgain(ctx, restored(err)) {
			return sendBatch(ctx, s, to, batch[:len(batch)/2], options) // the cause may be a later call, such as one that is too large for a proxy
		}
		return err
	}
	if s.takeResults(ctx, batch, response.Results) {
		return nil
	}
	if err := response.Results[0].Error.Err(); err != nil {
		return err
	}
	return messages.Errorf(messages.Unavailable, "send on", "stream", "the node timed out before it stored the call")
}

// takeResults delivers the final answers of a batch, and parks the calls whose shard does not respond. It reports
// whether any call has advanced.
func (s *Stream) takeResults(ctx context.Context, batch []*request, results []*messages.SendResult) (advanced bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if batch[0].shard == "" {
		s.byShard = slices.ContainsFunc(results, func(result *messages.SendResult) bool { return result.Shard != "" })
	}
	for i, result := range results {
		r, err := batch[i], result.Error.Err()
		if !result.Skipped && (err == nil || !storedNothing(err)) {
			r.newKeys = 0
		}
		switch tag, run := r.message.Tag, r.message.Run; {
		case r.replaceKey(err):
			r.shard = ""
			wake.Up(s.wakeOrdered)
		case result.Shard != "" && r.shard == "":
			s.park(r, result.Shard)
		case result.Skipped:
			continue
		case err == nil:
			s.client.wrote(result.Position)
			s.answerOrdered(r, Answer{Tag: tag, Call: &messages.CallInfo{Id: result.Id, Name: run.Socket, Socket: run.Socket,
				State: result.State, Duplicate: result.Duplicate, Position: result.Position}})
		case !tryAgain(ctx, err) && (!run.WaitFull || !errors.Is(err, messages.Exhausted)):
			s.answerOrdered(r, Answer{Tag: tag, Err: err})
		default:
			continue
		}
		advanced = true
	}
	s.dropAnswered()
	return advanced
}

// park leaves a call to the sender for its shard. s.mu is held.
func (s *Stream) park(r *request, shard string) {
	if r.shard = shard; !s.parked[shard] {
		s.parked[shard] = true
		s.senders.Go(func() { s.sendParked(shard) })
	}
}

// answerOrdered ends the ordered part of a call. The stream waits for a stored call by repeating it with its key.
// s.mu is held, and the caller must then call dropAnswered.
func (s *Stream) answerOrdered(r *request, a Answer) {
	if r.inOrdered = false; a.Err != nil || r.message.NoWait {
		s.deliver(a)
		return
	}
	r.isNew, s.unsent = !a.Call.Duplicate, append(s.unsent, a.Tag)
	s.nudge()
}

func (s *Stream) dropAnswered() {
	s.ordered = slices.DeleteFunc(s.ordered, func(r *request) bool { return !r.inOrdered })
}

// endsStream reports whether an error concerns the whole stream, and not one call.
func endsStream(ctx context.Context, err error) bool {
	var e *messages.Error
	return err != nil && (ctx.Err() != nil || !errors.As(err, &e) || errors.Is(e, messages.Unavailable) && e.Op == opReach)
}
