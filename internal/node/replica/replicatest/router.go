package replicatest

import (
	"context"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/internal/fault/failtest"
	"github.com/elasticcode/flow/messages"
)

// FailingRouter returns a router whose proposals and reads on this node can fail. It does not retry them.
func FailingRouter(r *failtest.Run, c cluster.RouterConfig) *cluster.Router {
	read := c.Query
	c.Local = failingLocal{c.Local, r}
	c.Query = func(ctx context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error) {
		return failtest.Get(r, "query", func() (*messages.QueryResponse, error) { return read(ctx, q) })
	}
	c.Placement = func(messages.GroupID) []messages.NodeID { return []messages.NodeID{c.Self} }
	c.Level = func() uint32 { return messages.FeatureLevel }
	c.Unserved = func(messages.GroupID) (why, remedy string) { return "", "" }
	return cluster.NewRouter(c)
}

type failingLocal struct {
	cluster.Local
	run *failtest.Run
}

func (l failingLocal) Group(id messages.GroupID) (cluster.Group, bool) {
	g, ok := l.Local.Group(id)
	return failingGroup{g, l.run, id}, ok
}

type failingGroup struct {
	cluster.Group
	run *failtest.Run
	id  messages.GroupID
}

func (g failingGroup) Propose(ctx context.Context, c messages.Command) (result messages.Result, index uint64, err error) {
	err = g.run.Write("propose to "+g.id.Name(), func() (err error) {
		result, index, err = g.Group.Propose(ctx, c)
		return err
	})
	return result, index, err
}

func (g failingGroup) ReadIndex(ctx context.Context) (uint64, error) {
	return failtest.Get(g.run, "read index of "+g.id.Name(), func() (uint64, error) { return g.Group.ReadIndex(ctx) })
}
