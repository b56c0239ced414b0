package builtin

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"mime"
	"net/http"
	"path"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/elasticcode/flow/internal/blob/s3store"
	"github.com/elasticcode/flow/internal/connectors/broker/awsaccount"
)

// bucket is a store in S3, or in a compatible service.
type bucket struct {
	client *s3.Client
	name   string
	prefix string // empty, or ends with a slash
}

func openS3(s settings) (map[string]function, error) {
	if err := s.require("BUCKET"); err != nil {
		return nil, err
	}
	account, err := awsaccount.Load(context.Background(), s.connection())
	if err != nil {
		return nil, err
	}
	v := s.Variables
	if endpoint := v["ENDPOINT"]; endpoint != "" {
		if _, _, err := parseBase(endpoint); err != nil {
			return nil, errors.New("the variable ENDPOINT must be an http or https address")
		}
	}
	// The client does not retry a request, because the call is retried.
	client := s3store.NewClient(aws.Config{Region: account.Region, Credentials: account.Credentials}, v["ENDPOINT"], s.transport(), aws.NopRetryer{})
	b := &bucket{client: client, name: v["BUCKET"]}
	if prefix := strings.Trim(v["PREFIX"], "/"); prefix != "" {
		b.prefix = prefix + "/"
	}
	return storageFunctions(s, b), nil
}

func (b *bucket) probe(ctx context.Context) (string, error) {
	_, err := b.client.ListObjectsV2(ctx, &s3.ListObjectsV2Input{Bucket: &b.name, Prefix: &b.prefix, MaxKeys: aws.Int32(1)})
	return "listed the bucket", s3Failure(".", err)
}

func (b *bucket) walk(ctx context.Context, folder string, deep bool, visit func(file) error) error {
	request := &s3.ListObjectsV2Input{Bucket: &b.name, Prefix: aws.String(b.prefix)}
	if folder != "." {
		request.Prefix = aws.String(b.prefix + folder + "/")
	}
	if !deep {
		request.Delimiter = aws.String("/")
	}
	for pages := s3.NewListObjectsV2Paginator(b.client, request); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return s3Failure(folder, err)
		}
		for _, object := range page.Contents {
			name := strings.TrimPrefix(aws.ToString(object.Key), b.prefix)
			if name == "" || strings.HasSuffix(name, "/") { // the marker of a folder
				continue
			}
			if err := visit(file{name, aws.ToInt64(object.Size), aws.ToTime(object.LastModified)}); err != nil {
				return err
			}
		}
	}
	return nil
}

func (b *bucket) read(ctx context.Context, name string) ([]byte, error) {
	object, err := b.client.GetObject(ctx, &s3.GetObjectInput{Bucket: &b.name, Key: aws.String(b.prefix + name)})
	if err != nil {
		return nil, s3Failure(name, err)
	}
	defer func() { _ = object.Body.Close() }()
	return readContent(object.Body, "file")
}

func (b *bucket) write(ctx context.Context, name string, content []byte) error {
	request := &s3.PutObjectInput{Bucket: &b.name, Key: aws.String(b.prefix + name),
		ContentType: aws.String(cmp.Or(mime.TypeByExtension(path.Ext(name)), "application/octet-stream"))}
	return s3Failure(name, s3store.PutObject(ctx, b.client, request, bytes.NewReader(content), int64(len(content))))
}

// s3Failure classifies an error that the store responded with. It returns other errors unchanged.
func s3Failure(name string, err error) error {
	refused, ok := errors.AsType[smithy.APIError](err)
	if !ok {
		return err
	}
	if refused.ErrorCode() == "NoSuchKey" {
		return notFound(name)
	}
	f := &failure{kind: "S3Error", message: refused.ErrorCode() + ": " + refused.ErrorMessage()}
	if response, ok := errors.AsType[*smithyhttp.ResponseError](err); ok {
		f.retry = response.HTTPStatusCode() == http.StatusTooManyRequests || response.HTTPStatusCode() >= http.StatusInternalServerError
	}
	return f
}
