package objects

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/conc/timeout"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/shards"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

const (
	shardTimeout = 3 * time.Second // after which a shard counts as unreachable
	shardMinutes = 5               // that ShardInfo.completed covers
)

// ListShards describes a processor's shards and sockets, as they are or as an update would leave them. A shard
// that does not respond is listed with its problem.
func (o *Service) ListShards(ctx context.Context, r *connect.Request[messages.ListShardsRequest]) (*connect.Response[messages.ListShardsResponse], error) {
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	response, err := o.listShards(bounded, r.Msg)
	return rpc.Respond(response, rpc.Annotate(ctx, err, opListShards, subjectOf(messages.Kind_KIND_PROCESSOR, r.Msg.Processor)))
}

const opListShards = "list shards of"

func (o *Service) listShards(ctx context.Context, m *messages.ListShardsRequest) (*messages.ListShardsResponse, error) {
	update, err := o.previewedUpdate(ctx, m)
	if err != nil {
		return nil, err
	}
	response := new(messages.ListShardsResponse)
	var now *messages.Processor
	var classes []shardquery.Class // those of response.Classes, and then of response.KeyedSockets
	var sockets []string           // the IDs of response.Sockets
	err = o.reads.Latest(ctx, nil, func(view kv.View, applied uint64) (err error) {
		object, ok := model.Get(view, messages.Kind_KIND_PROCESSOR, m.Processor)
		if !ok {
			return backend.NotFound(view, opListShards, messages.Kind_KIND_PROCESSOR, m.Processor)
		}
		now = object.GetProcessor()
		seen := o.guard.Seen(ctx, view)
		classes, response.Classes = visibleClasses(view, object, seen)
		response.KeyedSockets = nil
		for _, socket := range sortedSockets(view, object) {
			if keys, info := keysOf(view, object, socket); info != nil && (seen == nil || seen(socket)) {
				classes, response.KeyedSockets = append(classes, keys), append(response.KeyedSockets, info)
			}
		}
		if update != nil {
			if view, err = preview(view, applied, update); err != nil {
				return err
			}
			object, _ = model.Get(view, object.Kind, object.Id)
		}
		response.Shards, response.Sockets, sockets = shardStates(now, object.GetProcessor()), nil, nil
		for _, socket := range sortedSockets(view, object) {
			if seen == nil || seen(socket) {
				why := model.WhyHome(view, socket)
				response.Sockets = append(response.Sockets, &messages.SocketShards{Socket: socket.Name, WhyHome: why, AwaitsRepeat: why == shards.WhyKeysWait})
				sockets = append(sockets, socket.Id)
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	info, err := o.network.Info(ctx)
	if err != nil {
		return nil, err
	}
	open := make([][]int64, len(response.Shards))
	var asking sync.WaitGroup
	for i, s := range response.Shards {
		g := groupOf(info, messages.GroupID(s.Partition))
		s.Leader, s.Servers, s.Problem, s.Load = g.GetLeader(), g.GetVoters(), g.GetProblem(), g.GetLoad()
		if s.Problem == "" && s.State == messages.ShardOpen {
			asking.Go(func() { open[i] = o.countShard(ctx, now, sockets, s) })
		}
	}
	asking.Wait()
	for i, info := range slices.Concat(response.Classes, response.KeyedSockets) {
		if err := o.describeMove(ctx, classes[i], response.Shards, info); err != nil {
			return nil, err
		}
	}
	for _, counts := range open[1:] {
		for i, n := range counts {
			response.Sockets[i].OpenElsewhere += n
		}
	}
	return response, nil
}

func sortedSockets(view kv.View, processor *messages.Object) []*messages.Object {
	all := socketsOf(view, processor)
	slices.SortFunc(all, func(a, b *messages.Object) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

// previewedUpdate returns the command of a dry run, or nil if the request is none.
func (o *Service) previewedUpdate(ctx context.Context, m *messages.ListShardsRequest) (*messages.Update, error) {
	if m.Object == nil && len(m.Fields) == 0 {
		return nil, nil
	}
	const op, kind = "preview an update of", messages.Kind_KIND_PROCESSOR
	if m.Object == nil || len(m.Fields) == 0 {
		return nil, messages.Errorf(messages.Invalid, op, subjectOf(kind, m.Processor), "a dry run needs both object and fields")
	}
	if changesCode(&messages.UpdateRequest{Kind: kind, Fields: m.Fields}) || slices.Contains(m.Fields, resolvedCommit) {
		return nil, messages.Errorf(messages.Invalid, op, subjectOf(kind, m.Processor), "a dry run cannot change the processor's code")
	}
	update := &messages.Update{Kind: kind, Name: m.Processor, Object: m.Object, Fields: m.Fields}
	if err := cmp.Or(checkKnownFields(update), o.checkNewShards(ctx, update), o.checkClasses(ctx, update, nil)); err != nil {
		return nil, err
	}
	guard.Sign(ctx, update)
	return update, nil
}

// preview applies a command to a temporary copy of the model, and returns that copy.
func preview(view kv.View, applied uint64, m proto.Message) (kv.View, error) {
	command, err := messages.NewCommand(m)
	if err != nil {
		return nil, err
	}
	after := kv.NewOverlay(view)
	result, err := model.Machine{Supports: messages.FeatureLevel}.Apply(after, applied+1, time.Now().UnixMicro(), command)
	return after, rpc.Refusal(result.Reply, err)
}

// shardStates returns the shards that a processor has after an update, with their states before it.
func shardStates(before, after *messages.Processor) (all []*messages.ShardInfo) {
	for _, partition := range shard.All(after) {
		state := messages.ShardPlanned
		if slices.Contains(shard.Open(before), partition) {
			state = messages.ShardOpen
		} else if shard.Has(before, partition) {
			state = messages.ShardPreparing
		}
		all = append(all, &messages.ShardInfo{Partition: uint32(partition), State: state})
	}
	return all
}

// groupOf returns the description of a partition, or nil.
func groupOf(info *messages.NetworkInfo, partition messages.GroupID) *messages.GroupInfo {
	for _, g := range info.GetGroups() {
		if g.Group == uint32(partition) {
			return g
		}
	}
	return nil
}

// countShard sets a shard's numbers, and returns each socket's open calls in it. If the shard does not respond,
// it sets only its problem.
func (o *Service) countShard(ctx context.Context, p *messages.Processor, sockets []string, s *messages.ShardInfo) []int64 {
	if len(sockets) == 0 { // an empty list would select the sockets of all processors
		return nil
	}
	partition := messages.GroupID(s.Partition)
	ctx, cancel := timeout.After(ctx, shardTimeout)
	defer cancel()
	index, err := o.cluster.ReadIndex(ctx, partition)
	ask := func(q *messages.QueryRequest) (response *messages.QueryResponse) { // it does nothing after an error
		if err == nil {
			q.Index = index
			response, err = o.cluster.Query(ctx, shardquery.To(p, partition, q))
		}
		return response
	}
	var total, completed, bytes int64
	open := make([]int64, len(sockets))
	for i, id := range sockets {
		stats := ask(&messages.QueryRequest{Query: &messages.QueryRequest_Stats{Stats: &messages.StatsQuery{Socket: id}}}).GetStats()
		open[i] = stats.GetQueued() + stats.GetRunning()
		total += open[i]
		bytes += stats.GetHeldBytes() + stats.GetRetainedBytes()
	}
	recent := &messages.ActivityQuery{Sockets: sockets, Minutes: shardMinutes}
	for _, a := range ask(&messages.QueryRequest{Query: &messages.QueryRequest_Activity{Activity: recent}}).GetActivity() {
		completed += a.Completed
	}
	if err != nil {
		s.Problem = timeout.Explain(ctx, err).Error()
		return nil
	}
	s.OpenCalls, s.Completed, s.Bytes = total, completed, bytes
	return open
}

// checkNewShards refuses to add shards while one of the processor's partitions has no quorum. The model
// cannot do this, because it knows nothing of quorums.
func (o *Service) checkNewShards(ctx context.Context, command proto.Message) error {
	if !sets(command, func(o *messages.Object) bool { return o.GetProcessor().GetShards() > 0 }) {
		return nil
	}
	var raised []*messages.Object
	err := o.reads.Latest(ctx, nil, func(view kv.View, applied uint64) error {
		signed := proto.Clone(command)
		guard.Sign(ctx, signed)
		if after, refusal := preview(view, applied, signed); refusal == nil { // the model reports its own refusals
			raised = raisedProcessors(view, after)
		}
		return nil
	})
	if err != nil || len(raised) == 0 {
		return err
	}
	info, err := o.network.Info(ctx)
	if err != nil {
		return err
	}
	for _, processor := range raised {
		for _, partition := range shard.All(processor.GetProcessor()) {
			if problem := groupOf(info, partition).GetProblem(); problem != "" {
				return messages.Errorf(messages.Conflict, "add shards to", subjectOf(processor.Kind, processor.Name), "%s is unavailable: %s", partition.Name(), problem).
					WithHint("retry when `flowcli network` shows a leader for it")
			}
		}
	}
	return nil
}

// raisedProcessors returns the processors that a change gives more shards.
func raisedProcessors(before, after kv.View) []*messages.Object {
	return slices.DeleteFunc(store.All(after, messages.Kind_KIND_PROCESSOR), func(o *messages.Object) bool {
		was, _ := model.Get(before, o.Kind, o.Id)
		return len(shard.All(o.GetProcessor())) <= len(shard.All(was.GetProcessor()))
	})
}
