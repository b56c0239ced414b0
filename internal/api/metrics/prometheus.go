package metrics

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/messages"
)

// otherSockets is the label of the sockets that have no label of their own.
const otherSockets = "(other)"

// The exported histograms have twelve bounds, at powers of four from 1.024 ms to 72 minutes. Each is
// also the bound of a stored bucket, so the counts are exact.
const (
	firstBound = 1024 // microseconds
	boundCount = 12
)

var (
	callsDesc = prometheus.NewDesc("flow_socket_calls_total",
		"Calls of a socket that completed while this node led the socket's partition, by final state.", []string{"socket", "state"}, nil)
	durationDesc = prometheus.NewDesc("flow_socket_duration_seconds",
		"Duration of the last attempt of a socket's calls. For workflows and durable calls, the total elapsed time.", []string{"socket"}, nil)
	queueDesc = prometheus.NewDesc("flow_socket_queue_seconds",
		"Time from when a socket's calls were due until their first attempt started. Observed when a call completes.", []string{"socket"}, nil)
)

// Exported is a Prometheus collector for a snapshot of totals, by the value of the socket label.
type Exported map[string]*metric.Row

// Export returns a collector for the totals that the caller may see. The totals are keyed by socket
// ID, and the empty ID stands for all other sockets.
func (s *Service) Export(ctx context.Context, totals map[string]*metric.Row) (Exported, error) {
	if len(totals) == 0 {
		return nil, nil
	}
	sight, err := s.guard.Sight(ctx)
	if err != nil {
		return nil, err
	}
	visible := map[string]bool{}
	for _, id := range sight.GetSockets() {
		visible[id] = true
	}
	exported := Exported{}
	return exported, s.reads.View(ctx, func(view kv.View, _ uint64) error {
		for id, row := range totals {
			if sight != nil && !visible[id] {
				continue
			}
			if id == "" {
				exported[otherSockets] = row
			} else if socket, ok := model.Get(view, messages.Kind_KIND_SOCKET, id); ok && socket.Name != otherSockets {
				exported[socket.Name] = row
			}
		}
		return nil
	})
}

// Describe implements prometheus.Collector.
func (Exported) Describe(to chan<- *prometheus.Desc) {
	to <- callsDesc
	to <- durationDesc
	to <- queueDesc
}

// Collect implements prometheus.Collector.
func (e Exported) Collect(to chan<- prometheus.Metric) {
	for socket, row := range e {
		for state, n := range map[string]uint64{"finished": row.Succeeded, "failed": row.Failed, "cancelled": row.Cancelled, "expired": row.Expired} {
			to <- prometheus.MustNewConstMetric(callsDesc, prometheus.CounterValue, float64(n), socket, state)
		}
		to <- histogramOf(durationDesc, &row.Duration, socket)
		to <- histogramOf(queueDesc, &row.QueueTime, socket)
	}
}

func histogramOf(desc *prometheus.Desc, h *metric.Histogram, socket string) prometheus.Metric {
	buckets := make(map[float64]uint64, boundCount)
	for i := range boundCount {
		bound, count := uint64(firstBound)<<(2*i), uint64(0)
		for upper, n := range h.Buckets() {
			if upper <= bound {
				count += n
			}
		}
		buckets[float64(bound)/1e6] = count
	}
	return prometheus.MustNewConstHistogram(desc, h.Count, float64(h.Sum)/1e6, buckets, socket)
}
