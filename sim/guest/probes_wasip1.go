package main

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/twin"
)

const probeInterval = time.Second

// awaitWitness waits until the run's witness, if any, has joined the network.
func awaitWitness(ctx context.Context, c *client.Client) {
	for witness := words(twin.WitnessVariable); len(witness) > 0 && ctx.Err() == nil; pause(ctx) {
		if _, err := c.Get(ctx, messages.Kind_KIND_NODE, witness[0]); err == nil {
			return
		}
	}
}

// pinProbes makes the witness run the probes.
func pinProbes(all []*messages.Object) {
	for _, o := range all {
		if p := o.GetProcessor(); p != nil && strings.HasPrefix(o.Name, twin.Probe) {
			p.Hostname = words(twin.WitnessVariable)[0]
		}
	}
}

// probe sends calls to the witness at a fixed rate until the faults end.
func (l load) probe(ctx context.Context, socket string) {
	l.addresses = words(twin.WitnessVariable)[1:]
	c := l.connect()
	defer c.Close()
	var calls sync.WaitGroup
	for i := 0; time.Now().Before(l.until); i++ {
		calls.Go(func() {
			key := fmt.Sprintf("%s-%d", socket, i)
			data := strconv.Quote(key)
			twin.Note(fmt.Sprintf("invoke %s %s", key, l.flow.Result(socket, key)))
			r, err := c.Submit(ctx, &messages.RunRequest{Socket: socket, Data: &data, Id: key})
			if err != nil {
				twin.Note(fmt.Sprintf("unknown %s %v", key, kind(err)))
				return
			}
			twin.Note(fmt.Sprintf("accepted %s %s", key, r.GetId()))
			l.look(ctx, c, r.GetId())
		})
		time.Sleep(probeInterval)
	}
	calls.Wait()
}
