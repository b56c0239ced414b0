package assignment

import (
	"reflect"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/actors/agent"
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
		if a := Read(state, uint64(i+1), "a"); a.Lends != step.spares || a.Paused != proto.Equal(step.do, set(true)) {
			t.Errorf("after %v there are spare slots: %t, and the network is paused: %t", step.do, a.Lends, a.Paused)
		}
	}
}

// A field that the view does not carry would silently have no effect on worker nodes.
func TestViewCarriesEveryFieldOfAssignments(t *testing.T) {
	o := &messages.Object{Id: "p"}
	sent := agent.Assignments{Version: 1, Assignments: []agent.Assignment{{Processor: o, Next: o, Deployment: o}}, Drained: true, Standby: []*messages.Object{o},
		Lends: true, Packed: map[string]bool{"p": true}, Memory: 1, Paused: true, Active: map[string]bool{"p": true}, PlacedOnly: map[string]bool{"p": true}}
	for _, v := range []reflect.Value{reflect.ValueOf(sent), reflect.ValueOf(sent.Assignments[0])} {
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() && v.Field(i).IsZero() { // the agent sets the other fields itself
				t.Errorf("set %s.%s in this test, and add it to WorkerView", v.Type().Name(), v.Type().Field(i).Name)
			}
		}
	}
	if got := Decode(Encode(sent)); !reflect.DeepEqual(got, sent) {
		t.Errorf("got %+v, want %+v", got, sent)
	}
}
