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

// redisKeys is a key for each call: call:ID, with the call as JSON. One that comes again is set to the same.
type redisKeys struct {
	connection redis.Conn
	prefix     string
	life       time.Duration // 0: for ever
}

func openRedis(ctx context.Context, a sinkurl.Address, password string) (Target, error) {
	u := a.URL
	life := time.Duration(0)
	if text := u.Query().Get("ttl"); text != "" {
		var err error
		if life, err = amount.Duration(text, time.Second); err != nil || life < time.Second {
			return nil, fmt.Errorf("ttl %q is no time of a second or more, like 24h", text)
		}
	}
	database, _ := strconv.Atoi(strings.Trim(u.Path, "/")) // a number, or none
	options := []redis.DialOption{redis.DialUsername(u.User.Username()), redis.DialPassword(password), redis.DialDatabase(database)}
	if u.Scheme == "rediss" {
		options = append(options, redis.DialUseTLS(true), redis.DialTLSConfig(&tls.Config{ServerName: u.Hostname(), MinVersion: tls.VersionTLS12}))
	}
	connection, err := redis.DialContext(ctx, "tcp", net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "6379")), options...)
	if err != nil {
		return nil, err
	}
	t := &redisKeys{connection, cmp.Or(u.Query().Get("prefix"), "call:"), life}
	if _, err := redis.DoContext(connection, ctx, "PING"); err != nil {
		_ = t.Close() // the error before it says more
		return nil, err
	}
	return t, nil
}

func (t *redisKeys) Close() error { return t.connection.Close() }

// Write sends all calls before it reads the answers, which are short.
func (t *redisKeys) Write(ctx context.Context, calls []*messages.Call) error {
	defer context.AfterFunc(ctx, func() { _ = t.Close() })() // sending heeds no context; whoever writes connects anew
	for _, c := range calls {
		arguments := []any{t.prefix + messages.CallIDFrom(c.Id).String(), line(c)}
		if t.life > 0 {
			arguments = append(arguments, "PX", t.life.Milliseconds())
		}
		if err := t.connection.Send("SET", arguments...); err != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
	}
	if err := t.connection.Flush(); err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	var refused error
	for range calls {
		if _, err := redis.ReceiveContext(t.connection, ctx); err != nil {
			refused = cmp.Or(refused, err)
		}
		if err := t.connection.Err(); err != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
	}
	return refused
}
