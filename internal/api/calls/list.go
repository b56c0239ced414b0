package calls

import (
	"context"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/messages"
)

// MaxResultRows bounds the rows of a page of calls with their results.
const MaxResultRows = 100

// callRows is how many calls a page has when the request names no number.
const callRows = 10

// ListCalls asks each partition for its calls and merges them by the time at
// which they were received. The page token holds the place that was reached in
// each partition, so calls that come meanwhile do not shift the pages.
func (s *Service) ListCalls(ctx context.Context, request *connect.Request[messages.ListCallsRequest]) (*connect.Response[messages.ListCallsResponse], error) {
	return s.list(ctx, request.Msg, false)
}

// ListLatest is ListCalls for a reader that acts on the list, or computes a result from it. It fails while a
// partition has no quorum, because the remaining replica can lack calls or show an earlier state.
func (s *Service) ListLatest(ctx context.Context, request *connect.Request[messages.ListCallsRequest]) (*connect.Response[messages.ListCallsResponse], error) {
	return s.list(ctx, request.Msg, true)
}

func (s *Service) list(ctx context.Context, m *messages.ListCallsRequest, needsQuorums bool) (*connect.Response[messages.ListCallsResponse], error) {
	const op, subject = "list", "calls"
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	rows, skip, err := pageOf(op, m)
	if err != nil {
		return nil, err
	}
	pages, err := s.startMerge(ctx, bounded, m, needsQuorums)
	if err != nil {
		return nil, err
	}
	if err := pages.skip(bounded, skip); err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	var calls []*messages.Call
	if m.NoSteps || m.Roots {
		calls, err = pages.takeSparse(bounded, rows, m.Results, time.Now().Add(searchPageTimeout))
	} else {
		calls, err = pages.take(bounded, rows, m.Results)
	}
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	response := &messages.ListCallsResponse{Total: pages.total(), AtGates: pages.atGates(), UnderWay: pages.underWay(), AsOf: pages.asOf()}
	for _, position := range response.AsOf {
		if group := messages.GroupID(position.Group); s.sockets.IsLost(group) || slices.Contains(pages.leaderless, group) { // the replica may lack some calls
			position.Index = 0
		}
	}
	for _, call := range calls {
		response.Calls = append(response.Calls, Info(call))
	}
	s.noteExpected(bounded, response.Calls...)
	if pages.more() {
		response.NextPageToken = FormatPageToken(pages.places())
	}
	return connect.NewResponse(response), nil
}

// startMerge returns the merge for a request, at its page token. bounded limits the time.
func (s *Service) startMerge(ctx, bounded context.Context, m *messages.ListCallsRequest, needsQuorums bool) (*merge, error) {
	const op, subject = "list", "calls"
	query, err := s.callQuery(bounded, op, m)
	if err != nil {
		return nil, err
	}
	groups, err := s.reads.Partitions(bounded)
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	begin, err := ParsePageToken(op, m.PageToken)
	if err != nil {
		return nil, err
	}
	for _, place := range m.After {
		if s.sockets.IsLost(messages.GroupID(place.GetGroup())) { // a replica must still have applied it
			continue
		}
		if _, err := s.reads.Index(bounded, messages.GroupID(place.GetGroup()), place); err != nil {
			return nil, rpc.Annotate(ctx, err, op, subject)
		}
	}
	var latest []*messages.Position
	if needsQuorums {
		if latest, err = s.latestPositions(bounded, groups); err != nil {
			return nil, rpc.Annotate(ctx, err, op, subject)
		}
	} else if m.PageToken == "" {
		latest = s.listPositions(bounded, groups)
	}
	pages := newMerge(s.cluster, query, groups, begin, append(latest, m.After...))
	pages.leaderless = withoutIndex(latest)
	return pages, nil
}

// InRun reports whether a run has calls that a sight shows. A nil sight shows all calls. Any replica can prove
// that a call exists, but InRun needs a quorum in each partition to report that there is none.
func (s *Service) InRun(ctx context.Context, run string, sight *messages.Sight) (bool, error) {
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	query := &messages.ListCallsRequest{Tracking: run, Sight: sight, NoTotal: true}
	for _, needsQuorums := range []bool{false, true} {
		pages, err := s.mergeAll(bounded, query, needsQuorums)
		if err != nil {
			return false, err
		}
		if found, err := pages.take(bounded, 1, false); err != nil || len(found) > 0 {
			return len(found) > 0, err
		}
	}
	return false, nil
}

// mergeAll returns the merge of all partitions for a query that needs no checks. With needsQuorums, it includes every
// acknowledged call, or fails. Otherwise it reads any replica.
func (s *Service) mergeAll(ctx context.Context, query *messages.ListCallsRequest, needsQuorums bool) (*merge, error) {
	groups, err := s.reads.Partitions(ctx)
	var latest []*messages.Position
	if err == nil && needsQuorums {
		latest, err = s.latestPositions(ctx, groups)
	}
	if err != nil {
		return nil, err
	}
	return newMerge(s.cluster, query, groups, nil, latest), nil
}

// pageOf reads how many rows are wanted, and how many to pass over before.
func pageOf(op string, m *messages.ListCallsRequest) (rows, skip int, err error) {
	most := int32(messages.MaxPageRows)
	if m.Results || m.Arguments {
		most = MaxResultRows
	}
	if rows, err = rpc.Rows(op, "calls", m.Rows, callRows, most); err != nil {
		return 0, 0, err
	}
	switch {
	case m.Page < 0:
		return 0, 0, messages.Errorf(messages.Invalid, op, "calls", "invalid page %d: page numbers start at 1", m.Page)
	case m.Page > 1 && m.PageToken != "":
		return 0, 0, messages.Errorf(messages.Invalid, op, "calls", "a page token and a page number cannot be used together")
	case m.Page > 1 && (m.NoSteps || m.Roots):
		return 0, 0, messages.Errorf(messages.Invalid, op, "calls", "a page number cannot be used with the filters \"noSteps\" and \"roots\"").
			WithHint("use the page token from the previous page")
	case m.Page > 1:
		skip = int(m.Page-1) * rows
	}
	return rows, skip, nil
}

// callQuery is the request as a partition gets it: the socket by its id, the
// rest checked.
func (s *Service) callQuery(ctx context.Context, op string, m *messages.ListCallsRequest) (*messages.ListCallsRequest, error) {
	query := &messages.ListCallsRequest{States: m.States, Unfinished: m.Unfinished, Ascend: m.Ascend, Tracking: m.Tracking, Since: m.Since, Until: m.Until, NoTotal: m.NoTotal, Name: m.Name,
		NoSteps: m.NoSteps, Roots: m.Roots, Inputs: m.Inputs, Arguments: m.Arguments, SkipProtected: m.SkipProtected, DurableSteps: m.DurableSteps}
	for _, word := range m.States {
		if _, ok := stateOf(word); !ok {
			return nil, messages.Errorf(messages.Invalid, op, "calls", "unknown state %q", word).
				WithHint("valid states are received, waiting, queued, running, finished, failed, cancelled and expired")
		}
	}
	if _, err := rpc.Tracking(op, m.Tracking); err != nil {
		return nil, err
	}
	var err error
	if len(m.Tags) > 0 {
		if query.Tags, err = target.Tags(op, "calls", m.Tags); err != nil {
			return nil, err
		}
	}
	if query.Sight, err = s.guard.Sight(ctx); err != nil {
		return nil, err
	}
	query.Durable, query.Stalled, query.Approvals = m.Durable, m.Stalled, m.Approvals
	if (m.Durable || m.Stalled) && m.Workflows {
		return nil, messages.Errorf(messages.Invalid, op, "calls", "the filters \"durable\" and \"stalled\" cannot be combined with the filter \"workflows\"")
	}
	if m.DurableSteps != nil && (m.Durable || m.Stalled || m.Awaiting || m.Workflows) {
		return nil, messages.Errorf(messages.Invalid, op, "calls", "the filter \"durableSteps\" cannot be combined with \"durable\", \"stalled\", \"awaiting\" or \"workflows\"")
	}
	if query.Awaiting = m.Awaiting; m.Workflows || m.Awaiting && !m.Durable && !m.Stalled {
		query.Socket = messages.WorkflowSocket
	} else if m.Name == "" && m.Socket != "" { // partitions look up a name themselves
		to, err := s.sockets.FindForReading(ctx, op, m.Socket)
		if err != nil {
			return nil, err
		}
		query.Socket = to.ID
	}
	return query, nil
}
