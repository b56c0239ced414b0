package tables

import (
	"context"
	"errors"
	"slices"
	"strings"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

type call = *messages.CallInfo

func (r *reading) call() *Table {
	columns := append(callColumns(),
		column("socket_id", "text", "id of the socket that has its name now", func(c call) any { return r.socketOf(c).GetId() }),
		column("task_id", "text", "id of that socket's task", func(c call) any { return r.socketOf(c).GetSocket().GetTask() }))
	for i := range columns {
		switch columns[i].Name {
		case "received":
			columns[i].Orders = Always
		case "state":
			columns[i].Orders = Alone
		}
	}
	return &Table{Name: "call", About: "one invocation of a socket", Columns: columns, open: r.openCalls}
}

// socketOf gives a call's socket; nil: it is gone, or whoever asks may not see it.
func (r *reading) socketOf(c call) object {
	if o := r.objects[kindSocket]; o != nil && len(o.byName[c.Socket]) > 0 {
		return o.byName[c.Socket][0]
	}
	return nil
}

// callColumns has those by which tables of calls are narrowed; received orders them.
func callColumns() []Column {
	return []Column{
		column("id", "text", "by which it is found again", func(c call) any { return c.Id }, Equal),
		column("name", "text", "what it calls: its socket's name when it was sent", func(c call) any { return c.Name }, Equal),
		column("socket", "text", "likewise", func(c call) any { return c.Socket }, Equal),
		column("state", "text", "received, waiting, queued, running, finished, failed, cancelled or expired", func(c call) any { return c.State }, Equal),
		column("owner", "text", "who sent it", func(c call) any { return c.Owner }),
		column("received", "time", "when it was accepted", func(c call) any { return moment(c.Received) }, AtLeast, AtMost),
		column("started", "time", "when its last attempt began", func(c call) any { return moment(c.Started) }),
		column("finished", "time", "when it ended", func(c call) any { return moment(c.Finished) }),
		column("lastupdated", "time", "when something happened to it last", func(c call) any { return moment(c.Lastupdated) }),
		column("waited", "real", "seconds from received to started", func(c call) any { return seconds(c.Received, c.Started) }),
		column("ran", "real", "seconds from started to finished", func(c call) any { return seconds(c.Started, c.Finished) }),
		column("error", "text", "type of the error that it failed with: ValueError, timeout, …", func(c call) any { return c.GetError().GetType() }),
		column("message", "text", "of that error", func(c call) any { return c.GetError().GetMessage() }),
		column("waiting", "text", "what it waits for", func(c call) any { return c.Waiting }),
		column("node", "text", "that ran its last attempt", func(c call) any { return c.Node }),
		column("attempts", "integer", "times that it was given to a worker", func(c call) any { return c.Attempts }),
		column("tries", "integer", "attempts that ended in an error", func(c call) any { return c.Tries }),
		column("crashes", "integer", "attempts whose worker died", func(c call) any { return c.Crashes }),
		column("lost", "integer", "attempts whose node was lost", func(c call) any { return c.Lost }),
		column("priority", "integer", "higher ones go first", func(c call) any { return c.Priority }),
		column("tracking", "text", "the run: id of the call that began it", func(c call) any { return c.Tracking }, Equal),
		column("parent", "text", "id of the call that caused it", func(c call) any { return c.Parent }),
		column("taskparent", "text", "of a step of a workflow: id of the call whose result came in", func(c call) any { return c.Taskparent }),
		column("flowparent", "text", "id of the workflow that it is a step of", func(c call) any { return c.Flowparent }),
		column("plug", "text", "name of the plug that it came by", func(c call) any { return c.Plug }),
		column("routing_key", "text", "of the publish that it came of", func(c call) any { return c.RoutingKey }),
		column("tick", "time", "of the schedule that made it", func(c call) any { return moment(c.Tick) }),
		column("commit", "text", "code that its last attempt ran; the word is SQL's, write \"commit\"", func(c call) any { return c.Commit }),
		column("result", "json", "null: it has none, or one that is too large for a list", func(c call) any { return c.Result }),
		column("output", "json", "what the function put into its argument output", func(c call) any { return c.Output }),
	}
}

// openCalls reads calls in the order in which they were received.
func (r *reading) openCalls(ctx context.Context, q *Query) (Rows, error) {
	if q.Columns["socket_id"] || q.Columns["task_id"] {
		if _, err := r.kind(ctx, kindSocket); err != nil && !errors.Is(err, messages.Denied) {
			return nil, err
		}
	}
	if id, ok := q.text("id"); ok {
		return r.oneCall(ctx, id)
	}
	request, err := listOf(q)
	if err != nil || request == nil {
		return list([]call(nil)), err
	}
	counted, err := r.countable(ctx, q, request)
	if err != nil {
		return nil, err
	}
	if counted {
		return r.countCalls(ctx, q, request)
	}
	rows := r.listCalls(ctx, request, q.Most)
	if q.By == "state" {
		return byState(q, rows)
	}
	return rows, nil
}

// oneCall gives a call by its id, or none: whoever asks may not see it, or there is none.
func (r *reading) oneCall(ctx context.Context, id string) (Rows, error) {
	request := &messages.GetCallRequest{Id: id}
	err := r.Guard.Allow(ctx, messagesconnect.TasksGetCallProcedure, request)
	var found *connect.Response[messages.CallInfo]
	if err == nil {
		found, err = r.Calls.GetCall(ctx, connect.NewRequest(request))
	}
	switch {
	case errors.Is(err, messages.NotFound), errors.Is(err, messages.Denied), errors.Is(err, messages.Invalid):
		return list([]call(nil)), nil
	case err != nil:
		return nil, err
	}
	return list([]call{found.Msg}), r.count(1, "calls")
}

// listOf is the list that has all calls which a query chooses; nil: there are none.
func listOf(q *Query) (*messages.ListCallsRequest, error) {
	request := &messages.ListCallsRequest{Ascend: q.Order == Ascending && q.By == "received", Results: q.Columns["result"] || q.Columns["output"]}
	for _, c := range q.Conditions {
		text, _ := c.Value.(string)
		switch c.Column {
		case "socket", "name":
			request.Socket = text
		case "tracking":
			if _, err := messages.ParseCallID(text); err != nil {
				return nil, nil
			}
			request.Tracking = text
		case "state":
			if _, known := messages.CallState_value[strings.ToUpper(text)]; !known || text == "" {
				return nil, messages.Errorf(messages.Invalid, Op, Subject, "there is no state %q", text).
					WithHint("states are received, waiting, queued, running, finished, failed, cancelled and expired")
			}
			request.States = []string{text}
			if strings.ToUpper(text) == messages.CallState_RUNNING.String() { // a workflow runs while its record is queued
				request.States = append(request.States, "queued")
			}
		case "received":
			at, ok, err := since(c.Value)
			switch {
			case err != nil:
				return nil, err
			case ok && c.Is == AtLeast:
				request.Since = max(request.Since, at)
			case ok && (request.Until == 0 || at < request.Until):
				request.Until = at + 1
			}
		}
	}
	return request, nil
}

// pageOfCalls is how many calls are read at a time: few at first, in case these are enough.
const (
	firstCalls  = 100
	pageOfCalls = messages.MaxPageRows
	withResults = 100
)

// listCalls reads a list page by page.
func (r *reading) listCalls(ctx context.Context, request *messages.ListCallsRequest, most int64) Rows {
	var page []call
	until, first := request.Until, true
	request.Rows = firstCalls
	return func() (any, error) {
		for len(page) == 0 {
			if !first && request.PageToken == "" {
				return nil, nil
			}
			answer, err := r.Calls.ListCalls(ctx, connect.NewRequest(request))
			if errors.Is(err, messages.NotFound) && request.Socket != "" { // there is no socket of this name now, and may have been
				request.Socket = ""
				continue
			}
			if err != nil {
				return nil, err
			}
			if total := answer.Msg.Total; first && most == 0 && until == 0 && total > MostRead {
				return nil, messages.Errorf(messages.Exhausted, Op, Subject, "it would read %d calls, and a statement may read %d", total, MostRead).WithHint("%s", narrower)
			}
			if err := r.count(len(answer.Msg.Calls), "calls"); err != nil {
				return nil, err
			}
			page, first, request.PageToken = answer.Msg.Calls, false, answer.Msg.NextPageToken
			if request.Rows = pageOfCalls; request.Results {
				request.Rows = withResults
			}
		}
		next := page[0]
		if page = page[1:]; request.Ascend && until > 0 && next.Received >= until {
			page, request.PageToken = nil, ""
			return nil, nil
		}
		return next, nil
	}
}

// countable says that only the number of calls in each state is wanted, of all sockets or of one, and that
// the partitions' own figures have that.
func (r *reading) countable(ctx context.Context, q *Query, request *messages.ListCallsRequest) (bool, error) {
	for column := range q.Columns {
		if column != "state" && (column != "socket" || request.Socket == "") {
			return false, nil
		}
	}
	if q.Most > 0 {
		return false, nil
	}
	if sight, err := r.Guard.Sight(ctx); err != nil || sight != nil {
		return false, err // such totals are not exact
	}
	// While a workflow runs, its record and that of a call which has answered with it are queued.
	workflows, err := r.Calls.ListCalls(ctx, connect.NewRequest(&messages.ListCallsRequest{Workflows: true, Unfinished: true, Rows: 1}))
	return err == nil && workflows.Msg.Total == 0, err
}

// allStates are the states in the order in which calls go through them: one that goes on meanwhile is rather
// counted twice than not at all.
var allStates = []string{"received", "waiting", "queued", "running", "finished", "failed", "cancelled", "expired"}

// alike are calls that have all that is read of them in common.
type alike struct {
	call
	number int64
}

// countCalls gives as many rows as there are calls. Of those of a state, one is read, and stands for all.
func (r *reading) countCalls(ctx context.Context, q *Query, request *messages.ListCallsRequest) (Rows, error) {
	states := allStates
	if len(request.States) > 0 {
		states = request.States[:1]
	}
	var all []alike
	for _, state := range states {
		counted, err := r.Calls.ListCalls(ctx, connect.NewRequest(&messages.ListCallsRequest{Socket: request.Socket, States: []string{state}, Rows: 1}))
		if errors.Is(err, messages.NotFound) { // there may have been a socket of this name
			return byState(q, r.listCalls(ctx, request, 0))
		}
		if err != nil {
			return nil, err
		}
		if len(counted.Msg.Calls) > 0 {
			all = append(all, alike{counted.Msg.Calls[0], counted.Msg.Total})
		}
	}
	return inOrder(q, all), nil
}

// byState gives calls in the order of their states: no other column is read than that and the socket.
func byState(q *Query, calls Rows) (Rows, error) {
	var all []alike
	for {
		next, err := calls()
		if err != nil {
			return nil, err
		}
		if next == nil {
			return inOrder(q, all), nil
		}
		c := next.(call)
		at := slices.IndexFunc(all, func(a alike) bool { return a.State == c.State && a.Socket == c.Socket })
		if at < 0 {
			at, all = len(all), append(all, alike{c, 0})
		}
		all[at].number++
	}
}

// inOrder gives each call as often as there are.
func inOrder(q *Query, all []alike) Rows {
	slices.SortStableFunc(all, func(a, b alike) int {
		if q.Order == Descending {
			a, b = b, a
		}
		return strings.Compare(a.State, b.State)
	})
	return func() (any, error) {
		for len(all) > 0 && all[0].number == 0 {
			all = all[1:]
		}
		if len(all) == 0 {
			return nil, nil
		}
		all[0].number--
		return all[0].call, nil
	}
}
