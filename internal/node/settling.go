package node

import (
	"time"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/messages"
)

// settleWait is how long a restarted node waits for the changes that it missed. After that, it
// decides requests with the model that it had, so that a network without a quorum can be diagnosed.
const settleWait = 2 * time.Second

// behind returns a temporary error while this node's replica of the model may be older than a state
// that the node has served. Such a replica can show a revoked token, or a network that does not
// require authentication yet.
func (n *Node) behind() error {
	rep := n.replicas.get(messages.Meta)
	if rep != nil && (rep.progress.settled.Load() || rep.progress.resumed.Load() && n.rollback.Trouble() == "") {
		return nil
	}
	if n.identity == nil { // the reason can name other nodes, so a network with a secret hides it
		if _, err := (localModel{n}).replica(); err != nil {
			return err
		}
	}
	err := messages.Errorf(messages.Unavailable, "call", "", "the node is starting, and has not caught up with the network yet").
		WithHint("try again shortly, or use another node; if this persists, check the node's log")
	err.RetryAfter = time.Second
	return err
}

// settleWithLeader lets the replica of the model decide requests. It has just become current.
func (n *Node) settleWithLeader(rep *replica) error {
	// A new replica may have asked for its goal long before it received its first entry.
	goal, err := n.goalOf(messages.Meta)
	if err == nil {
		err = rep.WaitApplied(n.stopping, goal)
	}
	if err == nil {
		err = rep.KeepApplied()
	}
	if err == nil {
		rep.progress.settled.Store(true)
		n.changes.announce()
	}
	return err
}

// resumeAlone lets a restarted replica of the model decide requests after settleWait, even without a
// quorum. That is safe only if the replica has restored everything that it applied in earlier boots.
func (n *Node) resumeAlone(rep *replica) {
	if rep.KeepsApplied() && wake.After(n.stopping, settleWait) {
		rep.progress.resumed.Store(true)
		n.changes.announce()
	}
}
