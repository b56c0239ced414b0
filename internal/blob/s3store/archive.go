package s3store

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/internal/conc/timeout"
	"github.com/elasticcode/flow/messages/sinkurl"
)

// partsPerSize is how many parts of a stream have the same size. The size then doubles, so that
// maxParts is enough for any object.
const partsPerSize = 1000

// OpenArchive is like Open, but returns a blob.Archive.
func OpenArchive(ctx context.Context, address string, secret *string) (blob.Archive, error) {
	b, err := Open(ctx, address, secret)
	if err != nil {
		return nil, err
	}
	return b.(*bucket), nil
}

// OpenWithEnvironment opens an address that a user typed, with credentials from the AWS_* variables.
func OpenWithEnvironment(ctx context.Context, address string) (blob.Archive, error) {
	a, err := sinkurl.Parse(address)
	if err != nil {
		return nil, err
	}
	keys := aws.Credentials{AccessKeyID: cmp.Or(a.Bucket().AccessKey, os.Getenv("AWS_ACCESS_KEY_ID")),
		SecretAccessKey: os.Getenv("AWS_SECRET_ACCESS_KEY"), SessionToken: os.Getenv("AWS_SESSION_TOKEN")}
	if a.UsesNodeIdentity(false) || keys.SecretAccessKey == "" {
		return OpenArchive(ctx, a.String(), nil)
	}
	secret, err := json.Marshal(keys)
	if err != nil {
		return nil, err
	}
	return OpenArchive(ctx, a.String(), new(string(secret)))
}

// Create keeps one part in memory at a time.
func (b *bucket) Create(ctx context.Context, key string, data io.Reader) error {
	var first bytes.Buffer
	if _, err := io.CopyN(&first, data, b.putPart); err == nil {
		return b.createInParts(ctx, key, &first, data)
	} else if !errors.Is(err, io.EOF) {
		return err
	}
	all := bytes.NewReader(first.Bytes())
	ctx, cancel := withTimeFor(ctx, all.Size())
	defer cancel()
	return timeout.Explain(ctx, describe(PutObject(ctx, b.client, &s3.PutObjectInput{Bucket: &b.name, Key: b.key(key), IfNoneMatch: aws.String("*")}, all, all.Size())))
}

// createInParts uploads the part in buffer, and then the rest of the data.
func (b *bucket) createInParts(ctx context.Context, key string, buffer *bytes.Buffer, rest io.Reader) error {
	return b.upload(ctx, key, aws.String("*"), func(upload *string) (parts []types.CompletedPart, err error) {
		for buffer.Len() > 0 {
			p := part{upload: upload, number: int32(len(parts) + 1), size: int64(buffer.Len())}
			sending, cancel := withTimeFor(ctx, p.size)
			tag, err := b.sendPart(sending, key, p, bytes.NewReader(buffer.Bytes()))
			cancel()
			if err = cmp.Or(timeout.Explain(sending, describe(err)), requireETag(tag)); err != nil {
				return nil, err
			}
			parts = append(parts, types.CompletedPart{ETag: tag, PartNumber: &p.number})
			buffer.Reset()
			if _, err := io.CopyN(buffer, rest, b.putPart<<(len(parts)/partsPerSize)); err != nil && !errors.Is(err, io.EOF) {
				return nil, err
			}
		}
		return parts, nil
	})
}

func (b *bucket) Scan(ctx context.Context, prefix, after string, visit func(key string) bool) error {
	request := &s3.ListObjectsV2Input{Bucket: &b.name, Prefix: b.key(prefix)}
	if after != "" {
		request.StartAfter = b.key(after)
	}
	return b.eachPage(ctx, request, func(page *s3.ListObjectsV2Output) bool {
		for _, object := range page.Contents {
			if !visit(strings.TrimPrefix(aws.ToString(object.Key), b.prefix)) {
				return false
			}
		}
		return true
	})
}

func (b *bucket) Folders(ctx context.Context) (names []string, err error) {
	err = b.eachPage(ctx, &s3.ListObjectsV2Input{Bucket: &b.name, Prefix: b.key(""), Delimiter: aws.String("/")}, func(page *s3.ListObjectsV2Output) bool {
		for _, folder := range page.CommonPrefixes {
			names = append(names, strings.TrimSuffix(strings.TrimPrefix(aws.ToString(folder.Prefix), b.prefix), "/"))
		}
		return true
	})
	return names, err
}

func (b *bucket) Parent() (_ blob.Archive, name string) {
	parent := *b
	parent.prefix, name = path.Split(strings.TrimSuffix(b.prefix, "/"))
	return &parent, name
}
