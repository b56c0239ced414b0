package model

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

func TestObjectCacheDecodesOnlyChangedObjects(t *testing.T) {
	w, cache := atLevel(t, testLevel), new(ObjectCache)
	read := func() (all []Assignment) {
		cache.Read(w.state, func(view kv.View) { all = Assignments(view, "node-a") })
		return all
	}
	w.do(processor("p", 1, "f"))
	w.do(processor("q", 1, "f"))
	before := read()
	w.do(&messages.Report{Node: "node-a", Boot: 1, Deployments: []*messages.DeploymentReport{{Processor: id("processor q"), Commit: "c1", Status: Running, Running: 1}}})
	after := read()
	if after[0] != before[0] {
		t.Error("an unchanged assignment was decoded again")
	}
	if before[1].Processor.Status != Starting || after[1].Processor.Status != Running {
		t.Errorf("the processor was %s, and is %s", before[1].Processor.Status, after[1].Processor.Status)
	}
	if cache.Read(w.state, func(kv.View) {}); len(cache.objects) > 0 {
		t.Errorf("%d unused objects are cached", len(cache.objects))
	}
}

func TestExternalNodesViewLeavesCachedObjectsUnchanged(t *testing.T) {
	w := atLevel(t, testLevel)
	w.do(processor("p", 1, "f"))
	stored, node := w.processor("p"), load(w.state, messages.Kind_KIND_NODE, "node-a")
	node.GetNode().External = &messages.ExternalCode{Processor: stored.Id, Version: "v2"}
	new(ObjectCache).Read(w.state, func(view kv.View) {
		if proto.Equal(asSeenBy(view, node), stored) || !proto.Equal(load(view, stored.Kind, stored.Id), stored) {
			t.Error("only the node's copy of the processor may have its version")
		}
	})
}
