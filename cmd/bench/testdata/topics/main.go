// This program has subscribers that do nothing.
package main

import (
	"context"
	"fmt"

	"github.com/elasticcode/flow/sdk/go/flow"
)

type message struct {
	Actor int `json:"actor"`
}

const one, four, eight, pair flow.Topic[message] = "one", "four", "eight", "pair"

func ignore(context.Context, message) (flow.None, error) { return flow.None{}, nil }

type counter struct{ Count int }

func (c *counter) add(*flow.Tx, message) (flow.None, error) {
	c.Count++
	return flow.None{}, nil
}

func task(name string, options ...flow.Option) flow.Handler {
	return flow.HandleTask(flow.Socket[message, flow.None]("topics."+name), ignore, options...)
}

func main() {
	handlers := []flow.Handler{
		task("only", flow.Subscribe(one)),
		task("fast", flow.Subscribe(pair, flow.Binding("*.fast"))),
		task("stuck", flow.Subscribe(pair, flow.Binding("stuck.*")), flow.RateLimit("1/h")),
	}
	for i := range 4 {
		handlers = append(handlers, task(fmt.Sprint("of_four", i), flow.Subscribe(four)))
	}
	for i := range 8 {
		method := flow.Method[message, flow.None](fmt.Sprintf("topics.Counter%d.add", i))
		handlers = append(handlers, flow.HandleMethod(method, (*counter).add, flow.Subscribe(eight, flow.ActorField("actor"))))
	}
	flow.Main(handlers...)
}
