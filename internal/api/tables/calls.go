package tables

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

type call = *messages.CallInfo

// callSet selects calls, the steps of durable functions, or both.
type callSet int

const (
	onlyCalls callSet = iota
	onlySteps
	callsAndSteps
)

func (s callSet) has(c call) bool { return s == callsAndSteps || c.Kind.IsStep() == (s == onlySteps) }

func (r *reading) call() *Table {
	return r.callTable("call", "one invocation of a socket", onlyCalls)
}

func (r *reading) step() *Table {
	return r.callTable("step", "a step of a durable function; socket is that function, and parent is its call", onlySteps,
		column("step_name", "text", "name of the step", func(c call) any { return c.StepName }))
}

func (r *reading) callTable(name, about string, set callSet, own ...Column) *Table {
	columns := append(append(r.callColumns(), own...),
		column("socket_id", "text", "ID of the socket that currently has this name", func(c call) any { return r.socketOf(c).GetId() }),
		column("task_id", "text", "ID of that socket's task", func(c call) any { return r.socketOf(c).GetSocket().GetTask() }),
		tagColumn(),
		hidden(column("cause", "text", "what the call is waiting for, in one word such as shared_limit", func(c call) any { return c.Cause })),
		hidden(column("shared_limit", "text", "shared limit that the call waits for, or that its last attempt counted toward", func(c call) any { return c.SharedLimit })),
		hidden(column("limit_key", "text", "the call's key in that limit", func(c call) any { return c.LimitKey })),
		hidden(column("cost", "integer", "what the last attempt cost its shared limit", costOf)))
	for i := range columns {
		switch columns[i].Name {
		case "received":
			columns[i].Orders = Always
		case "state":
			columns[i].Orders = Alone
		case "socket":
			columns[i].Orders = Along
		}
	}
	open := func(ctx context.Context, q *Query) (Rows, error) { return r.openTaggedCalls(ctx, q, set) }
	return &Table{Name: name, About: about, Columns: columns, open: open, rowID: callRowID}
}

// hidden keeps a new column from changing the meaning of existing statements.
func hidden(c Column) Column {
	c.Hidden = true
	return c
}

func callRowID(row any) (int64, error) {
	if g, ok := row.(*group); ok {
		return g.rowID()
	}
	return hashID(row.(call).Id), nil
}

// socketOf returns a call's socket, or nil if it is deleted or hidden from the caller.
func (r *reading) socketOf(c call) object {
	if o := r.objects[kindSocket]; o != nil && len(o.byName[c.Socket]) > 0 {
		return o.byName[c.Socket][0]
	}
	return nil
}

// callColumns includes the columns that can filter call tables. Rows are ordered by received.
func (r *reading) callColumns() []Column {
	return []Column{
		column("id", "text", "unique ID of the call", func(c call) any { return c.Id }, Equal),
		column("name", "text", "name of the socket when the call was sent", func(c call) any { return c.Name }, Equal),
		column("socket", "text", "likewise", func(c call) any { return c.Socket }, Equal),
		column("state", "text", "received, waiting, queued, running, finished, failed, cancelled or expired", func(c call) any { return c.State }, Equal),
		column("owner", "text", "user who sent the call", func(c call) any { return c.Owner }),
		column("received", "time", "when the call was accepted", func(c call) any { return moment(c.Received) }, AtLeast, AtMost),
		column("started", "time", "when the last attempt started", func(c call) any { return moment(c.Started) }),
		column("finished", "time", "when the call completed", func(c call) any { return moment(c.Finished) }),
		column("lastupdated", "time", "time of the call's latest event", func(c call) any { return moment(c.Lastupdated) }),
		column("waited", "real", "seconds from received to started", func(c call) any { return seconds(c.Received, c.Started) }),
		column("ran", "real", "seconds from started to finished", func(c call) any { return seconds(c.Started, c.Finished) }),
		column("error", "text", "error type if the call failed: ValueError, timeout, …", func(c call) any { return c.GetError().GetType() }),
		column("message", "text", "error message", func(c call) any { return c.GetError().GetMessage() }),
		column("waiting", "text", "what the call is waiting for", func(c call) any { return c.Waiting }),
		column("node", "text", "node that ran the last attempt", func(c call) any { return c.Node }),
		column("attempts", "integer", "number of times the call was assigned to a worker", func(c call) any { return c.Attempts }),
		column("tries", "integer", "attempts that ended in an error", func(c call) any { return c.Tries }),
		column("crashes", "integer", "attempts whose worker died", func(c call) any { return c.Crashes }),
		column("lost", "integer", "attempts whose node was lost", func(c call) any { return c.Lost }),
		column("priority", "integer", "higher priorities run first", func(c call) any { return c.Priority }),
		column("tracking", "text", "ID of the call that started the run", func(c call) any { return c.Tracking }, Equal),
		column("parent", "text", "ID of the call that caused this one", func(c call) any { return c.Parent }),
		column("taskparent", "text", "for a workflow step, ID of the call whose result was its input", func(c call) any { return c.Taskparent }),
		column("flowparent", "text", "for a workflow step, ID of the workflow", func(c call) any { return c.Flowparent }),
		column("plug", "text", "name of the plug that delivered the call", func(c call) any { return c.Plug }),
		column("routing_key", "text", "routing key of the publish that created the call", func(c call) any { return c.RoutingKey }),
		column("tick", "time", "schedule tick that created the call", func(c call) any { return moment(c.Tick) }),
		column("commit", "text", "commit that the last attempt ran; an SQL keyword, so write \"commit\"", func(c call) any { return c.Commit }),
		column("result", "json", "return value; null if there is none", func(c call) any { return r.value(c, resultOf) }),
		column("output", "json", "value that the function stored in its output argument", func(c call) any { return r.value(c, outputOf) }),
		column("tags", "json", "object with the call's tags, as in tags ->> 'order'; null if there are none", func(c call) any { return string(messages.TagsJSON(c.Tags)) }),
		column("stalled", "text", "why the call has stalled; null if it has not", func(c call) any { return c.Stalled }),
		column("snoozes", "integer", "attempts that ended with a snooze", func(c call) any { return c.Snoozes }),
		column("deadline", "time", "when the call must have completed", func(c call) any { return moment(c.DeadlineAt) }),
	}
}

// openCalls reads calls in the order in which they were received.
func (r *reading) openCalls(ctx context.Context, q *Query, set callSet) (Rows, error) {
	if q.Columns["socket_id"] || q.Columns["task_id"] {
		if _, err := r.kind(ctx, kindSocket); err != nil && !errors.Is(err, messages.Denied) {
			return nil, err
		}
	}
	if id, ok := q.text("id"); ok {
		rows, err := r.oneCall(ctx, id)
		return filtered(rows, set.has), err
	}
	request, err := listOf(q)
	if err != nil || request == nil {
		return list([]call(nil)), err
	}
	isExact := r.narrow(ctx, request, set)
	if isExact {
		counted, err := r.countable(ctx, q, request)
		if err != nil {
			return nil, err
		}
		if counted {
			return r.countCalls(ctx, q, request)
		}
	}
	rows := filtered(r.listCalls(ctx, request, q), set.has)
	if request.Name != "" && set != onlySteps {
		workflows := r.listCalls(ctx, workflowsOf(request), q)
		if q.By == "received" {
			return byReceived(q.Order, rows, workflows), nil
		}
		rows = concat(rows, workflows)
	}
	if q.By != "state" {
		return rows, nil
	}
	groups, err := groupCalls(rows)
	return byState(q.Order, groups), err
}

// narrow limits a request to a set, and reports whether the list has nothing else. Below level 16,
// partitions cannot separate steps from calls.
func (r *reading) narrow(ctx context.Context, request *messages.ListCallsRequest, set callSet) bool {
	if set == callsAndSteps || set == onlyCalls && request.Name != "" { // a name selects no steps
		return true
	}
	request.DurableSteps = new(set == onlySteps)
	if r.Levels.CheckFields(ctx, Op, request) == nil {
		return true
	}
	request.DurableSteps, request.Name = nil, ""
	return false
}

// filtered returns the rows that keep accepts.
func filtered[R any](rows Rows, keep func(R) bool) Rows {
	return func() (any, error) {
		for {
			if row, err := rows(); row == nil || err != nil || keep(row.(R)) {
				return row, err
			}
		}
	}
}

// workflowsOf returns the request for the workflows that have the name which a request selects.
// They belong to no socket, so they are a second list.
func workflowsOf(request *messages.ListCallsRequest) *messages.ListCallsRequest {
	workflows := proto.CloneOf(request)
	workflows.Workflows, workflows.NoTotal = true, true
	return workflows
}

// concat returns the rows of a, and then those of b.
func concat(a, b Rows) Rows {
	return func() (any, error) {
		if row, err := a(); row != nil || err != nil {
			return row, err
		}
		return b()
	}
}

// byReceived merges two lists of calls that are both in that order.
func byReceived(order Order, a, b Rows) Rows {
	lists, heads := [2]Rows{a, b}, [2]call{}
	return func() (any, error) {
		for i, list := range lists {
			if heads[i] != nil {
				continue
			}
			row, err := list()
			if err != nil {
				return nil, err
			}
			heads[i], _ = row.(call)
		}
		first := 0
		if heads[0] == nil || heads[1] != nil && (heads[1].Received < heads[0].Received) == (order == Ascending) {
			first = 1
		}
		next := heads[first]
		if heads[first] = nil; next == nil {
			return nil, nil
		}
		return next, nil
	}
}

// oneCall returns the call with an ID, or no rows if it is missing or hidden from the caller.
func (r *reading) oneCall(ctx context.Context, id string) (Rows, error) {
	request := &messages.GetCallRequest{Id: id}
	err := r.Guard.Allow(ctx, messagesconnect.TasksGetCallProcedure, request)
	var found *connect.Response[messages.CallInfo]
	if err == nil {
		found, err = r.Calls.GetCall(ctx, connect.NewRequest(request))
	}
	atGate := false
	if err == nil {
		atGate, err = r.isGateMessage(ctx, found.Msg)
	}
	switch {
	case atGate, errors.Is(err, messages.NotFound), errors.Is(err, messages.Gone), errors.Is(err, messages.Denied), errors.Is(err, messages.Invalid):
		return list([]call(nil)), nil
	case err != nil:
		return nil, err
	}
	return list([]call{found.Msg}), r.count(1, "calls")
}

// isGateMessage reports whether GetCall has returned a message at a gate, which is in no list of calls.
func (r *reading) isGateMessage(ctx context.Context, c call) (bool, error) {
	if c.Joined == "" && (c.Attempts > 0 || c.State == "queued") {
		return false, nil
	}
	id, err := messages.ParseCallID(c.Id)
	if err != nil {
		return false, err
	}
	record, _, err := r.Calls.Whole(ctx, &messages.CallQuery{Id: id.Bytes()}, nil)
	return err == nil && (record.Seq == 0 || len(record.Joined) > 0), err
}

// listOf returns a list request that covers all calls a query selects, or nil if none can match.
func listOf(q *Query) (*messages.ListCallsRequest, error) {
	request := &messages.ListCallsRequest{Ascend: q.Order == Ascending && q.By == "received", Results: q.Columns["result"] || q.Columns["output"]}
	for _, c := range q.Conditions {
		switch c.Column {
		case "socket", "name":
			if request.Name = c.Value; c.Value == "" {
				return nil, nil
			}
		case "tag":
			request.Tags = []string{c.Value}
		case "tracking":
			if _, err := messages.ParseCallID(c.Value); err != nil {
				return nil, nil
			}
			request.Tracking = c.Value
		case "state":
			state := strings.ToLower(c.Value)
			switch known := slices.Contains(allStates, state); {
			case !known && c.Literal:
				return nil, messages.Errorf(messages.Invalid, Op, Subject, "unknown state %q", c.Value).
					WithHint("valid states are received, waiting, queued, running, finished, failed, cancelled and expired")
			case !known:
				return nil, nil
			}
			request.States = []string{state}
			if state == "running" { // a workflow runs while its record is queued
				request.States = append(request.States, "queued")
			}
		case "received":
			at, err := timeBound(c)
			switch {
			case err != nil:
				return nil, err
			case c.Is == AtLeast:
				request.Since = max(request.Since, at)
			case request.Until == 0 || at < request.Until:
				request.Until = at
			}
		}
	}
	return request, nil
}

// firstCalls is the size of a list's first page. It is small, because it is often enough.
const firstCalls = 100

// listCalls reads a list. Each row is valid until the next is read.
func (r *reading) listCalls(ctx context.Context, request *messages.ListCallsRequest, q *Query) Rows {
	request = proto.CloneOf(request)
	request.Rows = firstCalls
	var rows Rows
	return func() (row any, err error) {
		if rows == nil {
			if rows, err = r.startList(ctx, request, q); err != nil {
				return nil, err
			}
		}
		if row, err = rows(); row != nil && request.Ascend && request.Until > 0 && row.(call).Received >= request.Until {
			rows = list([]call(nil))
			return nil, nil
		}
		return row, err
	}
}

// startList reads the first page of a list, and returns an error if the statement would read too many calls.
func (r *reading) startList(ctx context.Context, request *messages.ListCallsRequest, q *Query) (Rows, error) {
	response, err := r.callPage(ctx, request)
	if err != nil {
		return nil, err
	}
	first := response.Msg
	if q.Most == 0 && request.Until == 0 && first.Total > MostRead {
		return nil, messages.Errorf(messages.Exhausted, Op, Subject, "the SQL statement would read too many calls: %d (limit %d)", first.Total, MostRead).WithHint("%s", r.periodHint(ctx, request))
	}
	if err := r.count(len(first.Calls), "calls"); err != nil || first.NextPageToken == "" {
		return list(first.Calls), err
	}
	rest := proto.CloneOf(request)
	rest.PageToken, rest.NoTotal = first.NextPageToken, true
	scan := sync.OnceValue(func() Rows { return r.scanCalls(ctx, rest, q.Columns[eventsColumn]) })
	return concat(list(first.Calls), func() (any, error) { return scan()() }), nil
}

// costOf returns a call's cost, or nil if no limit has counted it.
func costOf(c call) any {
	if c.Cost == nil {
		return nil
	}
	return *c.Cost
}
