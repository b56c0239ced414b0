package call

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

// NewPublish is the verb that sends data to a queue.
func NewPublish(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "publish [QUEUE]",
		Short: "Publish a message to a queue",
		Long: `Publish a message to a queue, which delivers it to the sockets that match the routing key.

Delivery is atomic: either every matching socket receives its own call, or none does. The
command prints an ID for the published message, which is also the tracking ID of those
calls. To list the calls, pass that ID to "flowcli call result".

Routing depends on the queue's type:

  fanout  sends to all sockets
  direct  sends to sockets whose binding equals the key
  topic   sends to sockets whose binding pattern matches the key
  pubsub  sends to the subscribers of a topic that code declares

A socket's binding defaults to its name. A direct queue with only one socket needs no key.
In a pattern, * matches one word and # matches any number of words.

The data has the same format as for "flowcli task run". For a pubsub queue, it is the
message, and is not unpacked into arguments.`,
		Example: `flowcli publish -q pyfi.events -k eu.orders.new -d '{"message": "order 7"}'
flowcli publish pyfi.everybody -d "some data"
echo "some data" | flowcli publish -q pyfi.queue1 -k pyfi.processors.sample.do_this --wait-for-room`,
		Args:              queueOnly,
		ValidArgsFunction: c.CompleteNames(messages.Kind_KIND_QUEUE),
	}
	request := &messages.PublishRequest{}
	timeout := &flagvalue.Duration{DefaultUnit: time.Second}
	flags := cmd.Flags()
	flags.StringVar(&request.Queue, "queue", "", "name or ID of the queue [required]")
	flags.StringVar(&request.RoutingKey, "key", "", "routing key, as words separated by dots")
	data := flags.String("data", "", "arguments, as JSON, a Python literal or text (default stdin)")
	flags.StringVar(&request.Id, "id", "", "idempotency key; sending the same key again does not publish again")
	flags.Int32Var(&request.Priority, "priority", 0, "call priority; higher values run first")
	flags.BoolVar(&request.WaitFull, "wait-for-room", false, "if a receiving socket's mailbox is full, wait for space instead of failing")
	flags.Var(timeout, "timeout", "how long to wait for space in a full mailbox, in seconds or with a unit (default no timeout)")
	var runTags flagvalue.Pairs
	flags.Var(&runTags, "run-tag", "attach a tag, such as tenant=acme, that the calls and all their descendants inherit; repeat the flag for up to 8 tags")
	for long, short := range map[string]string{"queue": "q", "key": "k", "data": "d", "id": "i"} {
		argv.Short(flags, long, short)
	}
	c.CompleteFields(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 && request.Queue != "" {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), args[0], "the queue is specified both as an argument and with --queue")
		}
		if len(args) > 0 {
			request.Queue = args[0]
		}
		if request.Queue == "" {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "missing required -q/--queue").WithHint("flowcli ls queues")
		}
		var err error
		if request.Data, err = readData(c, cmd, *data); err != nil {
			return err
		}
		request.Timeout, request.RunTags = timeout.Value.Milliseconds(), runTags.Items
		ctx, cancel := timeout.WithTimeout(cmd.Context())
		defer cancel()
		return publish(ctx, c, request)
	}
	return cmd
}

// queueOnly lets the queue's name stand without a flag. The data may not: after
// the name, people could mean the routing key by it.
func queueOnly(cmd *cobra.Command, args []string) error {
	if len(args) < 2 {
		return nil
	}
	return messages.Errorf(messages.Invalid, cmd.CommandPath(), args[1], "unexpected argument after the queue name").
		WithHint("pass the data with -d and the routing key with -k")
}

func publish(ctx context.Context, c *cli.CLI, request *messages.PublishRequest) (err error) {
	net, err := c.Connect()
	if err != nil {
		return err
	}
	request.Owner = c.User
	key := request.Id
	if request.Id == "" {
		if request.Id, err = client.NewKey(); err != nil {
			return err
		}
	}
	published, err := net.Publish(ctx, request)
	if err != nil {
		return calls.WithRetryHint(err, "--id", request.Id)
	}
	if published.Duplicate {
		calls.NoteDuplicate(c, key, "publish "+published.Id)
	}
	if c.Structured() {
		return c.WriteDocument(publishedDocument(published))
	}
	if published.DeadLetter {
		c.Notef("no subscriber matches the message, so it is a dead letter; to publish it again, run: flowcli dead redrive %s", published.Id)
	}
	for _, call := range published.Calls {
		c.Notef("call %s: sent to socket %s", call.Id, call.Socket)
	}
	_, err = fmt.Fprintln(c.Out, published.Id)
	return err
}

func publishedDocument(p *messages.PublishResponse) document.Object {
	calls := []document.Object{}
	for _, call := range p.Calls {
		calls = append(calls, document.Object{{Name: "socket", Value: call.Socket}, {Name: "id", Value: call.Id}})
	}
	fields := document.Object{
		{Name: "id", Value: p.Id},
		{Name: "calls", Value: calls},
		{Name: "duplicate", Value: p.Duplicate},
	}
	if p.DeadLetter {
		fields = append(fields, document.Object{{Name: "dead_letter", Value: true}}...)
	}
	return fields
}
