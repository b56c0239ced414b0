package doctor

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestDoctorSuggestsARestoreToBeforeTheFirstJump(t *testing.T) {
	found := examineClockJump(&messages.NetworkInfo{Groups: []*messages.GroupInfo{{LogAhead: 86400, JumpedAt: 9e6}, {LogAhead: 86400, JumpedAt: 5e6}, {}}})
	if len(found) != 1 || !strings.Contains(found[0].Fix, "in 8 days") || !strings.HasSuffix(found[0].Fix, "--at 1970-01-01T00:00:05Z") {
		t.Errorf("got %+v", found)
	}
}
