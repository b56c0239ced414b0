// Package sqs receives and sends Amazon SQS messages.
package sqs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"
	"github.com/aws/smithy-go"

	"github.com/elasticcode/flow/internal/connectors/broker"
	"github.com/elasticcode/flow/internal/connectors/broker/awsaccount"
)

// defaultGroup is the group of a message without a key. A FIFO queue requires one.
const defaultGroup = "flow"

type client struct {
	api       *sqs.Client
	transport *http.Transport

	queue, url string // the queue that was used last
}

// Check validates the settings of a connection.
func Check(ctx context.Context, s broker.Settings) error {
	_, err := newClient(ctx, s)
	return err
}

// Ping looks up the queue in the variable TOPIC. Without that variable, it lists the queues.
func Ping(ctx context.Context, s broker.Settings) error {
	c, err := newClient(ctx, s)
	if err != nil {
		return err
	}
	defer c.Close()
	if queue := s.Variables["TOPIC"]; queue != "" {
		return c.find(ctx, queue)
	}
	if _, err := c.api.ListQueues(ctx, &sqs.ListQueuesInput{MaxResults: aws.Int32(1)}); err != nil {
		return fmt.Errorf("cannot list the queues (set TOPIC to look up one queue instead): %w", c.classify(err))
	}
	return nil
}

func newClient(ctx context.Context, s broker.Settings) (*client, error) {
	account, err := awsaccount.Load(ctx, s)
	if err != nil {
		return nil, err
	}
	transport := &http.Transport{DialContext: s.Dialer().DialContext, TLSHandshakeTimeout: broker.DialTimeout, IdleConnTimeout: time.Minute}
	options := sqs.Options{
		Region: account.Region, Credentials: account.Credentials,
		HTTPClient: &http.Client{Transport: transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }},
		Retryer:    aws.NopRetryer{}, // the caller retries
	}
	if endpoint := s.Variables["ENDPOINT"]; endpoint != "" {
		if u, err := url.Parse(endpoint); err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.User != nil {
			return nil, errors.New("the variable ENDPOINT must be an http or https address")
		}
		options.BaseEndpoint = &endpoint
	}
	return &client{api: sqs.New(options), transport: transport}, nil
}

// find looks up the URL of a queue.
func (c *client) find(ctx context.Context, queue string) error {
	if c.url != "" && c.queue == queue {
		return nil
	}
	c.queue, c.url = queue, ""
	a := parseAddress(queue)
	if region := c.api.Options().Region; a.region != "" && a.region != region {
		return broker.Errorf(broker.ErrNoTopic, "queue %s is in %s, but the connection's REGION is %s", a.name, a.region, region)
	}
	request := &sqs.GetQueueUrlInput{QueueName: &a.name}
	if a.account != "" {
		request.QueueOwnerAWSAccountId = &a.account
	}
	found, err := c.api.GetQueueUrl(ctx, request)
	if err == nil {
		c.url = aws.ToString(found.QueueUrl)
	}
	return c.classify(err)
}

// classify shortens an error of the service, and adds a kind to those that callers handle.
func (c *client) classify(err error) error {
	refused, ok := errors.AsType[smithy.APIError](err)
	switch {
	case !ok:
		return err
	case slices.Contains([]string{"QueueDoesNotExist", "AWS.SimpleQueueService.NonExistentQueue"}, refused.ErrorCode()):
		return broker.Errorf(broker.ErrNoTopic, "queue %s does not exist", c.queue)
	case slices.Contains([]string{"InvalidMessageContents", "InvalidParameterValue", "MissingParameter"}, refused.ErrorCode()):
		return broker.Errorf(broker.ErrRejected, "%s: %s", refused.ErrorCode(), refused.ErrorMessage())
	}
	return fmt.Errorf("%s: %s", refused.ErrorCode(), refused.ErrorMessage())
}

func (c *client) Close() { c.transport.CloseIdleConnections() }

// Connect opens a publisher.
func Connect(ctx context.Context, s broker.Settings) (broker.Publisher, error) {
	c, err := newClient(ctx, s)
	if err != nil {
		return nil, err
	}
	return c, nil
}

// Publish sends one message at a time, because a batch can fail in the middle and lose the order.
func (c *client) Publish(ctx context.Context, queue string, all []broker.Outgoing) (int, error) {
	if err := c.find(ctx, queue); err != nil {
		return 0, err
	}
	fifo := strings.HasSuffix(parseAddress(queue).name, ".fifo")
	for i, m := range all {
		if !utf8.Valid(m.Body) || fifo && !utf8.Valid(m.Key) { // the client would replace the invalid bytes
			return i, broker.Errorf(broker.ErrRejected, "SQS accepts only text as a body or a key; encode binary data, for example with base64")
		}
		request := &sqs.SendMessageInput{QueueUrl: &c.url, MessageBody: aws.String(string(m.Body)), MessageAttributes: map[string]types.MessageAttributeValue{}}
		for _, h := range m.Headers {
			value := types.MessageAttributeValue{DataType: aws.String("String"), StringValue: aws.String(string(h.Value))}
			if h.Binary {
				value = types.MessageAttributeValue{DataType: aws.String("Binary"), BinaryValue: h.Value}
			}
			request.MessageAttributes[h.Name] = value
		}
		if fifo {
			request.MessageGroupId, request.MessageDeduplicationId = aws.String(cmp.Or(string(m.Key), defaultGroup)), &m.ID
		}
		if err := c.send(ctx, request, m.ID); err != nil {
			return i, err
		}
	}
	return len(all), nil
}
