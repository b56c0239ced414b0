package erasures

import (
	"context"
	"crypto/rand"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/node/query/selection"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/erasures"
	"github.com/elasticcode/flow/messages"
)

const op = "erase"

// maxBlanked limits the audit records in one command.
const maxBlanked = 256

// Erase deletes the selected calls and actors, and returns the receipt.
func (s *Service) Erase(ctx context.Context, request *connect.Request[messages.EraseRequest]) (*connect.Response[messages.Erasure], error) {
	receipt, err := s.erase(ctx, request.Msg)
	return rpc.Respond(receipt, rpc.Annotate(ctx, err, op, ""))
}

func (s *Service) erase(ctx context.Context, m *messages.EraseRequest) (*messages.Erasure, error) {
	selected, err := s.parse(ctx, m)
	if err != nil {
		return nil, err
	}
	if err := selected.find(ctx); err != nil {
		return nil, err
	}
	receipt := &messages.Erasure{Reason: m.Reason, Calls: uint32(len(selected.Calls)), Actors: selected.countActors()}
	var blanked []*messages.BlankedAudit
	err = s.model(ctx, func(view kv.View) error {
		receipt.Sinks, blanked = selected.sinks(view), selected.blankedAudit(view)
		return nil
	})
	if err != nil || m.DryRun {
		return receipt, err
	}
	id, err := s.begin(ctx, receipt, blanked)
	if err != nil {
		return nil, err
	}
	if err = s.delete(ctx, selected); err == nil {
		_, err = s.propose(ctx, messages.Meta, &messages.FinishErasure{Id: id})
	}
	if err != nil {
		info := rpc.InfoOf(ctx, rpc.Annotate(ctx, err, op, ""))
		info.Hint = "the erasure is incomplete; repeat it"
		return nil, info.Err()
	}
	err = s.model(ctx, func(view kv.View) error {
		receipt = erasures.Erasures(view, id+1, 1)[0]
		return nil
	})
	return receipt, err
}

// begin stores the receipt and returns its ID. The audit records are blanked now, because a repeated
// request could not find them once the calls are gone.
func (s *Service) begin(ctx context.Context, e *messages.Erasure, blanked []*messages.BlankedAudit) (uint64, error) {
	for request := []byte(rand.Text()); ; {
		n := min(len(blanked), maxBlanked)
		command := &messages.BeginErasure{Request: request, Reason: e.Reason, Calls: e.Calls, Actors: e.Actors, Sinks: e.Sinks, Blanked: blanked[:n]}
		guard.Sign(ctx, command)
		reply, err := s.propose(ctx, messages.Meta, command)
		if blanked = blanked[n:]; err != nil || len(blanked) == 0 {
			return reply.GetChanged().GetVersion(), err
		}
	}
}

func (s *Service) delete(ctx context.Context, selected *plan) error {
	if selected.Where != nil { // a repeated request could not find the calls of an actor that has left the index
		if err := s.deleteSelected(ctx, selected, func(id messages.CallID) bool { return selected.Calls[id].Ended }); err != nil {
			return err
		}
	}
	for _, a := range selected.Actors {
		if a.Command == nil {
			continue
		}
		for _, partition := range a.Shards().Itinerary(a.ID) { // a former owner remembers the actor's deletion
			if err := s.eraseActor(ctx, partition, a.Command); err != nil {
				return err
			}
		}
	}
	if err := selected.CheckRoutes(ctx, selected.source); err != nil { // a new route may have taken an actor past those commands
		return err
	}
	if len(selected.Actors) > 0 { // reminders have ended, and another method may have read the state
		if err := selected.find(ctx); err != nil {
			return err
		}
	}
	if err := s.deleteSelected(ctx, selected, func(messages.CallID) bool { return true }); err != nil {
		return err
	}
	return selection.Scan(ctx, selected.source, selected.Groups, &messages.ErasableQuery{Remains: true}, func(group messages.GroupID, page *messages.ErasablePage) (err error) {
		if len(page.Blocks)+len(page.Cached) > 0 {
			_, err = s.propose(ctx, group, &messages.EraseRemains{Blocks: page.Blocks, Cached: page.Cached})
		}
		return err
	})
}

// eraseActor erases an actor in one partition. It waits while the partition is sending or receiving the actor.
func (s *Service) eraseActor(ctx context.Context, partition messages.GroupID, command *messages.EraseActor) error {
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	return shardquery.AwaitLanding(bounded, func() error {
		_, err := s.propose(ctx, partition, command)
		return err
	})
}

// deleteSelected deletes the selected calls that pass a filter.
func (s *Service) deleteSelected(ctx context.Context, selected *plan, passes func(messages.CallID) bool) error {
	for _, generation := range selected.childrenFirst() {
		generation = slices.DeleteFunc(generation, func(id messages.CallID) bool { return !passes(id) })
		for group, ids := range selection.ByPartition(generation, messages.MaxErased) {
			if err := s.deleteCalls(ctx, group, ids); err != nil {
				return err
			}
		}
	}
	return nil
}

// deleteCalls repeats EraseCalls until all calls are gone. A long journal takes several commands.
func (s *Service) deleteCalls(ctx context.Context, group messages.GroupID, ids [][]byte) error {
	for progressed := time.Now(); time.Since(progressed) < rpc.Patience; {
		reply, err := s.propose(ctx, group, &messages.EraseCalls{Ids: ids})
		if err != nil || reply.GetCall() == nil {
			return err
		}
		if done := slices.IndexFunc(ids, func(id []byte) bool { return slices.Equal(id, reply.GetCall().Call.Id) }); done > 0 {
			ids, progressed = ids[done:], time.Now()
		} else {
			wake.After(ctx, pollInterval)
		}
	}
	return messages.Errorf(messages.Conflict, op, "", "call %s is still in use", messages.CallIDFrom(ids[0]))
}

// sinks returns the names of the sinks of the selected calls' sockets.
func (s *plan) sinks(view kv.View) (names []string) {
	ids := map[string]bool{}
	for _, c := range s.Calls {
		for _, id := range c.Sinks {
			ids[id] = true
		}
	}
	for id := range ids {
		if o, ok := model.Get(view, messages.Kind_KIND_SINK, id); ok {
			names = append(names, o.Name)
		}
	}
	slices.Sort(names)
	return names
}
