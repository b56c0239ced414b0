package client_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

func TestRunTagsAreNotSentToAnOlderNetwork(t *testing.T) {
	l, address := serveLedger(t)
	l.level = messages.LevelRunTags - 1
	c, err := client.New(client.Options{Addresses: []string{address}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ctx := within(t, time.Minute)
	run := &messages.RunRequest{Socket: "f", RunTags: []string{"tenant=acme"}}
	batch := &messages.SubmitBatchRequest{Socket: "f", Data: []string{"[1]"}, RunTags: run.RunTags}
	stream := c.Stream(ctx)
	defer stream.Close()
	for name, err := range map[string]error{
		"Call":        errorOnly(c.Call(ctx, run)),
		"Submit":      errorOnly(c.Submit(ctx, run)),
		"SubmitBatch": errorOnly(c.SubmitBatch(ctx, batch)),
		"Publish":     errorOnly(c.Publish(ctx, &messages.PublishRequest{Queue: "q", RunTags: run.RunTags})),
		"Stream":      errorOnly(stream.Send(run)),
		"Send":        errorOnly(client.Ask(ctx, c, messagesconnect.TasksClient.Send, &messages.SendRequest{Items: []*messages.SendItem{{Batch: batch}}})),
	} {
		if !errors.Is(err, messages.Conflict) || !strings.Contains(err.Error(), "upgrade required") {
			t.Errorf("%s returned %v", name, err)
		}
	}
	l.mu.Lock()
	l.level = messages.LevelRunTags
	l.mu.Unlock()
	_, err = c.Submit(ctx, run)
	if _, requests := l.counts(); err != nil || requests != 1 {
		t.Errorf("after the upgrade: %d requests and %v, want one request", requests, err)
	}
}
