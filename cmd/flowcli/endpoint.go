package main

import (
	"context"
	"errors"

	"github.com/elasticcode/flow/messages"
)

// openEndpoint gives sockets to a processor that has a path over HTTP and none yet, since calls need one. The
// processor stands either way, so a failure is only told.
func (c *cli) openEndpoint(ctx context.Context, processor *messages.Object) {
	if p := processor.GetProcessor(); !p.GetHasapi() && p.GetEndpoint() == "" {
		return
	}
	if err := c.addEndpointSockets(ctx, processor); err != nil {
		c.notef("only functions with a socket are served over HTTP, and not all got one: %v", err)
	}
}

// addEndpointSockets uses names that leave the usual ones free for the sockets that people add next.
func (c *cli) addEndpointSockets(ctx context.Context, processor *messages.Object) error {
	net, err := c.connect()
	if err != nil {
		return err
	}
	its := "processor=" + processor.Name
	sockets, err := net.List(ctx, &messages.ListRequest{Kind: messages.Kind_KIND_SOCKET, Filter: its, Rows: 1})
	if err != nil || len(sockets.Objects) > 0 {
		return err
	}
	var functions []string
	_, err = everyObject(ctx, net, &messages.ListRequest{Kind: messages.Kind_KIND_TASK, Filter: its}, maxListed, func(o *messages.Object) {
		functions = append(functions, o.GetTask().GetFunction())
	})
	if err != nil || len(functions) == 0 {
		return err
	}
	queue := processor.Name + ".http" // api/endpoints knows these sockets by their names
	_, err = c.createObject(ctx, &messages.Object{Name: queue, Kind: messages.Kind_KIND_QUEUE, Enabled: true,
		Spec: &messages.Object_Queue{Queue: &messages.Queue{Qtype: "direct", Durable: true, Reliable: true, AutoDelete: true}}})
	if err != nil && !errors.Is(err, messages.Conflict) {
		return err
	}
	for _, function := range functions {
		socket := &messages.Object{Name: queue + "." + function, Kind: messages.Kind_KIND_SOCKET, Enabled: true,
			Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: processor.Name, Queue: queue, Function: function}}}
		if _, err := c.createObject(ctx, socket); err != nil {
			return err
		}
		c.notef("socket %s: added", socket.Name)
	}
	return nil
}
