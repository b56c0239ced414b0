package doctor

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// Limits of the search for deadlocks in one processor.
const (
	maxSearchedSockets = 100
	maxExplainedCalls  = 20
)

// waitReader is the part of a client that the search for deadlocks needs.
type waitReader interface {
	ListMailboxes(context.Context, *messages.ListMailboxesRequest) (*messages.ListMailboxesResponse, error)
	Explain(ctx context.Context, id string) (*messages.Explanation, error)
}

// examineDeadlocks reports a cycle of waits in each processor with shards. The shards end such a cycle within
// seconds. One remains only during a rolling upgrade, while a shard has no quorum, or if it is too long for their search.
func examineDeadlocks(ctx context.Context, network waitReader, processors []*messages.Object, list shardLister) (findings []Finding) {
	for _, o := range processors {
		if !shard.IsSharded(o.GetProcessor()) {
			continue
		}
		for _, id := range longestWaiting(ctx, network, list(o).GetSockets()) {
			if why, err := network.Explain(ctx, id); err == nil && why.Cause == "deadlock" {
				findings = append(findings, Finding{"processor " + o.Name, Warn,
					"call " + id + " of " + why.Socket + " is in a " + strings.TrimSuffix(why.Text, "; cancel one of them"),
					"cancel one of these calls, for example: flowcli call cancel " + id})
				break
			}
		}
	}
	return findings
}

// longestWaiting returns the calls that have waited longest for an actor or a key that another call holds.
func longestWaiting(ctx context.Context, network waitReader, sockets []*messages.SocketShards) (ids []string) {
	blocked := map[string]int64{} // when each call was received; a class's methods share their mailboxes
	for _, s := range sockets[:min(len(sockets), maxSearchedSockets)] {
		page, _ := network.ListMailboxes(ctx, &messages.ListMailboxesRequest{Socket: s.Socket, Rows: messages.MaxPageRows}) // an outage is another finding
		for _, m := range page.GetMailboxes() {
			if _, known := blocked[m.Next]; !known && m.Cause == "key_limit" {
				blocked[m.Next], ids = m.Since, append(ids, m.Next)
			}
		}
	}
	slices.SortStableFunc(ids, func(a, b string) int { return cmp.Compare(blocked[a], blocked[b]) })
	return ids[:min(len(ids), maxExplainedCalls)]
}
