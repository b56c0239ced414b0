package metrics

import (
	"net/http"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/actors/agent"
	"github.com/elasticcode/flow/messages"
)

// WorkerParts are the parts of a worker node that its metrics read.
type WorkerParts struct {
	Ready   func() bool
	CPUs    int
	View    func() *messages.WorkerView
	Workers *atomic.Int64 // running processes
	System  *actors.System
	Agent   *agent.Agent
	Disk    func() (free, total uint64)
}

// WorkerHandler returns the handler for the node's metrics. They need no token, so they must not name
// any processor or user.
func WorkerHandler(w WorkerParts) http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(workerFigures{w, newNodeFigures(nil)}, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return promhttp.HandlerFor(registry, promhttp.HandlerOpts{MaxRequestsInFlight: 4})
}

// workerFigures collects those metrics of a server that apply to a worker node.
type workerFigures struct {
	node WorkerParts
	of   *nodeFigures
}

func (f workerFigures) Describe(to chan<- *prometheus.Desc) { f.of.Describe(to) }

func (f workerFigures) Collect(metrics chan<- prometheus.Metric) {
	to, w := scrape(metrics), f.node
	to.put(f.of.build, 1, messages.Version)
	to.flag(f.of.ready, w.Ready())
	to.put(f.of.slots, float64(w.CPUs))
	var assigned int32
	for _, a := range w.View().GetAssignments() {
		assigned += a.Deployment.GetDeployment().GetCpus()
	}
	to.put(f.of.assigned, float64(assigned))
	to.put(f.of.workers, float64(w.Workers.Load()+w.Agent.SharedProcesses()))
	to.put(f.of.crashes, float64(w.System.Crashes()))
	cpus := w.Agent.CPUs()
	to.put(f.of.busy, cpus.Busy)
	to.put(f.of.waiting, float64(cpus.Waiting))
	to.put(f.of.moves, float64(cpus.Moves))
	to.put(f.of.waited, cpus.Waited.Seconds())
	for i, state := range messages.WorkerStates {
		to.put(f.of.byState, float64(cpus.Workers[i]), state)
	}
	free, size := w.Disk()
	to.put(f.of.diskFree, float64(free))
	to.put(f.of.diskSize, float64(size))
}
