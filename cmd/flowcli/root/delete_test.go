package root

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestDropChecksPermissionFirst(t *testing.T) {
	f := &fake{}
	complains(t, newShell(t, f).run("db", "drop", "--yes", "flow"), 7, "joe has READ")
	if asked := last[*messages.CanRequest](t, f); asked.Right != "DB_DROP" {
		t.Errorf("it asked for %v", asked)
	}
}
