package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
	"github.com/elasticcode/flow/sim/twin"
)

const (
	deployedCommits      = 3 // few, so that earlier code often returns
	callsAfterDeployment = 3 // that must run the new code before it is replaced
	deploymentCallPause  = 400 * time.Millisecond
	// servedWithin is how long after the last fault the last deployment must have run those calls.
	servedWithin = 15 * time.Second
)

// deployments repeatedly replaces the code of each processor that callers call directly, and that of
// package standin.
func (l load) deployments(ctx context.Context) {
	c := l.connect()
	defer c.Close()
	var deployers sync.WaitGroup
	started := map[string]bool{}
	for _, s := range l.flow.Sockets {
		if !started[s.Processor] && slices.ContainsFunc(l.flow.Calls, func(way twin.Calls) bool { return way.Socket == s.Name }) {
			started[s.Processor] = true
			deployers.Go(func() { l.redeploy(ctx, c, s) })
		}
	}
	for l.flow.Stateful > 0 && time.Until(l.until) > steerTimeout {
		time.Sleep(rand.N(2 * time.Second))
		steer(ctx, c, standin.Action{Verb: standin.Deploy, Target: standin.Processors[rand.IntN(len(standin.Processors))]}, "")
	}
	deployers.Wait()
}

// redeploy deploys one commit after another. It calls a socket until each has served, even after the
// other clients have stopped.
func (l load) redeploy(ctx context.Context, c *client.Client, s twin.Socket) {
	for version, sent := 0, 0; time.Now().Before(l.until); {
		version = (version + 1 + rand.IntN(deployedCommits-1)) % deployedCommits
		commit := standin.Commit(version)
		deploy(ctx, c, s.Processor, commit)
		for served := 0; served < callsAfterDeployment; sent++ {
			if time.Since(l.until) > servedWithin {
				twin.Note(fmt.Sprintf("unserved %s %s", s.Processor, commit))
				return
			}
			for _, id := range l.send(ctx, c, twin.Calls{Socket: s.Name}, fmt.Sprintf("d-%s-%d", s.Processor, sent)) {
				if l.look(ctx, c, id).GetCommit() == commit {
					served++
				}
			}
			l.think(deploymentCallPause)
		}
		twin.Note(fmt.Sprintf("served %s %s", s.Processor, commit))
	}
}

// deploy names the version that it has read, so that a delayed request cannot undo a later deployment.
func deploy(ctx context.Context, c *client.Client, processor, commit string) {
	for ; ctx.Err() == nil; pause(ctx) {
		r, err := c.Get(ctx, messages.Kind_KIND_PROCESSOR, processor)
		if err == nil && r.Object.GetProcessor().Commit != commit {
			_, err = c.Update(ctx, &messages.UpdateRequest{Kind: messages.Kind_KIND_PROCESSOR, Name: processor, Fields: []string{"processor.commit"},
				Expect: r.Object.Version, Object: &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Commit: commit}}}})
		}
		if err == nil {
			return
		}
	}
}
