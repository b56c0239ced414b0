package sink

import (
	"errors"
	"fmt"
	"net"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/gomodule/redigo/redis"
	"github.com/jackc/pgx/v5"

	"github.com/elasticcode/flow/internal/sink/sinktest"
	"github.com/elasticcode/flow/messages"
)

func open(t *testing.T, to string) Target {
	t.Helper()
	target, err := Open(t.Context(), &messages.Sink{To: to, Secret: "s"}, func(string) (string, error) { return sinktest.Password, nil })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = target.Close() })
	return target
}

// some are calls with what is hard to keep. The first of them comes twice.
func some() []*messages.Call {
	at := time.Date(2026, 2, 28, 23, 59, 0, 1000, time.UTC)
	all := []*messages.Call{ended("a b/*é", "9223372036854775809", at), ended("c", `"\u0000 <&>"`, at), ended("c", "1.0", at)}
	all[2].State, all[2].Result, all[2].Error = messages.CallState_FAILED, nil, &messages.Failure{Type: "ValueError", Message: "a\x00b"}
	return append(all, all[0])
}

func writeTwice(t *testing.T, target Target) {
	t.Helper()
	for range 2 {
		if err := target.Write(t.Context(), some()); err != nil {
			t.Fatal(err)
		}
	}
}

func TestPostgresHasEachCallOnce(t *testing.T) {
	server, missing := sinktest.Postgres(t)
	if server == nil {
		sinktest.Skipped(t, missing)
	}
	to := fmt.Sprintf("postgres://flow@%s/postgres?table=public.Ended", server.Address())
	writeTwice(t, open(t, to))
	writeTwice(t, open(t, to)) // the table is there

	c, err := pgx.ParseConfig(to[:strings.Index(to, "?")])
	if err != nil {
		t.Fatal(err)
	}
	c.Password = sinktest.Password
	db, err := pgx.ConnectConfig(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close(t.Context())
	var n int
	var results, told string
	if err := db.QueryRow(t.Context(), `select count(*), string_agg(result::text, ' '), string_agg(message, ' ') from "Ended" where finished = '2026-02-28 23:59:00.000001Z'`).Scan(&n, &results, &told); err != nil {
		t.Fatal(err)
	}
	if n != 3 || results != `9223372036854775809 "\u0000 <&>"` || told != "a\uFFFDb" {
		t.Errorf("there are %d rows, with results %s and messages %q", n, results, told)
	}

	if _, err := db.Exec(t.Context(), `alter table "Ended" alter name type varchar(1) using left(name, 1)`); err != nil {
		t.Fatal(err)
	}
	at := time.Now()
	err = open(t, to).Write(t.Context(), []*messages.Call{ended("x", "1", at), ended("too long", "2", at), ended("y", "3", at)})
	var refusal *Refusal
	if !errors.As(err, &refusal) || refusal.Call != 1 {
		t.Errorf("a call that the table cannot hold: %v", err)
	}
	_, err = Open(t.Context(), &messages.Sink{To: to, Secret: "s"}, func(string) (string, error) { return "wrong-password", nil })
	if err == nil || strings.Contains(err.Error(), "wrong-password") || !strings.Contains(err.Error(), "password authentication failed") {
		t.Errorf("with a wrong password: %v", err)
	}
}

func TestRedisHasEachCallOnce(t *testing.T) {
	server, missing := sinktest.Redis(t)
	if server == nil {
		sinktest.Skipped(t, missing)
	}
	writeTwice(t, open(t, "redis://"+server.Address()+"/3?prefix=flow:&ttl=1d"))
	client, err := redis.Dial("tcp", server.Address(), redis.DialPassword(sinktest.Password), redis.DialDatabase(3))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	keys, err := redis.Strings(client.Do("KEYS", "flow:*"))
	if err != nil || len(keys) != 3 {
		t.Fatalf("there are %v, %v", keys, err)
	}
	key := "flow:" + messages.CallIDFrom(some()[0].Id).String()
	if text, err := redis.String(client.Do("GET", key)); err != nil || !strings.Contains(text, `"result":9223372036854775809,`) {
		t.Errorf("the first is %s, %v", text, err)
	}
	if life, err := redis.Int(client.Do("TTL", key)); err != nil || life < 23*3600 || life > 24*3600 {
		t.Errorf("it lives for %d s, %v", life, err)
	}
}

// A server may be named by an IPv6 address.
func TestRedisIsFoundByItsIPv6Address(t *testing.T) {
	l, err := net.Listen("tcp", "[::1]:0")
	if err != nil {
		sinktest.Skipped(t, "IPv6 on loopback")
	}
	defer l.Close()
	came := make(chan struct{})
	go func() {
		if c, err := l.Accept(); err == nil {
			close(came)
			c.Close()
		}
	}()
	if _, err := Open(t.Context(), &messages.Sink{To: "redis://" + l.Addr().String()}, nil); err == nil {
		t.Error("it says nothing, and was taken for a Redis server")
	}
	select {
	case <-came:
	default:
		t.Errorf("nobody came to %s", l.Addr())
	}
}

func TestABucketHasEachCallOnce(t *testing.T) {
	s3 := &sinktest.S3{Bucket: "results", Key: "KEY", Secret: sinktest.Password, Region: "eu-central-1"}
	server := httptest.NewServer(s3)
	defer server.Close()
	to := strings.Replace(server.URL, "http://", "s3://KEY@", 1) + "/results/of flow?tls=false&region=eu-central-1"
	target := open(t, to)
	writeTwice(t, target)
	objects := s3.Objects()
	key := "of flow/a b_*é/" + messages.CallIDFrom(some()[0].Id).String() + ".json"
	if len(objects) != 3 || !strings.Contains(string(objects[key]), `"result":9223372036854775809,`) {
		t.Errorf("there are %d objects, and %s is %q", len(objects), key, objects[key])
	}
	s3.Down(true)
	if err := target.Write(t.Context(), some()); err == nil || !strings.Contains(err.Error(), "503 Service Unavailable SlowDown") {
		t.Errorf("when it is down: %v", err)
	}
	server.Close()
	if err := target.Write(t.Context(), some()); err == nil || strings.Contains(err.Error(), "Signature") {
		t.Errorf("when it is gone: %v", err)
	}
}
