package main

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
	"github.com/elasticcode/flow/sim/twin"
)

// pollTime is how long a subscriber waits for a change before it asks again.
const pollTime = 3 * time.Second

// startSubscribers follows the accounts with live reads. Call stop after the last fault. It returns when
// each subscriber has completed one more request.
func (l load) startSubscribers(ctx context.Context) (stop func()) {
	stopping := make(chan struct{})
	var subscribers sync.WaitGroup
	for tenant := range l.flow.Subscribers {
		for _, processor := range standin.Processors {
			for _, id := range []string{"a", standin.PrivateAccount, standin.WithMap} {
				subscribers.Go(func() {
					c := l.connect()
					defer c.Close()
					subscribe(ctx, c, tenant+1, processor, id, stopping)
				})
			}
		}
	}
	return func() {
		close(stopping)
		subscribers.Wait()
	}
}

// subscribe notes each result of a live read, and each request that has ended without a new one.
func subscribe(ctx context.Context, c *client.Client, tenant int, processor, id string, stopping <-chan struct{}) {
	m := &messages.LiveRequest{Socket: processor + "." + standin.Read, Positional: []string{strconv.Quote(id)},
		RunTags: []string{fmt.Sprint("tenant=", tenant)}, Timeout: pollTime.Milliseconds()}
	name := fmt.Sprintf("%d %s %s", tenant, processor, id)
	for isLast := false; !isLast && ctx.Err() == nil; {
		select {
		case <-stopping:
			isLast = true
			twin.Note("settling " + name)
		default:
		}
		asking, cancel := context.WithTimeout(ctx, readTimeout)
		response, err := c.Live(asking, m)
		cancel()
		switch call := response.GetCall(); {
		case err != nil:
			time.Sleep(resumeEvery)
			continue
		case call.GetState() == "finished":
			twin.Note(fmt.Sprintf("shown %s %s", name, call.GetResult()))
		case call != nil:
			twin.Note("unshown " + name) // the failure replaces the value
		}
		if m.Cursor = response.Cursor; isLast {
			twin.Note("settled " + name)
		}
	}
}
