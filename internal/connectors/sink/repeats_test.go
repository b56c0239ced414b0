package sink

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/elasticcode/flow/messages"
)

// During a failover, the old and the new leader can write the same calls.
func TestConcurrentWritersOfADirectoryLoseNoLine(t *testing.T) {
	const writers = 8
	d, calls := directory{t.TempDir()}, numbered(2)
	var all sync.WaitGroup
	for range writers {
		all.Go(func() {
			if err := d.Write(t.Context(), calls); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if got, _ := os.ReadFile(d.file(calls[0])); string(got) != strings.Repeat(fmt.Sprintf("%s\n%s\n", line(calls[0]), line(calls[1])), writers) {
		t.Errorf("the file has:\n%s", got)
	}
}

func TestAbandonedWriteToADirectoryAppendsNothing(t *testing.T) {
	d, calls := directory{t.TempDir()}, numbered(1)
	expired, cancel := context.WithCancel(t.Context())
	cancel()
	err := d.Write(expired, calls)
	if got, _ := os.ReadFile(d.file(calls[0])); outcome(err) != "retry from 0" || len(got) > 0 {
		t.Errorf("wrote %q: %v", got, err)
	}
}

// redisCommands is a connection that records the keys and options of commands, and confirms them.
type redisCommands struct {
	redis.ConnWithContext
	sent []string
}

func (c *redisCommands) Send(name string, arguments ...any) error {
	c.sent = append(c.sent, fmt.Sprint(name, " ", arguments[0], arguments[2:]))
	return nil
}
func (c *redisCommands) Flush() error                                { return nil }
func (c *redisCommands) Close() error                                { return nil }
func (c *redisCommands) ReceiveContext(context.Context) (any, error) { return "OK", nil }

func TestRepeatedCallRenewsItsRedisKey(t *testing.T) {
	calls := numbered(1)
	for query, want := range map[string]string{"": "SET call:ID[]", "?ttl=1s": "SET call:ID[PX 1000]", "?ttl=2m&prefix=p/": "SET p/ID[PX 120000]"} {
		keys := open(t, "redis://"+fakeRedis(t, "+OK")+query).(*redactingTarget).Target.(*redisKeys)
		keys.Close()
		commands := &redisCommands{}
		keys.connection = commands
		err := errors.Join(keys.Write(t.Context(), calls), keys.Write(t.Context(), calls))
		want = strings.Replace(want, "ID", messages.CallIDFrom(calls[0].Id).String(), 1)
		if err != nil || !slices.Equal(commands.sent, []string{want, want}) {
			t.Errorf("%q: sent %q, want %q twice: %v", query, commands.sent, want, err)
		}
	}
}

func TestSocketSinkSkipsACallWhoseIDIsTaken(t *testing.T) {
	target := &socketTarget{sinks: failingSocket{err: messages.Errorf(messages.Conflict, "submit", "", "the ID is taken")}, sink: &messages.Object{Id: "S"}, socket: "alert"}
	if err := target.Write(t.Context(), []*messages.Call{ended("a", "1", time.Time{})}); outcome(err) != "skip 0" {
		t.Errorf("got %s (%v)", outcome(err), err)
	}
}
