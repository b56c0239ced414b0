// Package actorlink carries messages between the actors of different nodes, including keep-alives
// for a leader that the sender does not know.
package actorlink

import (
	"errors"
	"strconv"
	"strings"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/messages"
)

// leaderPrefix starts the address of a group's leader, whichever server that is.
const leaderPrefix = "leader of "

// AnyLeader returns the address for the keep-alives of a node that does not see a partition's
// elections. Such a node learns of a new leader only by proposing, and it proposes nothing while it
// runs one long call. Its keep-alives therefore go to all replicas, and the followers ignore them.
func AnyLeader(group messages.GroupID) (messages.NodeID, bool) {
	return messages.NodeID(leaderPrefix + strconv.Itoa(int(group))), true
}

// Link carries messages between actors.
type Link struct {
	Peers   *peer.Transport
	Self    messages.NodeID
	Holders func(messages.GroupID) []messages.NodeID
}

// Send implements actors.Link.
func (l Link) Send(to messages.NodeID, body []byte) error {
	number, toLeader := strings.CutPrefix(string(to), leaderPrefix)
	if !toLeader {
		return l.Peers.Send(to, Kind, body)
	}
	group, err := strconv.Atoi(number)
	for _, holder := range l.Holders(messages.GroupID(group)) {
		if holder != l.Self {
			err = errors.Join(err, l.Peers.Send(holder, Kind, body))
		}
	}
	return err
}

// Kind is the kind of messages between actors.
const Kind = cluster.FirstFreeKind
