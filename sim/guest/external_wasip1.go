package main

import (
	"context"
	"os"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
)

// externalCode returns the code that this node brings, or nil.
func externalCode() *messages.ExternalCode {
	version := os.Getenv("SIM_VERSION")
	if version == "" {
		return nil
	}
	return &messages.ExternalCode{Processor: standin.Processors[0], Version: version, App: messages.AppPython, Module: standin.Module}
}

// create adds an object. If nodes bring its code, it waits for their first version and sets its settings.
func create(ctx context.Context, c *client.Client, o *messages.Object) error {
	if number("SIM_EXTERNAL") == 0 && os.Getenv("SIM_EMBEDDED") == "" || o.GetProcessor() == nil || o.Name != standin.Processors[0] {
		_, err := c.Create(ctx, o)
		return err
	}
	for ctx.Err() == nil {
		if r, err := c.Get(ctx, o.Kind, o.Name); err == nil && r.Object.GetProcessor().Proven {
			break
		}
		pause(ctx)
	}
	_, err := c.Update(ctx, &messages.UpdateRequest{Kind: o.Kind, Name: o.Name, Object: o,
		Fields: []string{"processor.concurrency", "processor.retries", "processor.retrydelay", "processor.timelimit"}})
	return err
}
