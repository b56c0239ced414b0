package guard

import (
	"context"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

func TestNewFieldsAreStoredFromTheirFeatureLevelOn(t *testing.T) {
	for level := uint32(messages.LevelAccounts - 1); level <= messages.FeatureLevel; level++ {
		m := &cartModel{t: t}
		m.state, m.changed = kv.NewMap(), make(chan struct{})
		node := &messages.NodeInfo{Id: "a", Name: "a", Boot: 1, FeatureLevel: level}
		m.apply(&messages.Found{NetworkId: "net", Name: "net", Partitions: 1, Founder: node}, &messages.NodeUp{Node: node})
		var token *messages.Token
		g := New(Config{Model: m,
			Latest: func(context.Context) error { // the node has not applied the new level yet
				m.apply(&messages.RaiseFeatureLevel{Level: level})
				return nil
			},
			Propose: func(_ context.Context, change proto.Message) (*messages.Reply, error) {
				token = change.(*messages.Create).Object.GetToken()
				return new(messages.Reply), nil
			}})

		for _, userinfo := range []bool{false, true} {
			err := g.prepare(t.Context(), &messages.UpdateRequest{Kind: messages.Kind_KIND_NETWORK, Object: &messages.Object{Spec: &messages.Object_Network{Network: &messages.Network{
				Oidc: &messages.OIDCSettings{Issuer: "https://login.example", ClientId: "flow", RedirectUrl: "https://flow.example/ui/", Userinfo: userinfo}}}}})
			if (err != nil) != (userinfo && level < messages.LevelOIDCMappings) {
				t.Errorf("level %d, userinfo %t: got %v", level, userinfo, err)
			}
		}

		parent := &messages.Object{Name: "parent", Spec: &messages.Object_Token{Token: &messages.Token{Privileges: []string{"RUN_TASK"}}}}
		_, err := service{g}.issue(t.Context(), &user{object: new(messages.Object)}, parent, new(messages.AddTokenRequest), apiToken)
		if err != nil || (token.Parent == parent.Name) != (level >= messages.LevelTokenParents) || token.Sliding != (level >= messages.LevelAccounts) {
			t.Errorf("level %d: stored the token %v, %v", level, token, err)
		}
	}
}
