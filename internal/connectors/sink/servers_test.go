package sink

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/elasticcode/flow/internal/connectors/sink/sinktest"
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

// some returns calls with values that are hard to store. The first call is repeated.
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

// numbered returns n calls whose results are "call 0", "call 1" and so on.
func numbered(n int) (calls []*messages.Call) {
	for i := range n {
		calls = append(calls, ended("a", fmt.Sprintf(`"call %d"`, i), time.Unix(1, 0)))
	}
	return calls
}

// outcome summarizes the error of a write as the stream understands it.
func outcome(err error) string {
	if refusal, ok := errors.AsType[*Refusal](err); ok {
		return fmt.Sprint("skip ", refusal.Call)
	}
	if partial, ok := errors.AsType[*PartialWrite](err); ok {
		return fmt.Sprint("retry from ", partial.Stored)
	}
	if err != nil {
		return "retry from 0"
	}
	return "stored"
}

// clearenv hides the developer's variables with a prefix, and the files in their home directory.
func clearenv(t *testing.T, prefix string) {
	t.Setenv("HOME", t.TempDir())
	for _, pair := range os.Environ() {
		if name, _, _ := strings.Cut(pair, "="); strings.HasPrefix(name, prefix) {
			t.Setenv(name, "") // This restores it after the test.
			_ = os.Unsetenv(name)
		}
	}
}

// listen serves each connection to a new loopback port, and returns the address.
func listen(t *testing.T, serve func(net.Conn)) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go func() {
				defer c.Close()
				serve(c)
			}()
		}
	}()
	return l.Addr().String()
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

	if _, err := client.Do("CONFIG", "SET", "proto-max-bulk-len", 2<<20); err != nil {
		t.Fatal(err)
	}
	calls, target := numbered(4), open(t, "redis://"+server.Address()+"/3?prefix=large:")
	calls[1].Result, calls[2].Result = quoted(strings.Repeat("x", 3<<19)), quoted(strings.Repeat("x", 3<<20))
	if err := target.Write(t.Context(), calls); outcome(err) != "skip 2" {
		t.Errorf("a value above the server's limit: %s, %v", outcome(err), err)
	}
	if err := target.Write(t.Context(), calls[3:]); err != nil {
		t.Error(err)
	}
	if keys, err := redis.Strings(client.Do("KEYS", "large:*")); err != nil || len(keys) != 3 {
		t.Errorf("got keys %v, want 3: %v", keys, err)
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
