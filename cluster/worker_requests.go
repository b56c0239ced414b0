package cluster

import (
	"context"

	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/messages"
)

// The kinds that a worker node's router sends. Package allowlist decides which of these requests a
// server accepts.
const (
	KindPropose   = kindPropose
	KindReadIndex = kindReadIndex
	KindQuery     = kindQuery
)

// MaxChunksPerQuery is the number of chunks that a router requests in one query.
const MaxChunksPerQuery = chunksAsked

// The kinds that only worker nodes send.
const (
	KindView       peer.Kind = 20 // WorkerViewRequest
	KindAnnounce   peer.Kind = 21 // NodeInfo
	KindLeave      peer.Kind = 22 // WorkerLeaveRequest
	KindCredential peer.Kind = 23 // WorkerCredentialRequest
	KindProbeBack  peer.Kind = 27 // WorkerProbeRequest
	KindLinks      peer.Kind = 28 // NodeLinks
	KindRepository peer.Kind = 29 // ReadRepositoryRequest
	KindAllowBlobs peer.Kind = 30 // AllowBlobsRequest; the response is in the form of PackBlobs
	KindCode       peer.Kind = 31 // CodeRequest
)

// The kinds of package reads.
const (
	KindRead         peer.Kind = 12 // SlotRead, from a server to any node
	KindOpenRead     peer.Kind = 13 // OpenReadQuery, from any node to a server
	KindReadBacklogs peer.Kind = 14 // BacklogsQuery, between servers
)

// The streams that worker nodes open.
const (
	StreamAPI    peer.Stream = 1 // HTTP/2, with the API requests of functions
	StreamValues peer.Stream = 2 // large values; see upload.go
	StreamBlobs  peer.Stream = 3 // see package blobs
)

// Here carries out requests on this node's replicas, and never forwards them.
type Here struct{ router *Router }

// Here returns the router's local side.
func (r *Router) Here() Here { return Here{r} }

// Leads returns a NOT_LEADER error unless this node leads a group.
func (h Here) Leads(group messages.GroupID) error {
	_, err := h.router.led(group)
	return err
}

// Propose appends a command to the log of a group that this node leads.
func (h Here) Propose(ctx context.Context, group messages.GroupID, c messages.Command) (*messages.Reply, uint64, error) {
	return h.router.proposeHere(ctx, group, c)
}

// ReadIndex returns the read index of a group that this node leads.
func (h Here) ReadIndex(ctx context.Context, group messages.GroupID) (uint64, error) {
	return h.router.readIndexHere(ctx, group)
}

// Query reads from this node's replica.
func (h Here) Query(ctx context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error) {
	return h.router.queryHere(ctx, behindLimit, q)
}

// CatchUp waits until this node's replica of a group has applied all acknowledged entries.
func (h Here) CatchUp(ctx context.Context, group messages.GroupID) error {
	g, err := h.router.replica(group)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	index, err := h.router.ReadIndex(ctx, group)
	if err == nil {
		err = g.WaitApplied(ctx, index)
	}
	if err != nil {
		return messages.Errorf(messages.Unavailable, "read", group.Name(), "%v", err)
	}
	return nil
}
