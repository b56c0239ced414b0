package sqs

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/elasticcode/flow/internal/connectors/broker"
)

const (
	maxMessages = 10 // of one request
	pollSeconds = 5
	// hideSeconds is the visibility timeout. It covers only the time to store a call, so the queue's own
	// timeout would delay a failover for no reason.
	hideSeconds = 30
)

type reader struct{ *client }

// Subscribe opens a reader.
func Subscribe(ctx context.Context, s broker.Settings, to broker.Subscription) (broker.Reader, error) {
	c, err := newClient(ctx, s)
	if err != nil {
		return nil, err
	}
	if err := c.find(ctx, to.Topic); err != nil {
		c.Close()
		return nil, err
	}
	return reader{c}, nil
}

func (r reader) Fetch(ctx context.Context, request broker.Request) (batch broker.Batch, err error) {
	if request.Limit == 0 {
		return batch, nil
	}
	received, err := r.api.ReceiveMessage(ctx, &sqs.ReceiveMessageInput{
		QueueUrl: &r.url, MaxNumberOfMessages: int32(min(request.Limit, maxMessages)), WaitTimeSeconds: pollSeconds, VisibilityTimeout: hideSeconds,
		MessageAttributeNames: []string{"All"}, MessageSystemAttributeNames: []types.MessageSystemAttributeName{types.MessageSystemAttributeNameAll},
	})
	if err != nil {
		return batch, r.classify(err)
	}
	for _, m := range received.Messages {
		batch.Messages = append(batch.Messages, message(m))
	}
	return batch, nil
}

func message(from types.Message) broker.Message {
	id := aws.ToString(from.MessageId)
	m := broker.Message{ID: id, Identity: id, Body: []byte(aws.ToString(from.Body)), Receipt: aws.ToString(from.ReceiptHandle)}
	if group := from.Attributes[string(types.MessageSystemAttributeNameMessageGroupId)]; group != "" {
		m.Key = []byte(group)
	}
	if sent, err := strconv.ParseInt(from.Attributes[string(types.MessageSystemAttributeNameSentTimestamp)], 10, 64); err == nil {
		m.Time = time.UnixMilli(sent)
	}
	for name, value := range from.MessageAttributes {
		h := broker.Header{Name: name, Value: value.BinaryValue, Binary: value.StringValue == nil}
		if !h.Binary {
			h.Value = []byte(*value.StringValue)
		}
		m.Headers = append(m.Headers, h)
	}
	broker.SortHeaders(m.Headers)
	return m
}

func (r reader) Ack(ctx context.Context, stored []broker.Message) error {
	request := &sqs.DeleteMessageBatchInput{QueueUrl: &r.url}
	for i, m := range stored {
		request.Entries = append(request.Entries, types.DeleteMessageBatchRequestEntry{Id: aws.String(strconv.Itoa(i)), ReceiptHandle: &m.Receipt})
	}
	deleted, err := r.api.DeleteMessageBatch(ctx, request)
	if err == nil && len(deleted.Failed) > 0 {
		err = fmt.Errorf("cannot delete a message: %s: %s", aws.ToString(deleted.Failed[0].Code), aws.ToString(deleted.Failed[0].Message))
	}
	return r.classify(err)
}

func (r reader) Lag(ctx context.Context) (broker.Lag, error) {
	names := []types.QueueAttributeName{types.QueueAttributeNameApproximateNumberOfMessages, types.QueueAttributeNameApproximateNumberOfMessagesNotVisible}
	found, err := r.api.GetQueueAttributes(ctx, &sqs.GetQueueAttributesInput{QueueUrl: &r.url, AttributeNames: names})
	if err != nil {
		return broker.Lag{}, r.classify(err)
	}
	var lag broker.Lag
	for _, name := range names {
		n, _ := strconv.ParseInt(found.Attributes[string(name)], 10, 64) // a missing count is 0
		lag.Total += n
	}
	return lag, nil
}
