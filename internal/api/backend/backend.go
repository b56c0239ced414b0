// Package backend is what the API stands on: the cluster, this node's replica of the model, source
// code and the network, as interfaces that node fills; and how the model is read.
package backend

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/messages"
)

// Cluster carries commands and queries to the groups. It works from any node
// and tries again over changes of leader until the context ends.
type Cluster interface {
	// Propose puts a command into a group's log. A refusal is in the reply.
	Propose(ctx context.Context, group messages.GroupID, m proto.Message) (*messages.Reply, *messages.Position, error)
	// Call enqueues and waits for the call's end.
	Call(ctx context.Context, m *messages.Enqueue) (*messages.CallResponse, error)
	// Calls is Call for several of one partition. tell hears of each once, before
	// Calls returns, and must not block.
	Calls(ctx context.Context, all []*messages.Enqueue, tell func(i int, answer *messages.CallResponse, err error))
	// Await waits for a call's end.
	Await(ctx context.Context, id messages.CallID) (*messages.Call, error)
	// AwaitSome waits until some of a batch's calls have ended, and gives those.
	AwaitSome(ctx context.Context, q *messages.AwaitSomeRequest) ([]*messages.Call, error)
	// ReadIndex gives the index that a linearizable read must have applied.
	ReadIndex(ctx context.Context, group messages.GroupID) (uint64, error)
	// Stow puts references in the places of values, so that no more than most
	// bytes stay, and brings their texts to a partition before. client: a client
	// sent them.
	Stow(ctx context.Context, group messages.GroupID, most int, client bool, values []*[]byte) error
	// Bring brings values to a partition whose references stand in their places already.
	Bring(ctx context.Context, group messages.GroupID, client bool, all []messages.Large) error
	// Level is the network's feature level, as far as this node knows.
	Level() uint32
	// Fetch gives the text that a reference stands for.
	Fetch(ctx context.Context, group messages.GroupID, r messages.Reference) ([]byte, error)
	// Poll asks a partition's leader for what has happened there, and waits a
	// while for something to happen.
	Poll(ctx context.Context, q *messages.PollRequest) (*messages.PollResponse, error)
	// Query asks a replica of a partition.
	Query(ctx context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error)
}

// Model is this node's replica of the object model.
type Model interface {
	// View reads one consistent state, and tells its applied index.
	View(ctx context.Context, read func(view kv.View, applied uint64) error) error
	// WaitApplied waits until the replica has applied an index.
	WaitApplied(ctx context.Context, index uint64) error
	// Changed is closed when the next change is applied.
	Changed() <-chan struct{}
}

// Source reads code where it lives. It runs none of it.
type Source interface {
	// Inspect gives the commit that a processor's reference stands for now, and
	// the public functions of its module there.
	Inspect(ctx context.Context, p *messages.Processor) (commit string, functions []*messages.Function, err error)
}

// Network tells of nodes and groups, and of what goes on at a node.
type Network interface {
	Info(ctx context.Context) (*messages.NetworkInfo, error)
	// Printed asks a node what an attempt that runs there has printed so far.
	Printed(ctx context.Context, node messages.NodeID, q *messages.PrintedQuery) (*messages.PrintedAnswer, error)
	// Slots asks a node what its slots do now. A grace tells it for how long its calls may go on
	// once it is drained; 0: as it knows.
	Slots(ctx context.Context, node messages.NodeID, grace time.Duration) (*messages.NodeSlots, error)
	// History asks a node what it remembers of the calls that ended.
	History(ctx context.Context, node messages.NodeID, q *messages.HistoryQuery) (*messages.History, error)
}
