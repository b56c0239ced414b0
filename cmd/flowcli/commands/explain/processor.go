package explain

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

func newExplainProcessor(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "processor [NAME]",
		Aliases: []string{"processors", "proc"},
		Short:   "Explain a processor's state and why its calls are waiting",
		Long: `Explain what a processor is doing, and on which nodes.

The output shows how many calls are waiting, for how long and why. It also suggests a
command to fix the problem.`,
		Example:           "flowcli explain processor etl",
		Args:              command.AtMostOne,
		ValidArgsFunction: c.CompleteNames(messages.Kind_KIND_PROCESSOR),
	}
	command.NameFlags(cmd, "processor")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name, err := command.Named(cmd, args)
		if err != nil {
			return err
		}
		net, err := c.ConnectToRead()
		if err != nil {
			return err
		}
		found, err := diagnosisOf(cmd.Context(), c, net, name)
		if err != nil {
			return err
		}
		if c.Structured() {
			return c.WriteDocument(found.document())
		}
		_, err = fmt.Fprint(c.Out, found.text(c.Columns()))
		return err
	}
	return cmd
}

// diagnosis holds a processor's state and the conclusions drawn from it.
type diagnosis struct {
	say       view.Wording
	processor *messages.Object
	cause     string             // why it has no slots, or update_failed
	placed    []*messages.Object // its deployments
	canary    *messages.CanaryCounts
	versions  []*messages.VersionStatus
	at        *objects.Activity
	now       *objects.ProcessorActivity
	why       *messages.Explanation     // why the oldest call is waiting; nil if no call is
	usage     cpuUsage                  // set only if calls are waiting
	demand    *messages.ProcessorDemand // set only if calls are waiting; nil if unknown
	target    string                    // processor of the full socket, if one is blocking calls
	unforked  []string                  // why nodes do not fork its workers

	reason string   // reason for the status or the backlog
	fixes  []string // alternative fixes
	update string   // progress of a code update; empty if there is none
}

// cpuUsage is the CPU use on the nodes where a processor can run.
type cpuUsage struct {
	free   int // unused CPUs, in thousandths
	others int // CPUs used by other processors, in thousandths
}

func diagnosisOf(ctx context.Context, c *cli.CLI, net *client.Client, name string) (*diagnosis, error) {
	found, err := net.Get(ctx, messages.Kind_KIND_PROCESSOR, name)
	if err != nil {
		return nil, err
	}
	s := &diagnosis{say: c.Say, processor: found.Object, cause: found.Cause, canary: found.Canary, versions: found.Versions}
	for _, o := range found.Related {
		if o.GetDeployment() != nil {
			s.placed = append(s.placed, o)
		}
	}
	s.at = objects.FetchActivity(ctx, c, net, s.processor.Name)
	s.now = s.at.Of(s.processor.Name)
	if s.why = s.now.Oldest; s.why != nil {
		fetchDetails(ctx, c, net, s)
	}
	s.unforked = fetchUnforked(ctx, net, s.processor)
	s.diagnose()
	return s, nil
}

// fetchDetails adds what only Explain and the nodes' slot lists provide. If a request fails, the earlier
// values remain.
func fetchDetails(ctx context.Context, c *cli.CLI, net *client.Client, s *diagnosis) {
	ctx, cancel := context.WithTimeout(ctx, objects.ActivityTimeout)
	defer cancel()
	if why, err := net.Explain(ctx, s.why.Id); err == nil && why.State == "queued" { // otherwise the call has started since
		s.why = why
	}
	if s.why.Target != "" {
		if full, err := net.Get(ctx, messages.Kind_KIND_SOCKET, s.why.Target); err == nil {
			if p, err := net.Get(ctx, messages.Kind_KIND_PROCESSOR, full.Object.GetSocket().GetProcessor()); err == nil {
				s.target = p.Object.Name
			}
		}
	}
	if slots, err := net.Slots(ctx, &messages.ListSlotsRequest{}); err == nil {
		s.usage = s.usageOn(slots.Nodes)
	}
	report, _ := net.Demand(ctx)
	for _, d := range report.GetProcessors() {
		if d.Processor == s.processor.Name {
			s.demand = d
		}
	}
}

func (s *diagnosis) usageOn(nodes []*messages.NodeSlots) (r cpuUsage) {
	p := s.processor.GetProcessor()
	for _, node := range nodes {
		here := slices.ContainsFunc(s.placed, func(d *messages.Object) bool { return d.GetDeployment().Hostname == node.Node })
		if node.Error != "" || !here && (p.Hostname != "" || len(p.Needs) > 0 || p.Scheduler != "" || p.External) {
			continue
		}
		r.free += 1000 * int(node.Cpus)
		for _, slot := range node.Slots {
			if slot.State != "busy" && slot.Processor == s.processor.Name { // CPUs that other processors reserve with --min are not free
				continue
			}
			r.free -= int(slot.Cpus)
			if slot.Processor != s.processor.Name {
				r.others += int(slot.Cpus)
			}
		}
	}
	return r
}

// text formats the diagnosis with the summary first. Commands are not wrapped, so that they can be copied.
func (s *diagnosis) text(columns int) string {
	if columns == 0 {
		columns = math.MaxInt
	}
	indent := strings.Repeat(" ", 9)
	lines := view.WrapWords(s.processor.Status+": ", indent, strings.Fields(s.reason), columns)
	for _, line := range s.lines() {
		begin := fmt.Sprintf("%-8s ", line[0])
		if line[0] == s.say("fix", "do") || line[0] == "or" {
			lines = append(lines, begin+line[1])
			continue
		}
		lines = append(lines, view.WrapWords(begin, indent, strings.Fields(line[1]), columns)...)
	}
	return strings.Join(lines, "\n") + "\n"
}

// lines returns the labels and values that follow the summary.
func (s *diagnosis) lines() (lines [][2]string) {
	add := func(name, format string, args ...any) {
		lines = append(lines, [2]string{name, fmt.Sprintf(format, args...)})
	}
	if s.now.Waiting > 0 {
		text := view.Counted(s.now.Waiting, "call")
		if s.now.Waiting > 1 && s.now.Oldest != nil {
			text += ", the oldest"
		}
		if s.now.Oldest != nil {
			text += " since " + view.Clock(s.now.Since.UnixMicro())
		}
		add("waiting", "%s", text)
	} else if s.processor.Status != "running" {
		add("since", "%s", view.Clock(s.processor.Lastupdated))
	}
	if workers := s.workers(); len(workers) > 0 {
		var parts []string
		for _, node := range workers {
			parts = append(parts, node.text())
		}
		add("workers", "%s", strings.Join(parts, "; "))
	}
	for _, other := range s.others() {
		add("also", "%s", other)
	}
	if s.now.AtGates > 0 {
		add("gates", s.say("%s for other inputs: flowcli ls gates", "%s for what others send: flowcli ls gates"), waitsText(s.say, s.now.AtGates))
	}
	for i, fix := range s.fixes {
		add([]string{s.say("fix", "do"), "or"}[min(i, 1)], "%s", fix)
	}
	for _, other := range s.warnings() {
		add(other.name, "%s", other.text)
		if other.fix != "" {
			add(s.say("fix", "do"), "%s", other.fix)
		}
	}
	return slices.Concat(lines, s.versionLines(), s.rolloutLines())
}

// warning is a problem that does not stop calls from running.
type warning struct{ name, text, fix string }

func (s *diagnosis) warnings() (all []warning) {
	if s.processor.Status != "running" {
		return nil
	}
	again := "flowcli proc restart " + s.processor.Name
	if s.update != "" {
		m := warning{name: "update", text: s.update}
		if s.cause == "update_failed" {
			m.fix = s.afterFixing() + again
		}
		all = append(all, m)
	}
	for _, d := range s.placed {
		if d.Status == "failed" {
			all = append(all, warning{"failing", "on " + d.GetDeployment().Hostname + ": " + view.OneLine(d.Message), s.say("fix that node, then run: ", "mend that node, then: ") + again})
		}
		if d.Status == "running" && d.Message != "" {
			all = append(all, warning{name: "note", text: "on " + d.GetDeployment().Hostname + ": " + d.Message})
		}
	}
	for _, text := range s.unforked {
		all = append(all, warning{name: "forks", text: text})
	}
	return all
}

func waitsText(say view.Wording, n int64) string {
	if n == 1 {
		return say("1 message is waiting", "1 message waits")
	}
	return fmt.Sprintf(say("%d messages are waiting", "%d messages wait"), n)
}

// maxOthers limits how many sockets are listed with a different reason for waiting.
const maxOthers = 3

// others describes the sockets whose calls are waiting for a different reason than the oldest call.
func (s *diagnosis) others() (parts []string) {
	if s.why == nil || s.processor.Status != "running" {
		return nil
	}
	for _, k := range s.now.Sockets {
		if k.Figures.GetQueued() == 0 || k.Oldest == nil || k.Name == s.why.Socket || view.IsTurn(k.Oldest.Cause) {
			continue
		}
		if parts = append(parts, fmt.Sprintf("%s at %s: %s", view.Counted(k.Figures.Queued, "call"), k.Name, view.OneLine(k.Oldest.Text))); len(parts) == maxOthers {
			break
		}
	}
	return parts
}

// nodeWorkers counts a node's workers by state.
type nodeWorkers struct {
	node   string
	states map[string]int
}

func (n nodeWorkers) text() string {
	var parts []string
	for _, state := range messages.WorkerStates {
		if workers := n.states[state]; workers > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", workers, state))
		}
	}
	return strings.Join(parts, ", ") + " on " + n.node
}

// workers returns the worker counts of each node, sorted by node name.
func (s *diagnosis) workers() (all []nodeWorkers) {
	for _, worker := range slices.Sorted(maps.Keys(s.now.Workers)) {
		node := worker[:strings.LastIndexByte(worker, '/')]
		if len(all) == 0 || all[len(all)-1].node != node {
			all = append(all, nodeWorkers{node, map[string]int{}})
		}
		all[len(all)-1].states[s.now.Workers[worker]]++
	}
	return all
}

func (s *diagnosis) document() document.Object {
	workers, fixes := []document.Object{}, append([]string{}, s.fixes...)
	for _, other := range s.warnings() {
		if other.fix != "" {
			fixes = append(fixes, other.fix)
		}
	}
	for _, n := range s.workers() {
		on := document.Object{{Name: "node", Value: n.node}}
		for _, state := range messages.WorkerStates {
			on = append(on, document.Member{Name: state, Value: n.states[state]})
		}
		workers = append(workers, on)
	}
	d := document.Object{
		{Name: "processor", Value: s.processor.Name}, {Name: "status", Value: s.processor.Status}, {Name: "text", Value: s.reason},
		{Name: "cause", Value: document.OrNull(s.cause)}, {Name: "since"}, {Name: "waiting"}, {Name: "running"}, {Name: "workers"}, {Name: "at_gates"}, {Name: "update", Value: document.OrNull(s.update)}, {Name: "do", Value: fixes},
	}
	if s.why != nil {
		d[3].Value, d[4].Value = document.OrNull(s.why.Cause), view.Clock(s.now.Since.UnixMicro())
	}
	if s.at.HasCalls {
		d[5].Value, d[8].Value = s.now.Waiting, s.now.AtGates
	}
	if s.at.HasSlots {
		d[6].Value, d[7].Value = s.now.Running, workers
	}
	if len(s.unforked) > 0 {
		d = append(d, document.Member{Name: "unforked", Value: s.unforked})
	}
	return slices.Concat(d, s.versionMembers(), s.rolloutMembers())
}
