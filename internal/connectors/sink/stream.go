package sink

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/conc/timeout"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/sinks"
	"github.com/elasticcode/flow/messages"
)

// stream writes the calls of one partition to one sink.
type stream struct {
	*Carrier
	sink      *messages.Object
	logger    *slog.Logger
	stop      context.CancelFunc
	done      chan struct{}
	target    Target       // nil if disconnected
	inFlight  chan attempt // receives the result of the running or timed-out attempt; nil if there is none
	lastError string       // the last error recorded in the partition

	secretVersion uint64 // of the sink's secret when the stream started

	news    chan struct{}
	mu      sync.Mutex
	waiting map[string]int // sockets that may have pending calls, with a notification count
	order   []string       // the same sockets in round-robin order
}

// markPending marks sockets as having newly ended calls.
func (s *stream) markPending(sockets iter.Seq[string]) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for socket := range sockets {
		if s.waiting[socket]++; s.waiting[socket] == 1 {
			s.order = append(s.order, socket)
		}
	}
	wake.Up(s.news)
}

func (s *stream) run(ctx context.Context) {
	defer s.shutdown()
	s.scanPending()
	pause := firstRetry
	for ctx.Err() == nil {
		shipments, full := s.next()
		if len(shipments) == 0 {
			select {
			case <-s.news:
				wake.After(ctx, batchWindow)
			case <-ctx.Done():
			}
			continue
		}
		advanced, err := s.ship(ctx, shipments)
		if advanced {
			pause = firstRetry
		}
		switch {
		case err == nil && !full:
			wake.After(ctx, batchWindow)
		case err != nil && ctx.Err() == nil:
			s.logger.Warn("cannot write calls to sink", "error", err, "again in", pause)
			wake.After(ctx, pause)
			pause = min(2*pause, lastRetry)
		}
	}
}

// scanPending scans for sockets with pending calls, which a new leader must do.
func (s *stream) scanPending() {
	var sockets []string
	err := s.partition.View(func(view kv.View, _ uint64) error {
		for _, p := range sinks.List(view, s.sink.Id) {
			if s.lastError = max(s.lastError, p.Error); p.Behind > 0 {
				sockets = append(sockets, p.Socket)
			}
		}
		return nil
	})
	if err != nil {
		s.logger.Warn("cannot read sink position", "error", err)
	}
	s.markPending(slices.Values(sockets))
}

// next returns the next shipments and reports whether more may be pending. Sockets are served
// round-robin.
func (s *stream) next() (all []sinks.Shipment, full bool) {
	s.mu.Lock()
	order, heard := slices.Clone(s.order), maps.Clone(s.waiting)
	s.mu.Unlock()
	calls, bytes := maxCalls, uint64(maxBytes)
	empty, selects := map[string]bool{}, selector(s.sink.GetSink())
	err := s.partition.View(func(view kv.View, _ uint64) error {
		for _, socket := range order {
			shipment := sinks.ShipmentTo(view, s.sink.Id, socket, calls, bytes, selects)
			if shipment.From == shipment.To || plant.On(plant.SinkFilterStalls) && len(shipment.Calls) == 0 {
				empty[socket] = true
				continue
			}
			all = append(all, shipment)
			calls -= int(shipment.To - shipment.From)
			if full = calls <= 0 || shipment.Bytes >= bytes; full {
				break
			}
			bytes -= shipment.Bytes
		}
		return nil
	})
	if err != nil {
		s.logger.Warn("cannot read completed calls", "error", err)
		return nil, false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for socket := range empty {
		if s.waiting[socket] == heard[socket] { // otherwise another call has ended in the meantime
			delete(s.waiting, socket)
			s.order = slices.DeleteFunc(s.order, func(id string) bool { return id == socket })
		}
	}
	for _, shipment := range all {
		s.moveToBack(shipment.Socket)
	}
	return all, full
}

// moveToBack moves a socket to the end of the rotation. The caller holds s.mu.
func (s *stream) moveToBack(socket string) {
	s.order = append(slices.DeleteFunc(s.order, func(id string) bool { return id == socket }), socket)
}

// ship writes calls and records the result in the partition. It reports whether the sink advanced,
// which it can do despite an error.
func (s *stream) ship(ctx context.Context, all []sinks.Shipment) (advanced bool, err error) {
	var calls []*messages.Call
	for _, shipment := range all {
		calls = append(calls, shipment.Calls...)
	}
	var moves []*messages.SinkMove
	if len(calls) > 0 {
		err = s.sinks.CheckOwner(s.sink.Id)
	}
	if err == nil {
		err = s.write(ctx, calls)
	}
	if refusal, ok := errors.AsType[*Refusal](err); ok {
		s.logger.Warn("sink rejected a call", "call", messages.CallIDFrom(calls[refusal.Call].Id), "error", err)
		stored, rest := split(all, refusal.Call)
		head, _ := cut(rest[0], 1)
		rejected := moved(head)
		rejected.Missed, rejected.Reason = head.Missed+1, refusal.Error()
		moves = append(stored, rejected)
	} else if partial, ok := errors.AsType[*PartialWrite](err); ok && errors.Is(err, errTimeUsed) {
		moves, _ = split(all, partial.Stored)
	} else if err != nil {
		return s.fail(ctx, all, err), err
	} else {
		moves, _ = split(all, len(calls))
	}
	s.lastError = ""
	err = s.recordMoves(ctx, moves)
	return err == nil, err
}

// fail records a failed write, with the calls that were stored before the failure. It reports
// whether the sink advanced.
func (s *stream) fail(ctx context.Context, all []sinks.Shipment, err error) (advanced bool) {
	s.disconnect()
	stored := 0
	if partial, ok := errors.AsType[*PartialWrite](err); ok {
		stored = partial.Stored
	}
	moves, rest := split(all, stored)
	s.mu.Lock()
	s.moveToBack(rest[0].Socket) // A socket whose calls keep failing must not block the others.
	s.mu.Unlock()
	text := strings.Join(strings.Fields(err.Error()), " ") // PostgreSQL errors span several lines
	if advanced = len(moves) > 0; ctx.Err() != nil || !advanced && text == s.lastError {
		return false
	}
	for _, shipment := range rest {
		moves = append(moves, &messages.SinkMove{Socket: shipment.Socket, From: shipment.From, To: shipment.From, Error: text})
	}
	if s.recordMoves(ctx, moves) != nil {
		return false
	}
	s.lastError = text
	return advanced
}

// dropped is the reason recorded for calls that were deleted before they were exported.
const dropped = "the call was deleted before it could be written to the sink"

func moved(s sinks.Shipment) *messages.SinkMove {
	m := &messages.SinkMove{Socket: s.Socket, From: s.From, To: s.To, Missed: s.Missed, Skipped: uint64(len(s.Skipped))}
	if s.Missed > 0 {
		m.Reason = dropped
	}
	return m
}

// split returns the moves that record the first n calls as stored, and the shipments that remain.
func split(all []sinks.Shipment, n int) (moves []*messages.SinkMove, rest []sinks.Shipment) {
	for ; len(all) > 0 && n >= len(all[0].Calls); all = all[1:] {
		moves = append(moves, moved(all[0]))
		n -= len(all[0].Calls)
	}
	rest = slices.Clone(all)
	if n > 0 {
		var done sinks.Shipment
		done, rest[0] = cut(rest[0], n)
		moves = append(moves, moved(done))
	}
	return moves, rest
}

// cut divides a shipment directly after its nth call.
func cut(s sinks.Shipment, n int) (head, tail sinks.Shipment) {
	to := s.Numbers[n-1] + 1
	skipped, _ := slices.BinarySearch(s.Skipped, to)
	head = sinks.Shipment{Socket: s.Socket, From: s.From, To: to, Missed: to - s.From - uint64(n+skipped), Skipped: s.Skipped[:skipped]}
	s.From, s.Missed, s.Skipped, s.Calls, s.Numbers = to, s.Missed-head.Missed, s.Skipped[skipped:], s.Calls[n:], s.Numbers[n:]
	return head, s
}

// write resolves large values and writes the calls within the timeout.
func (s *stream) write(ctx context.Context, calls []*messages.Call) error {
	if len(calls) == 0 {
		return nil
	}
	began := time.Now()
	reading, stop := timeout.After(ctx, writeLimit)
	defer stop()
	var blobs []messages.Reference
	for _, c := range calls {
		named, err := s.resolveReferences(reading, c)
		if err != nil {
			return err
		}
		if s.sink.GetSink().GetWithBlobs() {
			blobs = append(blobs, named...)
		}
	}
	blobs = messages.Distinct(blobs)
	ctx, cancel := timeout.After(ctx, writeLimit+copyLimit(blobs)-time.Since(began).Truncate(time.Second))
	defer cancel()
	return timeout.Explain(ctx, s.try(ctx, calls, blobs))
}

// resolveReferences replaces references to large values with their content, and converts the handles
// of blobs. It returns those blobs.
func (s *stream) resolveReferences(ctx context.Context, c *messages.Call) (blobs []messages.Reference, _ error) {
	values := []*[]byte{&c.Result, &c.Output}
	for i := range c.Arguments.GetPositional() {
		values = append(values, &c.Arguments.Positional[i])
	}
	for _, named := range c.Arguments.GetNamed() {
		values = append(values, &named.Value)
	}
	for _, v := range values {
		if r, large := messages.ReadReference(*v); large {
			text, err := s.partition.Fetch(ctx, r)
			if err != nil {
				return nil, fmt.Errorf("cannot read a large value of call %s: %w", messages.CallIDFrom(c.Id), err)
			}
			*v = text
		}
		blobs = append(blobs, messages.BlobsIn(*v)...)
		*v = messages.ExportBlobs(*v, messages.CallIDFrom(c.Id))
	}
	return blobs, nil
}

func (s *stream) recordMoves(ctx context.Context, moves []*messages.SinkMove) error {
	ctx, cancel := context.WithTimeout(ctx, proposeLimit)
	defer cancel()
	if err := s.partition.Propose(ctx, &messages.MoveSink{Sink: s.sink.Id, Moves: moves}); err != nil {
		return fmt.Errorf("cannot save the sink's export progress: %w", err)
	}
	return nil
}

func (s *stream) disconnect() {
	if s.target != nil {
		if err := s.target.Close(); err != nil {
			s.logger.Debug("cannot close sink", "error", err)
		}
		s.target = nil
	}
}
