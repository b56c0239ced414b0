// Package traces tells an OpenTelemetry collector of calls that have ended, by OTLP over HTTP. It never holds a call
// up: what the collector does not take in time is left out.
package traces

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

const (
	held      = 8192 // spans that wait for the collector
	atOnce    = 512  // spans of a request
	gatherFor = time.Second
	sendFor   = 10 * time.Second // one request
	tellEvery = time.Minute      // that spans were left out
	path      = "/v1/traces"
)

// Exporter sends the spans of calls.
type Exporter struct {
	url     string
	headers http.Header
	node    string
	log     *slog.Logger
	spans   chan *tracepb.Span
	lost    atomic.Int64
	client  http.Client
}

// Check says what is wrong with the URL of a collector, or its headers.
func Check(address, headers string) error {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return fmt.Errorf("--traces %s: want a URL like http://127.0.0.1:4318", address)
	}
	_, err = parseHeaders(headers)
	return err
}

// New makes an exporter to a collector. Run sends.
func New(address, headers, node string, log *slog.Logger) *Exporter {
	e := &Exporter{url: address, node: node, log: log, spans: make(chan *tracepb.Span, held), client: http.Client{Timeout: sendFor}}
	if u, err := url.Parse(address); err == nil && strings.Trim(u.Path, "/") == "" {
		e.url = strings.TrimSuffix(address, "/") + path
	}
	e.headers, _ = parseHeaders(headers) // Check has refused what is none
	return e
}

// parseHeaders reads NAME=VALUE,NAME=VALUE, as OTEL_EXPORTER_OTLP_HEADERS has it.
func parseHeaders(text string) (http.Header, error) {
	headers := http.Header{}
	for pair := range strings.SplitSeq(text, ",") {
		if strings.TrimSpace(pair) == "" {
			continue
		}
		name, value, ok := strings.Cut(pair, "=")
		plain, err := url.PathUnescape(strings.TrimSpace(value))
		if !ok || err != nil {
			return nil, fmt.Errorf("OTEL_EXPORTER_OTLP_HEADERS: want NAME=VALUE, parted by commas")
		}
		headers.Set(strings.TrimSpace(name), plain)
	}
	return headers, nil
}

// Ended takes a call that has ended.
func (e *Exporter) Ended(c *messages.Call) {
	place := messages.SpanOf(c)
	if !place.Sampled {
		return
	}
	select {
	case e.spans <- spanOf(c, place):
	default:
		e.lost.Add(1)
	}
}

// Run sends spans until the context ends, and then those that are left.
func (e *Exporter) Run(ctx context.Context) {
	told := time.Time{}
	for {
		batch, more := e.gather(ctx)
		if len(batch) > 0 {
			if err := e.send(batch); err != nil {
				e.lost.Add(int64(len(batch)))
				e.log.Debug("traces were not taken", "error", err)
			}
		}
		if n := e.lost.Load(); n > 0 && time.Since(told) > tellEvery {
			e.log.Warn("calls are missing in traces: the collector does not take them, or not fast enough", "collector", e.url, "missing", e.lost.Swap(0))
			told = time.Now()
		}
		if !more {
			return
		}
	}
}

// gather waits for a span, and for those that come soon after it.
func (e *Exporter) gather(ctx context.Context) (batch []*tracepb.Span, more bool) {
	select {
	case s := <-e.spans:
		batch = append(batch, s)
	case <-ctx.Done():
		return e.left(batch), false
	}
	soon := time.NewTimer(gatherFor)
	defer soon.Stop()
	for len(batch) < atOnce {
		select {
		case s := <-e.spans:
			batch = append(batch, s)
		case <-soon.C:
			return batch, true
		case <-ctx.Done():
			return e.left(batch), false
		}
	}
	return batch, true
}

// left adds what waits.
func (e *Exporter) left(batch []*tracepb.Span) []*tracepb.Span {
	for {
		select {
		case s := <-e.spans:
			batch = append(batch, s)
		default:
			return batch
		}
	}
}

func (e *Exporter) send(spans []*tracepb.Span) error {
	body, err := proto.Marshal(requestOf(e.node, spans))
	if err != nil {
		return err
	}
	request, err := http.NewRequest(http.MethodPost, e.url, bytes.NewReader(body)) // it has its own time limit, beyond the node's end
	if err != nil {
		return err
	}
	request.Header = e.headers.Clone()
	request.Header.Set("Content-Type", "application/x-protobuf")
	response, err := e.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	_, _ = io.Copy(io.Discard, io.LimitReader(response.Body, 1<<20)) // so that the connection is used again
	if response.StatusCode/100 != 2 {
		return fmt.Errorf("it answered %s", response.Status)
	}
	return nil
}
