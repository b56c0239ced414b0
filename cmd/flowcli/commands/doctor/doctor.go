// Package doctor implements flowcli doctor, status and upgrade, which check the health of a network and
// of this machine.
package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// New returns the command that checks the health of the network. A support bundle contains the output
// of other commands, which run executes.
func New(c *cli.CLI, run Runner) *cobra.Command {
	var bundle string
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Diagnose problems with the network (cluster) and suggest fixes",
		Long: `Diagnose problems with the network and this machine, and suggest fixes.

The checks cover nodes, quorums, versions, clocks, disks, memory, backups, processors,
sockets, sinks, sources, failed calls, isolation and the programs that workers need. The
exit code is 11 if a check fails.

--bundle writes a support bundle that describes the network's nodes, groups, slots,
objects, dead letters and audit log. The bundle excludes call arguments, schedule data,
code, the error messages of calls, and secrets.`,
		Example: "flowcli doctor\nflowcli doctor || mail -s 'flow is unhealthy' ops@example.org\nflowcli doctor --bundle support.tar.gz",
		Args:    command.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if bundle != "" {
				return writeBundle(cmd.Context(), c, run, bundle)
			}
			network, err := c.ConnectToRead()
			if err != nil {
				return err
			}
			findings, _, err := Examine(cmd.Context(), c.Say, network)
			if err != nil {
				return err
			}
			if hasLocalNode(c) { // workers run on this machine
				findings = append(findings, examineMachine(c.Say)...)
			}
			slices.SortStableFunc(findings, func(a, b Finding) int { return cmp.Compare(b.State, a.State) })
			if err := writeFindings(c, findings); err != nil {
				return err
			}
			if findings[0].State == Fail {
				return command.ActionNeeded{}
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&bundle, "bundle", "", "write a support bundle to this new .tar.gz file")
	return cmd
}

// Health is the severity of a finding.
type Health int

const (
	OK Health = iota
	Warn
	Fail
)

func (h Health) String() string { return [...]string{"fine", "look", "wrong"}[h] }

// Finding is the result of one check.
type Finding struct {
	What    string
	State   Health
	Details string
	Fix     string // empty if no action is needed
}

func writeFindings(c *cli.CLI, findings []Finding) error {
	var rows [][]string
	documents := []document.Object{}
	for _, f := range findings {
		rows = append(rows, []string{f.What, f.State.String(), f.Details, f.Fix})
		documents = append(documents, document.Object{{Name: "check", Value: f.What}, {Name: "status", Value: f.State.String()},
			{Name: "is", Value: f.Details}, {Name: "todo", Value: document.OrNull(f.Fix)}})
	}
	if c.Structured() {
		return c.WriteList(documents, document.Object{{Name: "checks", Value: documents}})
	}
	return c.WriteTable([]string{"Check", "Status", "Is", "To do"}, rows)
}

// isClosed reports whether the network has authentication.
func isClosed(ctx context.Context, network *client.Client) bool {
	found, err := network.List(ctx, &messages.ListRequest{Kind: messages.Kind_KIND_NETWORK})
	if err != nil || len(found.Objects) == 0 { // only a closed network hides this object
		return err == nil || errors.Is(err, messages.Denied)
	}
	return found.Objects[0].GetNetwork().GetAccess() == "closed"
}

// Examine checks the network. A failed request is also a finding. The findings include those of Work.
func Examine(ctx context.Context, say view.Wording, network *client.Client) ([]Finding, Work, error) {
	var work Work
	began := time.Now()
	info, err := network.Network(ctx)
	if err != nil {
		return nil, work, err
	}
	took := time.Since(began)
	var behind error
	if info.Age > 0 && !isInOutage(info) { // the node has no leader, although the others may have one
		if _, behind = network.List(ctx, &messages.ListRequest{Kind: messages.Kind_KIND_NETWORK}); behind == nil {
			if info, err = network.Network(ctx); err != nil { // the client may have moved to another node
				return nil, work, err
			}
		}
	}
	findings := examineNetwork(say, info, time.Now())
	if e, ok := errors.AsType[*messages.Error](behind); ok && e.Kind == messages.ErrorKind_UNAVAILABLE {
		return append(findings, Finding{"node " + info.SeenBy, Fail, e.Reason, e.Hint}), Work{Unreadable: true}, nil
	}
	if took > time.Second {
		findings = append(findings, Finding{"answer", Warn, fmt.Sprintf(say("%s took %s to report the network's status", "%s took %s to tell of the network"), info.SeenBy, took.Round(time.Millisecond)),
			say("its machine may be overloaded; see flowcli ls nodes", "its machine may have too much to do: flowcli ls nodes")})
	}
	if isInOutage(info) {
		return append(findings, examineShardsInOutage(ctx, network, info)...), work, nil // other requests would fail too
	}
	usage, _ := network.CheckBlobs(ctx) // the user may lack the permission
	findings = append(findings, examineSpace(info, usage, time.Now())...)
	findings = append(findings, examineBlobs(usage)...)
	findings = append(findings, examineBlobData(usage)...)
	slots, _ := network.Slots(ctx, &messages.ListSlotsRequest{}) // the user may lack the permission
	findings = append(findings, examineFsync(say, slots.GetNodes())...)
	findings = append(findings, examineRestarts(slots.GetNodes())...)
	findings = append(findings, examineStuckCalls(slots.GetNodes())...)
	findings = append(findings, examineIsolation(info.Nodes, isClosed(ctx, network))...)
	work = examineWork(ctx, network)
	work.Warnings = append(work.Warnings, examinePrograms(info)...)
	findings = slices.Concat(findings, work.Failures, work.Unhealthy, work.Warnings)
	var processors []*messages.Object
	for o, err := range network.All(ctx, messages.Kind_KIND_PROCESSOR, "") {
		if err != nil {
			return append(findings, Finding{"processors", Fail, err.Error(), ""}), work, nil
		}
		processors = append(processors, o)
	}
	findings = append(findings, examineProcessors(say, processors)...)
	findings = append(findings, examineBuilds(info.BuildProblems, processors)...)
	moves := examineMoves(processors, listerOf(ctx, network))
	findings, work.Warnings = append(findings, moves...), append(work.Warnings, moves...)
	findings = append(findings, examineShards(ctx, network, info, processors)...)
	dead, err := network.ListDead(ctx, &messages.ListDeadRequest{Rows: 100})
	if err != nil {
		return append(findings, Finding{"failed calls", Fail, err.Error(), ""}), work, nil
	}
	if n := len(dead.Letters); n > 0 {
		many := view.Counted(int64(n), "dead letter")
		if dead.NextPageToken != "" {
			many = fmt.Sprintf("more than %d dead letters", n)
		}
		return append(findings, Finding{"failed calls", Warn, many, say("inspect them with flowcli ls dead, and retry them with flowcli dead redrive", "flowcli ls dead shows why; flowcli dead redrive sends them again")}), work, nil
	}
	return append(findings, Finding{"failed calls", OK, say("none", "none is left"), ""}), work, nil
}

// isInOutage reports whether the node that describes the network knows that it cannot serve requests.
func isInOutage(info *messages.NetworkInfo) bool {
	return slices.Contains(info.StalledDisks, info.SeenBy) || slices.ContainsFunc(info.Groups, func(g *messages.GroupInfo) bool { return g.Problem != "" })
}

// hasLocalNode reports whether a node runs on this machine.
func hasLocalNode(c *cli.CLI) bool {
	live, err := c.LocalNodes()
	return err == nil && len(live) > 0
}
