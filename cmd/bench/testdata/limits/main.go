// This program compares shared limits with mailbox keys.
package main

import (
	"context"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
)

const (
	wide   = flow.Limit("wide")
	narrow = flow.Limit("narrow")
)

type request struct {
	Tenant int `json:"tenant"`
}

func same(_ context.Context, r request) (int, error) { return r.Tenant, nil }

func wait(_ context.Context, r request) (int, error) {
	time.Sleep(100 * time.Millisecond)
	return r.Tenant, nil
}

func main() {
	flow.Main(flow.ForAll(flow.Concurrency(200)),
		flow.HandleLimit(wide, flow.PerTag("tenant"), flow.KeyConcurrency(4)),
		flow.HandleLimit(narrow, flow.PerTag("tenant"), flow.Concurrency(20)),
		flow.HandleTask("limits.keyed", same, flow.Per("tenant"), flow.KeyConcurrency(4)),
		flow.HandleTask("limits.shared", same, flow.SharedLimit(wide)),
		flow.HandleTask("limits.wait", wait, flow.SharedLimit(narrow)))
}
