package reads

import (
	"context"
	"errors"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/messages"
)

// A frozen or partitioned node does not close its connections, so a slow read probes its node.
const (
	probeEvery   = time.Second
	probeTimeout = 3 * time.Second
)

// delivery is a read that a slot has.
type delivery struct {
	service *Service
	call    *messages.Call
	plan    plan
	node    messages.NodeID
}

// deliver runs a read on a slot. It fails only if the context ends.
func (s *Service) deliver(ctx context.Context, d *delivery, m *messages.SlotRead) (*messages.ReadOutcome, error) {
	if d.node == s.config.Self {
		return s.config.Run(ctx, m, d.query)
	}
	id := messages.CallIDFrom(d.call.Id)
	s.remote.Store(id, d)
	defer s.remote.Delete(id)
	probed, stop := s.whileResponsive(ctx, d.node)
	defer stop()
	outcome := new(messages.ReadOutcome)
	switch err := request(probed, s.config.Peers, d.node, cluster.KindRead, m, outcome); {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case err != nil || !isWellFormed(outcome):
		return &messages.ReadOutcome{Status: messages.ReadOutcome_REFUSED}, nil
	}
	return outcome, nil
}

// isWellFormed checks the outcome from another node, which may be a worker node. Valid UTF-8 cannot
// contain the stored form of a blob's handle.
func isWellFormed(o *messages.ReadOutcome) bool {
	_, known := messages.ReadFallback_name[int32(o.Fallback)]
	return known && (len(o.Result) == 0 || utf8.Valid(o.Result) && messages.IsJSON(o.Result))
}

// whileResponsive returns a context that ends when a node stops responding.
func (s *Service) whileResponsive(ctx context.Context, node messages.NodeID) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	timer := time.AfterFunc(probeEvery, func() {
		defer close(done)
		defer cancel()
		for s.probe(ctx, node) == nil {
			select {
			case <-ctx.Done():
				return
			case <-time.After(probeEvery):
			}
		}
		if ctx.Err() == nil {
			s.load.avoid(node)
		}
	})
	return ctx, func() {
		if cancel(); !timer.Stop() {
			<-done
		}
	}
}

// probe sends a read that names no slot, which a running node refuses immediately.
func (s *Service) probe(ctx context.Context, node messages.NodeID) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	return request(ctx, s.config.Peers, node, cluster.KindRead, &messages.SlotRead{}, &messages.ReadOutcome{})
}

// Query serves the query of another node's slot. The node cannot name the actor, so it learns only about
// those whose reads it is running.
func (s *Service) Query(ctx context.Context, from messages.NodeID, q *messages.OpenReadQuery) (*messages.QueryResponse, error) {
	found, _ := s.remote.Load(messages.CallIDFrom(q.Call))
	if d, ok := found.(*delivery); ok && d.node == from {
		return d.query(ctx, q)
	}
	// This is not logged as a denial, because a query can cross the cancellation of its read.
	return nil, messages.Errorf(messages.NotFound, "query actor", "", "this node is not running the read")
}

func (d *delivery) query(ctx context.Context, q *messages.OpenReadQuery) (*messages.QueryResponse, error) {
	if q.Range != nil {
		return d.readMap(ctx, q)
	}
	p, err := d.service.planner.plan(ctx, d.call)
	if err != nil {
		return nil, err
	}
	if p.state.Fallback != messages.ReadFallback_FALLBACK_NONE || p.Start.Commit != d.plan.Start.Commit {
		return nil, messages.Errorf(messages.Conflict, "query actor", "", "the read cannot use the actor's latest state")
	}
	return &messages.QueryResponse{Read: &messages.ReadPlan{Actors: []*messages.ReadState{p.state}}}, nil
}

// readMap reads the version of a map that a tag names. It fails with Conflict if that was replaced.
func (d *delivery) readMap(ctx context.Context, q *messages.OpenReadQuery) (*messages.QueryResponse, error) {
	partitions, group := d.service.config.Partitions, messages.CallIDFrom(d.call.Id).Partition()
	class, _ := messages.SplitMethod(d.plan.Start.Function)
	m := &messages.QueryRequest{Group: uint32(group), Index: d.plan.index, Query: &messages.QueryRequest_Map{
		Map: &messages.MapQuery{Processor: d.plan.Start.Processor, Class: class, ActorId: d.call.MailboxKey, Tag: q.Tag, Range: q.Range}}}
	response, err := partitions.Query(ctx, m)
	if !errors.Is(err, messages.Conflict) || q.Tag == d.plan.state.Tag {
		return response, err
	}
	// The slot has fetched a later state, which that replica may not have yet.
	if m.Index, err = partitions.ReadIndex(ctx, group); err != nil {
		return nil, err
	}
	return partitions.Query(ctx, m)
}

// Transport is a node's end of its peer connections.
type Transport interface {
	Peers
	Handle(peer.Kind, peer.Handler)
}

// ServeSlots lets servers send reads to this node's slots.
func ServeSlots(t Transport, run Runner) {
	t.Handle(cluster.KindRead, func(ctx context.Context, from messages.NodeID, body []byte) ([]byte, error) {
		m := new(messages.SlotRead)
		if err := messages.Decode(body, m); err != nil {
			return nil, err
		}
		return encoded(run(ctx, m, func(ctx context.Context, q *messages.OpenReadQuery) (*messages.QueryResponse, error) {
			response := new(messages.QueryResponse)
			return response, request(ctx, t, from, cluster.KindOpenRead, q, response)
		}))
	})
}

// Serve serves the requests of other servers. Those of worker nodes pass through package allowlist.
func (s *Service) Serve(t Transport) {
	ServeSlots(t, s.config.Run)
	t.Handle(cluster.KindOpenRead, func(ctx context.Context, from messages.NodeID, body []byte) ([]byte, error) {
		q := new(messages.OpenReadQuery)
		if err := messages.Decode(body, q); err != nil {
			return nil, err
		}
		return encoded(s.Query(ctx, from, q))
	})
	t.Handle(cluster.KindReadBacklogs, func(context.Context, messages.NodeID, []byte) ([]byte, error) {
		return messages.Encode(&messages.QueryResponse{Backlogs: s.load.backlogs()})
	})
}

func request(ctx context.Context, peers Peers, to messages.NodeID, kind peer.Kind, m, response proto.Message) error {
	body, err := messages.Encode(m)
	if err == nil {
		body, err = peers.Request(ctx, to, kind, body)
	}
	if err != nil {
		return err
	}
	return messages.Decode(body, response)
}

func encoded(m proto.Message, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	return messages.Encode(m)
}
