// Package s3store implements blob.Bucket and blob.Archive with the AWS SDK.
package s3store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"

	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/internal/conc/timeout"
	"github.com/elasticcode/flow/messages/sinkurl"
)

const (
	// idleTimeout limits a request without data, and each read of a response.
	idleTimeout = 30 * time.Second
	maxBackoff  = time.Second
	idleConns   = 64
)

type bucket struct {
	client *s3.Client
	name   string
	prefix string // empty, or ends with a slash

	putPart, copyPart int64 // the minimum sizes of parts
	resumeDelay       time.Duration
}

// Open returns the bucket at a stored S3 address. The secret is nil if the address has none.
func Open(ctx context.Context, address string, secret *string) (blob.Bucket, error) {
	a, err := sinkurl.ParseStored(address)
	if err != nil {
		return nil, err
	}
	settings, err := Settings(ctx, a, secret)
	if err != nil {
		return nil, err
	}
	at := a.Bucket()
	b := &bucket{name: at.Name, prefix: strings.TrimPrefix(at.Prefix+"/", "/"), putPart: 8 << 20, copyPart: 256 << 20, resumeDelay: resumeDelay}
	retryer := retry.NewStandard(func(o *retry.StandardOptions) { o.RateLimiter, o.MaxBackoff = ratelimit.None, maxBackoff })
	b.client = NewClient(settings, at.Endpoint, NewTransport(settings, idleConns), retryer)
	return b, nil
}

func (b *bucket) key(key string) *string { return aws.String(b.prefix + key) }

func (b *bucket) Get(ctx context.Context, key string, offset, size int64) (io.ReadCloser, error) {
	start := min(offset, max(size-1, 0)) // a range cannot be empty
	object, err := b.getFrom(ctx, key, start)
	if err != nil {
		return nil, err
	}
	if object.ContentLength != nil && *object.ContentLength != size-start {
		err = fs.ErrNotExist
	} else {
		_, err = io.CopyN(io.Discard, object.Body, offset-start)
	}
	if err != nil {
		object.Body.Close()
		return nil, err
	}
	return object.Body, nil
}

// body is a response whose reads fail if the store is idle.
type body struct {
	from   io.ReadCloser
	idle   *time.Timer
	cancel func()
}

func (b *body) Read(p []byte) (int, error) {
	b.idle.Reset(idleTimeout)
	defer b.idle.Stop()
	return b.from.Read(p)
}

func (b *body) Close() error {
	defer b.cancel()
	return b.from.Close()
}

func (b *bucket) Delete(ctx context.Context, key string) error {
	ctx, cancel := timeout.After(ctx, idleTimeout)
	defer cancel()
	_, err := b.client.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &b.name, Key: b.key(key)})
	return timeout.Explain(ctx, describe(err))
}

func (b *bucket) List(ctx context.Context, prefix string, visit func(key string)) error {
	return b.Scan(ctx, prefix, "", func(key string) bool { visit(key); return true })
}

// eachPage calls visit for each page of a listing, until it returns false.
func (b *bucket) eachPage(ctx context.Context, request *s3.ListObjectsV2Input, visit func(*s3.ListObjectsV2Output) bool) error {
	for pages := s3.NewListObjectsV2Paginator(b.client, request); pages.HasMorePages(); {
		ctx, cancel := timeout.After(ctx, idleTimeout)
		page, err := pages.NextPage(ctx)
		cancel()
		if err != nil || !visit(page) {
			return timeout.Explain(ctx, describe(err))
		}
	}
	return nil
}

// describe returns the cause of an SDK error, without request IDs.
func describe(err error) error {
	if sending, ok := errors.AsType[*url.Error](err); ok {
		return sending.Err
	}
	refused, ok := errors.AsType[smithy.APIError](err)
	switch {
	case !ok:
		return err
	case refused.ErrorCode() == "NoSuchKey" || refused.ErrorCode() == "InvalidRange":
		return fs.ErrNotExist
	case refused.ErrorCode() == "NoSuchBucket":
		return fmt.Errorf("%w: %s", blob.ErrNoBucket, refused.ErrorMessage())
	case refused.ErrorCode() == "PreconditionFailed":
		return fs.ErrExist
	case refused.ErrorCode() == "PermanentRedirect":
		return errors.New("the bucket is in another region; add region=REGION to the address")
	}
	return fmt.Errorf("%s: %s", refused.ErrorCode(), refused.ErrorMessage())
}
