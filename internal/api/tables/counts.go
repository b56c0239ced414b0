package tables

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// countable says that only the number of calls in each state is wanted, of all sockets or of one, and that
// the partitions' own figures have that.
func (r *reading) countable(ctx context.Context, q *Query, request *messages.ListCallsRequest) (bool, error) {
	for column := range q.Columns {
		if column != "state" && (column != "socket" || request.Name == "") {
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
	workflows, err := r.callPage(ctx, &messages.ListCallsRequest{Workflows: true, Unfinished: true, Rows: 1})
	return err == nil && workflows.Msg.Total == 0, err
}

// allStates lists the states in the order that calls pass through them. A call that advances during
// the count is therefore counted twice instead of being missed.
var allStates = []string{"received", "waiting", "queued", "running", "finished", "failed", "cancelled", "expired"}

// group stands for calls that have the same value in every column that is read. It is returned as a
// row once for each of them.
type group struct {
	example call
	size    int64
	at      int64    // how often it was returned
	ids     []string // of the calls, as far as they were read
	unread  Rows     // the calls after those; nil if ids is complete
}

// rowID returns the row id of the call that the group stands for now. A group that was only counted
// reads its calls for that, since most statements never ask.
func (g *group) rowID() (int64, error) {
	for int64(len(g.ids)) < g.at {
		next, err := g.unread()
		if err != nil {
			return 0, err
		}
		if next == nil { // a call has changed its state since it was counted
			return hashID(g.example.Id + "/" + strconv.FormatInt(g.at, 10)), nil
		}
		g.ids = append(g.ids, next.(call).Id)
	}
	return hashID(g.ids[g.at-1]), nil
}

// countCalls returns a row for each call, but reads only one call of each state.
func (r *reading) countCalls(ctx context.Context, q *Query, request *messages.ListCallsRequest) (_ Rows, err error) {
	var groups []*group
	if request.Name != "" && !request.GetDurableSteps() { // workflows are not counted by name
		if groups, err = groupCalls(r.listCalls(ctx, workflowsOf(request), q)); err != nil {
			return nil, err
		}
	}
	states := allStates
	if len(request.States) > 0 {
		states = request.States[:1]
	}
	for _, state := range states {
		inState := &messages.ListCallsRequest{Name: request.Name, States: []string{state}, Rows: 1, DurableSteps: request.DurableSteps}
		counted, err := r.callPage(ctx, inState)
		if err != nil {
			return nil, err
		}
		if len(counted.Msg.Calls) > 0 {
			groups = append(groups, &group{example: counted.Msg.Calls[0], size: counted.Msg.Total, unread: r.listCalls(ctx, inState, q)})
		}
	}
	return byState(q.Order, groups), nil
}

// groupCalls reads calls into groups by state and socket.
func groupCalls(calls Rows) (groups []*group, err error) {
	known := map[[2]string]*group{}
	for {
		next, err := calls()
		if next == nil || err != nil {
			return groups, err
		}
		c := next.(call)
		g := known[[2]string{c.State, c.Socket}]
		if g == nil {
			g = &group{example: proto.CloneOf(c)}
			known[[2]string{c.State, c.Socket}], groups = g, append(groups, g)
		}
		g.size, g.ids = g.size+1, append(g.ids, c.Id)
	}
}

// byState returns each group once for each of its calls, ordered by state.
func byState(order Order, groups []*group) Rows {
	slices.SortStableFunc(groups, func(a, b *group) int {
		if order == Descending {
			a, b = b, a
		}
		return strings.Compare(a.example.State, b.example.State)
	})
	return func() (any, error) {
		for len(groups) > 0 && groups[0].at == groups[0].size {
			groups = groups[1:]
		}
		if len(groups) == 0 {
			return nil, nil
		}
		groups[0].at++
		return groups[0], nil
	}
}
