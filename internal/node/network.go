package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/google/uuid"

	"github.com/elasticcode/flow/actors/leader"
	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/gossip"
	"github.com/elasticcode/flow/internal/discovery"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// defaultPartitions is how many partitions a new network has, unless it is told. More cost
// throughput on small machines; later ones can be added for new sockets.
const defaultPartitions = 2

// seeds are gossip addresses of nodes to join: those that were named, or the
// others of this machine; and those that this node has met.
func (n *Node) seeds() []string {
	out := append(n.config.joins(), *n.met.Load()...)
	if len(n.config.Join) > 0 || n.config.Data != "" {
		return out
	}
	others, err := n.place.seat.Others()
	if err != nil {
		n.log.Warn("cannot list the other nodes on this machine", "error", err)
	}
	for _, o := range others {
		out = append(out, o.Gossip)
	}
	return out
}

// meet keeps where the nodes of the model are: a node that is started again must
// find the others also when those that it was once told to join are gone. Its
// model cannot tell then: it is as of long ago until the others are found.
func (n *Node) meet() {
	current, err := see(n, n.isUp)
	if err != nil || !current {
		return
	}
	servers, err := see(n, model.Servers)
	if err != nil {
		return
	}
	var met []string
	for _, o := range servers {
		if o.Id != string(n.self.Node) {
			met = append(met, o.GetNode().GetGossipAddress())
		}
	}
	if before := n.met.Load(); slices.Equal(*before, met) {
		return
	}
	n.met.Store(&met)
	n.gossip.Seek()
	if err := n.place.directory.SetPeers(met); err != nil {
		n.log.Warn("cannot save the addresses of other nodes", "error", err)
	}
}

// resolve gives the peer address of a node that lives.
func (n *Node) resolve(id messages.NodeID) (string, bool) {
	if id.IsWorker() { // it may still be finishing calls while it is down
		o := n.nodeObject(id)
		return o.GetNode().GetPeerAddress(), o != nil
	}
	for _, m := range n.gossip.Members() {
		if m.Alive && m.Info.GetId() == string(id) {
			return m.Info.GetPeerAddress(), true
		}
	}
	return "", false
}

// holders are the nodes with replicas of a group, as far as this node knows;
// for a group that it knows nothing of, all that live.
func (n *Node) holders(group messages.GroupID) []messages.NodeID {
	if due, err := n.placements(); err == nil {
		for _, p := range due {
			if p.GetGroup() == uint32(group) {
				var out []messages.NodeID
				for _, r := range p.GetReplicas() {
					out = append(out, messages.NodeID(r.GetNode()))
				}
				return out
			}
		}
	}
	var out []messages.NodeID
	for _, m := range n.gossip.Members() {
		if m.Alive {
			out = append(out, messages.NodeID(m.Info.GetId()))
		}
	}
	return out
}

// enterNetwork finds out which network the node belongs to, founds it if there
// is none, and opens the node's replica of the meta group if it has one.
func (n *Node) enterNetwork() error {
	if err := n.outdated(n.network()); err != nil {
		return err
	}
	held, err := n.store.Groups()
	if err != nil {
		return err
	}
	for _, h := range held {
		if h.ID == messages.Meta {
			// A founder that was interrupted has a meta group and no network yet.
			due := &messages.Replica{Node: string(n.self.Node), Incarnation: h.Incarnation, Founder: n.network() == ""}
			if err := n.openDue(n.stopping, messages.Meta, due); err != nil {
				return err
			}
			if n.network() != "" {
				return nil
			}
			return n.found()
		}
	}
	if n.network() != "" {
		return nil // the host asks the others what is due here
	}
	alone := len(n.config.Join) == 0 && n.config.Data != ""
	claim := n.place.seat.Claim
	if alone || len(n.config.Join) > 0 {
		claim = nil
	}
	decision, err := cluster.Settle(n.stopping, cluster.Situation{Self: n.self.Node, Alone: alone, Expect: n.config.Expect}, n.gossip, claim)
	switch {
	case err != nil:
		return err
	case decision.Action == cluster.Join:
		if err := n.outdated(decision.Network); err != nil {
			return err
		}
		return n.belong(decision.Network)
	}
	founder := &messages.Replica{Node: string(n.self.Node), Incarnation: 1, Voter: true, Founder: true}
	if err := n.openDue(n.stopping, messages.Meta, founder); err != nil {
		return err
	}
	return n.found()
}

// found makes the network: its first command, then its id on disk, so that a
// founder that is interrupted goes on founding.
func (n *Node) found() error {
	if err := n.closeNew(); err != nil {
		return err
	}
	founded := &messages.Found{NetworkId: uuid.NewString(), Name: "flow", Partitions: uint32(n.config.Partitions), Founder: n.info}
	reply, _, err := n.router.Propose(n.stopping, messages.Meta, founded)
	if err != nil {
		return fmt.Errorf("cannot bootstrap a network: %w", err)
	}
	id, err := see(n, func(v kv.View) string { id, _, _ := model.Network(v); return id })
	if err != nil || id == "" {
		return fmt.Errorf("cannot bootstrap a network: %v %v", reply.GetError().Err(), err)
	}
	n.log.Info("bootstrapped a network", "network", id)
	return n.belong(id)
}

// network is the id of the network that the node belongs to; empty: none yet.
func (n *Node) network() string { return n.place.directory.Identity().Network }

// belong records the network that the node belongs to, and tells the others.
func (n *Node) belong(network string) error {
	if err := n.place.directory.SetNetwork(network); err != nil {
		return err
	}
	n.peers.SetNetwork(network)
	if err := n.gossip.UpdateMeta(n.info, network); err != nil {
		return err
	}
	return n.place.seat.Update(func(e *discovery.Entry) { e.Network, e.Founding = network, false })
}

// loops keep the network as it should be.
type loops struct {
	watch   *cluster.Watch
	align   *cluster.Align
	host    *cluster.Host
	compare *cluster.Compare
}

// kick says that something may have to be set right. It never blocks.
func (n *Node) kick() {
	if l := n.loops.Load(); l != nil {
		l.watch.Kick()
		l.align.Kick()
		l.host.Kick()
	}
}

// live keeps the network as it should be until the node stops.
func (n *Node) live() {
	l := &loops{
		align: cluster.NewAlign(cluster.AlignConfig{Self: n.self.Node, Groups: n.configurations, Placements: n.placements, Router: n.router, Unfit: n.unfit, Relieve: n.relieve, Logger: n.log}),
		host: cluster.NewHost(cluster.HostConfig{Self: n.self.Node, Opened: n.opened, Placements: n.duePlacements, Router: n.router,
			Open: n.openAssigned, Remove: n.replicas.remove, Logger: n.log}),
		compare: cluster.NewCompare(cluster.CompareConfig{Self: n.self.Node, Groups: n.compared, Digest: n.router.Digest, Logger: n.log}),
		watch: cluster.NewWatch(cluster.WatchConfig{NetworkID: n.network(), Leads: n.leadsMeta, Members: n.gossip.Members, Nodes: n.knownNodes,
			Placements: n.placements, Next: (&planner{node: n}).next, Placed: n.logPlaced, Raise: n.nextLevel, Router: n.router, Probe: n.peers.Probe, Self: n.self.Node, Now: n.boundary.now, Logger: n.log}),
	}
	n.loops.Store(l)
	n.heedNetwork() // before a partition is opened that would make up for lost time
	for _, run := range []func(context.Context){l.watch.Run, l.align.Run, l.host.Run, l.compare.Run, n.followModel, n.followMembers, n.measure, n.reclaimDisk, n.releaseIdleMemory, n.heedRefusal, n.expireQueues, n.sweepCode, n.storePacks, n.controlDemand, n.setAccess, n.purgeOldLog, n.logEvents, n.blobs.Run} {
		n.tasks.Go(func() { run(n.stopping) })
	}
	n.watchDisk()
	n.tasks.Go(func() { n.purgeErasures(n.stopping) })
}

// followMembers reacts to nodes that come and go.
func (n *Node) followMembers(ctx context.Context) {
	changed := n.gossip.Subscribe()
	refused := "" // why, as was said last
	var before map[string]gossip.Member
	for {
		var news []gossip.Member
		now := map[string]gossip.Member{}
		for _, m := range n.gossip.Members() {
			if id := messages.NodeID(m.Info.GetId()); !m.Alive || n.removed(id) {
				n.peers.Drop(id)
			}
			if was := before[m.Info.GetId()]; was.Alive != m.Alive || was.Info.GetBoot() != m.Info.GetBoot() {
				news = append(news, m)
			}
			now[m.Info.GetId()] = m
		}
		before = now
		if err := n.outdated(n.network()); err != nil {
			n.fail(err)
		}
		n.partitions(func(p *leader.Partition) { tellGone(p, news) })
		refused = n.sayRefused(refused)
		n.kick()
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// refusalGrace is how long a node that was refused may take to find its own.
const refusalGrace = 3 * time.Second

// heedRefusal ends a node that was told to join a network and cannot, since it
// belongs to another one. Where others of its own live, a wrong address among
// those to join is no reason to stop.
func (n *Node) heedRefusal(ctx context.Context) {
	select {
	case <-time.After(refusalGrace):
	case <-ctx.Done():
		return
	}
	for _, m := range n.gossip.Members() {
		if m.Alive && m.Info.GetId() != string(n.self.Node) {
			return
		}
	}
	if err := n.gossip.Refusal(); err != nil && len(n.config.Join) > 0 {
		n.fail(err)
	}
}

// tellGone notifies a partition of those members that have restarted or seem to be dead.
func tellGone(p *leader.Partition, members []gossip.Member) {
	for _, m := range members {
		id, boot := messages.NodeID(m.Info.GetId()), m.Info.GetBoot()
		if boot > 0 {
			p.NodeGone(id, boot-1)
		}
		if !m.Alive {
			p.NodeDown(id, boot)
		}
	}
}

func (n *Node) leadsMeta() bool {
	r := n.replicas.get(messages.Meta)
	return r != nil && r.IsLeader()
}

func (n *Node) configurations() map[messages.GroupID]cluster.Configuration {
	out := map[messages.GroupID]cluster.Configuration{}
	for id, r := range n.replicas.all() {
		out[id] = r
	}
	if n.aboutToClose() {
		delete(out, messages.Meta) // another node with a replica would not require authentication yet
	}
	return out
}

func (n *Node) compared() map[messages.GroupID]cluster.Compared {
	out := map[messages.GroupID]cluster.Compared{}
	for id, r := range n.replicas.all() {
		out[id] = r
	}
	return out
}

func (n *Node) opened() map[messages.GroupID]uint64 {
	out := map[messages.GroupID]uint64{}
	for id, r := range n.replicas.all() {
		out[id] = r.Incarnation()
	}
	return out
}

// duePlacements is what is due of each group: from this node's replica of the
// model, or, before it has one, from a node that has.
func (n *Node) duePlacements(ctx context.Context) ([]*messages.GroupPlacement, error) {
	if n.replicas.get(messages.Meta) != nil {
		return n.placements()
	}
	return n.router.FetchPlacements(ctx)
}

// knownNodes are the nodes that the model has.
func (n *Node) knownNodes() ([]cluster.KnownNode, error) {
	return see(n, func(v kv.View) (known []cluster.KnownNode) {
		nodes, _ := model.List(v, messages.Kind_KIND_NODE, model.Filter{}, "", 0)
		level, lostAfter := model.FeatureLevel(v), time.Duration(0)
		if slices.ContainsFunc(nodes, func(o *messages.Object) bool { return o.IsWorkerNode() && o.Status != model.Up }) {
			lostAfter = model.LongestLostAfter(v)
		}
		for _, o := range nodes {
			m, up := o.GetNode(), o.GetStatus() == model.Up
			trouble := ""
			if up {
				trouble = o.GetMessage()
			}
			known = append(known, cluster.KnownNode{Up: up, LostAfter: lostAfter, DownSince: time.UnixMicro(m.GetDownSince()), Isolated: level >= messages.LevelApart, Labelled: level >= messages.LevelLabels, HasRoles: level >= messages.LevelRoles, HasResources: level >= messages.LevelResources, HasZones: level >= messages.LevelZones, Info: &messages.NodeInfo{
				Role: m.GetRole(), Zone: m.GetZone(), Resources: m.GetResources(), Isolation: m.GetIsolation(), Labels: m.GetLabels(),
				Id: o.GetId(), Name: o.GetName(), Boot: m.GetBoot(), Cpus: m.GetCpus(), ApiAddress: m.GetApiAddress(),
				PeerAddress: m.GetPeerAddress(), GossipAddress: m.GetGossipAddress(), Hostname: m.GetHostname(), Version: m.GetVersion(), FeatureLevel: m.GetFeatureLevel(), Trouble: trouble}})
		}
		return known
	})
}

// nextLevel says whether the network's feature level is to be raised.
func (n *Node) nextLevel() (level uint32, raise bool) {
	var due int64
	_, err := see(n, func(v kv.View) any { level, due, raise = model.LevelDue(v); return nil })
	return level, raise && err == nil && due <= n.boundary.now().UnixMicro()
}

// openDue opens a replica that is due here. A disk that has lost what the
// replica had promised to others must not serve under this node's id again.
// An I/O error also stops the node, as it does once the replica is running.
func (n *Node) openDue(_ context.Context, group messages.GroupID, due *messages.Replica) error {
	err := n.replicas.openDue(group, due)
	if errors.Is(err, raftstore.ErrLostState) || errors.Is(err, raftstore.ErrDiverged) || errors.Is(err, syscall.EIO) {
		err = n.damaged(err)
		n.fail(err)
	}
	return err
}

// damaged says what to do about a disk that does not hold what was written.
func (n *Node) damaged(err error) error {
	if !errors.Is(err, raftstore.ErrCorrupt) && !errors.Is(err, raftstore.ErrLostState) && !errors.Is(err, raftstore.ErrDiverged) {
		return err
	}
	return fmt.Errorf("%w. To recover, move %s aside. Then start the node with an empty data directory, the same --name, and --join set to a member's gossip address. The node copies its data from the other nodes. A single-node network must be restored from a backup", err, n.place.path)
}
