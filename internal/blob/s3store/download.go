package s3store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/elasticcode/flow/internal/conc/timeout"
)

const (
	// maxResumes limits the consecutive attempts to resume a download that receive no data.
	maxResumes = 8
	// resumeDelay precedes the second attempt, and then grows. All delays add up to about a minute.
	resumeDelay = 250 * time.Millisecond
)

// Read resumes a download that is cut off. Reading returns fs.ErrNotExist if the object was deleted or
// replaced in between.
func (b *bucket) Read(ctx context.Context, key string) (io.ReadCloser, error) {
	object, err := b.getFrom(ctx, key, 0)
	if err != nil {
		return nil, err
	}
	return &download{ctx: ctx, bucket: b, key: key, tag: aws.ToString(object.ETag), body: object.Body}, nil
}

// getFrom requests an object from an offset on. Reads of its body fail if the store is idle.
func (b *bucket) getFrom(ctx context.Context, key string, offset int64) (*s3.GetObjectOutput, error) {
	ctx, stop := context.WithCancelCause(ctx)
	cancel := func() { stop(nil) }
	idle := time.AfterFunc(idleTimeout, func() { stop(timeout.Exceeded(idleTimeout)) })
	defer idle.Stop()
	request := &s3.GetObjectInput{Bucket: &b.name, Key: b.key(key)}
	if offset > 0 {
		request.Range = aws.String(fmt.Sprintf("bytes=%d-", offset))
	}
	object, err := b.client.GetObject(ctx, request)
	if err != nil {
		defer cancel()
		return nil, timeout.Explain(ctx, describe(err))
	}
	object.Body = &body{object.Body, idle, cancel}
	if offset > 0 && object.ContentRange == nil {
		object.Body.Close()
		return nil, errNotS3
	}
	return object, nil
}

// download is the content of one version of an object.
type download struct {
	ctx      context.Context
	bucket   *bucket
	key, tag string

	body    io.ReadCloser
	offset  int64
	failure error // why body cannot be read any further
	resumes int   // since data last arrived
}

func (d *download) Read(p []byte) (int, error) {
	for {
		switch {
		case d.failure == nil:
			n, err := d.body.Read(p)
			if n > 0 {
				d.offset, d.resumes = d.offset+int64(n), 0
			}
			if err == nil || errors.Is(err, io.EOF) {
				return n, err
			}
			if d.failure = err; n > 0 {
				return n, nil
			}
		case errors.Is(d.failure, fs.ErrNotExist):
			return 0, d.failure
		case d.resumes == maxResumes || d.ctx.Err() != nil:
			// The cause is not wrapped, because a closed connection's io.EOF would look like the end.
			return 0, fmt.Errorf("the download stopped after %d bytes: %s", d.offset, d.failure.Error())
		default:
			d.failure = d.resume()
		}
	}
}

func (d *download) resume() error {
	select {
	case <-time.After(d.bucket.resumeDelay * (1<<d.resumes - 1)):
	case <-d.ctx.Done():
		return d.ctx.Err()
	}
	d.resumes++
	start := max(d.offset-1, 0) // a range cannot be empty
	object, err := d.bucket.getFrom(d.ctx, d.key, start)
	if err != nil {
		return err
	}
	d.body.Close()
	if d.body = object.Body; aws.ToString(object.ETag) != d.tag {
		return fs.ErrNotExist
	}
	_, err = io.CopyN(io.Discard, d.body, d.offset-start)
	return err
}

func (d *download) Close() error { return d.body.Close() }
