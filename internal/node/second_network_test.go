package node

import (
	"testing"

	"github.com/elasticcode/flow/internal/node/config"
)

func TestDevelopmentAndTestNodesAreNeverTakenForAMember(t *testing.T) {
	for name, test := range map[string]struct {
		config config.Config
		want   bool
	}{
		"server":                {config.Config{Bind: "127.0.0.1", Data: "/var/lib/flow"}, true},
		"server without --data": {config.Config{Bind: "10.0.0.1"}, true},
		"flowcli dev":           {config.Config{Bind: "127.0.0.1"}, false},
		"test node":             {config.Config{Bind: "127.0.0.1", Data: "/tmp/data", TestClock: true}, false},
		"--restored":            {config.Config{Bind: "10.0.0.1", Data: "/var/lib/flow", Restored: true}, false},
	} {
		if got := mayHaveLostItsDisk(test.config); got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
