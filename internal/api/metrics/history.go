package metrics

import (
	"context"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/messages"
)

// History serves Objects/GetHistory, which predates the Metrics service.
type History struct{ service *Service }

// History returns the handler of Objects/GetHistory.
func (s *Service) History() History { return History{s} }

// GetHistory returns the minutes of the last 24 hours in which calls completed.
func (h History) GetHistory(ctx context.Context, request *connect.Request[messages.GetHistoryRequest]) (*connect.Response[messages.History], error) {
	const op = "get history"
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	m, now := request.Msg, now()
	var names []string
	if m.Socket != "" {
		names = []string{m.Socket}
	}
	sc, err := h.service.scopeOf(bounded, op, names)
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, "")
	}
	w := window{since: min(max(m.Since, now-metric.Day), now), until: now + 1, step: metric.Minute, open: true}.widened()
	found, err := h.service.newReader().read(bounded, sc, m.Socket == "", w)
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, "")
	}
	history := &messages.History{Since: max(m.Since, found.recordedSince)}
	if found.recordedSince == 0 {
		history.Since = max(m.Since, now)
	}
	for _, row := range found.series[0].rows.Sorted() {
		if row.Length > metric.Minute { // the minutes were merged early to save space
			history.Since = max(history.Since, row.End())
		} else if row.Completed() > 0 && row.End() > max(m.Since, history.Since) {
			history.Minutes = append(history.Minutes, minuteOf(row))
		}
	}
	return connect.NewResponse(history), nil
}

func minuteOf(row *metric.Row) *messages.Minute {
	attempts := int64(row.Duration.Count)
	return &messages.Minute{
		At: row.Start, Finished: int64(row.Succeeded), Failed: int64(row.Failed + row.Expired), Cancelled: int64(row.Cancelled),
		Attempts: attempts, Ran: int64(row.Duration.Sum), Waited: latencyOf(&row.QueueTime).GetMean() * attempts,
	}
}
