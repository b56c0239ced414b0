package sqs

import (
	"context"
	"errors"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/elasticcode/flow/internal/connectors/broker"
)

const (
	idAttribute   = "flow-id" // as in Kafka
	maxAttributes = 10        // that SQS allows in a message
)

// send sends a message. On a standard queue, it adds the call's ID if that fits and replaces nothing.
func (c *client) send(ctx context.Context, request *sqs.SendMessageInput, id string) error {
	attributes := request.MessageAttributes
	if _, taken := attributes[idAttribute]; !taken && len(attributes) < maxAttributes && request.MessageDeduplicationId == nil {
		attributes[idAttribute] = types.MessageAttributeValue{DataType: aws.String("String"), StringValue: &id}
		_, err := c.api.SendMessage(ctx, request)
		if err = c.classify(err); !errors.Is(err, broker.ErrRejected) {
			return err
		}
		// The attribute counts toward the queue's size limit, and reading that limit needs another permission.
		delete(attributes, idAttribute)
	}
	_, err := c.api.SendMessage(ctx, request)
	return c.classify(err)
}
