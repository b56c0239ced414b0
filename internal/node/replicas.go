package node

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/elasticcode/flow/actors/leader"
	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/internal/connectors/ingest"
	"github.com/elasticcode/flow/internal/connectors/sink"
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/node/controller"
	"github.com/elasticcode/flow/internal/node/host"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// replicaOpener opens and removes replicas, and connects each to the other parts of the node.
type replicaOpener struct{ node *Node }

// openDue opens a replica that is due on this node, and makes it if need be.
func (r replicaOpener) openDue(id messages.GroupID, due *messages.Replica) error {
	c := raftstore.GroupConfig{ID: id, Incarnation: due.GetIncarnation(), Bootstrap: due.GetFounder(), Committed: r.node.metrics.Committed(id)}
	if id == messages.Meta {
		c.Machine = r.told(id, replica.OutboxTracker{Machine: raftstore.OneByOne(model.Machine{Supports: r.node.info.GetFeatureLevel()}.Apply)})
		c.Changed = r.node.model.Announce
		c.RecordsGaps = model.RecordsGaps
		return r.add(c, &metaObserver{node: r.node})
	}
	machine := &partition.Machine{Group: id, Supports: r.node.info.GetFeatureLevel()}
	c.Machine, c.DropCache = r.told(id, replica.OutboxTracker{Machine: machine}), machine.DropCache
	c.RecordsGaps = partition.RecordsGaps
	c.MayBootstrap = func() error { return r.node.confirmNew(r.node.stopping, id, due) }
	return r.add(c, &partitionObserver{node: r.node})
}

// observer is told of a replica before it is opened, and hears of it after.
type observer interface {
	raftstore.Observer
	attach(*replica.Replica) error
}

func (r replicaOpener) add(c raftstore.GroupConfig, o observer) error {
	n := r.node
	rep := &replica.Replica{}
	late := &lateObserver{ready: make(chan struct{})}
	c.Observer, c.Layer = late, n.peers.RaftLayer(c.ID)
	c.Opened = func(end uint64) { n.rollback.Opened(c.ID, identity.End{Incarnation: c.Incarnation, Index: end}) }
	c.MayVote = func(with messages.NodeID) bool { return n.rollback.MayVote(c.ID, with) }
	c.Restored = n.config.Restored
	group, err := n.store.OpenGroup(c)
	if err != nil {
		return fmt.Errorf("cannot open the replica of %s: %w", c.ID.Name(), err)
	}
	rep.Group = group
	rep.Courier = cluster.NewCourier(rep.ID(), rep.Group, n.router, n.log)
	rep.Courier.Blobs = n.blobs.Forward
	rep.CourierTask = n.leaderTask(rep.Courier.Run)
	if err := o.attach(rep); err != nil {
		late.begin(deaf{}) // the group ends only when somebody has heard all that happened
		return errors.Join(err, group.Close(n.stopping))
	}
	n.replicas.Add(rep)
	if c.Changed != nil {
		c.Changed() // the entries that were applied so far have only now become readable
	}
	late.begin(r.watched(group, o))
	n.tasks.Go(func() { n.watchFailure(rep) })
	catchUp := &controller.CatchUp{Model: n.model, Replicas: n.replicas, Router: n.router, Rollback: n.rollback, Kick: n.kick}
	n.tasks.Go(func() { catchUp.Run(n.stopping, rep) })
	if c.ID == messages.Meta {
		n.tasks.Go(func() { catchUp.ResumeAlone(n.stopping, rep) })
	}
	return nil
}

// told lets the simulated world see the log.
func (r replicaOpener) told(id messages.GroupID, m raftstore.Machine) raftstore.Machine {
	if tell := r.node.boundary.WrapMachine; tell != nil {
		return tell(id, m)
	}
	return m
}

// watched lets the simulated world look on.
func (r replicaOpener) watched(g *raftstore.Group, o raftstore.Observer) raftstore.Observer {
	if watch := r.node.boundary.WrapObserver; watch != nil {
		return watch(g, o)
	}
	return o
}

// remove closes a replica that is not due here any more, and erases it.
func (r replicaOpener) remove(ctx context.Context, id messages.GroupID, incarnation uint64) error {
	rep := r.node.replicas.Remove(id)
	if rep != nil {
		if rep.Partition != nil {
			rep.Partition.Stop()
			rep.SinkTask.Stop()
			rep.SourceTask.Stop()
		}
		rep.CourierTask.Stop()
	}
	return r.node.store.RemoveGroup(ctx, id, incarnation)
}

// lateObserver holds events back until what they are for has been built around
// the group, which does not exist before it is open.
type lateObserver struct {
	ready chan struct{}
	to    raftstore.Observer
}

func (l *lateObserver) begin(o raftstore.Observer) { l.to = o; close(l.ready) }

func (l *lateObserver) Applied(index uint64, results []messages.Result) {
	<-l.ready
	l.to.Applied(index, results)
}
func (l *lateObserver) Leading(term uint64) { <-l.ready; l.to.Leading(term) }
func (l *lateObserver) Following()          { <-l.ready; l.to.Following() }

// deaf is for what is closed before anybody could listen.
type deaf struct{}

func (deaf) Applied(uint64, []messages.Result) {}
func (deaf) Leading(uint64)                    {}
func (deaf) Following()                        {}

// partitionObserver hands what happens to a partition to its actors.
type partitionObserver struct {
	node *Node
	rep  *replica.Replica
	work *heldLeader
}

func (o *partitionObserver) attach(rep *replica.Replica) (err error) {
	o.rep = rep
	n := o.node
	o.work = &heldLeader{node: n, lead: o.lead}
	rep.Sinks = sink.NewCarrier(sinkPartition{rep, n}, modelSinks{n}, n.log.With("partition", rep.ID()))
	rep.Sources = ingest.NewRunner(sourceNetwork{n, rep}, rep.ID(), n.log.With("partition", rep.ID()))
	rep.SinkTask, rep.SourceTask = n.leaderTask(rep.Sinks.Run), n.leaderTask(rep.Sources.Run)
	applied, calendar := replica.State{Group: rep.Group, Paused: &n.model.Paused}, replica.Calendar{Model: n.model}
	rep.Partition, err = leader.NewPartition(n.system, leader.PartitionConfig{ID: rep.ID(), Group: rep.Group, State: applied, Tunneled: n.model.IsTunneled, Calendar: calendar, Planner: calendar.Planner(applied)})
	return err
}

func (o *partitionObserver) Applied(index uint64, results []messages.Result) {
	o.rep.Partition.Applied(index, results)
	o.rep.Changes.Applied(index, results)
	o.rep.Sinks.Applied(results)
	o.rep.KickIfPosted(results)
}

func (o *partitionObserver) Leading(term uint64) {
	if term < 3 || !plant.On(plant.OutboxLeftBehind) {
		o.rep.CourierTask.Start()
	}
	o.work.start(term)
}

// lead starts the work of the partition's leader.
func (o *partitionObserver) lead(term uint64) {
	o.rep.SinkTask.Start()
	o.rep.SourceTask.Start()
	o.rep.Partition.Leading(term)
	controller.NotifyGone(o.rep.Partition, o.node.gossip.Members())
	o.node.kick()
}

func (o *partitionObserver) Following() {
	o.work.stop()
	o.rep.Partition.Following()
	o.rep.SinkTask.Stop()
	o.rep.SourceTask.Stop()
	o.rep.CourierTask.Stop()
}

// watchFailure says when a replica has failed for good.
func (n *Node) watchFailure(rep *replica.Replica) {
	select {
	case <-rep.Failed():
		n.log.Error("a replica stopped", "group", rep.ID().Name(), "error", rep.Err())
		n.fail(n.failed(rep))
	case <-n.stopping.Done(): // failure tells of it
	}
}

// failed says of a replica that has failed why that was, and what to do.
func (n *Node) failed(rep *replica.Replica) error {
	return fmt.Errorf("the replica of %s stopped: %w", rep.ID().Name(), host.Advise(rep.Err(), n.place.Path))
}

// failure says of a node that has stopped, as it was told to, whether a replica failed on
// the way: what its disk did not take is gone when the machine ends.
func (r replicaOpener) failure() (err error) {
	all := r.node.replicas.All()
	for _, id := range slices.Sorted(maps.Keys(all)) {
		if all[id].Err() != nil {
			err = errors.Join(err, r.node.failed(all[id]))
		}
	}
	return err
}

// confirmTimeout limits how long confirmNew waits for the meta group's leader.
const confirmTimeout = time.Second

// openAssigned opens a replica that this node's model assigns to it.
func (n *Node) openAssigned(ctx context.Context, group messages.GroupID, due *messages.Replica) error {
	held, err := n.store.Groups()
	if err != nil {
		return err
	}
	if !slices.Contains(held, raftstore.Replica{ID: group, Incarnation: due.Incarnation}) {
		if err := n.confirmNew(ctx, group, due); err != nil {
			if errors.Is(err, raftstore.ErrLostState) {
				n.fail(err)
			}
			return err
		}
	}
	return n.openDue(ctx, group, due)
}

// confirmNew returns an error unless a member of a network may start a replica without data. An empty
// founder would bootstrap a second group. This node's model and files can both be out of date, so
// the meta group's leader must confirm that the replica is still assigned, and that its group is new.
func (n *Node) confirmNew(ctx context.Context, group messages.GroupID, due *messages.Replica) error {
	var lost error
	if due.Founder && !plant.On(plant.FounderBootstraps) {
		dir := filepath.Join(n.place.Path, "groups", fmt.Sprintf("%d-%d", group, due.Incarnation))
		lost = fmt.Errorf("%s is missing or empty, although this server has bootstrapped %s: %w", dir, group.Name(), raftstore.ErrLostState)
	}
	if group == messages.Meta { // it is older than the network's ID
		return lost
	}
	limited, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	latest, err := n.router.FetchPlacements(limited)
	if err != nil {
		return err
	}
	if int(group) >= len(latest) || !slices.ContainsFunc(latest[group].Replicas, func(r *messages.Replica) bool {
		return r.Node == due.Node && r.Incarnation == due.Incarnation
	}) {
		return errors.New("this node no longer needs to store this data, because the replica has been reassigned")
	}
	if len(latest[group].Replicas) > 1 { // replicas are added only to a group that has a leader
		return lost
	}
	return nil
}

// openDue opens a replica that is due here. A disk that has lost what the
// replica had promised to others must not serve under this node's id again.
// An I/O error also stops the node, as it does once the replica is running.
func (n *Node) openDue(_ context.Context, group messages.GroupID, due *messages.Replica) error {
	err := replicaOpener{n}.openDue(group, due)
	if errors.Is(err, raftstore.ErrLostState) || errors.Is(err, raftstore.ErrDiverged) || errors.Is(err, syscall.EIO) {
		n.fail(err)
	}
	return err
}
