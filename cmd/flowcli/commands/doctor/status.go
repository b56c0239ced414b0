package doctor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

func NewStatus(c *cli.CLI) *cobra.Command {
	return &cobra.Command{
		Use:   "status",
		Short: "Summarize the network's health and activity",
		Long: `Summarize the network's health, its current work, and what needs attention.

The network is reported as failing if any check of "flowcli doctor" fails.

A socket is failing if at least 3 of its calls failed in the last 15 minutes, and the failures
are at least 5% of its calls. A socket that completed fewer than 20 calls in that time is
also failing if its latest call failed. A socket has a backlog if a call has waited for a
worker for over a minute.

The status also names sockets whose attempts keep failing, whose calls wait behind a retry, or
that are paused with queued calls. It names stalled calls, calls that wait for their code or
keep losing their node, queues without a node, webhooks that reject all requests, and failing
sinks and sources.

A number is shown as unknown if you lack permission to read it, or if the network cannot
provide it. The exit code is 5 if one of the network's Raft groups is unavailable, and
otherwise 0.`,
		Example: "flowcli status",
		Args:    command.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			net, err := c.ConnectToRead()
			if err != nil {
				return err
			}
			s, err := readStatus(cmd.Context(), net)
			if err != nil {
				return err
			}
			if c.Structured() {
				err = c.WriteDocument(s.document())
			} else {
				err = printStatus(c, s)
			}
			return cmp.Or(err, view.NetworkProblem(s.info))
		},
	}
}

// networkStatus is what `flowcli status` shows. A nil count is unknown.
type networkStatus struct {
	info                            *messages.NetworkInfo
	up                              int
	running, queued                 *int64
	processors, failures, approvals *int64
	problems                        []Finding // the failed checks
	warnings                        int64
	sockets                         *messages.HealthReport // nil if unknown
	work                            Work
}

// maxNamed limits the objects that the line Status names.
const maxNamed = 3

func readStatus(ctx context.Context, net *client.Client) (*networkStatus, error) {
	findings, work, err := Examine(ctx, view.PlainWording, net)
	if err != nil {
		return nil, err
	}
	info, err := net.Network(ctx)
	if err != nil {
		return nil, err
	}
	s := &networkStatus{info: info, work: work}
	for _, o := range info.Nodes {
		if o.Status == "up" && !slices.Contains(info.Unreachable, o.Name) {
			s.up++
		}
	}
	for _, f := range findings {
		switch f.State {
		case Fail:
			s.problems = append(s.problems, f)
		case Warn:
			s.warnings++
		}
	}
	if work.Unreadable || view.NetworkProblem(info) != nil {
		return s, nil // the counts would time out
	}
	if !slices.ContainsFunc(info.Groups, func(g *messages.GroupInfo) bool { return view.IsUnresponsive(info, g) }) {
		s.running, s.queued = new(int64), new(int64)
		for _, g := range info.Groups {
			*s.running += g.Running
			*s.queued += g.Queued
		}
	}
	if found, err := net.List(ctx, &messages.ListRequest{Kind: messages.Kind_KIND_PROCESSOR, Rows: 1}); err == nil {
		s.processors = &found.Total
	}
	if found, err := rpc.SummarizeDead(ctx, net, &messages.SummarizeDeadRequest{}); err == nil {
		s.failures = &found.Total
	}
	s.approvals = countApprovals(ctx, net)
	if found := work.Health; found != nil {
		found.Sockets = found.Sockets[:min(len(found.Sockets), int(found.Failing+found.Backlog))] // the report lists these first
		s.sockets = found
	}
	return s, nil
}

// countApprovals returns the number of workflows and durable calls that await approval, or nil if it is
// unknown. As in the web UI, a conversation that waits for its next message does not count.
func countApprovals(ctx context.Context, net *client.Client) *int64 {
	trees, err := net.ListCalls(ctx, &messages.ListCallsRequest{Workflows: true, Awaiting: true, Rows: 1})
	if err != nil {
		return nil
	}
	durable, err := net.ListCalls(ctx, &messages.ListCallsRequest{Durable: true, Awaiting: true, Approvals: true, Rows: 1})
	if err != nil {
		return nil
	}
	if len(durable.Calls) > 0 && durable.Calls[0].Kind.Durable() { // a node without durable calls ignores the filter
		trees.Total += durable.Total
	}
	return &trees.Total
}

// headline returns the network's health, and the first objects that have warnings.
func (s *networkStatus) headline() string {
	var names []string
	for _, f := range s.work.Warnings {
		if !slices.Contains(names, f.What) {
			names = append(names, f.What)
		}
	}
	if len(names) == 0 {
		return s.health()
	}
	text := s.health() + ", with warnings for " + strings.Join(names[:min(len(names), maxNamed)], ", ")
	if len(names) > maxNamed {
		text += " and others"
	}
	return text
}

func (s *networkStatus) health() string {
	switch {
	case s.info.Paused:
		return "paused"
	case len(s.problems) > 0:
		return "failing"
	}
	return "healthy"
}

func printStatus(c *cli.CLI, s *networkStatus) error {
	count := func(n *int64, hint string) string {
		switch {
		case n == nil:
			return "unknown"
		case *n > 0 && hint != "":
			return fmt.Sprintf("%d (see %s)", *n, hint)
		}
		return fmt.Sprint(*n)
	}
	redundancy := "no redundancy"
	if n := s.info.LossesTolerated; n > 0 {
		redundancy = "tolerates " + view.Counted(int64(n), "failure")
	}
	sockets := "unknown"
	if s.sockets != nil {
		sockets = fmt.Sprintf("%d failing, %d with a backlog", s.sockets.Failing, s.sockets.Backlog)
	}
	labels, values := []string{"Network", "Status", "Nodes", "Processors", "Sockets", "Calls", "Failures", "Approvals", "Warnings"}, []string{
		s.info.Name, s.headline(), fmt.Sprintf("%d of %d up, %s", s.up, len(s.info.Nodes), redundancy), count(s.processors, ""), sockets,
		count(s.running, "") + " running, " + count(s.queued, "") + " queued",
		count(s.failures, "flowcli ls dead"), count(s.approvals, "flowcli workflow ls --waiting"), count(&s.warnings, "flowcli doctor"),
	}
	if s.info.Backup != nil {
		labels, values = append(labels, "Backup"), append(values, view.BackupText(s.info.Backup))
	}
	if shortage := view.ReplicaShortage(s.info); shortage != "" {
		labels, values = append(labels, "Replicas"), append(values, shortage)
	}
	err := c.WriteRecord(labels, values)
	var rows [][]string
	for _, f := range slices.Concat(s.problems, s.work.Unhealthy, s.work.Warnings) {
		rows = append(rows, []string{f.What, f.Details, f.Fix})
	}
	if err != nil || len(rows) == 0 {
		return err
	}
	return c.WriteTitledTable("Needs attention", []string{"Check", "Details", "Fix"}, rows)
}

func findingDocuments(findings []Finding) []document.Object {
	all := []document.Object{}
	for _, f := range findings {
		all = append(all, document.Object{{Name: "check", Value: f.What}, {Name: "details", Value: f.Details}, {Name: "fix", Value: document.OrNull(f.Fix)}})
	}
	return all
}

func (s *networkStatus) document() document.Object {
	var sockets any
	if s.sockets != nil {
		unhealthy := []document.Object{}
		for _, h := range s.sockets.Sockets {
			unhealthy = append(unhealthy, document.Object{{Name: "socket", Value: h.Socket}, {Name: "state", Value: h.State}, {Name: "reason", Value: h.Reason}})
		}
		sockets = document.Object{{Name: "failing", Value: s.sockets.Failing}, {Name: "backlog", Value: s.sockets.Backlog}, {Name: "unhealthy", Value: unhealthy}}
	}
	return document.Object{
		{Name: "network", Value: s.info.Name}, {Name: "status", Value: s.health()}, {Name: "nodes", Value: len(s.info.Nodes)}, {Name: "nodes_up", Value: s.up},
		{Name: "losses_tolerated", Value: s.info.LossesTolerated}, {Name: "processors", Value: s.processors}, {Name: "running", Value: s.running},
		{Name: "queued", Value: s.queued}, {Name: "failures", Value: s.failures}, {Name: "approvals", Value: s.approvals},
		{Name: "warnings", Value: s.warnings}, {Name: "problems", Value: findingDocuments(s.problems)}, {Name: "sockets", Value: sockets},
		{Name: "backup", Value: view.BackupDocument(s.info.Backup)}, {Name: "attention", Value: findingDocuments(s.work.Warnings)},
	}
}
