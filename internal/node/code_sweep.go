package node

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/messages"
)

const (
	// firstCodeSweep is short, so that nodes that restart often also sweep.
	firstCodeSweep    = time.Minute
	codeSweepInterval = time.Hour
	codeSweepTimeout  = 10 * time.Minute // for one partition
)

// sweepCode periodically deletes old code versions that no workflow needs, in the partitions that this
// node leads.
func (n *Node) sweepCode(ctx context.Context) {
	timer := time.NewTimer(firstCodeSweep)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}
		replicas := n.replicas.all()
		for _, group := range slices.Sorted(maps.Keys(replicas)) {
			if rep := replicas[group]; group != messages.Meta && rep.IsLeader() {
				err := n.sweepPartition(ctx, group, rep)
				if err == nil {
					err = n.pruneCode(ctx, group, rep)
				}
				if err != nil && ctx.Err() == nil {
					n.log.Warn("cannot check which old code versions workflows need; keeping all of them", "group", group.Name(), "error", err)
				}
			}
		}
		timer.Reset(codeSweepInterval)
	}
}

func (n *Node) sweepPartition(ctx context.Context, group messages.GroupID, rep *replica) error {
	ctx, cancel := context.WithTimeout(ctx, codeSweepTimeout)
	defer cancel()
	var sweeps []partition.CodeSweep
	err := rep.View(func(view kv.View, _ uint64) error {
		sweeps = partition.CodeSweeps(view)
		return nil
	})
	if err != nil || len(sweeps) == 0 {
		return err
	}
	indexes, err := n.partitionIndexes(ctx)
	if err != nil {
		return err
	}
	for _, sweep := range sweeps {
		var pins []*messages.WorkflowPin
		for _, at := range indexes {
			response, err := n.router.Query(ctx, &messages.QueryRequest{Group: at.Group, Index: at.Index, Query: &messages.QueryRequest_WorkflowPins{WorkflowPins: sweep.Query}})
			if err != nil {
				return err
			}
			pins = append(pins, response.WorkflowPins...)
		}
		if command := sweep.Command(pins); command != nil {
			reply, _, err := n.router.Propose(ctx, group, command)
			if err == nil {
				err = reply.GetError().Err()
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// partitionIndexes returns a read index for every partition, including any that was just added.
func (n *Node) partitionIndexes(ctx context.Context) (indexes []*messages.Position, err error) {
	latest, err := n.router.ReadIndex(ctx, messages.Meta)
	if err != nil {
		return nil, err
	}
	if err := (localModel{n}).WaitApplied(ctx, latest); err != nil {
		return nil, err
	}
	partitions, err := see(n, func(view kv.View) uint32 {
		_, count, _ := model.Network(view)
		return count
	})
	if err != nil {
		return nil, err
	}
	for group := uint32(1); group <= partitions; group++ {
		index, err := n.router.ReadIndex(ctx, messages.GroupID(group))
		if err != nil {
			return nil, err
		}
		indexes = append(indexes, &messages.Position{Group: group, Index: index})
	}
	return indexes, nil
}
