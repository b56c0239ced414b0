// Package explain implements flowcli explain, which reports why a call, a processor, a source or a sink
// is in its state.
package explain

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// New is the verb that says why.
func New(c *cli.CLI) *cobra.Command {
	return command.Group("explain", "Explain an object's state", "Explain the state of a call, a processor, a source or a sink.", newExplainCall(c), newExplainProcessor(c), newExplainSource(c), newExplainSink(c))
}

func newExplainCall(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "call [ID]",
		Short: "Explain why a call is waiting, or how it completed",
		Long: `Explain why a call is waiting and how long it has waited. For a completed call, explain
how it ended.

The output names one of these causes:
awaiting, batch, blocked, build_failed, building, deadlock, debounce, delayed, disk_full,
ended, expected, follower, gate, host_gone, key_limit, key_paused, key_rate, leased, moving,
no_cpu, no_leader, no_resource, no_slot, no_worker, ordered, paused, processor_deleted, quota,
rate_limited, retry, running, shared_limit, snoozed,
socket_paused, stalled, starting, stopped, suspended, turn or version.`,
		Example: `flowcli explain call 0193a1b2-c3d4-7001-8f00-0123456789ab
flowcli -o json explain call --id 0193a1b2-c3d4-7001-8f00-0123456789ab`,
	}
	calls.TakesCall(c, cmd, func(cmd *cobra.Command, id string) error {
		net, err := c.ConnectToRead()
		if err != nil {
			return err
		}
		why, err := net.Explain(cmd.Context(), id)
		if err != nil {
			return err
		}
		if c.Structured() {
			return c.WriteDocument(explanationDocument(why))
		}
		call, err := net.GetCall(cmd.Context(), id, false)
		if err == nil && c.HumanReadable() {
			countOnlyFailures(why, call)
		}
		fmt.Fprintln(c.Out, explanationText(c.Say, why))
		if err == nil {
			if stuck := calls.LacksSlot(cmd.Context(), net, call); stuck != nil {
				fmt.Fprintln(c.Out, calls.LacksSlotText(c.Say, stuck))
			}
		}
		return nil
	})
	return cmd
}

// countOnlyFailures removes the attempt from an explanation unless the call has had a failure. It does
// not count a durable call's turns as attempts.
func countOnlyFailures(why *messages.Explanation, call *messages.CallInfo) {
	explained := &messages.CallInfo{Waiting: why.Text, Attempts: why.Attempt, Kind: call.Kind, Tries: call.Tries, Crashes: call.Crashes, Lost: call.Lost}
	why.Text = explained.WaitReason()
	if call.Failures() == 0 || call.Kind.Durable() {
		why.Attempt = 0
	}
}

// explanationText says it in lines: the first is what most people want.
func explanationText(say view.Wording, why *messages.Explanation) string {
	lines := []string{strings.ToLower(why.State) + ": " + why.Text}
	add := func(name, value string) {
		if value != "" {
			lines = append(lines, fmt.Sprintf("%-8s %s", name, value))
		}
	}
	add("call", why.Id)
	add("socket", why.Socket)
	add("cause", why.Cause)
	add("since", view.Clock(why.Since))
	add("until", view.Clock(why.Until))
	add("behind", why.Behind)
	add("limit", why.SharedLimit)
	add("key", why.LimitKey)
	if u := why.LimitUsage; u != nil {
		add("cost", fmt.Sprintf("%d in the last minute (limit %s)", u.CostLastMinute, u.CostRate))
		if next := view.NextStartText(u); next != "" {
			add("next", "start in "+next)
		}
	}
	for _, id := range why.Holders {
		add("holder", id)
	}
	if why.Plug != "" {
		add(say("plug", "edge"), why.Plug+" to "+why.Target)
	}
	add("missing", strings.Join(why.Missing, ", "))
	add("node", why.Node)
	if why.Attempt > 0 {
		add("attempt", strconv.Itoa(int(why.Attempt)))
	}
	for _, p := range why.Sinks {
		text := p.Sink + say(": not delivered yet", ": it has not arrived there")
		if p.Error != "" {
			text += say(", because the sink is failing: ", ", since the sink takes nothing: ") + p.Error
		}
		add("sink", text)
	}
	return strings.Join(lines, "\n")
}

func explanationDocument(why *messages.Explanation) document.Object {
	return slices.DeleteFunc(view.MessageDocument(why.ProtoReflect()), func(m document.Member) bool { return m.Name == "summary" }) // text includes it
}

// explainObject returns a command's handler, which fetches the named object and passes it to explain.
func explainObject(c *cli.CLI, kind messages.Kind, explain func(*cli.CLI, *messages.Object) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		name, err := command.Named(cmd, args)
		if err != nil {
			return err
		}
		net, err := c.ConnectToRead()
		if err != nil {
			return err
		}
		found, err := net.Get(cmd.Context(), kind, name)
		if err != nil {
			return err
		}
		return explain(c, found.Object)
	}
}
