package client

import (
	"context"

	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// AskEvent answers an event of a durable call, and returns the ID of an ask. Pass that ID to Result to
// wait for the function's reply. Asks with the same AnswerId count once, and the client generates one
// if it is empty.
// Errors: NotFound, Conflict (the call has ended), Invalid (the call is not durable), Exhausted (the
// call has too many unread answers), Unavailable.
func (c *Client) AskEvent(ctx context.Context, m *messages.AnswerRequest) (*messages.SubmitResponse, error) {
	if m.AnswerId == "" {
		m = proto.CloneOf(m)
		m.AnswerId = uuid.NewString()
	}
	response, err := Ask(ctx, c, messagesconnect.WorkflowsClient.Ask, m)
	c.wrote(response.GetPosition())
	return response, err
}

// AnswerSocket answers an event of a durable function's unfinished calls that have all the given tags.
// A call counts answers with the same AnswerId once, and the client generates one if it is empty.
// Errors: NotFound, Invalid, Exhausted (earlier answers are still being delivered), Unavailable.
func (c *Client) AnswerSocket(ctx context.Context, m *messages.AnswerSocketRequest) error {
	if m.AnswerId == "" {
		m = proto.CloneOf(m)
		m.AnswerId = uuid.NewString()
	}
	response, err := Ask(ctx, c, messagesconnect.WorkflowsClient.AnswerSocket, m)
	c.wrote(response.GetPosition())
	return err
}
