package sink

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/sinkurl"
)

// A socket sink calls a function with each record. That call completes too, and so do the calls that
// the function submits. If the sink received those, it would loop.
//
// Each call of a socket sink therefore starts a run, and its ID has a mark. All calls of the run have
// that ID as their tracking ID, so a sink recognizes them without reading any other call.
//
// The mark is normally the name of the sink's socket, and only sinks that call this socket skip the
// run. Other sinks receive its calls, so that a failure hook reports a broken exporter. The runs that
// they start for such calls get finalMark, so that two sinks cannot feed each other.

// finalMark marks the runs that no socket sink receives. No socket has this name.
const finalMark = ""

// ErrInvalidRecord is the error for a record that cannot be an argument. For example, a call's argument
// can be at the nesting limit, and its record is nested more deeply.
var ErrInvalidRecord = errors.New("cannot export the call: the destination function cannot receive it; the call's arguments or result may be nested too deeply")

// SocketCall is a call that a socket sink makes.
type SocketCall struct {
	Socket string // name
	Owner  string
	Key    string // idempotency key
	Mark   string // for CallID.WithMark
	Record []byte // the only argument, as JSON
}

// selector returns a function that reports whether a sink receives a completed call.
func selector(s *messages.Sink) func(*messages.Call) bool {
	socket := sinkurl.SocketOf(s.GetTo())
	receives := func(state messages.CallState) bool {
		return len(s.GetStates()) == 0 || slices.ContainsFunc(s.States, func(name string) bool { return strings.EqualFold(name, state.String()) })
	}
	failureHook := !receives(messages.CallState_FINISHED)
	return func(c *messages.Call) bool {
		if !receives(c.State) || failureHook && c.IsDraft() {
			return false
		}
		if socket == "" {
			return true
		}
		run := messages.CallIDFrom(c.Tracking)
		descends := (run.HasMark(socket) || run.HasMark(finalMark)) && !plant.On(plant.SinkLoops)
		return c.Name != socket && c.Socket != socket && !descends
	}
}

// socketTarget calls a socket with each record.
type socketTarget struct {
	sinks  Sinks
	sink   *messages.Object
	socket string
	marks  []string // the sockets of all socket sinks
}

func newSocketTarget(sinks Sinks, sink *messages.Object, socket string) *socketTarget {
	t := &socketTarget{sinks: sinks, sink: sink, socket: socket}
	for _, o := range sinks.All() {
		if other := sinkurl.SocketOf(o.GetSink().GetTo()); other != "" {
			t.marks = append(t.marks, other)
		}
	}
	return t
}

func (t *socketTarget) Write(ctx context.Context, calls []*messages.Call) error {
	return writeEach(ctx, calls, t.call)
}

func (t *socketTarget) call(ctx context.Context, c *messages.Call) (permanent bool, err error) {
	call := SocketCall{
		Socket: t.socket, Owner: "sink " + t.sink.Name, Mark: t.socket, Record: line(c),
		Key: "sink " + t.sink.Id + " " + messages.CallIDFrom(c.Id).String(),
	}
	if len(call.Record) > messages.MaxValue {
		return true, fmt.Errorf("the call's record is too large to pass to the sink's function: %d bytes (limit %d)", len(call.Record), messages.MaxValue)
	}
	if slices.ContainsFunc(t.marks, messages.CallIDFrom(c.Tracking).HasMark) {
		call.Mark = finalMark
	}
	err = t.sinks.Call(ctx, call)
	return errors.Is(err, ErrInvalidRecord) || errors.Is(err, messages.Conflict), err // on a conflict, another call has the same ID
}

func (t *socketTarget) Close() error { return nil }
