package model

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// viewKinds are the kinds of objects that a worker node's view is computed from.
var viewKinds = []messages.Kind{messages.Kind_KIND_DEPLOYMENT, messages.Kind_KIND_NODE, messages.Kind_KIND_PROCESSOR,
	messages.Kind_KIND_SCHEDULER, messages.Kind_KIND_JOIN_TOKEN, messages.Kind_KIND_NETWORK}

// ViewVersion returns a value that changes whenever a node's view of the model changes. A server
// compares it instead of computing a worker node's view, or its own assignments, again. It is valid from
// LevelFleet on.
func ViewVersion(view kv.View, node messages.NodeID) []byte {
	version := make([]byte, 16)
	shared, _ := view.Get([]byte(allViews))
	copy(version, shared)
	own, _ := view.Get(path(nodeViews, string(node)))
	copy(version[8:], own)
	return version
}

// touchViews records which views a change of an object affects.
func (c *change) touchViews(old, fresh *messages.Object) {
	o := fresh
	if o == nil {
		o = old
	}
	switch o.Kind {
	case messages.Kind_KIND_DEPLOYMENT:
		c.touchView(o.GetDeployment().Node)
	case messages.Kind_KIND_NODE:
		if fresh == nil {
			c.Delete(path(nodeViews, o.Id))
		} else {
			c.touchView(o.Id)
		}
		if !o.IsWorkerNode() { // every view lists the servers
			c.touchAllViews()
		}
	case messages.Kind_KIND_PROCESSOR:
		if old == nil || fresh == nil || !same(forAgents(old), forAgents(fresh)) {
			c.touchAllViews()
		}
	default:
		c.touchAllViews()
	}
}

// forAgents returns a processor without the fields that follow from placement and reports. Agents do
// not read them, and they change whenever a node joins or leaves.
func forAgents(processor *messages.Object) *messages.Object {
	o := clone(processor)
	o.Message, o.GetProcessor().Shortfall, o.GetProcessor().Target = "", 0, 0
	if o.Status != Deleting {
		o.Status = ""
	}
	return o
}

func (c *change) touchView(node string) {
	c.Set(path(nodeViews, node), binary.BigEndian.AppendUint64(nil, c.index))
}

func (c *change) touchAllViews() {
	c.Set([]byte(allViews), binary.BigEndian.AppendUint64(nil, c.index))
}
