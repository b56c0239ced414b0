package model

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/apps"
	"github.com/elasticcode/flow/internal/state/model/capacity"
	"github.com/elasticcode/flow/internal/state/model/classes"
	"github.com/elasticcode/flow/internal/state/model/deployed"
	"github.com/elasticcode/flow/internal/state/model/expectations"
	"github.com/elasticcode/flow/internal/state/model/external"
	"github.com/elasticcode/flow/internal/state/model/fleet"
	"github.com/elasticcode/flow/internal/state/model/placement"
	"github.com/elasticcode/flow/internal/state/model/repos"
	"github.com/elasticcode/flow/internal/state/model/rollouts"
	"github.com/elasticcode/flow/internal/state/model/scheduling"
	"github.com/elasticcode/flow/internal/state/model/servers"
	"github.com/elasticcode/flow/internal/state/model/sharedlimits"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/model/topics"
	"github.com/elasticcode/flow/internal/state/model/values"
	"github.com/elasticcode/flow/internal/state/model/wiring"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// Check looks whether all that must hold in the model holds, and says what
// does not. Tests and the simulation call it after each command.
func Check(view kv.View) error {
	id, partitions, founded := Network(view)
	if !founded {
		if below := store.KeysBelow(view, []byte("m/")); len(below) > 0 {
			return fmt.Errorf("corrupt data: no network has been created, but the key m/%s exists", below[0])
		}
		return nil
	}
	k := checker{view: view, partitions: partitions}
	for _, check := range []func() error{
		k.objects, k.names, k.referrers, k.placed, k.stagings, k.histories, k.groups, k.removed, k.configurations, k.disappearances, k.levels, k.bindings, k.counts, k.expiries, k.shards,
		k.of(repos.Check),
		k.of(apps.Check),
		k.of(apps.CheckReviews),
		k.of(rollouts.Check),
		k.of(values.Check),
		k.of(external.Check),
		k.of(expectations.Check),
		k.of(servers.Check),
		k.of(scheduling.Check),
		k.of(fleet.Check),
		k.of(classes.Check),
		k.of(sharedlimits.Check),
		k.of(topics.Check),
		k.of(capacity.Check),
	} {
		if err := check(); err != nil {
			return fmt.Errorf("corrupt data: the stored configuration of network %s is inconsistent: %w", id, err)
		}
	}
	return nil
}

type checker struct {
	view       kv.View
	partitions uint32
}

// of applies the check of a topic to the checker's view.
func (k checker) of(check func(kv.View) error) func() error {
	return func() error { return check(k.view) }
}

// objects: each is where its kind and id say, its name leads to it, and what
// it refers to is there and knows.
func (k checker) objects() error {
	for key, value := range k.view.Scan([]byte(store.ObjectsPrefix), kv.PrefixEnd([]byte(store.ObjectsPrefix))) {
		o := store.Decode(key, value)
		if !bytes.Equal(key, store.ObjectKey(o.Kind, o.Id)) {
			return fmt.Errorf("%s %s is stored under the wrong key %s", o.Kind.Word(), o.Id, key)
		}
		if named, _ := k.view.Get(store.NameKey(o.Kind, store.IndexName(k.view, o))); string(named) != o.Id {
			return fmt.Errorf("the name index is wrong for %s %s: it maps the name %s to a different ID, %q", o.Kind.Word(), o.Id, o.Name, named)
		}
		for _, to := range store.References(o) {
			if store.Load(k.view, to.Kind, to.ID) == nil {
				return fmt.Errorf("%s %s refers to %s %s, which does not exist", o.Kind.Word(), o.Name, to.Kind.Word(), to.ID)
			}
			if _, ok := k.view.Get(store.ReferrerKey(to, o)); !ok {
				return fmt.Errorf("the reference from %s %s to %s %s is missing from the index", o.Kind.Word(), o.Name, to.Kind.Word(), to.ID)
			}
		}
		if err := k.partitioned(o); err != nil {
			return err
		}
	}
	return nil
}

// partitioned: a queue and a processor have a partition, and a socket that of
// its processor.
func (k checker) partitioned(o *messages.Object) error {
	if q := o.GetQueue(); q != nil && (q.Partition < 1 || q.Partition > k.partitions) {
		return fmt.Errorf("queue %s is in partition %d, but the valid partitions are 1 to %d", o.Name, q.Partition, k.partitions)
	}
	if p := o.GetProcessor(); p != nil {
		for _, partition := range shard.All(p) {
			if partition < 1 || uint32(partition) > k.partitions {
				return fmt.Errorf("processor %s is in partition %d, but the valid partitions are 1 to %d", o.Name, partition, k.partitions)
			}
		}
	}
	if s := o.GetSocket(); s != nil {
		p := store.Load(k.view, messages.Kind_KIND_PROCESSOR, s.Processor).GetProcessor()
		if own, home := shard.Home(s, shard.Identity), shard.Home(p, shard.Identity); own != home {
			return fmt.Errorf("socket %s is in partition %d, but its processor is in partition %d", o.Name, own, home)
		}
	}
	return nil
}

// names: each leads to an object.
func (k checker) names() error {
	for key, id := range k.view.Scan([]byte(store.NamesPrefix), kv.PrefixEnd([]byte(store.NamesPrefix))) {
		kind, name, _ := strings.Cut(string(key[len(store.NamesPrefix):]), store.PathSeparator)
		o := store.Load(k.view, store.KindOf(kind), string(id))
		if o == nil || store.IndexName(k.view, o) != name {
			return fmt.Errorf("the name index maps %s %s to object %q, which is missing or has a different name", kind, name, id)
		}
	}
	return nil
}

// referrers: each index key stands for a reference.
func (k checker) referrers() error {
	for _, below := range store.KeysBelow(k.view, []byte(store.ReferrersPrefix)) {
		part := strings.Split(below, store.PathSeparator)
		from := store.Load(k.view, store.KindOf(part[2]), part[3])
		if from == nil || !slices.Contains(store.References(from), store.Reference{Kind: store.KindOf(part[0]), ID: part[1]}) {
			return fmt.Errorf("stale entry %s in the reference index: no object has that reference", below)
		}
	}
	return nil
}

// placed: slots are on nodes that are up, within their CPUs (where those are lent, as many
// of each processor as can run at the same time), and make up what each processor asks for,
// its shortfall aside.
func (k checker) placed() error {
	for _, node := range store.All(k.view, messages.Kind_KIND_NODE) {
		used := int32(0)
		deployments := store.Referring(k.view, store.ReferenceTo(node), messages.Kind_KIND_DEPLOYMENT)
		for _, d := range deployments {
			spec := d.GetDeployment()
			if spec.Cpus < 1 || spec.Running < 0 || spec.Running > spec.Cpus {
				return fmt.Errorf("deployment %s has invalid slot counts: %d running, %d in total", d.Name, spec.Running, spec.Cpus)
			}
			if !Lends(k.view) {
				used += spec.Cpus
				continue
			}
			size := store.Load(k.view, messages.Kind_KIND_PROCESSOR, spec.Processor).GetProcessor().CallCpus
			if most := (placement.Want{Size: int(size)}).Most(placement.Host{CPUs: int(node.GetNode().Cpus)}); int(spec.Cpus) > most {
				return fmt.Errorf("deployment %s has %d slots, but its node can run only %d of them concurrently", d.Name, spec.Cpus, most)
			}
		}
		if used > node.GetNode().Cpus || len(deployments) > 0 && (node.Status != Up || !node.Enabled) {
			return fmt.Errorf("node %s cannot run its deployments: the node is not up, is disabled, or has too few CPUs (status %s, %d CPUs, %d in use)", node.Name, node.Status, node.GetNode().Cpus, used)
		}
	}
	for _, o := range store.All(k.view, messages.Kind_KIND_PROCESSOR) {
		placed := int(o.GetProcessor().Shortfall)
		for _, d := range store.Referring(k.view, store.ReferenceTo(o), messages.Kind_KIND_DEPLOYMENT) {
			placed += int(d.GetDeployment().Cpus)
		}
		if placed != store.WantedSlots(o) || o.GetProcessor().Shortfall < 0 {
			return fmt.Errorf("slot count mismatch: processor %s requests %d slots, but its assigned and unassigned slots add up to %d", o.Name, store.WantedSlots(o), placed)
		}
	}
	return nil
}

// stagings: functions wait only for a processor whose code does not serve yet,
// and what serves has been seen to start.
func (k checker) stagings() error {
	for _, id := range store.KeysBelow(k.view, []byte(store.StagingsPrefix)) {
		if o := store.Load(k.view, messages.Kind_KIND_PROCESSOR, id); o.GetProcessor().GetServing() == nil {
			return fmt.Errorf("processor %s has functions staged for a code update, but no update is in progress", id)
		}
	}
	for _, o := range store.All(k.view, messages.Kind_KIND_PROCESSOR) {
		if p := o.GetProcessor(); p.Serving != nil && (!p.Proven || deployed.SameCode(p.Serving, deployed.CodeOf(p))) {
			return fmt.Errorf("invalid code update of processor %s from commit %s to %s: the code is unchanged, or the old code never started (started: %t)", o.Name, p.Serving.Commit, p.ResolvedCommit, p.Proven)
		}
	}
	return nil
}

// groups: each group has a placement, with an odd number of voters.
func (k checker) groups() error {
	placements := Groups(k.view)
	if partitions := k.partitions + servers.PendingPartitions(k.view); len(placements) != int(partitions)+1 {
		return fmt.Errorf("wrong number of Raft groups: found %d, expected one for each of the %d partitions plus one for metadata", len(placements), partitions)
	}
	for i, g := range placements {
		voters := 0
		for j, r := range g.Replicas {
			if slices.ContainsFunc(g.Replicas[:j], func(d *messages.Replica) bool { return d.Node == r.Node }) {
				return fmt.Errorf("invalid replica placement: Raft group %d has two replicas on node %s", g.Group, r.Node)
			}
			if r.Voter {
				voters++
			}
		}
		if g.Group != uint32(i) || voters%2 == 0 {
			return fmt.Errorf("invalid Raft group %d: it is stored at the wrong index (%d), or has an even number of voters (%d)", g.Group, i, voters)
		}
	}
	return nil
}

// configurations: partitions were told what the objects say now, and nothing
// of objects that are gone.
func (k checker) configurations() error {
	var read *wiring.Graph
	plugged := func() *wiring.Graph {
		if read == nil {
			read = wiring.NewGraph(k.view)
		}
		return read
	}
	for _, below := range store.KeysBelow(k.view, []byte(store.ConfiguredPrefix)) {
		kind, id, _ := strings.Cut(below, store.PathSeparator)
		o := store.Load(k.view, store.KindOf(kind), id)
		if o == nil {
			return fmt.Errorf("%s was deleted, but a record of its configuration remains", below)
		}
		var now []byte
		switch {
		case o.Kind == messages.Kind_KIND_QUEUE:
			now = store.Encode(QueueConfiguration(k.view, o))
		case o.Status == Deleting:
			continue
		case o.Kind == messages.Kind_KIND_PROCESSOR:
			now = store.Encode(processorConfiguration(k.view, o))
		default:
			now = store.Encode(socketConfiguration(k.view, plugged, o, store.Load(k.view, messages.Kind_KIND_QUEUE, o.GetSocket().Queue).GetQueue()))
		}
		if told, _ := k.view.Get(store.ConfiguredKey(o.Kind, o.Id)); !bytes.Equal(told, now) {
			return fmt.Errorf("the configuration of %s %s changed, but the change was not sent to the partition", kind, o.Name)
		}
	}
	for _, kind := range []messages.Kind{messages.Kind_KIND_PROCESSOR, messages.Kind_KIND_SOCKET, messages.Kind_KIND_QUEUE} {
		for _, o := range store.All(k.view, kind) {
			if _, told := k.view.Get(store.ConfiguredKey(kind, o.Id)); !told {
				return fmt.Errorf("the configuration of %s %s was never sent to a partition", kind, o.Name)
			}
		}
	}
	return nil
}

// disappearances: what is to go waits for a message that is still under way.
func (k checker) disappearances() error {
	var waiting []string
	for key, value := range k.view.Scan([]byte(store.DisappearingPrefix), kv.PrefixEnd([]byte(store.DisappearingPrefix))) {
		rest := key[len(store.DisappearingPrefix):]
		to, seq := messages.GroupID(binary.BigEndian.Uint32(rest)), binary.BigEndian.Uint64(rest[4:])
		if outbox.Acknowledged(k.view, to, seq) {
			return fmt.Errorf("%s still exists, although Raft group %d has acknowledged its deletion (message %d)", value, to, seq)
		}
		waiting = append(waiting, string(value))
	}
	for _, kind := range []messages.Kind{messages.Kind_KIND_PROCESSOR, messages.Kind_KIND_SOCKET} {
		for _, o := range store.All(k.view, kind) {
			if gone := slices.Contains(waiting, string(store.Path("", kind.Word(), o.Id))); gone != (o.Status == Deleting) {
				return fmt.Errorf("the list of pending deletions is wrong about %s %s (status: %s, listed: %t)", kind.Word(), o.Name, o.Status, gone)
			}
		}
	}
	return nil
}

// removed: a node that was removed is not there, and few are remembered.
func (k checker) removed() error {
	gone := store.KeysBelow(k.view, []byte(store.RemovedNodesPrefix))
	for _, id := range gone {
		if store.Load(k.view, messages.Kind_KIND_NODE, id) != nil {
			return fmt.Errorf("node %s is recorded as removed, but still exists", id)
		}
	}
	if len(gone) > maxRemoved {
		return fmt.Errorf("the list of removed nodes is too long: %d entries (limit %d)", len(gone), maxRemoved)
	}
	return nil
}
