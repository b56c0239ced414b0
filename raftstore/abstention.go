package raftstore

import (
	"errors"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/messages"
)

// errAbstains is the reason why a replica does not request votes.
var errAbstains = errors.New("this replica is temporarily not taking part in Raft elections")

// votesWith reports whether this replica and the one on node may vote for each other.
func (p *peers) votesWith(node []byte) bool {
	return p.mayVote == nil || p.mayVote(messages.NodeID(node))
}

// supportsVote reports whether a doubt allows this replica to grant or to send a vote request.
func (p *peers) supportsVote(q *raft.RequestVoteRequest) bool {
	return p.doubt.acceptsTerm(q.Term) && p.doubt.acceptsLog(Position{q.LastLogTerm, q.LastLogIndex})
}

// supportsPreVote is supportsVote for a pre-vote. It ignores the term, because raft's response is how
// a candidate learns of a later one.
func (p *peers) supportsPreVote(q *raft.RequestPreVoteRequest) bool {
	return p.doubt.acceptsLog(Position{q.LastLogTerm, q.LastLogIndex})
}

// campaignsAt reports whether this replica may request the vote of the one on node.
func (p *peers) campaignsAt(node raft.ServerAddress) bool {
	return !p.resting() && p.votesWith([]byte(node))
}

// abstains returns a rejection for a vote request that this replica must not grant, or nil to let
// raft respond.
func (p *peers) abstains(command any) any {
	switch c := command.(type) {
	case *raft.RequestVoteRequest:
		if !p.supportsVote(c) || !p.votesWith(c.Addr) {
			return &raft.RequestVoteResponse{RPCHeader: c.RPCHeader}
		}
	case *raft.RequestPreVoteRequest:
		if !p.supportsPreVote(c) || !p.votesWith(c.Addr) {
			return &raft.RequestPreVoteResponse{RPCHeader: c.RPCHeader}
		}
	}
	return nil
}
