package tables

import (
	"context"
	"strconv"

	"github.com/elasticcode/flow/messages"
)

// eventsColumn stands for the events of a call in a query. No table has this column.
const eventsColumn = "events"

// event is an entry in a call's history.
type event struct {
	call  call
	index int // index among the call's events
	*messages.Event
}

func (r *reading) event() *Table {
	return &Table{Name: "event", About: "an event in a call's history: received, prerun, postrun, retry, …", Columns: []Column{
		column("call_id", "text", "ID of the call or step", func(e event) any { return e.call.Id }, Equal),
		column("socket", "text", "name of the call's socket; null for a step of a durable function", eventSocket, Equal),
		column("received", "time", "when the call was accepted", func(e event) any { return moment(e.call.Received) }, AtLeast, AtMost),
		column("name", "text", "received, lease, prerun, postrun, retry, release, cancel or lost", func(e event) any { return e.Name }),
		column("time", "time", "when the event occurred", func(e event) any { return moment(e.Time) }),
		column("attempt", "integer", "attempt number; 0 if none", func(e event) any { return e.Attempt }),
		column("node", "text", "node where the event occurred", func(e event) any { return e.Node }),
		column("note", "text", "details, such as the error of a failed attempt", func(e event) any { return e.Note }),
		column("tracking", "text", "ID of the call's run", func(e event) any { return e.call.Tracking }, Equal),
	}, open: r.openEvents, rowID: eventRowID}
}

func eventSocket(e event) any {
	if e.call.Kind.IsStep() {
		return nil
	}
	return e.call.Socket
}

func eventRowID(row any) (int64, error) {
	e := row.(event)
	return hashID(e.call.Id + "/" + strconv.Itoa(e.index)), nil
}

func (r *reading) openEvents(ctx context.Context, q *Query) (Rows, error) {
	calls, err := r.openCalls(ctx, &Query{Conditions: ofCalls(q.Conditions), Order: q.Order, By: q.By, Columns: map[string]bool{eventsColumn: true}}, callsAndSteps)
	if err != nil {
		return nil, err
	}
	var of call
	var left []*messages.Event
	return func() (any, error) {
		for len(left) == 0 {
			next, err := calls()
			if next == nil || err != nil {
				return nil, err
			}
			of = next.(call)
			left = of.Events
		}
		next := event{of, len(of.Events) - len(left), left[0]}
		left = left[1:]
		return next, nil
	}, nil
}

// ofCalls translates conditions on events to conditions on their calls.
func ofCalls(conditions []Condition) (all []Condition) {
	for _, c := range conditions {
		if c.Column == "call_id" {
			c.Column = "id"
		}
		all = append(all, c)
	}
	return all
}
