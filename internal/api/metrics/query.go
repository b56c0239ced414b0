package metrics

import (
	"cmp"
	"context"
	"slices"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/messages"
)

const (
	maxBusiest = 100
	// minCandidates is the minimum number of sockets whose rows are read to find the busiest ones.
	minCandidates = 20
	// maxRowsPerQuery keeps a partition's response below the size limit for messages between nodes.
	maxRowsPerQuery = 4000
)

// series is the data of one socket, or of the total.
type series struct {
	name            string
	rows            metric.Intervals
	queued, running int64
	steps, children stepRows
}

func (s *series) summary() *metric.Row {
	sum := new(metric.Row)
	for _, row := range s.rows {
		sum.Add(row)
	}
	return sum
}

// result is the data of a scope in a window.
type result struct {
	scope         *scope
	total         bool // the only series is the sum over the scope
	window        window
	series        []*series
	resolution    int64 // the length of the longest stored row that was read
	recordedSince int64
}

// Query returns metrics over a time range.
func (s *Service) Query(ctx context.Context, request *connect.Request[messages.QueryMetricsRequest]) (*connect.Response[messages.MetricsReport], error) {
	found, err := s.query(ctx, "query metrics", request.Msg)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(found.report(nil)), nil
}

func (s *Service) query(ctx context.Context, op string, m *messages.QueryMetricsRequest) (found *result, err error) {
	switch {
	case m.Busiest < 0 || m.Busiest > maxBusiest:
		return nil, messages.Errorf(messages.Invalid, op, "", "the field \"busiest\" must be between 0 and %d, got %d", maxBusiest, m.Busiest)
	case m.Busiest > 0 && len(m.Sockets) > 0:
		return nil, messages.Errorf(messages.Invalid, op, "", "the fields \"busiest\" and \"sockets\" cannot be used together")
	case m.Steps && len(m.Sockets) == 0:
		return nil, messages.Errorf(messages.Invalid, op, "", "the field \"steps\" needs the field \"sockets\"")
	}
	w, err := windowOf(op, m, now())
	if err != nil {
		return nil, err
	}
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	r := s.newReader()
	sc, err := s.scopeOf(bounded, op, m.Sockets)
	switch {
	case err != nil:
	case m.Busiest > 0:
		found, err = r.busiest(bounded, sc, w, int(m.Busiest))
	default:
		sc.steps = m.Steps
		found, err = r.readAligned(bounded, sc, len(m.Sockets) == 0, w)
	}
	return found, rpc.Annotate(ctx, err, op, "")
}

// readAligned reads with the shortest step that both the window and the stored rows allow.
func (r *reader) readAligned(ctx context.Context, sc *scope, total bool, w window) (*result, error) {
	for resolution := metric.Minute; ; {
		found, err := r.read(ctx, sc, total, w.aligned(resolution))
		if err != nil || found.window.step%found.resolution == 0 {
			return found, err
		}
		resolution = found.resolution
	}
}

// read reads a window whose range consists of whole steps.
func (r *reader) read(ctx context.Context, sc *scope, total bool, w window) (*result, error) {
	found := &result{scope: sc, total: total, window: w, resolution: metric.Minute}
	byID := map[string]*series{}
	rows := int((w.until - w.since) / w.step)
	if sc.steps {
		rows += messages.MaxMeasuredSteps + 1
	}
	batch := max(1, maxRowsPerQuery/rows)
	if total {
		found.series, batch = []*series{{rows: metric.Intervals{}}}, messages.MaxMetricSockets
	} else {
		for _, socket := range sc.sockets {
			byID[socket.Id] = cmp.Or(byID[socket.Id], &series{name: socket.Name, rows: metric.Intervals{}})
			found.series = append(found.series, byID[socket.Id])
		}
	}
	stamp := sc.stamp()
	err := sc.eachPartition(func(group messages.GroupID, ids []string) error {
		batches := slices.Collect(slices.Chunk(ids, batch))
		if sc.all {
			batches = [][]string{nil}
		}
		for _, some := range batches {
			q := w.query(some, total && !sc.all)
			q.Steps = sc.steps
			stored, err := r.stored(ctx, group, stamp, q)
			if err != nil {
				return err
			}
			found.resolution, found.recordedSince = max(found.resolution, stored.Resolution), max(found.recordedSince, stored.RecordedSince)
			for i, one := range stored.Series {
				into := found.series[0]
				if !total {
					into = byID[some[i]]
				}
				if err := into.add(one, w); err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err == nil && !sc.all && len(sc.sockets) == 0 { // no partition was queried
		var stored *messages.StoredMetrics
		stored, err = r.stored(ctx, sc.partitions[0], stamp, &messages.MetricsQuery{Since: lastTime})
		found.recordedSince = stored.GetRecordedSince()
	}
	return found, err
}

// add adds a partition's rows. Rows after the end of an open window count in its last interval.
func (s *series) add(stored *messages.StoredSeries, w window) error {
	rows, err := metric.DecodeRows(stored.Rows)
	for _, row := range rows {
		s.rows.Add(min(row.Start, w.until-w.step), max(row.Length, w.step), row)
	}
	s.queued += stored.Queued
	s.running += stored.Running
	if err == nil {
		err = s.steps.add(stored.Steps)
	}
	if err == nil {
		err = s.children.add(stored.Children)
	}
	return err
}

// stepRows has the sum of each of a function's steps, by name.
type stepRows map[string]*metric.Row

// add adds a partition's sums.
func (s *stepRows) add(stored []*messages.StoredStep) error {
	for _, step := range stored {
		rows, err := metric.DecodeRows(step.Row)
		if err != nil {
			return err
		}
		if *s == nil {
			*s = stepRows{}
		}
		for _, row := range rows {
			sum := cmp.Or((*s)[step.Name], new(metric.Row))
			sum.Add(row)
			(*s)[step.Name] = sum
		}
	}
	return nil
}

// report converts the sums, and sorts them by their total duration.
func (s *stepRows) report(since int64) (steps []*messages.StepMetrics) {
	sums := *s
	for name, row := range sums {
		steps = append(steps, &messages.StepMetrics{Name: name, Summary: pointOf(row)})
		steps[len(steps)-1].Summary.At = since
	}
	slices.SortFunc(steps, func(a, b *messages.StepMetrics) int {
		return cmp.Or(cmp.Compare(sums[b.Name].Duration.Sum, sums[a.Name].Duration.Sum), cmp.Compare(a.Name, b.Name))
	})
	return steps
}

// busiest reads the n sockets of a scope that have the most calls in a window. The partitions count
// the calls, so that only the rows of a few candidates are sent.
func (r *reader) busiest(ctx context.Context, sc *scope, w window, n int) (*result, error) {
	candidates, err := r.candidates(ctx, sc, w.aligned(metric.Minute), max(2*n, minCandidates))
	if err != nil {
		return nil, err
	}
	found, err := r.readAligned(ctx, candidates, false, w)
	if err != nil {
		return nil, err
	}
	calls, sockets := map[*series]uint64{}, map[*series]*messages.Object{}
	for i, s := range found.series {
		calls[s], sockets[s] = s.summary().Completed(), candidates.sockets[i]
	}
	found.series = slices.DeleteFunc(found.series, func(s *series) bool { return len(s.rows) == 0 })
	slices.SortFunc(found.series, func(a, b *series) int { return cmp.Or(cmp.Compare(calls[b], calls[a]), cmp.Compare(a.name, b.name)) })
	found.series, candidates.sockets = found.series[:min(n, len(found.series))], nil
	for _, s := range found.series {
		candidates.sockets = append(candidates.sockets, sockets[s])
	}
	return found, nil
}

// candidates narrows a scope to the n sockets with the most calls in a window.
func (r *reader) candidates(ctx context.Context, sc *scope, w window, n int) (*scope, error) {
	response, err := r.gather(ctx, sc, func(ids []string) *messages.QueryRequest {
		return &messages.QueryRequest{Query: &messages.QueryRequest_Busiest{Busiest: &messages.BusiestQuery{Sockets: ids, Since: w.since, Until: w.query(nil, false).Until, Rows: int32(n)}}}
	})
	if err != nil {
		return nil, err
	}
	ranked := response.GetBusiest()
	narrowed := &scope{partitions: sc.partitions}
	return narrowed, r.reads.View(ctx, func(view kv.View, _ uint64) error {
		for _, candidate := range ranked[:min(n, len(ranked))] {
			if socket, ok := model.Get(view, messages.Kind_KIND_SOCKET, candidate.Socket); ok {
				narrowed.sockets = append(narrowed.sockets, socket)
			}
		}
		return nil
	})
}

// report converts the result to a response. It omits the points that are the same in previous,
// which may be nil.
func (r *result) report(previous *result) *messages.MetricsReport {
	w := r.window
	report := &messages.MetricsReport{Since: w.since, Until: w.until, Step: int32(w.step / metric.Second)}
	if r.recordedSince != 0 {
		report.RecordedSince = max(r.recordedSince, metric.Floor(now()-metric.Retention, metric.Hour))
	}
	sent := map[string]metric.Intervals{}
	if previous != nil && previous.window.step == w.step {
		for _, s := range previous.series {
			sent[s.name] = s.rows
		}
	}
	for _, s := range r.series {
		one := &messages.MetricSeries{Socket: s.name, Summary: pointOf(s.summary()), Queued: s.queued, Running: s.running, Steps: s.steps.report(w.since), Children: s.children.report(w.since)}
		one.Summary.At = w.since
		for _, row := range s.rows.Sorted() {
			if old := sent[s.name][row.Start]; old == nil || old.Events() != row.Events() {
				one.Points = append(one.Points, pointOf(row))
			}
		}
		report.Series = append(report.Series, one)
	}
	return report
}

func pointOf(row *metric.Row) *messages.MetricPoint {
	return &messages.MetricPoint{
		At: row.Start, Succeeded: int64(row.Succeeded), Failed: int64(row.Failed), Cancelled: int64(row.Cancelled), Expired: int64(row.Expired),
		Retried: int64(row.Retried), Duration: latencyOf(&row.Duration), QueueTime: latencyOf(&row.QueueTime),
	}
}

func latencyOf(h *metric.Histogram) *messages.Latency {
	if h.Count == 0 {
		return nil
	}
	return &messages.Latency{
		Count: int64(h.Count), Mean: int64(h.Sum / h.Count), Max: int64(h.Max),
		P50: int64(h.Quantile(0.5)), P95: int64(h.Quantile(0.95)), P99: int64(h.Quantile(0.99)),
	}
}
