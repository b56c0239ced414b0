package cluster

import (
	"sync"
	"time"

	"github.com/elasticcode/flow/messages"
)

// quorumInterval is how long a result of QuorumProblem is reused, because each call to a shard asks for it.
const quorumInterval = 100 * time.Millisecond

// quorumCache has the latest result of RouterConfig.Unserved for each group.
type quorumCache struct {
	mu sync.Mutex
	of map[messages.GroupID]quorumCheck
}

type quorumCheck struct {
	why, remedy string
	at          time.Time
}

// QuorumProblem returns why a group cannot accept a command, and what to do about it. Both are empty unless this
// node knows that the group lacks a quorum. It sends no request.
func (r *Router) QuorumProblem(group messages.GroupID) (why, remedy string) {
	if g, ok := r.config.Local.Group(group); ok {
		if _, hasLeader := g.Leader(); hasLeader {
			return "", ""
		}
	}
	r.quorums.mu.Lock()
	defer r.quorums.mu.Unlock()
	check := r.quorums.of[group]
	if now := time.Now(); now.Sub(check.at) >= quorumInterval {
		check.why, check.remedy = r.config.Unserved(group)
		if check.at = now; r.quorums.of == nil {
			r.quorums.of = map[messages.GroupID]quorumCheck{}
		}
		r.quorums.of[group] = check
	}
	return check.why, check.remedy
}
