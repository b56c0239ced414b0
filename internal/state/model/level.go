package model

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// FeatureLevel is what the nodes of the network may make use of.
func FeatureLevel(view kv.View) uint32 { return networkSettings(view).GetFeatureLevel() }

// LowLevelKind returns the kind of error for a request that needs a higher feature level. Only an
// operator can raise the level, so clients must not retry. Level 0 is the exception, because a new
// network has it until it has finished starting.
func LowLevelKind(level uint32) messages.KindError {
	if level == 0 {
		return messages.Unavailable
	}
	return messages.Conflict
}

// NextFeatureLevel gives the level that the network can be raised to, now that all
// its nodes support it: those that are down too, for they are to come back.
func NextFeatureLevel(view kv.View) (level uint32, raise bool) {
	for i, o := range slices.DeleteFunc(all(view, messages.Kind_KIND_NODE), func(o *messages.Object) bool { return !holdsLevel(o) }) {
		if supported := o.GetNode().FeatureLevel; i == 0 || supported < level {
			level = supported
		}
	}
	_, level = OutdatedVersions(view, level)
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

// raiseLevel raises the network's level, and tells all partitions.
func (c *change) raiseLevel(m *messages.RaiseFeatureLevel) *messages.Error {
	const op = "raise feature level"
	o := network(c)
	c.reply.Object = o
	if m.Level <= o.GetNetwork().FeatureLevel {
		return nil
	}
	for _, node := range all(c, messages.Kind_KIND_NODE) {
		if supported := node.GetNode().FeatureLevel; supported < m.Level && holdsLevel(node) {
			return messages.Errorf(messages.Conflict, op, o.Name, "node %s (%s) is too old: it supports feature levels up to %d, not %d", node.Name, node.Status, supported, m.Level).
				WithHint("upgrade the node, or delete it if it will not come back")
		}
	}
	for _, node := range all(c, messages.Kind_KIND_NODE) {
		if node.GetNode().FeatureLevel < m.Level { // a worker node that is down
			c.forget(node)
		}
	}
	c.noteEarlierLog(o.GetNetwork().FeatureLevel, m.Level)
	if !knowsRunAhead(c) && m.Level >= messages.LevelRunAhead {
		c.adoptRunAhead()
	}
	if !knowsNodeConcurrency(c) && m.Level >= messages.LevelConcurrency {
		c.adoptAlone()
	}
	hadIndexes, hadNodeQueues := hasFleet(c), hasNodeQueues(c)
	o.GetNetwork().FeatureLevel = m.Level
	c.save(o)
	if !hadIndexes && hasFleet(c) {
		c.buildIndexes()
	}
	if !hadNodeQueues && hasNodeQueues(c) {
		c.splitVersions()
	}
	for p := messages.Meta + 1; p <= messages.GroupID(o.GetNetwork().Partitions); p++ {
		c.send(p, &messages.SetFeatureLevel{Level: m.Level})
	}
	if counted(c, kindCount(messages.Kind_KIND_SINK)) > 0 || workflowRetention(c) != nil {
		c.configureWorkflows()
	}
	for _, socket := range all(c, messages.Kind_KIND_SOCKET) {
		if UsesDurable(socket.GetSocket()) && m.Level >= messages.LevelDurable || keepBytes(c, socket.GetSocket()) != 0 || // stored and ignored until now
			socket.GetSocket().Alone && m.Level >= messages.LevelConcurrency || UsesStalls(socket) && hasStalls(c) ||
			m.Level >= messages.LevelRollouts && load(c, messages.Kind_KIND_TASK, socket.GetSocket().Task).GetTask().GetRetired() {
			c.configureSocket(socket)
		}
	}
	c.adoptIndexes()
	c.rewiredAll(nil) // what is told of plugs may depend on the level
	for _, processor := range all(c, messages.Kind_KIND_PROCESSOR) {
		c.configureProcessor(processor)
	}
	c.place()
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
	for _, o := range all(k.view, messages.Kind_KIND_NODE) {
		if level := FeatureLevel(k.view); o.GetNode().FeatureLevel < level {
			return fmt.Errorf("corrupt data: node %s is recorded as supporting feature levels up to %d, but the network is at level %d", o.Name, o.GetNode().FeatureLevel, level)
		}
	}
	return nil
}
