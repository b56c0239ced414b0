package tasks

import (
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/elasticcode/flow/messages"
)

// readMetrics counts the reads that this node has received.
type readMetrics struct {
	ended, fallbacks *prometheus.CounterVec
	seconds          prometheus.Histogram
}

func newReadMetrics() readMetrics {
	m := readMetrics{
		ended: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "flow_reads_total",
			Help: "Reads of actors that this node has completed without the log."}, []string{"state"}),
		fallbacks: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "flow_read_fallbacks_total",
			Help: "Reads of actors that became ordinary calls."}, []string{"reason"}),
		seconds: prometheus.NewHistogram(prometheus.HistogramOpts{Name: "flow_read_seconds", Buckets: prometheus.ExponentialBuckets(0.00025, 4, 9),
			Help: "Time from the arrival of a read to its result."}),
	}
	m.ended.WithLabelValues("finished")
	m.ended.WithLabelValues("failed")
	for reason := range messages.ReadFallback_name {
		if reason != 0 {
			m.fallback(messages.ReadFallback(reason))
		}
	}
	return m
}

func (m readMetrics) fallback(reason messages.ReadFallback) prometheus.Counter {
	return m.fallbacks.WithLabelValues(strings.ToLower(strings.TrimPrefix(reason.String(), "FALLBACK_")))
}

func (m readMetrics) count(state string, took time.Duration) {
	m.ended.WithLabelValues(state).Inc()
	m.seconds.Observe(took.Seconds())
}

// ReadMetrics returns the metrics of reads.
func (t *Service) ReadMetrics() []prometheus.Collector {
	return []prometheus.Collector{t.readMetrics.ended, t.readMetrics.fallbacks, t.readMetrics.seconds}
}
