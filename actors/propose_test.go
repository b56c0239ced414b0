package actors_test

import (
	"context"
	"testing"
	"testing/synctest"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/messages"
)

// failsOnce is a proposer that accepts every proposal except the first.
type failsOnce struct {
	refusal, err error
	proposals    int
}

func (p *failsOnce) Propose(context.Context, messages.GroupID, proto.Message) (*messages.Reply, *messages.Position, error) {
	reply := new(messages.Reply)
	if p.proposals++; p.proposals > 1 {
		return reply, nil, nil
	}
	if p.refusal != nil {
		reply.Error = messages.InfoOf(p.refusal)
	}
	return reply, nil, p.err
}

func TestSettleRetriesOnlyTemporaryErrors(t *testing.T) {
	temporary, permanent := messages.Errorf(messages.Unavailable, "test", "", "later"), messages.Errorf(messages.Invalid, "test", "", "never")
	for name, c := range map[string]struct {
		first   failsOnce
		retries bool
	}{
		"temporary refusal":          {failsOnce{refusal: temporary}, true},
		"permanent refusal":          {failsOnce{refusal: permanent}, false},
		"temporary error":            {failsOnce{err: temporary}, true},
		"permanent error":            {failsOnce{err: permanent}, false},
		"an error overrides a reply": {failsOnce{refusal: permanent, err: temporary}, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			reply, err := actors.Settle(t.Context(), &c.first, 1, nil)
			if err != nil || (c.first.proposals > 1) != c.retries || (reply.GetError() == nil) != c.retries {
				t.Errorf("%s: got {%v} and %v after %d proposals", name, reply, err, c.first.proposals)
			}
		})
	}
}
