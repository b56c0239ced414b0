package tasks

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/messages"
)

// A call must not receive an answer that was acknowledged before the call was sent. Each shard orders answers
// and calls by their arrival, so the API acknowledges an answer only when all shards have their copies.

const (
	// copyTimeout is how long a shard has to apply a copy. Home then marks the copy, and clocks decide instead.
	copyTimeout = 2*time.Second - unmarkedTimeout
	// unmarkedTimeout is how long home's courier can still try to deliver a copy that it has read before the mark.
	unmarkedTimeout = 5 * outbox.ReplaceInterval

	minCopyPoll = 250 * time.Microsecond
	maxCopyPoll = 50 * time.Millisecond
)

// awaitShards returns when no call that is sent afterwards can mistake an answer's copies for later answers.
func (t *Service) awaitShards(ctx context.Context, socket string, home messages.GroupID, copies []*messages.Deliveries) error {
	query := t.QueryLeader // a follower learns of a commit with a delay
	if query == nil {
		query = t.cluster.Query
	}
	late := undelivered(ctx, query, home, copies, copyTimeout)
	for _, d := range late {
		reply, _, err := t.cluster.Propose(ctx, home, &messages.BackfillShard{Socket: socket, Copy: d})
		if err := rpc.Refusal(reply, err); err != nil {
			return err
		}
	}
	if len(undelivered(ctx, query, home, late, unmarkedTimeout)) > 0 {
		return ctx.Err()
	}
	return nil
}

// undelivered waits for messages of a partition's outbox, and returns those that have not arrived in time.
func undelivered(ctx context.Context, query shardquery.Query, from messages.GroupID, sent []*messages.Deliveries, timeout time.Duration) []*messages.Deliveries {
	if len(sent) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	late := slices.Clone(sent)
	var asking sync.WaitGroup
	for i, d := range sent {
		asking.Go(func() {
			if arrives(ctx, query, from, d) {
				late[i] = nil
			}
		})
	}
	asking.Wait()
	return slices.DeleteFunc(late, func(d *messages.Deliveries) bool { return d == nil })
}

// arrives polls the receiver of a message until it has applied it. Any replica will do, because it applies only
// committed entries. The sender's outbox would be slower, because it is acknowledged with a delay.
//
// Each query after the first waits at the receiver for another log entry. The pauses only spare a busy receiver.
func arrives(ctx context.Context, query shardquery.Query, from messages.GroupID, d *messages.Deliveries) bool {
	var next uint64
	for pause := time.Duration(0); ; pause = min(2*pause+minCopyPoll, maxCopyPoll) {
		response, err := query(ctx, &messages.QueryRequest{Group: d.To, Index: next, Query: &messages.QueryRequest_AppliedFrom{AppliedFrom: &messages.AppliedQuery{Sender: uint32(from)}}})
		if err == nil && response.AppliedFrom >= d.Seq {
			return true
		}
		if err == nil {
			next = response.Index + 1
		}
		if pause > 0 && !wake.After(ctx, pause) {
			return false
		}
	}
}
