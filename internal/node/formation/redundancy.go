package formation

import (
	"context"
	"slices"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/internal/node/membership"
	"github.com/elasticcode/flow/messages"
)

// groupReader describes a group as its leader and its replicas see it.
type groupReader interface {
	Servers(context.Context, messages.GroupID) ([]cluster.Server, error)
	Hosted(context.Context, messages.NodeID, messages.GroupID) (*messages.HostedResponse, error)
}

// isRedundant reports whether a group has committed three voters, and a quorum has caught up. Each
// voter that follows the leader must also know of the others, or it would refuse to elect them.
func isRedundant(ctx context.Context, groups groupReader, id messages.GroupID) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*membership.StatusTimeout)
	defer cancel()
	servers, err := groups.Servers(ctx, id)
	voters := slices.DeleteFunc(servers, func(s cluster.Server) bool { return !s.Voter })
	if err != nil || len(voters) < minVoters {
		return false
	}
	caughtUp := 0
	for _, v := range voters {
		if !v.CaughtUp {
			continue
		}
		if own, err := groups.Hosted(ctx, v.Node, id); err != nil || !own.Current || int(own.Voters) != len(voters) {
			return false
		}
		caughtUp++
	}
	return 2*caughtUp > len(voters)
}
