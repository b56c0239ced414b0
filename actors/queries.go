package actors

import (
	"context"
	"time"

	"github.com/elasticcode/flow/messages"
)

// queryTimeout is the timeout for a query to a node's agent.
const queryTimeout = 2 * time.Second

// Slots requests the current state of a node's slots. A positive grace also sets how long the
// node's calls may keep running once it is drained.
func (s *System) Slots(ctx context.Context, node messages.NodeID, grace time.Duration) (*messages.NodeSlots, error) {
	limit := queryTimeout
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(deadline))
	}
	answer, err := s.Ask(node, AgentName, &messages.SlotsQuery{Grace: grace.Milliseconds()}, limit)
	if err != nil {
		return nil, err
	}
	slots, ok := answer.(*messages.NodeSlots)
	if !ok {
		return nil, messages.Errorf(messages.Unavailable, "get slot states", string(node), "internal error: unexpected response of type %T", answer)
	}
	return slots, nil
}

// History requests a node's recent call rates.
func (s *System) History(ctx context.Context, node messages.NodeID, q *messages.HistoryQuery) (*messages.History, error) {
	limit := queryTimeout
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(deadline))
	}
	answer, err := s.Ask(node, AgentName, q, limit)
	if err != nil {
		return nil, err
	}
	told, ok := answer.(*messages.History)
	if !ok {
		return nil, messages.Errorf(messages.Unavailable, "get call history", string(node), "internal error: unexpected response of type %T", answer)
	}
	return told, nil
}
