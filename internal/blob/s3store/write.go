package s3store

import (
	"cmp"
	"context"
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"io"
	"net/url"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/internal/conc/timeout"
)

const (
	maxParts        = 10_000 // S3's limit
	concurrentParts = 4
	slowestRate     = 64 << 10 // bytes per second, for one request
	completeTimeout = 15 * time.Minute
	abortTimeout    = 5 * time.Second
)

// withTimeFor limits a request that writes the given number of bytes.
func withTimeFor(ctx context.Context, size int64) (context.Context, context.CancelFunc) {
	return timeout.After(ctx, idleTimeout+time.Duration(size/slowestRate)*time.Second)
}

func requireETag(tag *string) error {
	if tag == nil {
		return errNotS3
	}
	return nil
}

// Put streams each part from data, so its memory does not depend on the size.
func (b *bucket) Put(ctx context.Context, key string, data io.ReaderAt, size int64) error {
	if size > b.putPart {
		return b.multipart(ctx, key, size, b.putPart, func(ctx context.Context, p part) (*string, error) {
			return b.sendPart(ctx, key, p, data)
		})
	}
	ctx, cancel := withTimeFor(ctx, size)
	defer cancel()
	return timeout.Explain(ctx, describe(PutObject(ctx, b.client, &s3.PutObjectInput{Bucket: &b.name, Key: b.key(key)}, data, size)))
}

// digest returns the Content-MD5 of a range, with which the store rejects a body that was damaged in
// transit. Over HTTPS, the request's signature does not cover the body.
func digest(data io.ReaderAt, offset, size int64) *string {
	sum := md5.New()
	_, _ = io.Copy(sum, io.NewSectionReader(data, offset, size)) // after a read error, the store rejects the digest
	return aws.String(base64.StdEncoding.EncodeToString(sum.Sum(nil)))
}

func (b *bucket) Copy(ctx context.Context, from, to string, size int64) error {
	source := strings.NewReplacer("+", "%20", "%2F", "/").Replace(url.QueryEscape(b.name + "/" + b.prefix + from))
	if size > b.copyPart {
		return b.multipart(ctx, to, size, b.copyPart, func(ctx context.Context, p part) (*string, error) {
			out, err := b.client.UploadPartCopy(ctx, &s3.UploadPartCopyInput{Bucket: &b.name, Key: b.key(to), UploadId: p.upload, PartNumber: &p.number,
				CopySource: &source, CopySourceRange: aws.String(fmt.Sprintf("bytes=%d-%d", p.offset, p.offset+p.size-1))})
			if err != nil || out.CopyPartResult == nil {
				return nil, err
			}
			return out.CopyPartResult.ETag, nil
		})
	}
	ctx, cancel := withTimeFor(ctx, size)
	defer cancel()
	out, err := b.client.CopyObject(ctx, &s3.CopyObjectInput{Bucket: &b.name, Key: b.key(to), CopySource: &source})
	if err != nil || out.CopyObjectResult == nil {
		return cmp.Or(timeout.Explain(ctx, describe(err)), errNotS3)
	}
	return requireETag(out.CopyObjectResult.ETag)
}

// part is one range of a multipart upload.
type part struct {
	upload       *string
	number       int32
	offset, size int64
}

func partSize(size, minimum int64) int64 { return max(minimum, (size+maxParts-1)/maxParts) }

// multipart creates an object from parts. The function send writes one part, and returns its ETag.
func (b *bucket) multipart(ctx context.Context, key string, size, minPart int64, send func(context.Context, part) (*string, error)) error {
	return b.upload(ctx, key, nil, func(upload *string) ([]types.CompletedPart, error) {
		each := partSize(size, minPart)
		parts := make([]types.CompletedPart, (size+each-1)/each)
		senders, sending := errgroup.WithContext(ctx)
		senders.SetLimit(concurrentParts)
		for i := int64(0); i < int64(len(parts)) && sending.Err() == nil; i++ {
			senders.Go(func() error {
				ctx, cancel := withTimeFor(sending, each)
				defer cancel()
				p := part{upload, int32(i + 1), i * each, min(each, size-i*each)}
				tag, err := send(ctx, p)
				parts[i] = types.CompletedPart{ETag: tag, PartNumber: &p.number}
				return cmp.Or(timeout.Explain(ctx, describe(err)), requireETag(tag))
			})
		}
		return parts, cmp.Or(senders.Wait(), ctx.Err())
	})
}

// sendPart uploads a range of data, and returns its ETag.
func (b *bucket) sendPart(ctx context.Context, key string, p part, data io.ReaderAt) (*string, error) {
	out, err := b.client.UploadPart(ctx, &s3.UploadPartInput{Bucket: &b.name, Key: b.key(key), UploadId: p.upload, PartNumber: &p.number, Body: io.NewSectionReader(data, p.offset, p.size),
		ContentMD5: digest(data, p.offset, p.size)})
	if err != nil {
		return nil, err
	}
	return out.ETag, nil
}

// upload starts a multipart upload, and completes it with the parts that send writes.
func (b *bucket) upload(ctx context.Context, key string, ifNoneMatch *string, send func(upload *string) ([]types.CompletedPart, error)) (err error) {
	creating, cancel := timeout.After(ctx, idleTimeout)
	defer cancel()
	upload, err := b.client.CreateMultipartUpload(creating, &s3.CreateMultipartUploadInput{Bucket: &b.name, Key: b.key(key)})
	if err != nil {
		return timeout.Explain(creating, describe(err))
	}
	defer func() {
		if err != nil {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
			defer cancel()
			// If this fails, the parts are left to the bucket's lifecycle rules.
			_, _ = b.client.AbortMultipartUpload(ctx, &s3.AbortMultipartUploadInput{Bucket: &b.name, Key: b.key(key), UploadId: upload.UploadId})
		}
	}()
	parts, err := send(upload.UploadId)
	if err != nil {
		return err
	}
	completing, stop := timeout.After(ctx, completeTimeout)
	defer stop()
	out, err := b.client.CompleteMultipartUpload(completing, &s3.CompleteMultipartUploadInput{Bucket: &b.name, Key: b.key(key), UploadId: upload.UploadId,
		MultipartUpload: &types.CompletedMultipartUpload{Parts: parts}, IfNoneMatch: ifNoneMatch})
	if err != nil {
		return timeout.Explain(completing, describe(err))
	}
	return requireETag(out.ETag)
}
