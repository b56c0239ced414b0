package guard

import (
	"context"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

func TestClosingIsolatesCodeFromTheLevelOfAccountsOn(t *testing.T) {
	for level, want := range map[uint32]bool{messages.LevelAccounts - 1: false, messages.LevelAccounts: true, messages.FeatureLevel: true} {
		m, isolated := &cartModel{t: t}, false
		m.state, m.changed = kv.NewMap(), make(chan struct{})
		node := &messages.NodeInfo{Id: "a", Name: "a", Boot: 1, FeatureLevel: level}
		m.apply(&messages.Found{NetworkId: "net", Name: "net", Partitions: 1, Founder: node}, &messages.NodeUp{Node: node}, &messages.RaiseFeatureLevel{Level: level})
		g := New(Config{Model: m, Propose: func(_ context.Context, change proto.Message) (*messages.Reply, error) {
			m.apply(change)
			update, _ := change.(*messages.Update)
			isolated = isolated || update.GetObject().GetNetwork().GetApart()
			return new(messages.Reply), nil
		}})
		if err := g.PrepareClosing(t.Context()); err != nil || isolated != want {
			t.Errorf("level %d: got isolation %t and %v, want %t", level, isolated, err, want)
		}
	}
}
