//go:build !wasip1

package sink

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"
	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/internal/blob/s3store"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/sinkurl"
)

const (
	concurrentPuts = 16
	maxPutAttempts = 5
)

// bucket stores each call as the object PREFIX/SOCKET/ID.json. A repeated call overwrites its
// object with the same content.
type bucket struct {
	sinkurl.Bucket
	client    *s3.Client
	transport *http.Transport
	secrets   []string // the credentials, which errors must not contain

	openBlobs func(context.Context) (blob.Bucket, error)
	blobs     blob.Bucket // nil until the first blob is written
}

func openS3(ctx context.Context, a sinkurl.Address, secret *string) (Target, error) {
	b := &bucket{Bucket: a.Bucket()}
	settings, err := s3store.Settings(ctx, a, secret)
	if err != nil {
		return nil, err
	}
	if settings.Credentials != nil {
		keys, err := settings.Credentials.Retrieve(ctx)
		if err != nil {
			return nil, fmt.Errorf("cannot get AWS credentials: %w", err)
		}
		b.secrets = []string{keys.SecretAccessKey, keys.SessionToken}
	}
	b.transport = s3store.NewTransport(settings, concurrentPuts)
	b.client = s3store.NewClient(settings, b.Endpoint, b.transport, putRetryer())
	b.openBlobs = func(ctx context.Context) (blob.Bucket, error) { return s3store.Open(ctx, a.String(), secret) }
	return b, nil
}

func putRetryer() aws.Retryer {
	return retry.NewStandard(func(o *retry.StandardOptions) {
		o.MaxAttempts = maxPutAttempts
		o.RateLimiter = ratelimit.None // The stream backs off when a write fails.
		o.Backoff = retry.BackoffDelayerFunc(func(attempt int, _ error) (time.Duration, error) {
			return rand.N(firstRetry / 2 << attempt), nil
		})
	})
}

func (b *bucket) Close() error { b.transport.CloseIdleConnections(); return nil }

// Write stores several objects concurrently and retries each one on its own. After a failure it
// starts no more objects but finishes those in flight, so that all calls before the failure count.
func (b *bucket) Write(ctx context.Context, calls []*messages.Call) error {
	errs := make([]error, len(calls))
	var failed atomic.Bool
	var puts errgroup.Group
	puts.SetLimit(concurrentPuts)
	for i := 0; i < len(calls) && !failed.Load(); i++ {
		puts.Go(func() error {
			if errs[i] = b.put(ctx, calls[i]); errs[i] != nil {
				failed.Store(true)
			}
			return errs[i]
		})
	}
	if puts.Wait() == nil {
		return nil
	}
	first := slices.IndexFunc(errs, func(err error) bool { return err != nil })
	reason, tooLarge := describePut(errs[first])
	err := redact(fmt.Errorf("cannot upload to bucket %s: %s", b.Name, reason), b.secrets...)
	if tooLarge {
		return &Refusal{first, err}
	}
	return &PartialWrite{first, err}
}

func (b *bucket) put(ctx context.Context, c *messages.Call) error {
	body := line(c)
	sum := md5.Sum(body) // Every store checks Content-MD5, and buckets with Object Lock require a checksum.
	_, err := b.client.PutObject(ctx, &s3.PutObjectInput{
		Bucket:      &b.Name,
		Key:         aws.String(path.Join(b.Prefix, folder(c), messages.CallIDFrom(c.Id).String()+".json")),
		Body:        bytes.NewReader(body),
		ContentType: aws.String("application/json"),
		ContentMD5:  aws.String(base64.StdEncoding.EncodeToString(sum[:])),
	})
	return err
}

// WriteBlob also works with credentials that can only write, but then uploads a repeated blob again.
func (b *bucket) WriteBlob(ctx context.Context, r messages.Reference, open func() (BlobFile, error)) (err error) {
	if b.blobs == nil {
		if b.blobs, err = b.openBlobs(ctx); err != nil {
			return err
		}
	}
	size := int64(r.Size)
	if stored, err := b.blobs.Get(ctx, blobName(r), size, size); err == nil {
		return stored.Close()
	}
	data, err := open()
	if err != nil {
		return err
	}
	defer data.Close()
	return redact(b.blobs.Put(ctx, blobName(r), data, size), b.secrets...)
}

// describePut returns the cause of a failed put, and reports whether the object is too large. The
// text omits request IDs, because each new text is written to the partition's log.
func describePut(err error) (reason string, tooLarge bool) {
	if sending, ok := errors.AsType[*url.Error](err); ok {
		return sending.Err.Error(), false
	}
	failed, ok := errors.AsType[*awshttp.ResponseError](err)
	if !ok || failed.HTTPStatusCode() == 0 {
		return err.Error(), false
	}
	status := failed.HTTPStatusCode()
	reason, tooLarge = fmt.Sprint(status, " ", http.StatusText(status)), status == http.StatusRequestEntityTooLarge
	if api, ok := errors.AsType[smithy.APIError](err); ok && api.ErrorMessage() != http.StatusText(status) {
		reason = strings.TrimSpace(reason + " " + api.ErrorCode() + " " + api.ErrorMessage())
		tooLarge = tooLarge || api.ErrorCode() == "EntityTooLarge"
	}
	if region := failed.Response.Header.Get("X-Amz-Bucket-Region"); region != "" && status == http.StatusMovedPermanently {
		reason += " (add region=" + region + " to the address)"
	}
	return reason, tooLarge
}
