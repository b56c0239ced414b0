package call

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

// family is calls written as "ID PARENT SOCKET".
func family(lines ...string) (calls []*messages.CallInfo) {
	for _, line := range lines {
		f := strings.Fields(line)
		calls = append(calls, &messages.CallInfo{Id: f[0], Parent: strings.Trim(f[1], "-"), Socket: f[2]})
	}
	return calls
}

func TestTreeIsDrawnLikeTheReference(t *testing.T) {
	calls := family("1 - pyfi.processors.sample.do_something", "2 1 pyfi.processors.sample.do_this")
	lines, _ := grow(calls, calls[0], false)[0].draw()
	want := `pyfi.processors.sample.do_something
      └──────────────────┐
          pyfi.processors.sample.do_this`
	if got := strings.Join(lines, "\n"); got != want {
		t.Errorf("drawn is\n%s\nwant\n%s", got, want)
	}
}

func TestTreeDrawsBranchesSideBySide(t *testing.T) {
	calls := family("1 - root", "2 1 left", "3 1 right", "4 2 leaf", "5 9 other")
	lines, _ := grow(calls, calls[0], false)[0].draw()
	want := `root
      └─────┬─────────────────┐
          left              right
                └─────┐
                    leaf`
	if got := strings.Join(lines, "\n"); got != want {
		t.Errorf("drawn is\n%s\nwant\n%s", got, want)
	}
	if roots := grow(calls, calls[3], true); len(roots) != 2 || roots[1].call.Id != "5" {
		t.Errorf("the run has roots %v", roots)
	}
}

// The tree must be pruned before it is drawn, so that drawing is fast.
func TestDeepTreeIsPruned(t *testing.T) {
	lines := []string{"0 - m.inc"}
	for i := 1; i < 5000; i++ {
		lines = append(lines, fmt.Sprintf("%d %d m.inc", i, i-1))
	}
	calls := family(lines...)
	began := time.Now()
	drawn, _ := grow(calls, calls[0], false)[0].pruned(drawnLevels).draw()
	if last := drawn[len(drawn)-1]; !strings.Contains(last, "4969 calls below: flowcli ls call 30 --tree") {
		t.Errorf("the last line is %q", strings.TrimSpace(last))
	}
	if took := time.Since(began); took > 5*time.Second {
		t.Errorf("it took %v", took)
	}
}
