package calls

import (
	"context"
	"time"

	"github.com/elasticcode/flow/messages"
)

// takeSparse is take for a list that can skip nearly all calls of a partition. It reads a partition only
// as far as the rows of the others require. After the time end, it returns the rows that it has.
func (m *merge) takeSparse(ctx context.Context, n int, results bool, end time.Time) (taken []*messages.Call, err error) {
	for len(taken) < n {
		next := m.first(func(p *partitionCursor) *messages.Call { return head(p.ahead) })
		p := m.lagging(next)
		switch {
		case p == nil && next == nil, p != nil && p.read && time.Now().After(end):
			return taken, nil
		case p == nil:
			p, taken = next, append(taken, next.ahead[0])
			p.ahead, p.place = p.ahead[1:], placeOf(p.ahead[0])
		default:
			page, err := m.ask(ctx, p, n-len(taken), 0, results)
			if err != nil {
				return nil, err
			}
			p.ahead, p.behind, p.reached, p.read = page.GetCalls(), placeIn(page.GetNext()), page.GetReached(), true
		}
		if len(p.ahead) == 0 && p.behind != "" {
			p.place = p.behind
		}
	}
	return taken, nil
}

// lagging returns the partition that must be read before the first row of next can be taken, or nil.
// next is nil if no partition has a row.
func (m *merge) lagging(next *partitionCursor) (last *partitionCursor) {
	precedes := func(a, b int64) bool { return a == b || a < b == m.query.Ascend }
	for _, p := range m.parts {
		switch {
		case !p.read:
			return p
		case len(p.ahead) > 0 || p.behind == "":
		case p.reached == 0:
			last = p
		case next != nil && !precedes(p.reached, next.ahead[0].Received):
		case last == nil || precedes(p.reached, last.reached):
			last = p
		}
	}
	return last
}
