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

// abstains returns a rejection for a vote request that this replica must not grant, or nil to let
// raft respond.
func (p *peers) abstains(command any) any {
	switch c := command.(type) {
	case *raft.RequestVoteRequest:
		if !p.votesWith(c.Addr) {
			return &raft.RequestVoteResponse{RPCHeader: c.RPCHeader}
		}
	case *raft.RequestPreVoteRequest:
		if !p.votesWith(c.Addr) {
			return &raft.RequestPreVoteResponse{RPCHeader: c.RPCHeader}
		}
	}
	return nil
}
