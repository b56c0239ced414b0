package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

func TestOnlyMembersAndFormerNetworksFailAsASecondNetwork(t *testing.T) {
	for foundBy, want := range map[string]Health{"member": Fail, "former": Fail, "join": Warn, "knock": Warn} {
		info := &messages.NetworkInfo{ForeignServers: []*messages.ForeignServer{{FoundBy: foundBy, Address: "10.0.0.1:7460", Node: "a"}}}
		got := examineNetwork(view.PlainWording, info, time.Time{})[0]
		if got.What != "second network" || got.State != want || !strings.Contains(got.Details, "10.0.0.1:7460") || got.Fix == "" {
			t.Errorf("found by %s: got %v, want the state %v", foundBy, got, want)
		}
	}
}
