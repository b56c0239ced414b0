package object

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/cli/kinds"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/messages"
)

// maxRaises bounds the tries to raise a concurrency that others change too.
const maxRaises = 5

func newAddSocket(c *cli.CLI, t kinds.Kind) *cobra.Command {
	t.Fields = kinds.WithoutAlias(t.Fields, "concurrency") // this command has its own flag with that name
	cmd := addCommand(c, t)
	cmd.Long = `Add a socket, which is the address and durable mailbox of one function in a
processor's module.`
	cmd.Example = `flowcli add socket -n pyfi.processors.sample.do_this -q pyfi.queue1 -pn proc1 -t do_this
flowcli add socket -n pyfi.processors.sample.do_something -q pyfi.queue1 -pn proc1 -t do_something -c 5`
	slots := &flagvalue.Uint{}
	cmd.Flags().Var(slots, "concurrency", "raise the processor's concurrency to at least this number")
	argv.Short(cmd.Flags(), "concurrency", "c")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		object, err := newObject(cmd, args, t)
		if err != nil {
			return err
		}
		if slots.Given && slots.Number == 0 {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "--concurrency 0", "concurrency must be at least 1")
		}
		made, err := createObject(cmd.Context(), c, object)
		if err != nil {
			return err
		}
		tellSilent(cmd.Context(), c, made.Object)
		if err := objects.PrintChange(c, "Created", made); err != nil || !slots.Given {
			return err
		}
		return raise(cmd.Context(), c, object.GetSocket().GetProcessor(), int32(slots.Number))
	}
	return cmd
}

// raise gives a processor at least so many slots. It is tried again when
// somebody else changed the processor between reading and writing.
func raise(ctx context.Context, c *cli.CLI, processor string, slots int32) error {
	for try := 1; ; try++ {
		before, err := c.Client.Get(ctx, messages.Kind_KIND_PROCESSOR, processor)
		if err != nil {
			return err
		}
		has := before.Object.GetProcessor().GetConcurrency()
		auto := before.Object.GetProcessor().GetAuto()
		if has >= slots {
			c.Notef("processor %s: concurrency is already %d", processor, has)
			return nil
		}
		fields := []string{objects.ConcurrencyPath}
		if auto {
			fields = append(fields, "processor.auto")
		}
		after, err := c.Client.Update(ctx, &messages.UpdateRequest{
			Kind: messages.Kind_KIND_PROCESSOR, Name: processor, Expect: before.Object.GetVersion(),
			Fields: fields,
			Object: &messages.Object{Kind: messages.Kind_KIND_PROCESSOR, Spec: &messages.Object_Processor{
				Processor: &messages.Processor{Concurrency: slots, Auto: auto},
			}},
		})
		if err == nil {
			c.Notef("processor %s: concurrency raised from %d to %d", processor, has, slots)
			objects.NoteCPUShortage(ctx, c, after.Object)
			return nil
		}
		if !errors.Is(err, messages.Conflict) || try == maxRaises {
			return err
		}
	}
}

// tellSilent says that a socket's new time does not yet make its schedule run.
func tellSilent(ctx context.Context, c *cli.CLI, o *messages.Object) {
	s := o.GetSocket()
	if s.GetScheduled() || s.GetCron() == "" && s.GetInterval() == 0 {
		return
	}
	if p, err := c.Client.Get(ctx, messages.Kind_KIND_PROCESSOR, s.GetProcessor()); err == nil && !p.Object.GetProcessor().GetBeat() {
		c.Notef("the socket's schedule is disabled; to enable it, run: flowcli update socket %s --scheduled", o.Name)
	}
}
