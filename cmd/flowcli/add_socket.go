package main

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/messages"
)

// maxRaises bounds the tries to raise a concurrency that others change too.
const maxRaises = 5

func newAddSocket(c *cli, t thing) *cobra.Command {
	t.fields = withoutAlias(t.fields, "concurrency") // this command has its own flag with that name
	cmd := addCommand(c, t)
	cmd.Long = `Add a socket, which is the address and durable mailbox of one function in a
processor's module.`
	cmd.Example = `flowcli add socket -n pyfi.processors.sample.do_this -q pyfi.queue1 -pn proc1 -t do_this
flowcli add socket -n pyfi.processors.sample.do_something -q pyfi.queue1 -pn proc1 -t do_something -c 5`
	slots := &wholeValue{}
	cmd.Flags().Var(slots, "concurrency", "raise the processor's concurrency to at least this number")
	argv.Short(cmd.Flags(), "concurrency", "c")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		object, err := newObject(cmd, args, t)
		if err != nil {
			return err
		}
		if slots.given && slots.number == 0 {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "--concurrency 0", "concurrency must be at least 1")
		}
		made, err := c.createObject(cmd.Context(), object)
		if err != nil {
			return err
		}
		c.tellSilent(cmd.Context(), made.Object)
		if err := c.confirm("Created", made); err != nil || !slots.given {
			return err
		}
		return c.raise(cmd.Context(), object.GetSocket().GetProcessor(), int32(slots.number))
	}
	return cmd
}

// raise gives a processor at least so many slots. It is tried again when
// somebody else changed the processor between reading and writing.
func (c *cli) raise(ctx context.Context, processor string, slots int32) error {
	for try := 1; ; try++ {
		before, err := c.network.Get(ctx, messages.Kind_KIND_PROCESSOR, processor)
		if err != nil {
			return err
		}
		has := before.Object.GetProcessor().GetConcurrency()
		auto := before.Object.GetProcessor().GetAuto()
		if has >= slots {
			c.notef("processor %s: concurrency is already %d", processor, has)
			return nil
		}
		fields := []string{concurrency}
		if auto {
			fields = append(fields, "processor.auto")
		}
		after, err := c.network.Update(ctx, &messages.UpdateRequest{
			Kind: messages.Kind_KIND_PROCESSOR, Name: processor, Expect: before.Object.GetVersion(),
			Fields: fields,
			Object: &messages.Object{Kind: messages.Kind_KIND_PROCESSOR, Spec: &messages.Object_Processor{
				Processor: &messages.Processor{Concurrency: slots, Auto: auto},
			}},
		})
		if err == nil {
			c.notef("processor %s: concurrency raised from %d to %d", processor, has, slots)
			c.tellLack(ctx, after.Object)
			return nil
		}
		if !errors.Is(err, messages.Conflict) || try == maxRaises {
			return err
		}
	}
}

// tellSilent says that a socket's new time does not yet make its schedule run.
func (c *cli) tellSilent(ctx context.Context, o *messages.Object) {
	s := o.GetSocket()
	if s.GetScheduled() || s.GetCron() == "" && s.GetInterval() == 0 {
		return
	}
	if p, err := c.network.Get(ctx, messages.Kind_KIND_PROCESSOR, s.GetProcessor()); err == nil && !p.Object.GetProcessor().GetBeat() {
		c.notef("the socket's schedule is disabled; to enable it, run: flowcli update socket %s --scheduled", o.Name)
	}
}
