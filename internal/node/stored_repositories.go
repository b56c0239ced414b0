//go:build !wasip1

package node

import (
	"context"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// readRepository reads a stored repository from this node's replica of the model.
func (n *Node) readRepository(ctx context.Context, q *messages.ReadRepositoryRequest) (response *messages.ReadRepositoryResponse, err error) {
	err = localModel{n}.View(ctx, func(view kv.View, _ uint64) (err error) {
		response, err = model.ReadRepository(view, q)
		return err
	})
	return response, err
}

// readRepository reads a stored repository from a server, because a worker node has no replica.
func (r remoteCluster) readRepository(ctx context.Context, q *messages.ReadRepositoryRequest) (*messages.ReadRepositoryResponse, error) {
	body, err := r.node.request(ctx, cluster.KindRepository, q)
	if err != nil {
		return nil, err
	}
	response := new(messages.ReadRepositoryResponse)
	return response, messages.Decode(body, response)
}
