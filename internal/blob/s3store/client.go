package s3store

import (
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/s3"
)

// maxDocument limits a response that is not an object. The largest is a page of 1,000 keys.
const maxDocument = 32 << 20

// These are the errors for a success that does not come from a store, such as a proxy's sign-in page.
var (
	errNotS3       = errors.New("the server did not respond like an S3 store; check the address and any proxy")
	errForeignBody = fmt.Errorf("got a response body of an unknown kind: %w", errNotS3)
)

// NewClient returns the S3 client that blobs, backups, sinks and connections use. It follows no
// redirect, and rejects a success that does not come from a store. The endpoint is empty for AWS.
func NewClient(settings aws.Config, endpoint string, transport http.RoundTripper, retryer aws.Retryer) *s3.Client {
	return s3.NewFromConfig(settings, func(o *s3.Options) {
		if endpoint != "" {
			o.BaseEndpoint = &endpoint
		}
		// Stores other than AWS often support neither bucket subdomains nor checksum trailers.
		o.UsePathStyle = o.BaseEndpoint != nil
		o.RequestChecksumCalculation, o.ResponseChecksumValidation = aws.RequestChecksumCalculationWhenRequired, aws.ResponseChecksumValidationWhenRequired
		o.HTTPClient, o.Retryer = checkingClient{transport}, retryer
	})
}

// NewTransport returns a transport that trusts the settings' AWS_CA_BUNDLE.
func NewTransport(settings aws.Config, idleConns int) *http.Transport {
	client, ok := settings.HTTPClient.(*awshttp.BuildableClient)
	if !ok {
		client = awshttp.NewBuildableClient()
	}
	transport := client.GetTransport()
	transport.MaxIdleConnsPerHost = idleConns
	return transport
}

// PutObject sends data with its checksum in one request, and requires the store's confirmation.
func PutObject(ctx context.Context, client *s3.Client, request *s3.PutObjectInput, data io.ReaderAt, size int64) error {
	request.Body, request.ContentMD5 = io.NewSectionReader(data, 0, size), digest(data, 0, size)
	out, err := client.PutObject(ctx, request)
	if err != nil {
		return err
	}
	return requireETag(out.ETag)
}

type checkingClient struct{ transport http.RoundTripper }

func (c checkingClient) Do(request *http.Request) (*http.Response, error) {
	response, err := c.transport.RoundTrip(request)
	if err == nil && response.StatusCode/100 == 2 {
		response, err = checkSuccess(request, response)
	}
	if err != nil {
		return nil, &url.Error{Op: request.Method, URL: request.URL.Host, Err: err}
	}
	return response, nil
}

// checkSuccess rejects a response that the SDK would mistake for an object, a completed write or an
// empty listing. It reads a document completely, so that the SDK retries one that is cut off.
func checkSuccess(request *http.Request, response *http.Response) (*http.Response, error) {
	if request.Method == http.MethodGet && !request.URL.Query().Has("list-type") {
		if response.Header.Get("ETag") == "" && response.Header.Get("X-Amz-Request-Id") == "" {
			response.Body.Close()
			return nil, errNotS3
		}
		return response, nil
	}
	defer response.Body.Close()
	document, err := io.ReadAll(io.LimitReader(response.Body, maxDocument+1))
	switch {
	case err != nil:
		return nil, err
	case len(document) > maxDocument || !isExpected(request, document):
		return nil, errForeignBody
	}
	buffered := *response
	buffered.Body = io.NopCloser(bytes.NewReader(document))
	return &buffered, nil
}

// isExpected reports whether a store can send a document with a successful status.
func isExpected(request *http.Request, document []byte) bool {
	if len(document) == 0 {
		return request.Method == http.MethodPut || request.Method == http.MethodDelete
	}
	root := rootElement(document)
	if root == "Error" { // Slow requests can fail after the status was sent. The SDK handles that.
		return request.Method == http.MethodPost || request.Header.Get("X-Amz-Copy-Source") != ""
	}
	// The SDK ignores the root's name, so compatible stores do not have to use the same one as AWS.
	return strings.HasSuffix(root, "Result") || strings.HasSuffix(root, "Response") || strings.HasSuffix(root, "Output")
}

func rootElement(document []byte) string {
	for decoder := xml.NewDecoder(bytes.NewReader(document)); ; {
		token, err := decoder.Token()
		if err != nil {
			return ""
		}
		if element, ok := token.(xml.StartElement); ok {
			return element.Name.Local
		}
	}
}
