// Package traces exports a span for each completed call to an OpenTelemetry collector, by OTLP over
// HTTP. Exporting never delays a call: spans that the collector does not accept in time are dropped
// and counted in the log.
package traces

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	resourcepb "go.opentelemetry.io/proto/otlp/resource/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"github.com/elasticcode/flow/messages"
)

const (
	flushTimeout = 5 * time.Second // for the remaining spans when the node stops
	warnEvery    = time.Minute
)

// uploader sends a batch, with retries. It returns how many of the spans were lost.
type uploader interface {
	upload(ctx context.Context, batch *tracepb.ResourceSpans) (lost int, err error)
	close()
}

// Exporter queues the spans of calls and sends them in batches.
type Exporter struct {
	config    *Config
	collector uploader
	resource  *resourcepb.Resource
	log       *slog.Logger
	spans     chan *tracepb.Span
	lost      atomic.Int64 // spans that the log does not mention yet
}

// New returns an exporter for the named node. Run sends its spans.
func New(config *Config, node string, log *slog.Logger) *Exporter {
	return &Exporter{config: config, collector: newCollector(config), resource: resourceOf(node), log: log, spans: make(chan *tracepb.Span, config.queueSize)}
}

// Span returns a call's position in its trace, with this node's sampling decision.
func (e *Exporter) Span(c *messages.Call) messages.Span { return e.config.sampler.span(c) }

// Ended queues the span of a completed call. It never blocks.
func (e *Exporter) Ended(c *messages.Call) {
	place := e.Span(c)
	if !place.Sampled {
		return
	}
	select {
	case e.spans <- spanOf(c, place):
	default:
		e.lost.Add(1)
	}
}

// Run sends spans until ctx is done, and then the remaining ones for up to flushTimeout.
func (e *Exporter) Run(ctx context.Context) {
	defer e.collector.close()
	sending, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(flushTimeout, cancel) })()
	var warned time.Time
	var cause error
	for {
		batch := e.gather(ctx)
		if len(batch) > 0 {
			lost, err := e.collector.upload(sending, requestOf(e.resource, batch))
			if e.lost.Add(int64(lost)); err != nil {
				cause = err
			}
		}
		done := len(batch) == 0
		if e.lost.Load() > 0 && (done || time.Since(warned) > warnEvery) {
			reason := "the queue is full"
			if cause != nil {
				reason = cause.Error()
			}
			e.log.Warn("calls are missing in traces", "collector", e.config.endpoint.Host, "missing", e.lost.Swap(0), "error", reason)
			warned, cause = time.Now(), nil
		}
		if done {
			return
		}
	}
}

// gather waits for a span and for those that follow soon. Once ctx is done it returns only queued
// spans, and so an empty batch in the end.
func (e *Exporter) gather(ctx context.Context) (batch []*tracepb.Span) {
	var due <-chan time.Time
	for len(batch) < e.config.batchSize {
		select {
		case span := <-e.spans:
			if batch = append(batch, span); due == nil {
				due = time.After(e.config.delay)
			}
		case <-due:
			return batch
		case <-ctx.Done():
			if len(e.spans) == 0 {
				return batch
			}
		}
	}
	return batch
}
