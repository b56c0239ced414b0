package call

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// NewListen is the verb that shows what happens.
func NewListen(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "listen",
		Short: "Stream call events in real time",
		Long: `Stream call events in real time, as one JSON object per line.

Channels:

  task       a call was received, started or completed
  log        the output of an attempt, after the attempt completes
  output     results
  lifecycle  processor status changes
  *          all channels

A slow listener never blocks the network. It misses messages instead, and is notified of
how many it missed.

--adaptor passes each message to a Python function or method. For a method, one instance
of the class is created. Modules are searched for in the current directory first. If the
adaptor raises an exception or exceeds --adaptor-timeout, the command exits. Messages that
the adaptor did not process do not count toward --count.`,
		Example: `flowcli listen --name proc1 --channel task
flowcli listen -n pyfi.queue1.proc1 -c '*' --since 10m --count 100
flowcli listen -n proc1 -c output -a my.module.MyClass.process`,
		Args: command.NoArguments,
	}
	name := cmd.Flags().String("name", "", "socket, processor, queue or QUEUE.PROCESSOR to listen to, or * for everything [required]")
	channel := cmd.Flags().StringSlice("channel", nil, "channels to listen to: task, log, output, lifecycle or * [required]")
	path := cmd.Flags().String("adaptor", "", "Python function to call with each message, as module.Class.method or module.function")
	limit := &flagvalue.Duration{DefaultUnit: time.Second, Value: adaptorLimit}
	cmd.Flags().Var(limit, "adaptor-timeout", "time limit for the adaptor to process one message, in seconds or with a unit (default 1m)")
	tracking := cmd.Flags().String("tracking", "", "filter by tracking ID, which a call shares with all calls that it triggers")
	count := cmd.Flags().Int("count", 0, "exit after this many messages (default no limit)")
	since := &flagvalue.Duration{DefaultUnit: time.Second}
	cmd.Flags().Var(since, "since", "also print past events, going back this far, in seconds or with a unit (default only new events)")
	argv.Short(cmd.Flags(), "name", "n")
	argv.Short(cmd.Flags(), "channel", "c")
	c.CompleteFlag(cmd, "name", completeHeard(c))
	c.CompleteFlag(cmd, "channel", cobra.FixedCompletions([]string{"task", "log", "output", "lifecycle", "*"}, cobra.ShellCompDirectiveNoFileComp))
	argv.Short(cmd.Flags(), "adaptor", "a")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *name == "" || len(*channel) == 0 {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "both -n/--name and -c/--channel are required").
				WithHint("to show everything, run: flowcli listen -n '*' -c '*'")
		}
		if cmd.Flag("count").Changed && *count < 1 {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), fmt.Sprintf("--count %d", *count), "value must be at least 1").
				WithHint("omit --count to listen indefinitely")
		}
		if cmd.Flag("adaptor").Changed && *path == "" {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "--adaptor", "expected the name of a function to call for each message, but the value is empty").
				WithHint("use --adaptor my.module.Class.method, or omit the flag to print messages")
		}
		request := &messages.ListenRequest{Name: *name, Tracking: *tracking}
		if !slices.Contains(*channel, "*") {
			request.Channels = *channel
		}
		if since.Value > 0 {
			request.Since = time.Now().Add(-since.Value).UnixMicro()
		}
		if *path == "" {
			return listen(cmd.Context(), c, request, *count, func(text []byte) error { return printLine(c, text) })
		}
		return adapt(cmd.Context(), c, request, *count, &adaptor{path: *path, slow: adaptorSlow, limit: limit.Value, notef: c.Notef})
	}
	return cmd
}

// errEnough ends listening when as many messages came as were asked for.
var errEnough = errors.New("enough")

// printLine prints a message.
func printLine(c *cli.CLI, text []byte) error {
	_, err := fmt.Fprintf(c.Out, "%s\n", text)
	return err
}

// adapt listens for an adaptor, as long as that takes what there is.
func adapt(ctx context.Context, c *cli.CLI, request *messages.ListenRequest, count int, a *adaptor) error {
	if err := a.start(ctx, cli.Unsanitized(c.Out), cli.NoteWriter{CLI: c}); err != nil {
		return err
	}
	listening, stop := context.WithCancel(ctx)
	defer stop()
	go func() { // until close: it ends also while there is nothing to take
		<-a.ended
		stop()
	}()
	err := listen(listening, c, request, count, a.take)
	ended := a.close()
	if ctx.Err() == nil && listening.Err() != nil && errors.Is(err, context.Canceled) {
		return ended
	}
	return cmp.Or(err, ended)
}

// listen gives messages to take until as many were taken as were asked for.
func listen(ctx context.Context, c *cli.CLI, request *messages.ListenRequest, count int, take func([]byte) error) error {
	net, err := c.Connect()
	if err != nil {
		return err
	}
	if request.Tracking, err = calls.ExpandID(ctx, net, request.Tracking); err != nil {
		return err
	}
	taken := 0
	err = net.Listen(ctx, request, func(n *messages.Notice) error {
		if n.State == client.Listening {
			c.Notef("Listening to %s", request.Name)
			return nil
		}
		if n.Dropped > 0 {
			c.Notef("dropped %d messages", n.Dropped)
		}
		line, err := json.Marshal(noticeOf(n))
		if err != nil {
			return err
		}
		if err := take(line); err != nil {
			return err
		}
		if taken++; taken == count {
			return errEnough
		}
		return nil
	})
	if errors.Is(err, errEnough) {
		return nil
	}
	return err
}

// notice is a message of a channel, with the names that listeners know.
type notice struct {
	Channel   string `json:"channel"`
	State     string `json:"state"`
	Date      string `json:"date"`
	Room      string `json:"room"`
	Module    string `json:"module,omitempty"`
	Task      string `json:"task,omitempty"`
	Socket    string `json:"socket,omitempty"`
	Resultkey string `json:"resultkey,omitempty"`
	Tracking  string `json:"tracking,omitempty"`
	Attempt   uint32 `json:"attempt,omitempty"`
	Outcome   string `json:"outcome,omitempty"`
	Node      string `json:"node,omitempty"`
	Message   string `json:"message,omitempty"`
	Dropped   int64  `json:"dropped,omitempty"`
}

func noticeOf(n *messages.Notice) notice {
	return notice{Channel: n.Channel, State: n.State, Date: view.Clock(n.Date), Room: n.Room, Module: n.Module, Task: n.Task, Socket: n.Socket,
		Resultkey: n.Call, Tracking: n.Tracking, Attempt: n.Attempt, Outcome: n.Outcome, Node: n.Node, Message: n.Message, Dropped: n.Dropped}
}

// completeHeard offers what can be listened to.
func completeHeard(c *cli.CLI) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, begun string) (names []string, _ cobra.ShellCompDirective) {
		for _, kind := range []messages.Kind{messages.Kind_KIND_SOCKET, messages.Kind_KIND_PROCESSOR, messages.Kind_KIND_QUEUE} {
			names = append(names, c.ObjectNames(cmd.Context(), kind, begun)...)
		}
		return names, cobra.ShellCompDirectiveNoFileComp
	}
}
