package model

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/capacity"
	"github.com/elasticcode/flow/internal/state/model/classes"
	"github.com/elasticcode/flow/internal/state/model/connectors"
	"github.com/elasticcode/flow/internal/state/model/external"
	"github.com/elasticcode/flow/internal/state/model/fleet"
	"github.com/elasticcode/flow/internal/state/model/mailboxes"
	"github.com/elasticcode/flow/internal/state/model/secrets"
	"github.com/elasticcode/flow/internal/state/model/servers"
	"github.com/elasticcode/flow/internal/state/model/shards"
	"github.com/elasticcode/flow/internal/state/model/sharedlimits"
	"github.com/elasticcode/flow/internal/state/model/storage"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/model/wiring"
	"github.com/elasticcode/flow/messages"
)

// NextFeatureLevel gives the level that the network can be raised to, now that all
// its nodes support it: those that are down too, for they are to come back.
func NextFeatureLevel(view kv.View) (level uint32, raise bool) {
	for i, o := range slices.DeleteFunc(store.All(view, messages.Kind_KIND_NODE), func(o *messages.Object) bool { return !servers.HoldsLevel(o) }) {
		if supported := o.GetNode().FeatureLevel; i == 0 || supported < level {
			level = supported
		}
	}
	_, level = external.OutdatedVersions(view, level)
	return level, level > FeatureLevel(view)
}

// DayToGoBack is how long a network stays at its level after the last node has changed, in
// microseconds: until then each node can go back to the release before.
const DayToGoBack = int64(24 * time.Hour / time.Microsecond)

// LevelDue gives the level that the network comes to by itself, and when: 0 is at once. A network that
// was just founded, and those of a level that did not note when nodes changed, do not wait. ok is
// false if there is none.
func LevelDue(view kv.View) (level uint32, due int64, ok bool) {
	level, ok = NextFeatureLevel(view)
	if !ok || FeatureLevel(view) < messages.LevelPause {
		return level, 0, ok
	}
	for _, o := range Servers(view) { // otherwise each new worker node would restart the day
		due = max(due, o.GetNode().LevelSince+DayToGoBack)
	}
	return level, due, true
}

// RaiseLevel raises the network's level, and tells all partitions.
func (c *change) RaiseLevel(m *messages.RaiseFeatureLevel) *messages.Error {
	const op = "raise feature level"
	o := store.NetworkObject(c)
	c.reply.Object = o
	if m.Level <= o.GetNetwork().FeatureLevel {
		return nil
	}
	for _, node := range store.All(c, messages.Kind_KIND_NODE) {
		if supported := node.GetNode().FeatureLevel; supported < m.Level && servers.HoldsLevel(node) {
			return messages.Errorf(messages.Conflict, op, o.Name, "node %s (%s) is too old: it supports feature levels up to %d, not %d", node.Name, node.Status, supported, m.Level).
				WithHint("upgrade the node, or delete it if it will not come back")
		}
	}
	for _, node := range store.All(c, messages.Kind_KIND_NODE) {
		if node.GetNode().FeatureLevel < m.Level { // a worker node that is down
			c.Forget(node)
		}
	}
	secrets.NoteEarlierLog(c, o.GetNetwork().FeatureLevel, m.Level)
	if !mailboxes.KnowsRunAhead(c) && m.Level >= messages.LevelRunAhead {
		mailboxes.AdoptRunAhead(c)
	}
	if !capacity.KnowsNodeConcurrency(c) && m.Level >= messages.LevelConcurrency {
		capacity.AdoptAlone(c)
	}
	hadIndexes, hadNodeQueues := store.HasFleet(c), external.HasNodeQueues(c)
	spannedShards := sharedlimits.SpanShards(c)
	skippedTicks := o.GetNetwork().FeatureLevel < messages.Level080
	o.GetNetwork().FeatureLevel = m.Level
	c.Save(o)
	if skippedTicks && m.Level >= messages.Level080 {
		shards.KeepKeysAtHome(c)
	}
	if skippedTicks {
		c.skipEarlierTicks()
	}
	if !hadIndexes && store.HasFleet(c) {
		fleet.BuildIndexes(c)
	}
	if !hadNodeQueues && external.HasNodeQueues(c) {
		external.SplitVersions(c)
	}
	for p := messages.Meta + 1; p <= messages.GroupID(o.GetNetwork().Partitions); p++ {
		c.Send(p, &messages.SetFeatureLevel{Level: m.Level})
	}
	if !spannedShards && sharedlimits.SpanShards(c) {
		sharedlimits.StartSpanning(c)
	}
	if store.Counted(c, store.KindCount(messages.Kind_KIND_SINK)) > 0 || storage.WorkflowRetention(c) != nil {
		connectors.ConfigureWorkflows(c)
	}
	for _, socket := range store.All(c, messages.Kind_KIND_SOCKET) {
		if m.Level >= messages.Level080 && mailboxes.FollowBatch(c, socket.GetSocket()) {
			c.Save(socket)
			c.ConfigureSocket(socket)
		}
		if mailboxes.UsesDurable(socket.GetSocket()) && m.Level >= messages.LevelDurable || storage.KeepBytes(c, socket.GetSocket()) != 0 || // stored and ignored until now
			socket.GetSocket().Alone && m.Level >= messages.LevelConcurrency || mailboxes.UsesStalls(socket) && mailboxes.HasStalls(c) || IsWebhook(c, socket) ||
			mailboxes.DebouncesSerially(c, socket.GetSocket()) ||
			m.Level >= messages.LevelRollouts && store.Load(c, messages.Kind_KIND_TASK, socket.GetSocket().Task).GetTask().GetRetired() {
			c.ConfigureSocket(socket)
		}
		c.rebind(socket) // from Level080 on, a binding has its owners
	}
	classes.AdoptIndexes(c)
	wiring.RewiredAll(c, nil) // what is told of plugs may depend on the level
	for _, processor := range store.All(c, messages.Kind_KIND_PROCESSOR) {
		c.ConfigureProcessor(processor)
	}
	c.Place()
	return nil
}

// checkLevel refuses a node that cannot follow the network.
func (c *change) checkLevel(op string, info *messages.NodeInfo) *messages.Error {
	if level := FeatureLevel(c); info.FeatureLevel < level {
		return Outdated(op, info, level)
	}
	return nil
}

// OutdatedText starts the reason why a build is too old for its network. The simulator recognizes
// a node's exit by it.
const OutdatedText = "the network is at feature level"

// Outdated is the refusal of a node whose build cannot follow its network.
func Outdated(op string, info *messages.NodeInfo, level uint32) *messages.Error {
	return messages.Errorf(messages.Denied, op, info.GetName(), OutdatedText+" %d, but this node (version %s) supports levels up to %d", level, info.GetVersion(), info.GetFeatureLevel()).
		WithHint("upgrade this node to the same version as the other nodes; a network's feature level cannot be lowered")
}

// supports says that a command which was carried out demands more than this build
// can do: its replica must stop, since what follows may be nothing that it knows.
func (machine Machine) supports(m proto.Message) error {
	if raised, ok := m.(*messages.RaiseFeatureLevel); ok && raised.Level > machine.Supports {
		return fmt.Errorf(OutdatedText+" %d, but this node's version supports levels up to %d: upgrade this node", raised.Level, machine.Supports)
	}
	return nil
}

// levels: no node supports less than the network is at.
func (k checker) levels() error {
	for _, o := range store.All(k.view, messages.Kind_KIND_NODE) {
		if level := FeatureLevel(k.view); o.GetNode().FeatureLevel < level {
			return fmt.Errorf("corrupt data: node %s is recorded as supporting feature levels up to %d, but the network is at level %d", o.Name, o.GetNode().FeatureLevel, level)
		}
	}
	return nil
}
