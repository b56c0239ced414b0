package tables

import (
	"context"
	"slices"
	"sync"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/node/query/callinfo"
	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/messages"
)

// The API methods that tables read from.
type (
	Calls interface {
		ListLatest(context.Context, *connect.Request[messages.ListCallsRequest]) (*connect.Response[messages.ListCallsResponse], error)
		Scan(m *messages.ListCallsRequest, withEvents bool) func(ctx context.Context, used []*messages.Call) (page []*messages.Call, more bool, err error)
		Listed(context.Context, *messages.Call, *callinfo.Buffer) *messages.CallInfo
		GetCall(context.Context, *connect.Request[messages.GetCallRequest]) (*connect.Response[messages.CallInfo], error)
		Whole(ctx context.Context, query *messages.CallQuery, after *messages.Position) (*messages.Call, *messages.Position, error)
	}
	Letters interface {
		ListDead(context.Context, *connect.Request[messages.ListDeadRequest]) (*connect.Response[messages.ListDeadResponse], error)
	}
	Objects interface {
		List(context.Context, *connect.Request[messages.ListRequest]) (*connect.Response[messages.ListResponse], error)
	}
	Actors interface {
		List(context.Context, *connect.Request[messages.ListActorsRequest]) (*connect.Response[messages.ListActorsResponse], error)
		Find(context.Context, *connect.Request[messages.FindActorsRequest]) (*connect.Response[messages.ListActorsResponse], error)
		Get(context.Context, *connect.Request[messages.GetActorRequest]) (*connect.Response[messages.ActorInfo], error)
	}
	Metrics interface {
		StoredRows(since, until int64) func(context.Context, *messages.Object) ([]*metric.Row, error)
	}
	Guard interface {
		// Permits reports whether the caller may use a method. A denial is not logged.
		Permits(ctx context.Context, procedure string, m proto.Message) (bool, error)
		// Allow returns an error if the caller may not use a method.
		Allow(ctx context.Context, procedure string, m proto.Message) error
		// Sight returns a filter for the calls that the caller may see, or nil for all.
		Sight(ctx context.Context) (*messages.Sight, error)
	}
)

// reading tracks the reads of one statement.
type reading struct {
	Sources
	read    int // rows that were read
	objects map[messages.Kind]*objects
	hint    string // how to narrow the scan that was opened last
	fetched call   // the last call whose large values were read

	prefetching sync.WaitGroup
}

func newReading(sources Sources) *reading {
	return &reading{Sources: sources, objects: map[messages.Kind]*objects{}, hint: simplerHint}
}

func (r *reading) tables() []*Table {
	large := []*Table{r.call(), r.step(), r.event(), r.dead(), r.actor(), r.actorIndex(), r.metric()}
	for _, t := range large {
		open := t.open
		t.open = func(ctx context.Context, q *Query) (Rows, error) {
			r.hint = narrowHint(t, q)
			return open(ctx, q)
		}
	}
	return slices.Concat(large, r.model())
}

func (r *reading) callPage(ctx context.Context, m *messages.ListCallsRequest) (*connect.Response[messages.ListCallsResponse], error) {
	return r.Calls.ListLatest(ctx, connect.NewRequest(m))
}

// scanCalls reads a list without a total. It reads the next page while the engine processes one. Each row is
// valid until the next is read.
func (r *reading) scanCalls(ctx context.Context, m *messages.ListCallsRequest, withEvents bool) Rows {
	type page struct {
		calls []*messages.Call
		more  bool
		err   error
	}
	scan, pages := r.Calls.Scan(m, withEvents), make(chan page, 1)
	read := func(used []*messages.Call) {
		next := page{err: r.checkQuorums(ctx)}
		if next.err == nil {
			next.calls, next.more, next.err = scan(ctx, used)
		}
		pages <- next
	}
	r.prefetching.Go(func() { read(nil) })
	current, taken, buffer := page{more: true}, 0, new(callinfo.Buffer)
	return func() (any, error) {
		for taken == len(current.calls) && current.more && current.err == nil {
			used := current.calls
			if current, taken = <-pages, 0; current.err == nil {
				current.err = r.count(len(current.calls), "calls")
			}
			if current.more && current.err == nil {
				r.prefetching.Go(func() { read(used) })
			}
		}
		if taken == len(current.calls) || current.err != nil {
			return nil, current.err
		}
		taken++
		return r.Calls.Listed(ctx, current.calls[taken-1], buffer), nil
	}
}

func (r *reading) letterPage(ctx context.Context, m *messages.ListDeadRequest) (*connect.Response[messages.ListDeadResponse], error) {
	if err := r.checkQuorums(ctx); err != nil {
		return nil, err
	}
	return r.Letters.ListDead(ctx, connect.NewRequest(m))
}

// checkQuorums returns an error while a partition is lost. A list of dead letters, or a scan that has started, would
// read its remaining replica. That may lack rows, and a total would not show that.
func (r *reading) checkQuorums(ctx context.Context) error {
	partitions, err := r.Partitions(ctx)
	if i := slices.IndexFunc(partitions, r.IsLost); i >= 0 {
		return messages.Errorf(messages.Unavailable, Op, Subject, "%s has no quorum, so rows could be missing", partitions[i].Name()).
			WithHint("`flowcli network` shows which servers to start")
	}
	return err
}

// count adds to the rows read, and returns an error past the limit.
func (r *reading) count(rows int, what string) error {
	if r.read += rows; r.read <= MostRead {
		return nil
	}
	return messages.Errorf(messages.Exhausted, Op, Subject, "the statement exceeds the read limit of %d %s", MostRead, what).WithHint("%s", r.hint)
}
