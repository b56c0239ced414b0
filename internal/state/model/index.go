package model

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// From LevelFleet on, the model indexes nodes and deployments. A command about one node then reads
// a constant number of objects, however many nodes the network has.

func hasFleet(view kv.View) bool { return FeatureLevel(view) >= messages.LevelFleet }

// indexKey returns the key under which an object's ID is indexed, or nil.
func indexKey(o *messages.Object) []byte {
	switch d := o.GetDeployment(); {
	case d != nil:
		return slices.Concat(path(deploymentsByState, d.Processor, ""), stateOf(o), []byte(o.Name))
	case o.GetNode() == nil:
	case !o.IsWorkerNode():
		return path(serversByName, o.Name)
	case o.Status != Up:
		return append(binary.BigEndian.AppendUint64([]byte(downWorkers), uint64(o.GetNode().DownSince)), o.Name...)
	}
	return nil
}

// stateLength is the number of bytes that stateOf returns.
const stateLength = 3

// stateOf encodes the fields of a deployment that decide its processor's status.
func stateOf(o *messages.Object) []byte {
	code := func(status string) byte {
		return byte('1' + slices.Index([]string{Starting, Building, Ready, Running, Failed}, status))
	}
	unbuilt := byte('0')
	if o.GetDeployment().Unbuilt {
		unbuilt = '1'
	}
	return []byte{code(o.Status), code(o.GetDeployment().NextStatus), unbuilt}
}

// reindex updates the indexes and view versions for a changed object. old is nil for a new object,
// and fresh is nil for a removed one.
func (c *change) reindex(old, fresh *messages.Object) {
	o := fresh
	if o == nil {
		o = old
	}
	if d := o.GetDeployment(); d != nil {
		if c.redeployed == nil {
			c.redeployed = map[string]bool{}
		}
		c.redeployed[d.Processor] = true
	}
	if !slices.Contains(viewKinds, o.Kind) || !hasFleet(c) {
		return
	}
	if before, after := indexKey(old), indexKey(fresh); !bytes.Equal(before, after) {
		if before != nil {
			c.Delete(before)
		}
		if after != nil {
			c.Set(after, []byte(o.Id))
		}
	}
	if added := fresh.GetDeployment().GetCpus() - old.GetDeployment().GetCpus(); added != 0 {
		c.add(path(placedSlots, o.GetDeployment().Processor), int(added))
	}
	c.touchViews(old, fresh)
}

// buildIndexes indexes the existing objects when the network reaches LevelFleet.
func (c *change) buildIndexes() {
	for _, o := range slices.Concat(all(c, messages.Kind_KIND_NODE), all(c, messages.Kind_KIND_DEPLOYMENT)) {
		c.reindex(nil, o)
	}
}

// indexed returns up to limit objects of an index, in its order. A negative limit returns all.
func indexed(view kv.View, kind messages.Kind, prefix string, limit int) []*messages.Object {
	var ids []string
	for _, id := range view.Scan([]byte(prefix), kv.PrefixEnd([]byte(prefix))) {
		if ids = append(ids, string(id)); len(ids) == limit {
			break
		}
	}
	return loadAll(view, kind, ids)
}

// sampleDeployments returns, by name, the first of a processor's deployments in each state. A search
// by state finds the same deployment in the sample as among all of them.
func sampleDeployments(view kv.View, processor *messages.Object) []*messages.Object {
	if !hasFleet(view) {
		return referring(view, reference{processor.Kind, processor.Id}, messages.Kind_KIND_DEPLOYMENT)
	}
	prefix := path(deploymentsByState, processor.Id, "")
	var ids []string
	for from := prefix; from != nil; {
		rest := view.Scan(from, kv.PrefixEnd(prefix))
		from = nil
		for key, id := range rest {
			ids, from = append(ids, string(id)), kv.PrefixEnd(key[:len(prefix)+stateLength])
			break
		}
	}
	found := loadAll(view, messages.Kind_KIND_DEPLOYMENT, ids)
	slices.SortFunc(found, byName)
	return found
}

// slotsPlaced returns how many slots of a processor are placed on nodes.
func slotsPlaced(view kv.View, processor *messages.Object) (n int) {
	if hasFleet(view) {
		return counted(view, path(placedSlots, processor.Id))
	}
	for _, d := range referring(view, reference{processor.Kind, processor.Id}, messages.Kind_KIND_DEPLOYMENT) {
		n += int(d.GetDeployment().Cpus)
	}
	return n
}

// indexes checks that the indexes are what building them again would produce, and that view
// versions and standby lists belong to existing objects.
func (k checker) indexes() error {
	want := kv.NewMap()
	if hasFleet(k.view) {
		c := &change{Tx: want}
		for _, o := range slices.Concat(all(k.view, messages.Kind_KIND_NODE), all(k.view, messages.Kind_KIND_DEPLOYMENT)) {
			if key := indexKey(o); key != nil {
				c.Set(key, []byte(o.Id))
			}
			if d := o.GetDeployment(); d != nil {
				c.add(path(placedSlots, d.Processor), int(d.Cpus))
			}
		}
	}
	found := 0
	for key, value := range k.view.Scan([]byte(indexes), kv.PrefixEnd([]byte(indexes))) {
		if wanted, _ := want.Get(key); !bytes.Equal(value, wanted) {
			return fmt.Errorf("corrupt data: the index entry %q is %q, but should be %q", key, value, wanted)
		}
		found++
	}
	if found != want.Len() {
		return fmt.Errorf("corrupt data: the indexes of nodes and deployments have %d entries, but should have %d", found, want.Len())
	}
	for _, id := range keysBelow(k.view, []byte(nodeViews)) {
		if load(k.view, messages.Kind_KIND_NODE, id) == nil {
			return fmt.Errorf("corrupt data: node %s does not exist, but its configuration version is still stored", id)
		}
	}
	for _, id := range keysBelow(k.view, []byte(standbyNodes)) {
		if load(k.view, messages.Kind_KIND_PROCESSOR, id) == nil {
			return fmt.Errorf("corrupt data: processor %s does not exist, but standby nodes are still assigned to it", id)
		}
	}
	return nil
}
