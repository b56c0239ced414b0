package access_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/messages"
)

func TestASourceNeedsPermissionForItsConnectionAndTargets(t *testing.T) {
	for to, want := range map[string]string{"shop.ship": "RUN_TASK socket shop.ship", "queue:clicks": "RUN_TASK queue clicks", "orders.*": "[RUN_TASK orders.*]"} {
		o := &messages.Object{Kind: messages.Kind_KIND_SOURCE, Name: "s", Spec: &messages.Object_Source{Source: &messages.Source{From: "events/topic", To: to}}}
		create, _ := access.Of("/flow.v1.Objects/Create")
		update, _ := access.Of("/flow.v1.Objects/Update")
		resume := update.Needs(&messages.UpdateRequest{Kind: o.Kind, Name: "s", Object: &messages.Object{}, Fields: []string{"source.paused"}})
		for _, needs := range [][]access.Need{create.Needs(&messages.CreateRequest{Object: o}), resume[len(resume)-1].Then(o)} {
			var got string
			for _, n := range needs {
				got += fmt.Sprintf("%s %s %s %v; ", n.Any[0], n.Kind.Word(), n.Name, n.Gives)
			}
			if !strings.Contains(got, want) || !strings.Contains(got, "RUN_TASK processor events") || !strings.Contains(got, "DB_INIT") {
				t.Errorf("a source to %s requires: %s", to, got)
			}
		}
	}
}
