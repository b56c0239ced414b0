package node

import (
	"context"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// Otherwise, calls that find no placed slot would run in spare ones.
func TestAPausedNetworkHasNoSpareSlots(t *testing.T) {
	state, founder := kv.NewMap(), &messages.NodeInfo{Id: "a", Name: "a", Boot: 1, Cpus: 2, FeatureLevel: messages.FeatureLevel}
	set := func(paused bool) *messages.Update {
		return &messages.Update{Kind: messages.Kind_KIND_NETWORK, Name: "net", Fields: []string{"network.paused"},
			Object: &messages.Object{Spec: &messages.Object_Network{Network: &messages.Network{Paused: paused}}}}
	}
	for i, step := range []struct {
		do     proto.Message
		spares bool
	}{
		{&messages.Found{NetworkId: "net", Name: "net", Partitions: 1, Founder: founder}, false},
		{&messages.RaiseFeatureLevel{Level: messages.FeatureLevel}, true},
		{set(true), false},
		{set(false), true},
	} {
		c, err := messages.NewCommand(step.do)
		if err != nil {
			t.Fatal(err)
		}
		r, err := model.Machine{Supports: messages.FeatureLevel}.Apply(state, uint64(i+1), int64(i+1), c)
		if err != nil || r.Reply.GetError() != nil {
			t.Fatalf("%T: %v, %v", step.do, r.Reply, err)
		}
		if a := assignments(state, uint64(i+1), "a"); a.Lends != step.spares {
			t.Errorf("after %v there are spare slots: %t", step.do, a.Lends)
		}
	}
}

func TestAPausedNetworkWritesToNoSink(t *testing.T) {
	w := newWorld(t, 1)
	w.create(&messages.Object{Name: "files", Kind: messages.Kind_KIND_SINK, Spec: &messages.Object_Sink{Sink: &messages.Sink{To: t.TempDir()}}})
	sinks := modelSinks{localModel{w.nodes[0]}}
	for _, step := range []struct {
		do    func(context.Context) (*messages.ObjectResponse, error)
		sinks int
	}{{w.client.Pause, 0}, {w.client.Resume, 1}} {
		if _, err := step.do(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := len(sinks.All()); got != step.sinks {
			t.Errorf("there are %d sinks to write to, not %d", got, step.sinks)
		}
	}
}
