package controller

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/internal/node/codestore"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/scheduling"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/storedcode"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

const (
	// firstCodeSweep is short, so that nodes that restart often also sweep.
	firstCodeSweep    = time.Minute
	codeSweepInterval = time.Hour
	codeSweepTimeout  = 10 * time.Minute // for one partition
)

// CodeSweeper deletes unused code versions.
type CodeSweeper struct {
	Model     *replica.Model
	Replicas  *replica.Set
	Router    *cluster.Router
	CodeStore *codestore.Store
	Now       func() time.Time
	Log       *slog.Logger
}

// Run periodically deletes old code versions that no workflow needs, in the partitions that this
// node leads.
func (s *CodeSweeper) Run(ctx context.Context) {
	timer := time.NewTimer(firstCodeSweep)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}
		replicas := s.Replicas.All()
		for _, group := range slices.Sorted(maps.Keys(replicas)) {
			if rep := replicas[group]; group != messages.Meta && rep.IsLeader() {
				err := s.SweepPartition(ctx, group, rep)
				if err == nil {
					err = s.pruneCode(ctx, group, rep)
				}
				if err != nil && ctx.Err() == nil {
					s.Log.Warn("cannot check which old code versions workflows need; keeping all of them", "group", group.Name(), "error", err)
				}
			}
		}
		timer.Reset(codeSweepInterval)
	}
}

// SweepPartition deletes a partition's old code versions that no workflow needs.
func (s *CodeSweeper) SweepPartition(ctx context.Context, group messages.GroupID, rep *replica.Replica) error {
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
	indexes, err := partitionIndexes(ctx, s.Router, s.Model)
	if err != nil {
		return err
	}
	for _, sweep := range sweeps {
		var pins []*messages.WorkflowPin
		for _, at := range indexes {
			response, err := s.Router.Query(ctx, &messages.QueryRequest{Group: at.Group, Index: at.Index, Shards: shardquery.EveryPartition,
				Query: &messages.QueryRequest_WorkflowPins{WorkflowPins: sweep.Query}})
			if err != nil {
				return err
			}
			pins = append(pins, response.WorkflowPins...)
		}
		if command := sweep.Command(pins); command != nil {
			reply, _, err := s.Router.Propose(ctx, group, command)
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
func partitionIndexes(ctx context.Context, router *cluster.Router, meta *replica.Model) (indexes []*messages.Position, err error) {
	latest, err := router.ReadIndex(ctx, messages.Meta)
	if err != nil {
		return nil, err
	}
	if err := meta.WaitApplied(ctx, latest); err != nil {
		return nil, err
	}
	partitions, err := replica.Read(meta, func(view kv.View) uint32 {
		_, count, _ := model.Network(view)
		return count
	})
	if err != nil {
		return nil, err
	}
	for group := uint32(1); group <= partitions; group++ {
		index, err := router.ReadIndex(ctx, messages.GroupID(group))
		if err != nil {
			return nil, err
		}
		indexes = append(indexes, &messages.Position{Group: group, Index: index})
	}
	return indexes, nil
}

// pruneCode deletes the stored commits that neither a partition nor the model needs. It must follow a
// successful sweep, which updates the pins of workflows.
func (s *CodeSweeper) pruneCode(ctx context.Context, group messages.GroupID, rep *replica.Replica) error {
	all, err := replica.Read(s.Model, deployedCode)
	if err != nil {
		return err
	}
	for _, d := range all {
		command := &messages.PruneCode{Processor: d.processor.Id}
		err := rep.View(func(view kv.View, _ uint64) error {
			command.Commits = slices.DeleteFunc(storedcode.Unused(view, d.processor.Id, s.Now().UnixMicro()), d.has)
			return nil
		})
		if err == nil && len(command.Commits) > 0 && shard.IsSharded(d.processor.GetProcessor()) {
			command.Commits, err = s.withoutPinned(ctx, d.processor, command.Commits)
		}
		if err == nil && len(command.Commits) > 0 {
			err = s.CodeStore.Propose(ctx, group, command)
		}
		if err != nil {
			return err
		}
	}
	if group != messages.UploadsGroup {
		return nil
	}
	return s.pruneUploads(ctx, rep, all)
}

// pruneUploads deletes the uploads that are a day old. It keeps those that a processor needs, because a
// restored network may not have copied them to the processor's home yet.
func (s *CodeSweeper) pruneUploads(ctx context.Context, rep *replica.Replica, all []processorCode) error {
	command := &messages.PruneCode{Processor: messages.Uploads}
	err := rep.View(func(view kv.View, _ uint64) error {
		command.Commits = storedcode.Unused(view, messages.Uploads, s.Now().UnixMicro())
		return nil
	})
	for _, d := range all {
		command.Commits = slices.DeleteFunc(command.Commits, d.has)
		hasUploads := slices.ContainsFunc(d.codes, func(c *messages.Code) bool { return c.GetUpload() != "" })
		if err == nil && len(command.Commits) > 0 && hasUploads {
			command.Commits, err = s.withoutPinned(ctx, d.processor, command.Commits)
		}
	}
	if err != nil || len(command.Commits) == 0 {
		return err
	}
	return s.CodeStore.Propose(ctx, messages.UploadsGroup, command)
}

// withoutPinned removes the commits that calls in any shard are pinned to. Only home stores code, and it
// knows only its own pins.
func (s *CodeSweeper) withoutPinned(ctx context.Context, o *messages.Object, commits []string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, codeSweepTimeout)
	defer cancel()
	response, err := shardquery.Gather(ctx, linearizable(s.Router), o.GetProcessor(), &messages.QueryRequest{
		Query: &messages.QueryRequest_Pins{Pins: &messages.PinsQuery{Processor: o.Id}}})
	if err != nil {
		return nil, err
	}
	pinned := processorCode{processor: o}
	for _, pin := range response.Pins {
		pinned.codes = append(pinned.codes, pin.Code)
	}
	return slices.DeleteFunc(commits, pinned.has), nil
}

// processorCode is a processor with the code that the model needs.
type processorCode struct {
	processor *messages.Object
	codes     []*messages.Code
}

func (d processorCode) has(commit string) bool {
	return slices.ContainsFunc(d.codes, func(c *messages.Code) bool { return messages.RepositoryCommit(c.GetCommit()) == commit })
}

// deployedCode returns the code of all processors.
func deployedCode(view kv.View) (all []processorCode) {
	for _, o := range model.Processors(view) {
		if o.Status != model.Deleting && !o.GetProcessor().BuiltinEcho {
			all = append(all, processorCode{o, scheduling.DeployedCode(view, o)})
		}
	}
	return all
}
