package api

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/elasticcode/flow/internal/api/admission"
	"github.com/elasticcode/flow/internal/api/metrics"
)

const (
	// maxScrapes bounds how many ask for metrics at the same time.
	maxScrapes = 4
	// scrapeLimit is how long one may wait: groups without a leader are asked, too.
	scrapeLimit = 10 * time.Second
)

// addMetrics adds the API's own metrics to a registry.
func addMetrics(registry *prometheus.Registry, running, waiting *admission.InFlight, memory *admission.Budget) {
	underWay := func(what string, n *atomic.Int64) {
		registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "flow_api_requests", ConstLabels: prometheus.Labels{"what": what},
			Help: "Requests in flight on this node: run counts requests that start calls, results counts requests that wait for results."},
			func() float64 { return float64(n.Load()) }))
	}
	refused := func(what string, n *atomic.Int64) {
		registry.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{Name: "flow_api_refused_total", ConstLabels: prometheus.Labels{"what": what},
			Help: "Requests rejected because of overload: run and results when too many were in flight, memory when they used too many bytes."},
			func() float64 { return float64(n.Load()) }))
	}
	underWay("run", &running.Count)
	underWay("results", &waiting.Count)
	refused("run", &running.Refused)
	refused("results", &waiting.Refused)
	refused("memory", &memory.Refused)
}

// serveMetrics serves the node's metrics, and the series of the sockets that the scraper may see.
func serveMetrics(config Config, stored *metrics.Service) http.HandlerFunc {
	scrapes := make(chan struct{}, maxScrapes)
	return http.TimeoutHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case scrapes <- struct{}{}:
			defer func() { <-scrapes }()
		default:
			http.Error(w, fmt.Sprintf("too many concurrent scrapes (limit %d); try again later", maxScrapes), http.StatusServiceUnavailable)
			return
		}
		sockets := prometheus.NewRegistry()
		if config.SocketTotals != nil {
			// A node without a model has no sockets, and still reports its other metrics.
			if exported, err := stored.Export(r.Context(), config.SocketTotals()); err == nil {
				sockets.MustRegister(exported)
			}
		}
		if config.SocketProblems != nil {
			if warnings, err := stored.ExportWarnings(r.Context(), config.SocketProblems()); err == nil {
				sockets.MustRegister(warnings)
			}
		}
		promhttp.HandlerFor(prometheus.Gatherers{config.Metrics, sockets}, promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError}).ServeHTTP(w, r)
	}), scrapeLimit, fmt.Sprintf("the scrape took longer than %v\n", scrapeLimit)).ServeHTTP
}
