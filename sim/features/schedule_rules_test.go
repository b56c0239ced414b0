//go:build e2e

package features

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

// Each kind of schedule calls a function that always fails, on the first day of a year.
func TestEveryKindOfScheduleFollowsTheSameRules(t *testing.T) {
	const cron, conflict = "0 0 1 1 *", 4
	const plain, durable = "def", "@durable\nasync def"
	own, named := []string{"update", "socket", "M.f", "--scheduled", "--cron", cron}, []string{"schedule", "set", "M.f", "acme", "--cron", cron}
	network := newLab(t, 1, "--cpus", "2")
	network.CLI("add", "user", "-n", "ann", "--service", "--role", "author")
	for module, kind := range map[string]struct {
		define, name string
		set          []string
	}{
		"own":           {plain, "", own},
		"own_durable":   {durable, "", own},
		"declared":      {"@task(cron='" + cron + "')\ndef", "", nil},
		"beat":          {plain, "", []string{"update", "processor", "M", "--beat", "--cron", cron}},
		"named":         {plain, "acme", named},
		"named_durable": {durable, "acme", named},
	} {
		t.Run(module, func(t *testing.T) {
			l, socket, first := network.in(t), module+".f", "from elasticcode import durable, task\ndef other(): pass\n"
			l.CLI("add", "user", "-n", module, "--service", "--role", "admin")
			t.Setenv("FLOW_TOKEN", strings.TrimSpace(l.CLI("token", "add", "-u", module)))
			l.Commit(l.Repository, module+".py", first)
			l.CLI("spawn", "-g", l.Repository, "-m", module)
			l.Commit(l.Repository, module+".py", first+kind.define+" f(): raise ValueError\n")
			l.CLI("spawn", "-n", module)
			if kind.set != nil {
				l.CLI(strings.Split(strings.Replace(strings.Join(kind.set, "|"), "M", module, 1), "|")...)
			}
			t.Setenv("FLOW_TOKEN", "")

			backfill := func(year int) string {
				return fmt.Sprintf("schedule backfill %s %s --since %d-01-01 --until %[3]d-01-02", socket, kind.name, year)
			}
			seen := map[string]bool{}
			newCall := func(year int) *messages.CallInfo {
				t.Helper()
				page, err := l.Client.ListCalls(t.Context(), &messages.ListCallsRequest{Socket: socket})
				l.Must(err)
				for _, call := range page.Calls {
					if !seen[call.Id] && call.Tick == time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC).UnixMicro() {
						seen[call.Id] = true
						return l.Ended(call.Id, "failed")
					}
				}
				t.Fatalf("no new call has the tick of %d: %v", year, page.Calls)
				return nil
			}
			schedules := func() (all []*messages.ScheduleInfo) {
				listed, err := l.Client.ListSchedules(t.Context(), &messages.ListSchedulesRequest{Named: true})
				l.Must(err)
				for _, s := range listed {
					if s.Socket == socket {
						all = append(all, s)
					}
				}
				return all
			}

			// Redrive
			l.exits(backfill(2020), 0, "created 1 call")
			call := newCall(2020)
			l.WantText("the owner", call.Owner, module)
			l.CLI("dead", "redrive", call.Id)
			newCall(2020)
			l.exits(backfill(2020), 0, "created 0 calls")
			l.exits(backfill(2020)+" --failed", 0, "created 1 call")
			newCall(2020)

			// Ownership
			l.exits("delete user "+module+" --new-owner ann", 0, "now owned by ann")
			l.exits(backfill(2021), 0, "created 1 call")
			l.WantText("the new owner", newCall(2021).Owner, "ann")

			// Retirement
			l.exits("rollback "+module, 0, socket+": retired")
			l.exits(backfill(2022), conflict, "no longer has the function")
			l.Until("the schedule to stop", soon, func() bool { s := schedules(); return len(s) == 0 || s[0].State != "on" || s[0].Misfit != "" })

			// Deletion
			l.CLI("delete", "processor", module, "--force")
			l.Until("the schedule's deletion", soon, func() bool { return len(schedules()) == 0 })
		})
	}
}
