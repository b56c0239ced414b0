// Command client is the Go SDK's sender in the matrix of sdk/python/tests/conformance. It sends the
// calls on each line of its input, and prints their IDs.
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log"
	"os"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
)

type call struct {
	Socket, Actor string
	Args          []json.RawMessage
	RunTags       map[string]string `json:"run_tags"`
	Options       struct {
		Key                          string
		Priority, Retries, TimeLimit int
		Tags                         map[string]string
		EnqueueTimeout               *float64 `json:"enqueue_timeout"`
	}
}

// gated has the two parameters of that target.
type gated struct {
	flow.Named
	Job  json.RawMessage `json:"job"`
	Note json.RawMessage `json:"note"`
}

func main() {
	patient, err := flow.NewClient(flow.Config{RetryTimeout: 2 * time.Minute})
	impatient, otherErr := flow.NewClient(flow.Config{RetryTimeout: time.Nanosecond})
	if err := cmp.Or(err, otherErr); err != nil {
		log.Fatal(err)
	}
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var calls []call
		if err := input.Decode(&calls); err != nil {
			log.Fatal(err)
		}
		client := patient
		if calls[0].Options.EnqueueTimeout != nil {
			client = impatient
		}
		if err := json.NewEncoder(os.Stdout).Encode(sendAll(client, calls)); err != nil {
			log.Fatal(err)
		}
	}
}

func sendAll(client *flow.Client, calls []call) map[string]any {
	var ids []flow.CallID
	for _, c := range calls {
		sent, err := c.send(client)
		if errors.Is(err, flow.ErrFull) {
			return map[string]any{"error": "Full", "message": err.Error()}
		} else if err != nil {
			return map[string]any{"error": "Refused", "message": err.Error()}
		}
		ids = append(ids, sent.ID())
	}
	return map[string]any{"ids": ids}
}

func (c call) send(client *flow.Client) (*flow.Call[any], error) {
	o, options := c.Options, []flow.Option{flow.Priority(c.Options.Priority)}
	if o.Key != "" {
		options = append(options, flow.Key(o.Key))
	}
	if o.Retries > 0 {
		options = append(options, flow.Retries(o.Retries), flow.TimeLimit(time.Duration(o.TimeLimit)*time.Second))
	}
	for name, value := range o.Tags {
		options = append(options, flow.Tag(name, value))
	}
	for name, value := range c.RunTags {
		options = append(options, flow.RunTag(name, value))
	}
	var input any = c.Args[0]
	if len(c.Args) > 1 {
		input = gated{Job: c.Args[0], Note: c.Args[1]}
	}
	if c.Actor != "" {
		return flow.Method[any, any](c.Socket).Enqueue(context.Background(), client, c.Actor, input, options...)
	}
	return flow.Socket[any, any](c.Socket).Enqueue(context.Background(), client, input, options...)
}
