package object

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

func NewRollback(c *cli.CLI) *cobra.Command {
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
	timeout := &flagvalue.Duration{DefaultUnit: time.Second}
	cmd.Flags().Var(timeout, "timeout", "how long to wait until the earlier code is running, in seconds or with a unit (default no timeout)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name, err := command.Named(cmd, args)
		if err != nil {
			return err
		}
		net, err := c.Connect()
		if err != nil {
			return err
		}
		before, err := net.Get(cmd.Context(), messages.Kind_KIND_PROCESSOR, name)
		if err != nil {
			return err
		}
		after, err := rpc.ControlProcessor(cmd.Context(), net, &messages.ControlRequest{Processor: name, Action: "rollback"})
		if err != nil {
			return err
		}
		if after.Object.GetProcessor().RunsExternally() {
			return noteVersionRollback(cmd.Context(), c, net, after)
		}
		noteRollback(c, before.Object, after.Object)
		warnAboutOpenCalls(cmd.Context(), c, net, before.Object)
		if o := after.Object; !*noWait && o.RequestedStatus == "running" && o.Enabled {
			ctx, cancel := timeout.WithTimeout(cmd.Context())
			defer cancel()
			if err := (objects.Startup{CLI: c, Client: net, Processor: o.Name}).Wait(ctx); err != nil {
				return err
			}
			if after, err = net.Get(ctx, o.Kind, o.Id); err != nil {
				return err
			}
			noteSockets(c, before.Related, after.Related)
		}
		notePinned(c, after.Object)
		objects.NoteEscapes(cmd.Context(), c, net, after.Object)
		return objects.PrintUpdated(c, after)
	}
	return cmd
}

// notePinned prints a note if a processor ignores new commits on its branch.
func notePinned(c *cli.CLI, o *messages.Object) {
	if p := o.GetProcessor(); p.GetCommit() != "" && !p.RunsExternally() {
		c.Notef("processor %s is pinned; to follow its branch again, run: flowcli spawn -n %[1]s --commit ''", o.Name)
	}
}

func noteRollback(c *cli.CLI, before, after *messages.Object) {
	was, now := before.GetProcessor(), view.ShortHash(after.GetProcessor().ResolvedCommit)
	switch {
	case was.RolledBack:
		c.Notef("processor %s: already rolled back to commit %s", after.Name, now)
	case was.Serving != nil:
		c.Notef("processor %s: ended the update to commit %s; commit %s keeps running", after.Name, view.ShortHash(was.ResolvedCommit), now)
	default:
		c.Notef("processor %s: rolling back from commit %s to %s", after.Name, view.ShortHash(was.ResolvedCommit), now)
	}
}

// warnAboutOpenCalls warns if durable calls of the commit that is rolled back can still call actors,
// which now run the earlier code. It ignores errors, because the rollback needs no permission to list calls.
func warnAboutOpenCalls(ctx context.Context, c *cli.CLI, net *client.Client, before *messages.Object) {
	was := before.GetProcessor()
	if was.RolledBack {
		return
	}
	var sockets []*messages.Object
	_, err := cli.ForEachObject(ctx, net, &messages.ListRequest{Kind: messages.Kind_KIND_SOCKET, Filter: "processor=" + before.Name}, cli.MaxListed,
		func(o *messages.Object) { sockets = append(sockets, o) })
	if err != nil || !slices.ContainsFunc(sockets, func(o *messages.Object) bool { return o.GetSocket().GetKind().Method() }) {
		return
	}
	for _, o := range sockets {
		if !o.GetSocket().GetKind().Durable() {
			continue
		}
		open, err := calls.ForDisplay(c, net)(ctx, &messages.ListCallsRequest{Socket: o.Name, Unfinished: true, Rows: messages.MaxPageRows, NoTotal: true})
		if err == nil && slices.ContainsFunc(open.Calls, func(call *messages.CallInfo) bool { return call.Commit == was.ResolvedCommit }) {
			c.Notef("warning: %s has unfinished calls on commit %s, but actors now run the earlier code; "+
				"such a call fails if it needs a newer method or argument", o.Name, view.ShortHash(was.ResolvedCommit))
		}
	}
}

// noteSockets reports the retired functions, and those that have returned without their sockets.
func noteSockets(c *cli.CLI, before, after []*messages.Object) {
	for _, o := range after {
		task := o.GetTask()
		if task == nil {
			continue
		}
		existed := slices.ContainsFunc(before, func(old *messages.Object) bool { return old.Id == o.Id })
		at := slices.IndexFunc(after, func(s *messages.Object) bool { return s.GetSocket().GetTask() == o.Id })
		switch {
		case task.Retired && at >= 0:
			c.Notef("socket %s: retired, because this commit lacks its function", after[at].Name)
		case !existed && at < 0 && !strings.HasPrefix(task.Function, "_"):
			c.Notef("function %s: its socket was deleted; to add it again, run flowcli spawn", task.Function)
		}
	}
}

// noteVersionRollback reports a rollback. It does not wait, because only the user can start the nodes.
func noteVersionRollback(ctx context.Context, c *cli.CLI, net *client.Client, changed *messages.ObjectResponse) error {
	now, err := net.Get(ctx, changed.Object.Kind, changed.Object.Id)
	if err != nil {
		return err
	}
	for _, v := range now.Versions[:min(len(now.Versions), 1)] {
		if v.State == messages.VersionCurrent {
			c.Notef("processor %s: rolled back; version %s is current", now.Object.Name, v.Version)
			objects.WarnAboutCodeChanges(ctx, c, net, now.Object.Name)
			objects.NoteEscapes(ctx, c, net, now.Object)
		} else {
			c.Notef("processor %s: rolling back to version %s; %s", now.Object.Name, v.Version, v.Reason)
		}
	}
	c.Notef("also roll back the image on your platform")
	return objects.PrintUpdated(c, changed)
}
