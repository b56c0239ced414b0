package selection

import (
	"bytes"
	"context"
	"iter"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// Querier reads partitions.
type Querier interface {
	Query(context.Context, messages.GroupID, *messages.QueryRequest) (*messages.QueryResponse, error)
}

// Source is a running network, or snapshots of its partitions.
type Source interface {
	Querier
	// AwaitDelivery waits until a partition has delivered the messages that are in its outboxes now.
	AwaitDelivery(context.Context, messages.GroupID) error
	// AwaitPostponed is like AwaitDelivery for only the messages that a partition has sent to itself.
	AwaitPostponed(context.Context, messages.GroupID) error
	// Frozen reports whether the partitions cannot change.
	Frozen() bool
}

// Snapshots is the Source of partitions that do not change.
type Snapshots struct{ Querier }

// AwaitDelivery returns immediately.
func (Snapshots) AwaitDelivery(context.Context, messages.GroupID) error { return nil }

// AwaitPostponed returns immediately.
func (Snapshots) AwaitPostponed(context.Context, messages.GroupID) error { return nil }

// Frozen returns true.
func (Snapshots) Frozen() bool { return true }

// Scan passes every page of a query in some partitions to visit.
func Scan(ctx context.Context, from Querier, groups []messages.GroupID, q *messages.ErasableQuery, visit func(messages.GroupID, *messages.ErasablePage) error) error {
	for _, group := range groups {
		for more := true; more; more = len(q.From) > 0 {
			response, err := from.Query(ctx, group, &messages.QueryRequest{Query: &messages.QueryRequest_Erasable{Erasable: proto.CloneOf(q)}})
			if err != nil {
				return err
			}
			if err := visit(group, response.Erasable); err != nil {
				return err
			}
			q.From = response.Erasable.Next
		}
	}
	return nil
}

// ByPartition yields IDs in chunks of at most size that belong to one partition.
func ByPartition(ids []messages.CallID, size int) iter.Seq2[messages.GroupID, [][]byte] {
	return func(yield func(messages.GroupID, [][]byte) bool) {
		var groups [messages.MaxPartitions + 1][][]byte
		for _, id := range ids {
			groups[id.Partition()] = append(groups[id.Partition()], id.Bytes())
		}
		for group, all := range groups {
			for chunk := range slices.Chunk(all, size) {
				if !yield(messages.GroupID(group), chunk) {
					return
				}
			}
		}
	}
}

// CompareIDs orders the IDs of calls.
func CompareIDs(a, b messages.CallID) int { return bytes.Compare(a[:], b[:]) }
