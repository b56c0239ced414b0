// Package reads runs read-only methods without the log. The server that receives a read gets the
// actor's state at a read index, and sends both to a slot. Until that slot responds, its node may
// query the actor through this server.
package reads

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/messages"
)

const (
	// A read leaves a slot whose running call takes longer than firstWait. The wait doubles each time.
	firstWait = 20 * time.Millisecond
	maxWait   = time.Second

	maxOutdated = 3 // runs whose maps a write has replaced
	maxRefusals = 8 // by slots that cannot run the read

	fullRetryAfter = 100 * time.Millisecond
)

// Partitions reads from the partitions. cluster.Router implements it.
type Partitions interface {
	ReadIndex(context.Context, messages.GroupID) (uint64, error)
	Query(context.Context, *messages.QueryRequest) (*messages.QueryResponse, error)
}

// Peers sends requests to other nodes.
type Peers interface {
	Request(ctx context.Context, to messages.NodeID, kind peer.Kind, body []byte) ([]byte, error)
}

// A Querier sends a slot's query to the server that has the read.
type Querier = func(context.Context, *messages.OpenReadQuery) (*messages.QueryResponse, error)

// A Runner runs a read on one of this node's slots. It fails only if the context ends.
type Runner func(context.Context, *messages.SlotRead, Querier) (*messages.ReadOutcome, error)

// Config holds the dependencies of a Service.
type Config struct {
	Self       messages.NodeID
	Partitions Partitions
	Peers      Peers
	Run        Runner
}

// Service runs the reads that one server receives.
type Service struct {
	config  Config
	planner *planner
	load    *load
	remote  sync.Map // the *delivery of each read that another node has, by messages.CallID
}

// New returns a service. The caller must call Close.
func New(config Config) *Service {
	return &Service{config: config, planner: newPlanner(config.Partitions), load: newLoad(config.Self)}
}

// Close fails the reads that are waiting for their states, and all later ones.
func (s *Service) Close() { s.planner.close() }

// progress is what a read has tried.
type progress struct {
	nested   bool // a call is waiting for it, and may occupy the last slot
	busy     []slotName
	refused  []slotName
	outdated int
	wait     time.Duration
}

// Read runs a call that is not stored, and adds its outcome to it. If it returns a fallback, the caller
// must send an ordinary call instead.
func (s *Service) Read(ctx context.Context, call *messages.Call) (messages.ReadFallback, error) {
	tried := progress{nested: len(call.Parent) > 0, wait: firstWait}
	for {
		p, err := s.planner.plan(ctx, call)
		if err != nil || p.state.Fallback != messages.ReadFallback_FALLBACK_NONE {
			return p.state.GetFallback(), err
		}
		slot, atHome := s.load.acquire(p, &tried)
		if slot == nil {
			return messages.ReadFallback_FALLBACK_NO_WORKER, nil
		}
		m := &messages.SlotRead{Start: startOf(call, p, slot, atHome), MaxWait: tried.wait.Milliseconds()}
		m.Start.Attempt = uint32(1 + len(tried.refused) + tried.outdated) // an earlier one may still be running
		outcome, err := s.deliver(ctx, &delivery{service: s, call: call, plan: p, node: nodeOf(slot)}, m)
		s.load.release(slot, outcome)
		switch {
		case err != nil:
			return messages.ReadFallback_FALLBACK_NONE, err
		case outcome.Status == messages.ReadOutcome_FULL:
			full := messages.Errorf(messages.Exhausted, "read", "socket "+call.Name, "%s", outcome.Failure.GetMessage())
			full.RetryAfter = fullRetryAfter
			return messages.ReadFallback_FALLBACK_NONE, full.WithHint("retry later, or add workers")
		case outcome.Status == messages.ReadOutcome_COMPLETED:
			call.Node, call.Commit, call.Started, call.Result, call.Error = slot.Node, p.Start.Commit, outcome.Started, outcome.Result, outcome.Failure
			call.Shareable = outcome.Shareable
			return outcome.Fallback, nil
		}
		if reason := tried.add(nameOf(slot), outcome.Status); reason != messages.ReadFallback_FALLBACK_NONE {
			return reason, nil
		}
	}
}

// add records that a slot has returned the read. It returns a fallback if the read must not try again.
func (t *progress) add(slot slotName, status messages.ReadOutcome_Status) messages.ReadFallback {
	switch status {
	case messages.ReadOutcome_BUSY:
		t.busy = append(slices.DeleteFunc(t.busy, func(other slotName) bool { return other == slot }), slot)
		t.wait = min(2*t.wait, maxWait)
	case messages.ReadOutcome_OUTDATED:
		if t.outdated++; t.outdated == maxOutdated {
			return messages.ReadFallback_FALLBACK_OUTDATED
		}
	default:
		if t.refused = append(t.refused, slot); len(t.refused) == maxRefusals {
			return messages.ReadFallback_FALLBACK_NO_WORKER
		}
	}
	return messages.ReadFallback_FALLBACK_NONE
}

// startOf returns what a lease of the call would contain.
func startOf(call *messages.Call, p plan, slot *messages.ReadSlot, atHome bool) *messages.Start {
	start := &messages.Start{
		Session: slot.Session, Slot: slot.Slot, Call: call.Id, Group: uint32(messages.CallIDFrom(call.Id).Partition()),
		Socket: p.Start.Socket, SocketName: p.Start.SocketName, Processor: p.Start.Processor, Function: p.Start.Function, Commit: p.Start.Commit,
		Timelimit: p.Start.Timelimit, Kind: messages.FunctionKind_FUNCTION_READONLY_METHOD, CommitsMaps: true,
		Arguments: call.Arguments, Tracking: call.Tracking, Trace: messages.Follows(call.Trace), Tags: call.Tags, RunTags: call.RunTags,
		ActorId: call.MailboxKey, Subject: messages.SubjectOf(call.Tags), State: p.state.State, StateTag: p.state.Tag, Maps: p.state.Maps, Visits: p.state.Visits,
	}
	if atHome {
		start.HomeWait = p.Start.HomeWait
	}
	return start
}
