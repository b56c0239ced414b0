package builtin

import (
	"context"
	"encoding/json"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/elasticcode/flow/internal/connectors/broker/postgres"
	"github.com/elasticcode/flow/internal/connectors/sink/sinktest"
)

// This test only parses addresses. It connects to none of them.
func TestSQLDoesNotUseTheNodesCredentials(t *testing.T) {
	home := t.TempDir()
	passfile := filepath.Join(home, ".pgpass")
	if err := os.WriteFile(passfile, []byte("*:*:*:*:hunter2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("HOME", home)
	t.Setenv("PGPASSWORD", "hunter2")
	unsetPostgresDefaults()
	const dsn = "postgres://a@db.invalid/c?sslmode=verify-full"
	for _, c := range []struct {
		dsn        string
		restricted bool
		want       string // the password, or "rejected"
	}{
		{dsn, false, ""},
		{dsn, true, ""},
		{"postgres://a:own@db.invalid:5433/c", true, "own"},
		{dsn + "&passfile=" + url.QueryEscape(passfile), false, "hunter2"},
		{dsn + "&passfile=" + url.QueryEscape(passfile), true, "rejected"},
		{"host=db.invalid user=a passfile='" + passfile + "'", true, "rejected"},
	} {
		config, err := postgres.Config(settings{Variables: map[string]string{"DSN": c.dsn}, Restricted: c.restricted}.connection())
		got := "rejected"
		if err == nil {
			got = config.Password
		} else if !strings.Contains(err.Error(), "only an admin") {
			t.Errorf("%s: %v", c.dsn, err)
		}
		if got != c.want {
			t.Errorf("%s, restricted = %t: got %q, want %q", c.dsn, c.restricted, got, c.want)
		}
	}
}

// postgres starts a server, and returns the settings of a connection to it.
func sqlSettings(t *testing.T) settings {
	server, missing := sinktest.Postgres(t)
	if server == nil {
		sinktest.Skipped(t, missing)
	}
	dsn := url.URL{Scheme: "postgres", User: url.UserPassword("flow", sinktest.Password), Host: server.Address(), Path: "postgres"}
	return settings{Source: "sql", Variables: map[string]string{"DSN": dsn.String()}}
}

func TestSQLOnPostgres(t *testing.T) {
	s := sqlSettings(t)
	c := connect(t, s)
	c.want("check", `{}`, `{"ok":true,"message":"logged in to the database"}`)
	wrong := settings{Source: "sql", Variables: map[string]string{"DSN": strings.Replace(s.Variables["DSN"], "flow:", "flow:wrong", 1)}}
	connect(t, wrong).want("check", `{}`, `{"ok":false,"message":"password authentication failed`)
	c.want("execute", `{"sql": "create table due (id bigint, name text, price numeric, paid bool, day date, at timestamptz, extra jsonb, tags text[])"}`, `{"rows_affected":0}`)
	c.want("execute", `{"sql": "insert into due values ($1, $2, $3, $4, $5, $6, $7, $8), (2, $9, 'NaN', $10, null, null, null, '{}')",
		"params": [9223372036854775807, "'); drop table due; --é", 1.50, true, "2026-01-02", "2026-01-02T04:04:05+01:00", {"a": [1]}, ["x,\"y\\", null, ""], "", null]}`, `{"rows_affected":2}`)
	c.want("query", `{"sql": "select * from due where id = any($1) order by id desc", "params": [[2, 9223372036854775807]]}`,
		`[{"at":"2026-01-02T03:04:05Z","day":"2026-01-02","extra":{"a":[1]},"id":9223372036854775807,"name":"'); drop table due; --é","paid":true,"price":1.50,"tags":["x,\"y\\",null,""]},`+
			`{"at":null,"day":null,"extra":null,"id":2,"name":"","paid":null,"price":"NaN","tags":[]}]`)

	c.want("query", `{"sql": "delete from due"}`, "SQLError: cannot execute DELETE in a read-only transaction")
	c.want("query", `{"sql": "commit; delete from due"}`, "SQLError: cannot insert multiple commands")
	c.want("query", `{"sql": "do $$ begin set transaction read write; delete from due; end $$"}`, "SQLError")
	c.want("execute", `{"sql": "set search_path = nothing"}`, "rows_affected")
	c.want("query", `{"sql": "select count(*), array[1, 2] as list from due"}`, `[{"count":2,"list":[1,2]}]`)

	c.want("query", `{"sql": "select 1 where false"}`, "[]")
	c.want("query", `{"sql": "select generate_series(1, 10000) as n"}`, `{"n":10000}]`)
	c.want("query", `{"sql": "select generate_series(1, 10001)"}`, "TooLarge")
	c.want("query", `{"sql": "select 1 as a, 2 as a"}`, "two columns named a")
	c.want("query", `{"sql": "select $1::int"}`, "has 1 parameters, but params has 0")
	c.want("query", `{"sql": "select pg_terminate_backend(pg_backend_pid())"}`, "retry 0")
}

func TestSQLResultsKeepTheirShape(t *testing.T) {
	c := connect(t, sqlSettings(t))
	for _, sql := range []string{"create type status as enum ('new', 'paid')", "create domain amount as numeric", "create table orders (id int unique deferrable initially deferred)",
		"vacuum orders", "create index concurrently on orders (id)", "do $$ begin insert into orders values (1); commit; end $$", "-- nothing"} {
		c.want("execute", `{"sql": "`+sql+`"}`, `{"rows_affected":0}`)
	}
	for value, want := range map[string]string{
		"array[[1, 2], [3, null]]":       "[[1,2],[3,null]]",
		"array[[[1], [2]], [[3], [4]]]":  "[[[1],[2]],[[3],[4]]]",
		"'[0:1]={1,2}'::int[]":           "[1,2]",
		"array['NULL', null, '{a}', '']": `["NULL",null,"{a}",""]`,
		"array['new', 'paid']::status[]": `["new","paid"]`,
		"'new'::status":                  `"new"`,
		"array[1.50]::amount[]":          "[1.50]",
		"array[box '(1,1),(0,0)', null]": `["(1,1),(0,0)",null]`,
	} {
		c.want("query", `{"sql": "select `+value+` as v"}`, `[{"v":`+want+`}]`)
	}
	for kind, value := range map[string]string{"jsonb[]": `["123",123,["a"],{"b":"\""},null]`, "int[]": "[[1,2],[3,4]]", "status[]": `["paid"]`} {
		c.want("query", `{"sql": "select $1::`+kind+` as v", "params": [`+value+`]}`, `[{"v":`+value+`}]`)
	}
	c.want("execute", `{"sql": "insert into orders values (2) returning id"}`, `{"rows_affected":1,"rows":[{"id":2}]}`)
	c.want("execute", `{"sql": "delete from orders where false returning id"}`, `{"rows_affected":0,"rows":[]}`)
	c.want("execute", `{"sql": "insert into orders values (2) returning id"}`, "SQLError: duplicate key") // at the commit
	c.want("execute", `{"sql": "insert into orders values (3), (4) returning 1 / (4 - id)"}`, "SQLError: division by zero")
	c.want("execute", `{"sql": "insert into orders select generate_series(10, 10010) returning id"}`, `{"rows_affected":10001,"rows_omitted":"the result is too large`)
	c.want("query", `{"sql": "select count(*) from orders"}`, `[{"count":10003}]`)
}

// A killed worker cannot send a cancel request. The server sees only that the socket has closed.
func TestSQLOfAKilledWorkerIsRolledBack(t *testing.T) {
	config, err := postgres.Config(sqlSettings(t).connection())
	if err != nil {
		t.Fatal(err)
	}
	// Until the server notices the closed connection, the two sessions wait for each other.
	config.RuntimeParams["deadlock_timeout"] = "2min"
	other, err := pgconn.ConnectConfig(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close(t.Context())
	run := func(sql string) (rows int) {
		t.Helper()
		results, err := other.Exec(t.Context(), sql).ReadAll()
		if err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
		return len(results[len(results)-1].Rows)
	}
	run("create table paid (n int); set lock_timeout = '1min'")
	for _, afterKill := range []string{"select pg_advisory_unlock(1)", "select 'the statement stays blocked'"} {
		run("select pg_advisory_lock(1)")
		var socket atomic.Pointer[net.Conn]
		d := &database{config.Copy(), pgtype.NewMap()}
		d.config.TLSConfig, d.config.Fallbacks = nil, nil
		d.config.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
			if socket.Load() != nil {
				return nil, net.ErrClosed
			}
			conn, err := config.DialFunc(ctx, network, address)
			socket.Store(&conn)
			return conn, err
		}
		done := make(chan error, 1)
		go func() {
			_, err := d.execute(t.Context(), &call{function: "execute", positional: []json.RawMessage{[]byte(`"insert into paid select 1 from pg_advisory_xact_lock(1)"`)}})
			done <- err
		}()
		for run("select from pg_locks where not granted") == 0 {
			if len(done) > 0 {
				t.Fatalf("the statement did not wait for the lock: %v", <-done)
			}
		}
		(*socket.Load()).Close()
		<-done
		run(afterKill)
		if n := run("lock table paid; select n from paid"); n != 0 { // the lock waits for the other transaction
			t.Fatalf("%s: the table has %d rows", afterKill, n)
		}
	}
}
