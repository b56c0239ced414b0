package shardquery

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// Gather sends a query to all shards of a processor or socket, and returns the response that one partition
// with all their calls would give. It fails if any shard does.
func Gather(ctx context.Context, query Query, p shard.Placed, q *messages.QueryRequest) (*messages.QueryResponse, error) {
	responses, err := Each(ctx, query, p, q)
	if err != nil {
		return nil, err
	}
	return Merge(q, responses)
}

// Stats returns the counts of a socket's calls in all its shards.
func Stats(ctx context.Context, query Query, socket *messages.Object) (*messages.Stats, error) {
	response, err := Gather(ctx, query, socket.GetSocket(), &messages.QueryRequest{Query: &messages.QueryRequest_Stats{Stats: &messages.StatsQuery{Socket: socket.Id}}})
	return response.GetStats(), err
}

// FirstCalls returns the first call of a socket's list in each shard that has one.
func FirstCalls(ctx context.Context, query Query, socket *messages.Object, list *messages.ListCallsRequest) ([]*messages.Call, error) {
	list.Socket, list.Rows, list.NoTotal = socket.Id, 1, true
	responses, err := Each(ctx, query, socket.GetSocket(), &messages.QueryRequest{Query: &messages.QueryRequest_List{List: list}})
	if err != nil {
		return nil, err
	}
	return concat(responses, func(r *messages.QueryResponse) []*messages.Call { return r.GetPage().GetCalls() }), nil
}

// Merge combines the responses of several partitions to one query, and may modify them. It fails for a
// kind of query that has no merge, such as a paged list.
func Merge(q *messages.QueryRequest, responses []*messages.QueryResponse) (*messages.QueryResponse, error) {
	if len(responses) == 1 {
		return responses[0], nil
	}
	merged := new(messages.QueryResponse)
	var err error
	switch q.GetQuery().(type) {
	case *messages.QueryRequest_Stats:
		merged.Stats = mergeStats(responses)
	case *messages.QueryRequest_Pins:
		merged.Pins = mergePins(responses)
	case *messages.QueryRequest_Canary:
		merged.Canary = mergeCanary(responses)
	case *messages.QueryRequest_Metrics:
		merged.Metrics, err = mergeMetrics(responses)
	case *messages.QueryRequest_Waiting:
		merged.Waiting = slices.Compact(slices.Sorted(slices.Values(concat(responses, (*messages.QueryResponse).GetWaiting))))
	case *messages.QueryRequest_Standings:
		merged.Standings = byKey(concat(responses, (*messages.QueryResponse).GetStandings), (*messages.Standing).GetSocket, add)
	case *messages.QueryRequest_Activity:
		merged.Activity = byKey(concat(responses, (*messages.QueryResponse).GetActivity), (*messages.SocketActivity).GetSocket, addActivity)
	case *messages.QueryRequest_Busiest:
		merged.Busiest = byKey(concat(responses, (*messages.QueryResponse).GetBusiest), (*messages.RankedSocket).GetSocket, addRank)
		slices.SortStableFunc(merged.Busiest, func(a, b *messages.RankedSocket) int {
			return cmp.Or(cmp.Compare(b.Calls, a.Calls), cmp.Compare(b.Rank, a.Rank))
		})
	case *messages.QueryRequest_Sinks:
		key := func(p *messages.SinkProgress) [2]string { return [2]string{p.Sink, p.Socket} }
		merged.Sinks = byKey(concat(responses, (*messages.QueryResponse).GetSinks), key, addProgress)
	default:
		err = fmt.Errorf("internal error: the shards' responses to %T cannot be merged", q.GetQuery())
	}
	return merged, err
}

func concat[From, T any](all []From, part func(From) []T) (parts []T) {
	for _, one := range all {
		parts = append(parts, part(one)...)
	}
	return parts
}

// byKey adds each row to the first one with the same key, and returns those first rows in their order.
func byKey[T any, K comparable](rows []T, key func(T) K, add func(to, from T)) (merged []T) {
	first := map[K]T{}
	for _, row := range rows {
		if to, ok := first[key(row)]; ok {
			add(to, row)
		} else {
			first[key(row)], merged = row, append(merged, row)
		}
	}
	return merged
}

// add sums the integers of two messages, and sets the other fields that to lacks. So a new field counts
// in all shards, unless its message's merge overwrites it.
func add[M proto.Message](to, from M) {
	sum := to.ProtoReflect()
	from.ProtoReflect().Range(func(field protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		if !sum.Has(field) {
			sum.Set(field, v)
			return true
		}
		switch n := v.Interface().(type) {
		case int32:
			sum.Set(field, protoreflect.ValueOfInt32(int32(sum.Get(field).Int())+n))
		case int64:
			sum.Set(field, protoreflect.ValueOfInt64(sum.Get(field).Int()+n))
		case uint32:
			sum.Set(field, protoreflect.ValueOfUint32(uint32(sum.Get(field).Uint())+n))
		case uint64:
			sum.Set(field, protoreflect.ValueOfUint64(sum.Get(field).Uint()+n))
		}
		return true
	})
}

// earliest returns the earlier of two times. A time of 0 is unset.
func earliest(a, b int64) int64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }

func mergeStats(responses []*messages.QueryResponse) *messages.Stats {
	sum, level := new(messages.Stats), uint32(math.MaxUint32)
	for _, r := range responses {
		add(sum, r.GetStats())
		level = min(level, r.GetStats().GetFeatureLevel())
	}
	sum.FeatureLevel = level
	return sum
}

func mergePins(responses []*messages.QueryResponse) []*messages.Pin {
	key := func(p *messages.Pin) [2]string { return [2]string{p.Processor, p.Code.GetCommit()} }
	return byKey(concat(responses, (*messages.QueryResponse).GetPins), key, func(to, from *messages.Pin) {
		warnings := slices.Compact(slices.Sorted(slices.Values(slices.Concat(to.Warnings, from.Warnings))))
		add(to, from)
		to.Warnings = warnings
	})
}

// mergeCanary returns counts without an ID while the shards know different canaries.
func mergeCanary(responses []*messages.QueryResponse) *messages.CanaryCounts {
	sum := new(messages.CanaryCounts)
	var functions []*messages.CanaryFunction
	var hangingElsewhere uint64 // in shards that have a free slot
	for _, r := range responses {
		counts := r.GetCanary()
		if counts.GetId() != responses[0].GetCanary().GetId() {
			return new(messages.CanaryCounts)
		}
		add(sum, counts)
		sum.Id, functions = counts.GetId(), append(functions, counts.GetFunctions()...)
		for _, f := range counts.GetFunctions() {
			if counts.BusySlots == 0 {
				hangingElsewhere += f.Hanging
			}
		}
	}
	// One full shard already delays calls. The slots must still include those of all hanging calls.
	if sum.BusySlots > 0 {
		sum.BusySlots += uint32(hangingElsewhere)
	}
	sum.Functions = byKey(functions, (*messages.CanaryFunction).GetFunction, func(to, from *messages.CanaryFunction) {
		since, longest := earliest(to.Since, from.Since), max(to.OldLongest, from.OldLongest)
		add(to, from)
		to.Since, to.OldLongest = since, longest
	})
	slices.SortFunc(sum.Functions, func(a, b *messages.CanaryFunction) int { return cmp.Compare(a.Function, b.Function) })
	return sum
}

// addActivity sets LastFailed if the latest call of any shard has failed.
func addActivity(to, from *messages.SocketActivity) {
	a, b := proto.CloneOf(to), from
	add(to, from)
	to.OldestWait, to.BlockedWait = max(a.OldestWait, b.OldestWait), max(a.BlockedWait, b.BlockedWait)
	to.Losses, to.Snoozes = max(a.Losses, b.Losses), cmp.Or(a.Snoozes, b.Snoozes)
	if b.Losses > a.Losses {
		to.LostCall = b.LostCall
	}
}

// addRank adds two ranks, which are binary logarithms.
func addRank(to, from *messages.RankedSocket) {
	high, low := max(to.Rank, from.Rank), min(to.Rank, from.Rank)
	to.Calls += from.Calls
	to.Rank = high + math.Log2(1+math.Exp2(low-high))
}

func addProgress(to, from *messages.SinkProgress) {
	since, failing, last := earliest(to.Since, from.Since), earliest(to.Failing, from.Failing), max(to.Last, from.Last)
	add(to, from)
	to.Since, to.Failing, to.Last = since, failing, last
}
