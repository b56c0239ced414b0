package guard

import (
	"context"
	"net/http"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// The token of a function is known only to the node that runs it. A worker node checks the token,
// and forwards the request to a server with the processor's ID in processorHeader. The server accepts
// that header only on an authenticated connection from a worker node that may run the processor.
const processorHeader = "Flow-Processor"

// WorkerNode is the remote address of a connection from a worker node. It is not a TCP address, so
// such a connection never counts as local.
type WorkerNode struct {
	ID    messages.NodeID
	Token string // the ID of its join token
	// Runs reports whether the node may run a processor.
	Runs func(view kv.View, processor *messages.Object) bool
	// External reports whether the node is an external node. It can be nil.
	External func(view kv.View) bool
}

// Network implements net.Addr.
func (*WorkerNode) Network() string { return "node" }

func (w *WorkerNode) String() string { return string(w.ID) }

type workerNodeKey struct{}

// OnWorkerNode returns a context in which AllowBlobs checks a processor's account as a worker node uses it.
func OnWorkerNode(ctx context.Context, node messages.NodeID) context.Context {
	return context.WithValue(ctx, workerNodeKey{}, node)
}

type externalNodeKey struct{}

// FromExternalNode returns a context in which a processor's account is checked as an external node uses it.
func FromExternalNode(ctx context.Context) context.Context {
	return context.WithValue(ctx, externalNodeKey{}, true)
}

func isExternal(ctx context.Context) bool { return ctx.Value(externalNodeKey{}) != nil }

// throttleKey returns the client for which wrong passwords are counted. That is the host of its
// address, or a worker node's join token, because one token can create any number of node IDs.
func throttleKey(ctx context.Context, address string) string {
	if o, _ := ctx.Value(originKey{}).(*origin); o != nil && o.conn != nil {
		if node, ok := o.conn.RemoteAddr().(*WorkerNode); ok {
			return "join token " + node.Token
		}
	}
	return hostOf(address)
}

// forwardedWorker returns the function on a worker node that sent a request, or nil.
func forwardedWorker(r *http.Request) *worker {
	o, _ := r.Context().Value(originKey{}).(*origin)
	if o == nil {
		return nil
	}
	node, ok := o.conn.RemoteAddr().(*WorkerNode)
	if !ok || r.Header.Get(processorHeader) == "" {
		return nil
	}
	w := &worker{processor: r.Header.Get(processorHeader), node: node}
	w.holders.Store(1)
	return w
}

// Vouch prepares the headers of a request that a worker node forwards. If the request has a token
// from WorkerToken, Vouch replaces it with the ID of its processor. The server checks any other
// credentials.
func (g *Guard) Vouch(header http.Header) {
	header.Del(processorHeader)
	if w := g.workers.find(tokenOf(header)); w != nil {
		header.Set("Authorization", "Bearer "+tokenPrefix+workerToken+"_forwarded")
		header.Set(processorHeader, w.processor)
	}
}
