//go:build !wasip1

package sink

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/amount"
	"github.com/elasticcode/flow/messages/sinkurl"
)

// redisKeys is a sink that stores each call as JSON under the key call:ID. A repeated call sets the
// same value.
type redisKeys struct {
	connection redis.Conn
	dial       func(context.Context) (redis.Conn, error)
	prefix     string
	life       time.Duration // 0 means no expiry
}

func openRedis(ctx context.Context, a sinkurl.Address, secret *string) (Target, error) {
	u := a.URL
	life := time.Duration(0)
	if text := u.Query().Get("ttl"); text != "" {
		var err error
		if life, err = amount.Duration(text, time.Second); err != nil || life < time.Second {
			return nil, fmt.Errorf("invalid ttl %q: must be a duration of at least 1s, such as 24h", text)
		}
	}
	database, _ := strconv.Atoi(strings.Trim(u.Path, "/")) // the path is a number or empty
	options := []redis.DialOption{redis.DialUsername(u.User.Username()), redis.DialDatabase(database)}
	if secret != nil {
		options = append(options, redis.DialPassword(*secret))
	}
	if u.Scheme == "rediss" {
		options = append(options, redis.DialUseTLS(true), redis.DialTLSConfig(&tls.Config{ServerName: u.Hostname(), MinVersion: tls.VersionTLS12}))
	}
	dial := func(ctx context.Context) (redis.Conn, error) {
		return redis.DialContext(ctx, "tcp", net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "6379")), options...)
	}
	connection, err := dial(ctx)
	if err != nil {
		return nil, err
	}
	t := &redisKeys{connection, dial, cmp.Or(u.Query().Get("prefix"), "call:"), life}
	if _, err := redis.DoContext(connection, ctx, "PING"); err != nil {
		_ = t.Close() // the earlier error is more useful
		return nil, err
	}
	return t, nil
}

func (t *redisKeys) Close() error { return t.connection.Close() }

// smallestBulkLimit is the lowest value of proto-max-bulk-len, Redis's limit on the size of a value.
const smallestBulkLimit = 1 << 20

// Write pipelines the calls. It sends a value that may exceed the server's limit on its own: the
// server then closes the connection, and the replies to earlier commands would be lost.
func (t *redisKeys) Write(ctx context.Context, calls []*messages.Call) error {
	connection := t.connection
	defer context.AfterFunc(ctx, func() { _ = connection.Close() })() // Send and Flush take no context.
	values := make([][]byte, len(calls))
	for i, c := range calls {
		values[i] = line(c)
	}
	large := func(i int) bool { return len(values[i]) > smallestBulkLimit }
	for from, to := 0, 0; from < len(calls); from = to {
		for to++; to < len(calls) && !large(from) && !large(to); {
			to++
		}
		stored, err := t.set(ctx, calls[from:to], values[from:to])
		if err == nil {
			continue
		}
		if large(from) && ctx.Err() == nil {
			if limit := t.reconnect(ctx); limit > 0 && len(values[from]) > limit {
				return &Refusal{from, fmt.Errorf("the exported call is too large for Redis: %d bytes (the Redis setting proto-max-bulk-len is %d)", len(values[from]), limit)}
			}
		}
		return &PartialWrite{from + stored, cmp.Or(context.Cause(ctx), err)}
	}
	return nil
}

// set returns how many calls the server confirmed before the first failure. After a failure the
// connection has unread replies and must be closed.
func (t *redisKeys) set(ctx context.Context, calls []*messages.Call, values [][]byte) (stored int, err error) {
	for i, c := range calls {
		arguments := []any{t.prefix + messages.CallIDFrom(c.Id).String(), values[i]}
		if t.life > 0 {
			arguments = append(arguments, "PX", t.life.Milliseconds())
		}
		if err := t.connection.Send("SET", arguments...); err != nil {
			return 0, err
		}
	}
	if err := t.connection.Flush(); err != nil {
		return 0, err
	}
	for i := range calls {
		reply, err := redis.ReceiveContext(t.connection, ctx)
		if err != nil {
			return i, err
		}
		if reply != "OK" {
			return i, fmt.Errorf("unexpected reply to SET: %v", reply)
		}
	}
	return len(calls), nil
}

// reconnect replaces the connection. It returns the server's limit on the size of a value, or 0 if
// the limit is unknown.
func (t *redisKeys) reconnect(ctx context.Context) (limit int) {
	connection, err := t.dial(ctx)
	if err != nil {
		return 0
	}
	_ = t.Close() // The connection has failed already.
	t.connection = connection
	settings, _ := redis.IntMap(redis.DoContext(connection, ctx, "CONFIG", "GET", "proto-max-bulk-len")) // Hosted servers often forbid CONFIG.
	return settings["proto-max-bulk-len"]
}
