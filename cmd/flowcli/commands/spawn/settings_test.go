package spawn

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/messages"
)

func TestReportedSettingsAreCheckedBeforeSpawn(t *testing.T) {
	f := &messages.Function{Name: "export", Parameters: []*messages.Parameter{{Name: "tenant"}}}
	for per, valid := range map[string]bool{"tenant.id": true, "tenent": false} {
		declared, err := settingsIn(f.Name, "", &messages.Setting{Name: "per", Value: per}, &messages.Setting{Name: "concurrency", Value: "4"})
		if err != nil || declared.socket.Per != per || declared.socket.KeyConcurrency != 4 {
			t.Fatalf("per=%s: %v, %v", per, declared.socket, err)
		}
		if err := checkKeySettings(f, declared.socket); (err == nil) != valid {
			t.Errorf("per=%s: %v", per, err)
		}
	}
}

func TestUnknownCommandsGetHints(t *testing.T) {
	if _, err := settingsIn("f", "@task(retry=3)\ndef f(): pass"); err == nil {
		t.Error("an unknown setting was taken")
	} else if _, hint := cli.SplitError(err); !strings.Contains(hint, "retries") {
		t.Errorf("the hint is %q", hint)
	}
}
