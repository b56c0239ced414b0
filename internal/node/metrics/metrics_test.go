package metrics

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/actors/agent"
	"github.com/elasticcode/flow/actors/leader"
	"github.com/elasticcode/flow/internal/node/host"
	"github.com/elasticcode/flow/internal/node/replica/replicatest"
	"github.com/elasticcode/flow/messages"
)

// scrapeOf returns the series of a handler whose names have a prefix, without that prefix.
func scrapeOf(handler http.Handler, prefix string) (series string) {
	response := httptest.NewRecorder()
	handler.ServeHTTP(response, httptest.NewRequest("GET", "/metrics", nil))
	for line := range strings.Lines(response.Body.String()) {
		if rest, ok := strings.CutPrefix(line, prefix); ok {
			series += rest
		}
	}
	return series
}

func wantSeries(t *testing.T, handler http.Handler, prefix string, want ...string) {
	t.Helper()
	if got := strings.TrimSpace(scrapeOf(handler, prefix)); got != strings.Join(want, "\n") {
		t.Errorf("%s: got\n%s\nwant %q", prefix, got, want)
	}
}

func handlerOf(c prometheus.Collector) http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(c)
	return promhttp.HandlerFor(registry, promhttp.HandlerOpts{})
}

func TestLeaderExportsSharedLimitsAndUnservedCalls(t *testing.T) {
	s := replicatest.Start(t)
	s.Do(1, &messages.ConfigureProcessor{Processor: "P", Name: "p", Commit: "c", Status: "running"})
	s.Do(1, &messages.ConfigureLimits{Processor: "P", Limits: []*messages.DeclaredLimit{{Name: "db", Concurrency: 1}}})
	s.Do(1, &messages.ConfigureSocket{Socket: "s", Name: "s", Processor: "P", Function: "f", SharedLimit: "db"})
	s.Do(1, &messages.EnqueueBatch{First: messages.NewCallID("batch", 1, 0).Bytes(), Socket: "s", Arguments: []*messages.Arguments{{}, {}, {}}})
	s.Do(1, &messages.Grant{Session: uuid.NewString() + "/1", Slot: "1", Processor: "P", Commit: "c", Window: 3})
	s.Do(1, &messages.OverrideLimit{Processor: "P", Name: "db", Paused: new(true)})
	handler, rep := handlerOf(newLimitFigures(&ServerParts{Replicas: s.Replicas, Model: s.Model})), s.Replicas.Get(1)
	wantSeries(t, handler, "flow_limit_")
	rep.Partition = new(leader.Partition)
	wantSeries(t, handler, "flow_limit_", `calls{limit="db",processor="p",state="running"} 1`, `calls{limit="db",processor="p",state="waiting"} 2`,
		`concurrency{limit="db",processor="p"} 1`, `paused{limit="db",processor="p"} 1`)

	// Calls are unserved only without a node.
	s.Do(messages.Meta, &messages.Create{Object: &messages.Object{Id: uuid.NewString(), Name: "vacant", Kind: messages.Kind_KIND_PROCESSOR,
		Spec: &messages.Object_Processor{Processor: &messages.Processor{External: true}}}})
	f := newDemandFigures(&ServerParts{Model: s.Model})
	wantSeries(t, handlerOf(prometheus.CollectorFunc(func(to chan<- prometheus.Metric) {
		f.ofUnserved(to, &messages.ProcessorDemand{Processor: "celery", Runnable: 5, Queues: []*messages.QueueDemand{{Queue: "a", Runnable: 2}, {Queue: "b", Runnable: 3, NoNode: true}}})
		f.ofUnserved(to, &messages.ProcessorDemand{Processor: "served", Runnable: 4})
		f.ofUnserved(to, &messages.ProcessorDemand{Processor: "vacant", Runnable: 6})
	})), "flow_unserved_calls", `{processor="celery",queue="a"} 0`, `{processor="celery",queue="b"} 3`, `{processor="served",queue=""} 0`, `{processor="vacant",queue=""} 6`)

	resume := make(chan struct{})
	defer close(resume)
	for rep.IsLeader() {
		rep.Suspend(resume)
		runtime.Gosched()
	}
	wantSeries(t, handler, "flow_limit_")
}

func TestWorkerNodeAndScrubExportTheirGauges(t *testing.T) {
	system := actors.NewSystem("w", nil, slog.New(slog.DiscardHandler))
	defer system.Stop()
	a, err := agent.NewAgent(system, agent.AgentConfig{CPUs: 4})
	if err != nil {
		t.Fatal(err)
	}
	defer a.Stop(t.Context())
	var workers atomic.Int64
	workers.Store(3)
	handler := WorkerHandler(WorkerParts{Ready: func() bool { return true }, CPUs: 4, View: func() *messages.WorkerView { return nil },
		Workers: &workers, System: system, Agent: a, Disk: func() (free, total uint64) { return 5, 6 }})
	for name, want := range map[string]string{"ready": "1", "slots": "4", "workers": "3", "disk_free_bytes": "5", "disk_size_bytes": "6"} {
		wantSeries(t, handler, "flow_"+name+" ", want)
	}

	for damaged, want := range map[bool]string{false: "0", true: "1"} {
		server := &Server{Registry: prometheus.NewRegistry()}
		server.ReportDamage(func() uint64 { return 0 }, func() bool { return damaged })
		wantSeries(t, promhttp.HandlerFor(server.Registry, promhttp.HandlerOpts{}), "flow_damaged ", want)
	}
}

// A repeated series would fail the whole scrape.
func TestALeaderOfSeveralShardsExportsEachSeriesOnce(t *testing.T) {
	s := replicatest.Start(t)
	s.AddPartition()
	id := uuid.NewString()
	s.Do(messages.Meta, &messages.Create{Object: &messages.Object{Id: id, Name: "p", Kind: messages.Kind_KIND_PROCESSOR,
		Spec: &messages.Object_Processor{Processor: &messages.Processor{BuiltinEcho: true, Shards: 2}}}})
	for group := messages.GroupID(1); group <= 2; group++ {
		s.Do(group, &messages.ConfigureProcessor{Processor: id, Name: "p", Commit: "c", Status: "running"})
		s.Do(group, &messages.ConfigureLimits{Processor: id, Limits: []*messages.DeclaredLimit{{Name: "db", Concurrency: 1}}})
		s.Do(group, &messages.ConfigureSocket{Socket: "s", Name: "s", Processor: id, Function: "f"})
		s.Do(group, &messages.EnqueueBatch{First: messages.NewCallID("batch", group, 0).Bytes(), Socket: "s", Arguments: []*messages.Arguments{{}, {}}})
		s.Replicas.Get(group).Partition = new(leader.Partition)
	}
	parts := &ServerParts{Replicas: s.Replicas, Model: s.Model, Boundary: host.Boundary{Now: time.Now}}
	wantSeries(t, handlerOf(newLimitFigures(parts)), "flow_limit_concurrency", `{limit="db",processor="p"} 1`)
	wantSeries(t, handlerOf(prometheus.CollectorFunc(func(to chan<- prometheus.Metric) { newDemandFigures(parts).ofPartitions(to) })),
		"flow_processor_calls", `{processor="p",state="runnable"} 4`, `{processor="p",state="running"} 0`)
}
