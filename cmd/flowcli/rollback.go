package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/messages"
)

func newRollback(c *cli) *cobra.Command {
	cmd := processorCommand(c, "rollback", "Undo a processor's latest deployment")
	cmd.Long = `Undo a processor's latest deployment.

If an update is pending, such as a canary or a commit that failed to start, rollback ends
it. Otherwise the processor is pinned to the code that it ran before. The current code serves
calls until that code has started. Repeating the command changes nothing.

Functions that the earlier code lacks are retired. Their sockets refuse new calls, but are
not deleted, and actors keep their state.

On external nodes, the previous version takes over as soon as one of its nodes is ready.`
	cmd.Example = "flowcli rollback orders"
	noWait := cmd.Flags().Bool("no-wait", false, "do not wait until the earlier code is running")
	timeout := &durationValue{bare: second}
	cmd.Flags().Var(timeout, "timeout", "how long to wait until the earlier code is running, in seconds or with a unit (default no timeout)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name, err := named(cmd, args)
		if err != nil {
			return err
		}
		net, err := c.connect()
		if err != nil {
			return err
		}
		before, err := net.Get(cmd.Context(), messages.Kind_KIND_PROCESSOR, name)
		if err != nil {
			return err
		}
		after, err := control(cmd.Context(), net, name, "rollback", false)
		if err != nil {
			return err
		}
		if after.Object.GetProcessor().RunsExternally() {
			return c.noteVersionRollback(cmd.Context(), net, after)
		}
		c.noteRollback(before.Object, after.Object)
		if o := after.Object; !*noWait && o.RequestedStatus == "running" && o.Enabled {
			ctx, cancel := timeout.bound(cmd.Context())
			defer cancel()
			if err := (coming{c: c, net: net, processor: o.Name}).wait(ctx); err != nil {
				return err
			}
			if after, err = net.Get(ctx, o.Kind, o.Id); err != nil {
				return err
			}
			c.noteSockets(before.Related, after.Related)
		}
		c.notePinned(after.Object)
		return c.changed(after)
	}
	return cmd
}

// notePinned prints a note if a processor ignores new commits on its branch.
func (c *cli) notePinned(o *messages.Object) {
	if p := o.GetProcessor(); p.GetCommit() != "" && !p.RunsExternally() {
		c.notef("processor %s is pinned; to follow its branch again, run: flowcli spawn -n %[1]s --commit ''", o.Name)
	}
}

func (c *cli) noteRollback(before, after *messages.Object) {
	was, now := before.GetProcessor(), short(after.GetProcessor().ResolvedCommit)
	switch {
	case was.RolledBack:
		c.notef("processor %s: already rolled back to commit %s", after.Name, now)
	case was.Serving != nil:
		c.notef("processor %s: ended the update to commit %s; commit %s keeps running", after.Name, short(was.ResolvedCommit), now)
	default:
		c.notef("processor %s: rolling back from commit %s to %s", after.Name, short(was.ResolvedCommit), now)
	}
}

// noteSockets reports the retired functions, and those that have returned without their sockets.
func (c *cli) noteSockets(before, after []*messages.Object) {
	for _, o := range after {
		task := o.GetTask()
		if task == nil {
			continue
		}
		existed := slices.ContainsFunc(before, func(old *messages.Object) bool { return old.Id == o.Id })
		at := slices.IndexFunc(after, func(s *messages.Object) bool { return s.GetSocket().GetTask() == o.Id })
		switch {
		case task.Retired && at >= 0:
			c.notef("socket %s: retired, because this commit lacks its function", after[at].Name)
		case !existed && at < 0 && !strings.HasPrefix(task.Function, "_"):
			c.notef("function %s: its socket was deleted; to add it again, run flowcli spawn", task.Function)
		}
	}
}
