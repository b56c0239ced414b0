//go:build !wasip1

package traces

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"go.opentelemetry.io/otel/exporters/otlp/otlptrace"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	collectorpb "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"
)

const (
	retryFor     = time.Minute // for one batch
	maxRedirects = 10
	maxResponse  = 64 << 10 // bytes of a response that are read
)

// collector uploads batches with OpenTelemetry's client, which retries as OTLP specifies. It is also
// that client's transport, to detect the failures that the client misses. One goroutine uses it.
type collector struct {
	client    otlptrace.Client
	endpoint  *url.URL
	transport http.RoundTripper

	status   string // of the last response, or empty if the last request got none
	rejected int    // spans that the last response rejected, or -1 if it accepted no batch
}

func newCollector(config *Config) uploader {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = config.tls
	c := &collector{endpoint: config.endpoint, transport: transport}
	c.client = otlptracehttp.NewClient(
		otlptracehttp.WithEndpointURL(config.endpoint.String()),
		otlptracehttp.WithHTTPClient(&http.Client{Transport: c, Timeout: config.timeout, CheckRedirect: checkRedirect}),
		otlptracehttp.WithRetry(otlptracehttp.RetryConfig{Enabled: true, InitialInterval: time.Second, MaxInterval: 10 * time.Second, MaxElapsedTime: retryFor}),
	)
	return c
}

// checkRedirect follows only redirects that repeat the POST. The others drop the spans and would
// count the page that they lead to as a success.
func checkRedirect(next *http.Request, via []*http.Request) error {
	if next.Method != http.MethodPost || len(via) >= maxRedirects {
		return http.ErrUseLastResponse
	}
	return nil
}

func (c *collector) upload(ctx context.Context, batch *tracepb.ResourceSpans) (lost int, err error) {
	c.status, c.rejected = "", -1
	err = c.client.UploadTraces(ctx, []*tracepb.ResourceSpans{batch})
	if err != nil && c.status != "" {
		err = fmt.Errorf("%s: %.300w", c.status, err)
	}
	if c.rejected < 0 {
		return len(batch.ScopeSpans[0].Spans), err
	}
	return c.rejected, err
}

func (c *collector) close() {
	(&http.Client{Transport: c.transport}).CloseIdleConnections()
}

func (c *collector) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.Response == nil { // This is not a redirect. The client drops the URL's user and query.
		request = request.Clone(request.Context())
		request.URL.RawQuery = c.endpoint.RawQuery
		if user := c.endpoint.User; user != nil && request.Header.Get("Authorization") == "" {
			password, _ := user.Password()
			request.SetBasicAuth(user.Username(), password)
		}
	}
	c.status = ""
	response, err := c.transport.RoundTrip(request)
	if err != nil {
		return nil, connectionError{err}
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxResponse))
	if err != nil {
		return nil, connectionError{err}
	}
	c.status = response.Status
	if response.StatusCode/100 == 2 {
		if strings.HasPrefix(response.Header.Get("Content-Type"), "text/html") && len(body) > 0 {
			return nil, errors.New("the trace export URL returned a web page; check that the URL points to an OpenTelemetry collector")
		}
		var result collectorpb.ExportTraceServiceResponse
		_ = proto.Unmarshal(body, &result) // A response in another format rejects nothing.
		c.rejected = max(0, int(result.GetPartialSuccess().GetRejectedSpans()))
	}
	read := *response
	read.Body = io.NopCloser(bytes.NewReader(body))
	return &read, nil
}

// connectionError is a request that got no response. OTLP requires a retry, but the client retries
// only errors that are temporary.
type connectionError struct{ error }

func (connectionError) Temporary() bool { return true }
