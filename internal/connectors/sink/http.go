//go:build !wasip1

package sink

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/elasticcode/flow/internal/connectors/signature"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/sinkurl"
)

// maxDrained limits the bytes of a response that are read so that its connection can be reused.
const maxDrained = 64 << 10

// httpTarget posts each record to a URL.
type httpTarget struct {
	client *http.Client
	url    string
	secret *string // nil if requests are not signed
}

func openHTTP(_ context.Context, a sinkurl.Address, secret *string) (Target, error) {
	client := &http.Client{
		Transport:     &http.Transport{Proxy: http.ProxyFromEnvironment, IdleConnTimeout: time.Minute},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return &httpTarget{client: client, url: a.String(), secret: secret}, nil
}

func (t *httpTarget) Write(ctx context.Context, calls []*messages.Call) error {
	return writeEach(ctx, calls, t.post)
}

// post sends one record. Its errors omit the response's body, because every user who can list sinks
// can read them.
func (t *httpTarget) post(ctx context.Context, c *messages.Call) (permanent bool, err error) {
	body := line(c)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, t.url, bytes.NewReader(body))
	if err != nil {
		return false, err
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", "elasticcode-flow/"+messages.Version)
	if err := signature.Sign(request.Header, messages.CallIDFrom(c.Id).String(), time.Now(), body, t.secret); err != nil {
		return false, err
	}
	response, err := t.client.Do(request)
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err // the wrapper only repeats the sink's address
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return false, fmt.Errorf("the server did not respond within %v", writeOneLimit)
	} else if err != nil {
		return false, err
	}
	defer func() { _ = response.Body.Close() }()
	_, _ = io.CopyN(io.Discard, response.Body, maxDrained) // only the status matters

	status := response.StatusCode
	if status/100 == 2 {
		return false, nil
	}
	err = fmt.Errorf("the server responded with status %d (%s)", status, http.StatusText(status))
	if status/100 == 3 {
		err = fmt.Errorf("%w; a sink does not follow redirects, so use the final URL", err)
	} else if status == http.StatusUnauthorized {
		err = fmt.Errorf("%w; a sink sends no bearer token, so to call a function of this cluster, use the address socket:NAME", err)
	}
	return status == http.StatusBadRequest || status == http.StatusRequestEntityTooLarge || status == http.StatusUnprocessableEntity, err
}

func (t *httpTarget) Close() error {
	t.client.CloseIdleConnections()
	return nil
}
