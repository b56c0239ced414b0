//go:build !wasip1

package sink

import (
	"bytes"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"

	"github.com/rhnvrm/simples3"
	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/sinkurl"
)

const (
	putsAtOnce  = 16
	putLifetime = 300     // seconds that the signature of a request is good for
	maxS3Answer = 4 << 10 // bytes of an error that are read
)

// bucket has an object for each call: PREFIX/SOCKET/ID.json. One that comes again is written over with the same.
type bucket struct {
	signer *simples3.S3
	http   *http.Client
	name   string
	prefix string
}

func openS3(_ context.Context, a sinkurl.Address, password string) (Target, error) {
	u := a.URL
	scheme := "https"
	if u.Query().Get("tls") == "false" {
		scheme = "http"
	}
	name, prefix, _ := strings.Cut(strings.Trim(u.Path, "/"), "/")
	signer := simples3.New(cmp.Or(u.Query().Get("region"), "us-east-1"), u.User.Username(), password)
	signer.SetEndpoint(scheme + "://" + u.Host)
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.MaxIdleConnsPerHost = putsAtOnce
	return &bucket{signer, &http.Client{Transport: transport}, name, prefix}, nil
}

func (b *bucket) Close() error { b.http.CloseIdleConnections(); return nil }

// Write writes several objects at a time: a bucket keeps no order.
func (b *bucket) Write(ctx context.Context, calls []*messages.Call) error {
	putting, ctx := errgroup.WithContext(ctx)
	putting.SetLimit(putsAtOnce)
	for _, c := range calls {
		putting.Go(func() error {
			return b.put(ctx, path.Join(b.prefix, folder(c), messages.CallIDFrom(c.Id).String()+".json"), line(c))
		})
	}
	return putting.Wait()
}

func (b *bucket) put(ctx context.Context, key string, text []byte) error {
	signed := b.signer.GeneratePresignedURL(simples3.PresignedInput{Bucket: b.name, ObjectKey: key, Method: http.MethodPut, Timestamp: time.Now(), ExpirySeconds: putLifetime})
	request, err := http.NewRequestWithContext(ctx, http.MethodPut, signed, bytes.NewReader(text))
	if err != nil {
		return errors.New("the address of an object is not understood") // the error has the signature
	}
	response, err := b.http.Do(request)
	if wrapped := (*url.Error)(nil); errors.As(err, &wrapped) {
		return wrapped.Err // likewise
	} else if err != nil {
		return err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(response.Body, maxS3Answer))
	if err != nil || response.StatusCode/100 == 2 {
		return err
	}
	var told struct{ Code, Message string }
	_ = xml.Unmarshal(answer, &told) // a proxy may say something else: the status is enough then
	return fmt.Errorf("put an object into bucket %s: %s", b.name, strings.Join(strings.Fields(response.Status+" "+told.Code+" "+told.Message), " "))
}
