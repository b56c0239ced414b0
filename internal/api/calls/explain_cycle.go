package calls

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// maxCycleCalls limits the calls that the search for a cycle reads.
const maxCycleCalls = 64

// explainCycle reports a call that waits for itself through the calls of several shards. No partition sees such
// a cycle, so none of its calls fails.
func (s *Service) explainCycle(ctx context.Context, id messages.CallID, why *messages.Explanation) error {
	if !slices.Contains([]string{keyed.AtLimit, partition.Moving, partition.Suspended}, why.Cause) {
		return nil
	}
	var sharded bool
	if err := s.reads.View(ctx, func(view kv.View, _ uint64) error { sharded = model.HasShards(view); return nil }); err != nil || !sharded {
		return err
	}
	search := &cycleSearch{Service: s, start: id, paths: map[messages.CallID][]string{}}
	path, err := search.follow(ctx, id)
	if err == nil && path != nil {
		why.Cause = partition.Deadlock
		why.Text = fmt.Sprintf("deadlock: the call waits for %s; cancel one of them", strings.Join(path, ", which waits for "))
	}
	return err
}

// cycleSearch looks for a path of waits that leads back to a call.
type cycleSearch struct {
	*Service
	start messages.CallID
	paths map[messages.CallID][]string // the results of visit
}

// visit returns the calls from one on to the start, or nil if that call can end without the start.
func (c *cycleSearch) visit(ctx context.Context, id messages.CallID) ([]string, error) {
	if id == c.start {
		return []string{"this call"}, nil
	}
	if path, seen := c.paths[id]; seen || len(c.paths) == maxCycleCalls {
		return path, nil
	}
	c.paths[id] = nil
	rest, err := c.follow(ctx, id)
	if rest != nil {
		c.paths[id] = slices.Concat([]string{"call " + id.String()}, rest)
	}
	return c.paths[id], err
}

// follow is like visit, but omits the call itself.
func (c *cycleSearch) follow(ctx context.Context, id messages.CallID) (path []string, _ error) {
	blockers, anyReleases, err := c.blockers(ctx, id)
	if err != nil {
		return nil, err
	}
	for _, next := range blockers {
		if path, err = c.visit(ctx, next); err != nil || anyReleases == (path == nil) {
			return path, err
		}
	}
	return path, nil
}

// blockers returns the calls that a call waits for. anyReleases is true if the end of one may be enough.
func (c *cycleSearch) blockers(ctx context.Context, id messages.CallID) (ids []messages.CallID, anyReleases bool, _ error) {
	call, at, err := c.Stored(ctx, &messages.CallQuery{Id: id.Bytes()}, nil)
	if err != nil {
		return nil, false, err
	}
	response, err := c.cluster.Query(ctx, &messages.QueryRequest{Group: at.Group, Index: at.Index,
		Query: &messages.QueryRequest_Explain{Explain: &messages.ExplainQuery{Id: id.Bytes()}}})
	switch why := response.GetExplanation(); {
	case err != nil:
	case why.Cause == partition.Follower, why.Cause == keyed.AtLimit && call.Kind.Method():
		ids = parseIDs(why.Behind)
	case why.Cause == partition.Moving:
		ids, err = c.holders(ctx, call)
	case why.Cause == keyed.AtLimit:
		ids, err = c.holders(ctx, call)
		anyReleases = true
	case why.Cause == partition.Suspended && why.Until == 0:
		ids, err = c.children(ctx, call, false)
		anyReleases = true
	case why.Cause == partition.Running && !call.Kind.Durable():
		ids, err = c.children(ctx, call, true)
	}
	return ids, anyReleases, err
}

// explainMoving names the call that keeps a moving actor or key at its former owner.
func (s *Service) explainMoving(ctx context.Context, id messages.CallID, why *messages.Explanation) error {
	if why.Cause != partition.Moving {
		return nil
	}
	call, _, err := s.Stored(ctx, &messages.CallQuery{Id: id.Bytes()}, nil)
	if err != nil {
		return err
	}
	mailboxes, err := s.mailboxesOf(ctx, call)
	for _, m := range mailboxes {
		if blockers := append(slices.Clone(m.Holders), m.Next); blockers[0] != "" {
			why.Behind = blockers[0]
			why.Text += fmt.Sprintf(", and arrives after call %s has ended", why.Behind)
			if m.Paused && m.Waiting > 0 {
				why.Text += fmt.Sprintf("; its mailbox is paused, so run: flowcli update mailbox %s %q --resume", call.Name, call.MailboxKey)
			}
			break
		}
	}
	return err
}

// holders returns the calls that keep a call's actor or key in any shard.
func (s *Service) holders(ctx context.Context, call *messages.Call) (ids []messages.CallID, _ error) {
	mailboxes, err := s.mailboxesOf(ctx, call)
	for _, m := range mailboxes {
		ids = append(ids, parseIDs(m.Holders...)...)
	}
	return ids, err
}

// mailboxesOf returns what each shard has of the mailbox of a call's actor or key.
func (s *Service) mailboxesOf(ctx context.Context, call *messages.Call) (all []*messages.Mailbox, _ error) {
	var socket *messages.Object
	err := s.reads.View(ctx, func(view kv.View, _ uint64) error {
		socket, _ = model.Get(view, messages.Kind_KIND_SOCKET, call.Socket)
		return nil
	})
	if err != nil || socket == nil {
		return nil, err
	}
	ifPresent := func(ctx context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error) {
		response, err := s.cluster.Query(ctx, q)
		if _, isElsewhere := shard.MovedTo(err); isElsewhere || shard.IsMoving(err) {
			return new(messages.QueryResponse), nil
		}
		return response, err
	}
	responses, err := shardquery.Each(ctx, ifPresent, socket.GetSocket(), &messages.QueryRequest{
		Query: &messages.QueryRequest_Mailboxes{Mailboxes: &messages.ListMailboxesRequest{Socket: call.Socket, Key: &call.MailboxKey}}})
	for _, response := range responses {
		all = append(all, response.GetMailboxes().GetMailboxes()...)
	}
	return all, err
}

// children returns a call's open children in all partitions, or only those that block it. It returns none if its
// run has too many open calls.
func (c *cycleSearch) children(ctx context.Context, parent *messages.Call, onlyBlocking bool) (ids []messages.CallID, _ error) {
	groups, err := c.reads.Partitions(ctx)
	if err != nil {
		return nil, err
	}
	list := &messages.ListCallsRequest{Tracking: messages.CallIDFrom(parent.Tracking).String(), Unfinished: true, Rows: messages.MaxPageRows, NoTotal: true}
	for _, group := range groups {
		response, err := c.cluster.Query(ctx, &messages.QueryRequest{Group: uint32(group), Shards: shardquery.EveryPartition, Query: &messages.QueryRequest_List{List: list}})
		open := response.GetPage().GetCalls()
		if err != nil || len(open) == messages.MaxPageRows {
			return nil, err
		}
		for _, call := range open {
			if bytes.Equal(call.Parent, parent.Id) && (call.Blocking || !onlyBlocking) {
				ids = append(ids, messages.CallIDFrom(call.Id))
			}
		}
	}
	return ids, nil
}

// parseIDs returns the valid IDs among some texts.
func parseIDs(texts ...string) (ids []messages.CallID) {
	for _, text := range texts {
		if id, err := messages.ParseCallID(text); err == nil {
			ids = append(ids, id)
		}
	}
	return ids
}
