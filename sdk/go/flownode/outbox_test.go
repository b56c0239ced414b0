package flownode_test

import (
	"context"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/elasticcode/flow/internal/connectors/sink/sinktest"
	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/flowtest"
)

func TestEmbeddedServerReadsAnOutbox(t *testing.T) {
	t.Parallel()
	server, missing := sinktest.Postgres(t)
	if server == nil {
		sinktest.Skipped(t, missing)
	}
	dsn := "postgres://" + url.UserPassword("flow", sinktest.Password).String() + "@" + server.Address() + "/postgres?sslmode=disable"
	db := must(pgconn.Connect(t.Context(), dsn))
	defer db.Close(t.Context())
	exec := func(ctx context.Context, query string, args ...any) error {
		var values [][]byte
		for _, arg := range args {
			values = append(values, fmt.Append(nil, arg))
		}
		return db.ExecParams(ctx, query, values, nil, nil, nil).Read().Err
	}
	must(0, exec(t.Context(), flow.OutboxSQL))
	send := func(c *flow.Client) {
		key := must(Double.EnqueueTx(t.Context(), exec, 21))
		until(t, "the row is a call", func() bool { _, err := Double.Find(t.Context(), c, key); return err == nil })
		equal(t, must(must(Double.Find(t.Context(), c, key)).Result(t.Context())), 42)
	}

	n := start(t, serverConfig(t), handlers()...)
	flowcli(t, n.Address(), "spawn", "-g", "builtin:sql", "-n", "shopdb", "--env", "DSN="+dsn, "--no-wait")
	contains(t, flowcli(t, n.Address(), "explain", "processor", "shopdb"), "flowcli proc stop shopdb")
	flowcli(t, n.Address(), "proc", "stop", "shopdb")
	flowcli(t, n.Address(), "add", "source", "outbox", "--from", "shopdb/flow_outbox", "--to", "t.*")
	send(n.Client)
	equal(t, strings.Contains(flowcli(t, n.Address(), "doctor"), "shopdb"), false)
	equal(t, n.stop(), nil)

	inTest := flowtest.Start(t, handlers()...)
	inTest.ReadOutbox(dsn)
	send(inTest.Client)
}
