package actors

import (
	"context"
	"time"

	"github.com/elasticcode/flow/messages"
)

// printedLimit is how long a node may take to say what an attempt has printed.
const printedLimit = 2 * time.Second

// Printed asks a node what an attempt that runs there has printed. The question
// goes from its agent to the slot that has the attempt, to the owner of the
// slot's worker.
func (s *System) Printed(ctx context.Context, node messages.NodeID, q *messages.PrintedQuery) (*messages.PrintedAnswer, error) {
	limit := printedLimit
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(deadline))
	}
	answer, err := s.Ask(node, AgentName, q, limit)
	if err != nil {
		return nil, err
	}
	printed, ok := answer.(*messages.PrintedAnswer)
	if !ok {
		return nil, messages.Errorf(messages.Unavailable, "get call output", string(node), "internal error: unexpected response of type %T", answer)
	}
	return printed, nil
}
