package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
	"github.com/elasticcode/flow/sim/standin"
	"github.com/elasticcode/flow/sim/twin"
)

const appPoll = 100 * time.Millisecond

// logIn gets an admin token as `flow-node token` does. All later clients use it.
func (l load) logIn(ctx context.Context) error {
	secret, err := trust.FromBytes(networkSecret)
	if err != nil {
		return err
	}
	c := l.connect()
	defer c.Close()
	made, err := client.Ask(ctx, c, messagesconnect.AccessClient.Login, &messages.LoginRequest{User: user, Proof: secret.Proof(time.Now(), user)})
	if err != nil {
		return err
	}
	return os.Setenv("FLOW_TOKEN", made.Token)
}

// createApps deploys the first commit of the flow's apps, and waits for their sockets. The topic's partition is
// not the home of its subscribers.
func (l load) createApps(ctx context.Context, c *client.Client) error {
	for _, app := range l.flow.Apps() {
		p := &messages.Processor{Gitrepo: "https://example.org/code.git", App: messages.AppPython, Module: app.Name, Commit: standin.Commit(0),
			Concurrency: int32(app.Slots), Retries: 1, Retrydelay: 20, Timelimit: 2000, RequestedPartition: 1}
		if app.Name == standin.News().Name {
			p.RequestedPartition = uint32(max(2, l.flow.Shards))
		}
		o := &messages.Object{Kind: messages.Kind_KIND_PROCESSOR, Name: app.Name, Enabled: true, RequestedStatus: "running", Spec: &messages.Object_Processor{Processor: p}}
		if _, err := c.Create(ctx, o); err != nil {
			return fmt.Errorf("create %s: %w", app.Name, err)
		}
		for socket := app.Socket(app.Functions(0)[0].Name); ; time.Sleep(appPoll) {
			if _, err := c.Get(ctx, messages.Kind_KIND_SOCKET, socket); err == nil {
				break
			} else if ctx.Err() != nil {
				return fmt.Errorf("wait for %s: %w", socket, err)
			}
		}
	}
	return nil
}

// moveClass raises the shards of an app one by one, and then repeatedly sends a method's class home and back. It
// calls during beside each of those requests.
func (l load) moveClass(ctx context.Context, c *client.Client, app standin.App, method string, pause time.Duration, during func()) {
	for shards, isHome := 1, false; l.flow.Shards > 1; {
		if l.think(pause); !time.Now().Before(l.until) {
			return
		}
		done := make(chan struct{})
		go func() {
			defer close(done)
			during()
		}()
		next := &messages.Object{Kind: messages.Kind_KIND_PROCESSOR, Name: app.Name, Spec: &messages.Object_Processor{Processor: &messages.Processor{Shards: uint32(shards + 1)}}}
		if shards == min(l.flow.Shards, app.Slots) {
			isHome = !isHome
			setHome(ctx, c, app.Socket(method), isHome)
		} else if update(ctx, c, next, "processor.shards") {
			shards++
			twin.Note(fmt.Sprintf("sharded %s %d", app.Name, shards))
		}
		<-done
	}
}
