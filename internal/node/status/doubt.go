package status

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/elasticcode/flow/internal/node/membership"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// explainDoubts adds the voters in doubt to the problem of each group that has no leader. The groups
// and their placements are in the same order.
func (rp *Reporter) explainDoubts(ctx context.Context, groups []*messages.GroupInfo, due []*messages.GroupPlacement) {
	ctx, cancel := context.WithTimeout(ctx, membership.StatusTimeout)
	defer cancel()
	var all sync.WaitGroup
	for i, g := range groups {
		if g.Problem != "" {
			all.Go(func() { g.Problem = withDoubts(g.Problem, rp.logReports(ctx, due[i]), rp.Members.NameOf) })
		}
	}
	all.Wait()
}

// logReports returns the reports of a group's live replicas that respond.
func (rp *Reporter) logReports(ctx context.Context, due *messages.GroupPlacement) map[messages.NodeID]raftstore.LogReport {
	id, alive := messages.GroupID(due.GetGroup()), rp.Members.Alive()
	reports := map[messages.NodeID]raftstore.LogReport{}
	var mu sync.Mutex
	var all sync.WaitGroup
	for _, r := range due.GetReplicas() {
		if node := messages.NodeID(r.GetNode()); alive[node] {
			all.Go(func() {
				if report, err := rp.logReport(ctx, node, raftstore.Replica{ID: id, Incarnation: r.GetIncarnation()}); err == nil {
					mu.Lock()
					defer mu.Unlock()
					reports[node] = report
				}
			})
		}
	}
	all.Wait()
	return reports
}

func (rp *Reporter) logReport(ctx context.Context, node messages.NodeID, r raftstore.Replica) (raftstore.LogReport, error) {
	if node == rp.Self.Node {
		return rp.Replicas.LogReport(r)
	}
	return replica.LogReportAt(ctx, rp.Peers, node, r)
}

// withDoubts returns a group's problem, preceded by the replicas that wait for other voters.
func withDoubts(problem string, reports map[messages.NodeID]raftstore.LogReport, name func(messages.NodeID) string) string {
	var waiting, missing []string
	for node, report := range reports {
		if report.InDoubt && len(report.Missing) > 0 {
			waiting = append(waiting, name(node))
			for _, voter := range report.Missing {
				missing = append(missing, name(voter))
			}
		}
	}
	if len(waiting) == 0 {
		return problem
	}
	slices.Sort(waiting)
	slices.Sort(missing)
	return fmt.Sprintf("waiting for voter %[1]s: the newest write on %[2]s was damaged, and %[1]s may have the only copy of acknowledged entries. "+
		"If %[1]s is permanently lost, restart %[2]s with --restored to accept that loss (%[3]s)",
		strings.Join(slices.Compact(missing), ", "), strings.Join(waiting, ", "), problem)
}
