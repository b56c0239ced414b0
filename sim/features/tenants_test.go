//go:build e2e

package features

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

// tenantsCode takes the path of a file, to which each call appends its tenant when it starts.
const tenantsCode = `
import time
from elasticcode import task

@task(per="tenant")
def export(tenant):
    with open(%q, "a") as starts:
        starts.write(tenant + "\n")
    time.sleep(0.1)
`

// One worker serves a tenant with 10,000 waiting calls. Another tenant's call waits for at most two
// of them: the one that has the worker, and the one whose turn is next.
func TestSmallTenantStartsBehindALargeOne(t *testing.T) {
	chaos.Long(t)
	conditions.Skip(t, conditions.RefusedByShards, conditions.Sharded)
	backlog := 10_000
	l, file := newLab(t, 3), filepath.Join(t.TempDir(), "starts")
	starts, err := os.OpenFile(file, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o666)
	if err != nil {
		t.Fatal(err)
	}
	defer starts.Close()
	lines := func() []string {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return strings.Fields(string(text))
	}
	l.Commit(l.Repository, "tenants.py", fmt.Sprintf(tenantsCode, file))
	l.CLI("spawn", "-g", l.Repository, "-m", "tenants", "-w", "1")
	for range backlog / 1000 {
		if _, err := l.Client.SubmitBatch(t.Context(), &messages.SubmitBatchRequest{Socket: "tenants.export", Data: slices.Repeat([]string{`"large"`}, 1000)}); err != nil {
			t.Fatal(err)
		}
	}
	// By then the slot knows how long a call takes, and prefetches accordingly.
	l.Until("the large tenant's calls to run", soon, func() bool { return len(lines()) >= 10 })

	id := l.Submit("tenants.export", `"small"`)
	if _, err := starts.WriteString("accepted\n"); err != nil {
		t.Fatal(err)
	}
	l.Ended(id, "finished")
	order := lines()
	if ahead := slices.Index(order, "small") - slices.Index(order, "accepted") - 1; ahead > 2 {
		t.Errorf("%d calls of the large tenant started between the small tenant's submission and its start", ahead)
	}
	page, err := l.Client.ListMailboxes(t.Context(), &messages.ListMailboxesRequest{Socket: "tenants.export"})
	if err != nil || len(page.Mailboxes) != 1 || page.Mailboxes[0].Key != "large" || page.Mailboxes[0].Waiting == 0 {
		t.Errorf("mailboxes = %v, %v; want only the large tenant's backlog", page, err)
	}
}
