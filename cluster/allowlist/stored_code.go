package allowlist

import (
	"context"

	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// code lets a node read the stored code of its pool's processors, and record their packages.
func (l *List) code(ctx context.Context, from peer.Worker, q *messages.CodeRequest) ([]byte, error) {
	err := l.latest(ctx, messages.Meta, func() error {
		return l.withPool(from, func(view kv.View, pool Pool) error {
			if pool.external != "" || !pool.hasID(view, q.Query.GetProcessor()) {
				return deny("read stored code", "this node does not build processor %.80s", q.Query.GetProcessor())
			}
			return nil
		})
	})
	if err != nil {
		return nil, err
	}
	return encoded(l.config.Server.StoredCode(ctx, q))
}
