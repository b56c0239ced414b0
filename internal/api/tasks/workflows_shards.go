package tasks

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// A client's workflow lives in the shard that a call of its anchor would get for the same key. The anchor is one
// of its steps. If that is a method, the workflow follows its key and not the actor, whose ID may be an earlier
// step's result. The class's route has all former owners of the key too.
//
// Any other workflow lives with the call that has started it, or that it reruns.

// sendingWorkflow is a client's workflow that is being sent to its partition.
type sendingWorkflow struct {
	start  *messages.StartWorkflow
	id     messages.CallID // that the key has at home, before any redirect
	given  [][]byte        // the document and any input, which stow may replace in start
	anchor *target.Socket  // nil if the workflow has no step that calls a socket

	hasOwnKey bool // the client has sent a key; otherwise this node may choose another
}

func (w *sendingWorkflow) partition() messages.GroupID {
	return messages.CallIDFrom(w.start.Call.Id).Partition()
}

func callsSocket(p *messages.Part) bool {
	return p.Kind == messages.PartKind_PART_STEP && !evaluates(p)
}

// anchorOf returns the first step whose socket's home has the most steps, or nil. The steps must not be placed
// yet. It does not depend on routes, so the same key finds the same workflow.
func anchorOf(parts []*messages.Part) (anchor *messages.Part) {
	steps, most := map[uint32]int{}, 0
	for _, p := range parts {
		if callsSocket(p) {
			steps[p.Partition]++
		}
	}
	for _, p := range parts {
		if n := steps[p.Partition]; callsSocket(p) && n > most {
			anchor, most = p, n
		}
	}
	return anchor
}

// homeOf returns the partition of a workflow without shards.
func homeOf(parts []*messages.Part) messages.GroupID {
	return messages.GroupID(max(anchorOf(parts).GetPartition(), 1))
}

// place chooses the shards of a workflow and of its steps.
func (t *Service) place(ctx context.Context, w *sendingWorkflow) error {
	start, id, step := w.start, w.id, anchorOf(w.start.Parts)
	if step == nil {
		return nil
	}
	anchor, err := t.sockets.Find(ctx, opWorkflow, step.Socket)
	if err != nil {
		return err
	}
	if !w.hasOwnKey && shard.Spreads(anchor.Route) {
		key, err := rpc.Key(opWorkflow, "")
		if err != nil {
			return err
		}
		id = messages.NewCallID(t.sockets.ReachableKey(anchor, key, nil), id.Partition(), 0)
	}
	anchor, err = t.sockets.Locate(ctx, anchor, id, nil, func(partition messages.GroupID) proto.Message {
		return &messages.StartWorkflow{Parts: wrapperParts(start.Parts), Call: &messages.Enqueue{Id: shard.Move(id, partition).Bytes(), Owner: start.Call.Owner}}
	})
	if err != nil {
		return err
	}
	placed := shard.Move(id, anchor.Partition)
	w.anchor, start.Call.Id = anchor, placed.Bytes()
	start.Anchor, start.Call.Route = anchor.ID, anchor.Stamp // the socket may get shards before the command arrives
	return t.placeSteps(ctx, start.Parts, placed, anchor.Processor)
}

// checkShard refuses a placed workflow if its shard is lost.
func (t *Service) checkShard(w *sendingWorkflow) error {
	if w.anchor == nil {
		return nil
	}
	return t.sockets.CheckShard(opWorkflow, w.anchor, w.partition(), shard.Spreads(w.anchor.Route) && w.anchor.Stamp != shard.DuplicatesOnly)
}

// wrapperParts returns the parts of a wrapper without their values, or nil for another workflow. A wrapper shares
// its key with the call that it stands for.
func wrapperParts(parts []*messages.Part) (bare []*messages.Part) {
	if messages.WrappedSocket(parts) == "" {
		return nil
	}
	for _, p := range parts {
		bare = append(bare, &messages.Part{Kind: p.Kind, Members: p.Members, NoInput: p.NoInput, Policy: p.Policy, Socket: p.Socket})
	}
	return bare
}

// placeSteps chooses a shard for each step of a spread socket. Steps of the workflow's own processor stay in its
// shard, and others follow a hash. id is that of the workflow, or another one in its partition.
func (t *Service) placeSteps(ctx context.Context, parts []*messages.Part, id messages.CallID, processor func() string) error {
	for n, p := range parts {
		if !callsSocket(p) {
			continue
		}
		to, err := t.sockets.Find(ctx, opWorkflow, p.Socket)
		if err != nil {
			return err
		}
		if shard.Spreads(to.Route) {
			p.Partition = uint32(t.sockets.ReachableShard(to, to.ForStep(processor(), id, uint32(n)), uint32(n)))
		}
	}
	return nil
}

// processorOf returns the ID of a call's processor, or "" if it cannot be read. Its steps then follow a hash.
func (t *Service) processorOf(ctx context.Context, id messages.CallID) string {
	response, err := t.cluster.Query(ctx, &messages.QueryRequest{Group: uint32(id.Partition()), Query: &messages.QueryRequest_Call{Call: &messages.CallQuery{Id: id.Bytes()}}})
	if err != nil || response.Call == nil {
		return ""
	}
	to, err := t.sockets.Find(ctx, opWorkflow, response.Call.Socket)
	if err != nil {
		return ""
	}
	return to.Processor()
}

// startStowed proposes a workflow that was placed and stowed. If its anchor's route has changed, it replaces w.start.
func (t *Service) startStowed(ctx context.Context, w *sendingWorkflow, waitFull bool) (enqueued *messages.Enqueued, position *messages.Position, err error) {
	send := func(latest *target.Socket) error {
		if latest != nil {
			if err := t.placeAgain(ctx, w); err != nil {
				return err
			}
		}
		return retryWhileFull(ctx, waitFull, func() (err error) {
			enqueued, position, err = t.propose(ctx, w.partition(), w.start)
			return err
		})
	}
	if w.anchor == nil {
		err = send(nil)
	} else {
		_, err = t.followRoute(ctx, opWorkflow, w.anchor.Name, nil, send)
	}
	return enqueued, position, err
}

// placeAgain builds, places and stows a workflow's command from its document. The refused command lacks its large
// values.
func (t *Service) placeAgain(ctx context.Context, w *sendingWorkflow) error {
	var input []byte
	if len(w.given) > 1 {
		input = w.given[1]
	}
	start, err := t.startOf(ctx, w.given[0], input)
	if err != nil {
		return invalidTree(start.GetName(), err)
	}
	call := proto.CloneOf(w.start.Call)
	call.Arguments = start.Call.Arguments
	w.start, start.Call = start, call
	if err := t.place(ctx, w); err != nil {
		return err
	}
	return t.stow(ctx, w.partition(), start, true)
}
