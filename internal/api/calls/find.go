package calls

import (
	"context"
	"math"
	"strconv"
	"time"

	"connectrpc.com/connect"
	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/messages"
)

// searchPageTimeout limits the time for one page of a search, excluding the last scan that it starts. There is
// no text index, so the client needs regular progress reports.
const searchPageTimeout = time.Second

// statesWithErrors has all states but "finished", whose calls are the most and have no error.
var statesWithErrors = []string{"received", "waiting", "queued", "running", "failed", "cancelled", "expired"}

// FindCalls searches the call records of all partitions, newest first.
func (s *Service) FindCalls(ctx context.Context, request *connect.Request[messages.FindCallsRequest]) (*connect.Response[messages.FindCallsResponse], error) {
	const op, subject = "find", "calls"
	m := request.Msg
	rows, err := rpc.Rows(op, subject, m.Rows, callRows, MaxResultRows)
	if err != nil {
		return nil, err
	}
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	if m.Key != "" {
		owner, err := rpc.Owner("", request.Header())
		if err != nil {
			return nil, err
		}
		response, err := s.findByKey(bounded, m.Key, owner, m.Row)
		return rpc.Respond(response, rpc.Annotate(ctx, err, op, subject))
	}
	states := m.States
	if m.Type != "" && len(states) == 0 && !m.Unfinished {
		states = statesWithErrors
	}
	query, err := s.callQuery(bounded, op, &messages.ListCallsRequest{Socket: m.Socket, States: states, Unfinished: m.Unfinished, Tracking: m.Tracking, Since: m.Since,
		Tags: m.Tags, SkipProtected: m.SkipProtected, NoSteps: m.NoSteps, Inputs: m.Inputs, Arguments: m.Arguments})
	if err != nil {
		return nil, err
	}
	begin, err := ParsePageToken(op, m.PageToken)
	if err != nil {
		return nil, err
	}
	groups, err := s.reads.Partitions(bounded)
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	search := &search{service: s, query: &messages.FindQuery{List: query, Text: m.Text, Type: m.Type, Until: m.Until, MailboxKey: m.MailboxKey}, rows: rows}
	for _, group := range groups {
		search.parts = append(search.parts, &partitionScan{group: group, place: begin[group], reached: math.MaxInt64})
	}
	if m.PageToken == "" {
		for i, position := range s.listPositions(bounded, groups) {
			search.parts[i].after = position.Index
		}
	}
	response, err := search.page(bounded, time.Now().Add(searchPageTimeout))
	return rpc.Respond(response, rpc.Annotate(ctx, err, op, subject))
}

// search scans all partitions and merges the matches into one list.
type search struct {
	service *Service
	query   *messages.FindQuery
	rows    int
	parts   []*partitionScan
}

// partitionScan is the progress of a search in one partition.
type partitionScan struct {
	group   messages.GroupID
	after   uint64           // index that the replica must have applied
	place   string           // position after which the search resumes; empty for the newest call
	found   []*messages.Call // matches after that position, newest first
	behind  string           // position of the last call scanned; empty at the end of the partition
	read    bool             // found and behind are valid
	reached int64            // all calls received after this time have been scanned
	looked  int64
	total   int64
}

// done reports whether a partition has no more matches.
func (p *partitionScan) done() bool { return p.read && len(p.found) == 0 && p.behind == "" }

func (s *search) page(ctx context.Context, end time.Time) (*messages.FindCallsResponse, error) {
	response := &messages.FindCallsResponse{}
	for first := true; first || time.Now().Before(end); first = false {
		if err := s.look(ctx); err != nil {
			return nil, err
		}
		for len(response.Calls) < s.rows {
			next := s.next()
			if next == nil {
				break
			}
			response.Calls = append(response.Calls, Info(next.found[0]))
			next.place, next.found = placeOf(next.found[0]), next.found[1:]
		}
		if len(response.Calls) == s.rows || s.over() {
			break
		}
	}
	places := PageToken{}
	for _, p := range s.parts {
		response.Looked += p.looked
		response.Total += p.total
		if len(p.found) > 0 {
			p.reached = p.found[0].Received
		}
		if !p.done() {
			response.Reached = max(response.Reached, p.reached)
		}
		if len(p.found) == 0 && p.read {
			p.place = p.behind
			if p.behind == "" {
				p.place = "0" // no calls follow it
			}
		}
		if p.place == "" { // calls that arrive from now on are not part of this search
			p.place = strconv.FormatUint(p.found[0].Seq+1, 10)
		}
		places[p.group] = p.place
	}
	if !s.over() {
		response.NextPageToken = FormatPageToken(places)
	}
	return response, nil
}

// over reports whether the search is complete.
func (s *search) over() bool {
	for _, p := range s.parts {
		if !p.done() {
			return false
		}
	}
	return true
}

// look scans each unfinished partition that has no buffered matches.
func (s *search) look(ctx context.Context) error {
	var asking errgroup.Group
	for _, p := range s.parts {
		if len(p.found) > 0 || p.done() {
			continue
		}
		asking.Go(func() error {
			if p.read {
				p.place = p.behind
			}
			query := proto.CloneOf(s.query)
			query.List.Rows, query.List.PageToken = int32(s.rows), p.place
			answer, err := s.service.cluster.Query(ctx, &messages.QueryRequest{Group: uint32(p.group), Shards: shardquery.EveryPartition, Index: p.after, Query: &messages.QueryRequest_Find{Find: query}})
			if err != nil {
				return err
			}
			page := answer.GetPage()
			p.found, p.behind, p.read = page.GetCalls(), placeIn(page.GetNext()), true
			p.looked, p.total = p.looked+page.GetLooked(), page.GetTotal()
			if page.GetReached() > 0 {
				p.reached = page.GetReached()
			}
			return nil
		})
	}
	return asking.Wait()
}

// next returns the partition with the newest match, unless another partition could still have a newer
// one.
func (s *search) next() (latest *partitionScan) {
	for _, p := range s.parts {
		if len(p.found) > 0 && (latest == nil || p.found[0].Received > latest.found[0].Received) {
			latest = p
		}
	}
	for _, p := range s.parts {
		if latest != nil && len(p.found) == 0 && !p.done() && p.reached > latest.found[0].Received {
			return nil
		}
	}
	return latest
}
