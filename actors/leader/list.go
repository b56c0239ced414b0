package leader

import (
	"context"
	"time"

	"github.com/elasticcode/flow/messages"
)

// lingerPerCall is how long the wait for a list continues after its first result, for each call. The
// client sends the remaining IDs again, so this keeps that cost in proportion. It is shorter than the
// API's own delay, at whose end the response would be discarded.
const lingerPerCall = 5 * time.Microsecond

// listGathering collects the outcomes of calls with unrelated IDs. The waiters' lock guards it.
type listGathering struct {
	*gathering
	pending map[messages.CallID]bool // an outcome can arrive both from the log and from the state
}

func (g *listGathering) tell(c *messages.Call) bool {
	if c != nil {
		id := messages.CallIDFrom(c.Id)
		if !g.pending[id] {
			return false
		}
		delete(g.pending, id)
	}
	return g.gathering.tell(c)
}

// awaitList is AwaitSome for a list of IDs. It fails if this replica lacks any of the calls. Only Await
// can tell why.
func (p *Partition) awaitList(ctx context.Context, list [][]byte) ([]*messages.Call, error) {
	const op = "wait for calls"
	g := &listGathering{newGathering(&messages.AwaitSomeRequest{Count: uint32(len(list))}), make(map[messages.CallID]bool, len(list))}
	ids := make([]messages.CallID, len(list))
	for i := range list {
		ids[i] = messages.CallIDFrom(list[i])
		g.pending[ids[i]] = true
	}
	if err := p.waiters.registerAll(op, ids, func(int) listener { return g }); err != nil {
		return nil, err
	}
	defer func() {
		for _, id := range ids {
			p.waiters.forget(id, g)
		}
	}()
	ended, stored := p.config.State.EndedAmong(ids)
	if !stored {
		return nil, messages.Errorf(messages.NotFound, op, ids[0].String(), "one of the %d calls was not found", len(ids))
	}
	p.waiters.mu.Lock()
	for _, call := range ended {
		g.tell(call)
	}
	p.waiters.mu.Unlock()
	return p.waiters.gather(ctx, op, ids[0], g.gathering, time.Duration(len(ids))*lingerPerCall)
}
