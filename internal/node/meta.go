package node

import (
	"context"
	"sync"

	"github.com/elasticcode/flow/actors/agent"
	"github.com/elasticcode/flow/actors/leader"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// metaObserver hears what happens to this node's replica of the meta group.
type metaObserver struct {
	node       *Node
	rep        *replica
	rebalancer *leaderTask
	reviewer   *leaderTask
	backup     *leaderTask
	judge      *leaderTask
	releaser   *leaderTask
}

func (o *metaObserver) attach(rep *replica) error {
	o.rep, o.rebalancer = rep, &leaderTask{node: o.node, run: o.node.rebalance}
	o.reviewer = &leaderTask{node: o.node, run: o.node.reviewManifests}
	o.backup = &leaderTask{node: o.node, run: o.node.backUpContinuously}
	o.judge = &leaderTask{node: o.node, run: o.node.judgeCanaries}
	o.releaser = &leaderTask{node: o.node, run: o.node.releaseErasures}
	return nil
}

func (o *metaObserver) Applied(_ uint64, results []messages.Result) {
	o.rep.kickIfPosted(results)
}

func (o *metaObserver) Leading(uint64) {
	o.rep.courier.start()
	o.rebalancer.start()
	o.reviewer.start()
	o.backup.start()
	o.judge.start()
	o.releaser.start()
	o.node.kick()
}

func (o *metaObserver) Following() {
	o.rep.courier.stop()
	o.rebalancer.stop()
	o.reviewer.stop()
	o.backup.stop()
	o.judge.stop()
	o.releaser.stop()
}

// changes tells whoever waits that the model has changed.
type changes struct {
	mu   sync.Mutex
	next chan struct{}
}

func newChanges() *changes { return &changes{next: make(chan struct{})} }

func (c *changes) announce() {
	c.mu.Lock()
	defer c.mu.Unlock()
	close(c.next)
	c.next = make(chan struct{})
}

// changed is closed at the next change.
func (c *changes) changed() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.next
}

// localModel is this node's replica of the object model.
type localModel struct{ node *Node }

func (m localModel) replica() (*replica, error) {
	if r := m.node.replicas.get(messages.Meta); r != nil {
		return r, nil
	}
	why, remedy := m.node.joining()
	if why == "" {
		return m.replica() // it has joined just now
	}
	return nil, messages.Errorf(messages.Unavailable, "read the configuration", "", "%s", why).WithHint("%s", remedy)
}

func (m localModel) View(_ context.Context, f func(view kv.View, applied uint64) error) error {
	r, err := m.replica()
	if err != nil {
		return err
	}
	return r.View(f)
}

func (m localModel) WaitApplied(ctx context.Context, index uint64) error {
	r, err := m.replica()
	if err != nil {
		return err
	}
	return r.WaitApplied(ctx, index)
}

func (m localModel) Changed() <-chan struct{} { return m.node.changes.changed() }

// see reads the model as this node has it.
func see[T any](n *Node, f func(kv.View) T) (out T, err error) {
	err = localModel{n}.View(n.stopping, func(view kv.View, _ uint64) error {
		out = f(view)
		return nil
	})
	return out, err
}

// placements are what is due of each group, as this node's replica of the
// model has it.
func (n *Node) placements() ([]*messages.GroupPlacement, error) { return see(n, model.Groups) }

// followModel does, after each change of the model, what the change asks of
// this node: replicas to open or remove, slots to run, groups to align.
func (n *Node) followModel(ctx context.Context) {
	for ctx.Err() == nil {
		changed := n.changes.changed()
		n.heedNetwork()
		n.kick()
		n.tellLevel()
		n.heedName()
		n.meet()
		n.assign()
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// heedNetwork follows what the network says of itself: timers and schedules rest while it is paused.
func (n *Node) heedNetwork() {
	if apart, err := see(n, model.KeepsApart); err == nil {
		n.apart.Store(apart)
	}
	paused, err := see(n, model.IsPaused)
	if err != nil || n.paused.Swap(paused) == paused {
		return
	}
	n.partitions((*leader.Partition).LookAgain)
}

// assign tells the agent what the model asks of this node.
func (n *Node) assign() {
	_ = localModel{n}.View(n.stopping, func(view kv.View, applied uint64) error {
		a := assignments(view, applied, n.self.Node)
		if n.config.Role == messages.RoleServer {
			a.Standby = nil // below LevelRoles, the model does not know that the node runs no calls
		}
		n.agent.Assign(a)
		return nil
	})
}

// assignments are what the model asks of a node's agent. A paused network has no slots, spare ones
// included; environments stay.
func assignments(view kv.View, applied uint64, node messages.NodeID) agent.Assignments {
	a := agent.Assignments{Version: applied, Standby: model.Candidates(view, node), Lends: model.Lends(view) && !model.IsPaused(view)}
	a.Packed, a.Active, a.Paused = model.Packed(view, a.Standby), model.ActiveProcessors(view), model.IsPaused(view)
	a.PlacedOnly = model.PlacedOnly(view, node, a.Standby)
	if self, ok := model.Get(view, messages.Kind_KIND_NODE, string(node)); ok {
		a.Drained, a.Memory = !self.Enabled, self.GetNode().Memsize
	}
	for _, m := range model.Assignments(view, node) {
		a.Assignments = append(a.Assignments, agent.Assignment{Processor: m.Processor, Next: m.Next, Deployment: m.Deployment})
	}
	return a
}
