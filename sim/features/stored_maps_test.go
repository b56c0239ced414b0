//go:build e2e

package features

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const boardModule = `
from elasticcode import StoredMap, actor, readonly, this_call

@actor
class Board:
    scores: StoredMap[int, int]

    def fill(self, start, stop):
        for key in range(start, stop):
            self.scores[key] = key

    def move(self, source, target):
        self.scores[source] -= 1
        self.scores[target] += 1

    @readonly
    def total(self):
        return sum(value for _, value in self.scores.range())

@actor(run_ahead=True)
class Room:
    count: int = 0

    def say(self, fails, padding=0):
        self.count += 1
        this_call().notify(-1 if fails else "x" * padding or self.count)
        if fails:
            raise ValueError("this notification must not arrive")
`

// deployBoard returns the partition of the module's actors.
func (l *lab) deployBoard() uint32 {
	l.CLI("spawn", "-g", l.NewRepository("game.py", boardModule), "-m", "game", "-w", "2")
	return l.Get(messages.Kind_KIND_PROCESSOR, "game").GetProcessor().Partition
}

func TestLargeMapSurvivesFailoverAndRestore(t *testing.T) {
	chaos.Long(t)
	const batch = 4000
	l, entries := newLab(t, 3), 1_000_000
	partition, total := l.deployBoard(), strconv.Itoa(entries*(entries-1)/2)
	var calls []string
	for start := 0; start < entries; start += batch {
		calls = append(calls, l.Submit("game.Board.fill", fmt.Sprintf(`["b", %d, %d]`, start, start+batch)))
	}
	l.KillLeader(partition)
	l.allEnd(calls)

	// Each write changes the first and the last page, so only a consistent read has the right total.
	reader := l.Submit("game.Board.total", `["b"]`)
	for writes := 0; writes < 10_000 && l.Call(reader).Finished == 0; writes++ {
		l.Run("game.Board.move", fmt.Sprintf(`["b", 0, %d]`, entries-1), "finished")
	}
	l.WantText("the total beside a writer", l.Ended(reader, "finished").GetResult(), total)

	backup := filepath.Join(t.TempDir(), "backup")
	l.CLI("backup", backup)
	l.Network.Close()
	l.Lab = l.Restore(backup)
	l.WantResult("game.Board.total", `["b"]`, total)

	// A backup has every store key, and about three bytes for each entry. The calls below enlarge it.
	full := l.backupSize()
	l.CLI("actor", "delete", "game.Board", "b")
	deleted, slowest := time.Now(), time.Duration(0)
	l.Until("the entries to be deleted", 5*soon, func() bool {
		for range 50 {
			began := time.Now()
			l.WantResult("game.Board.total", `["b"]`, "0")
			slowest = max(slowest, time.Since(began))
		}
		return l.backupSize() < full-int64(entries)*3/2
	})
	t.Logf("a backup shrank from %d to %d bytes within %s; the slowest call took %s", full, l.backupSize(), time.Since(deleted), slowest)
	if slowest > chaos.SpeedTarget(2*time.Second) {
		t.Errorf("the deletion delayed a call by %s", slowest)
	}
}

func (l *lab) backupSize() int64 {
	path := filepath.Join(l.T.TempDir(), "backup")
	l.CLI("backup", path)
	info, err := os.Stat(path)
	l.Must(err)
	return info.Size()
}

func TestWatchersGetEveryNotificationOnceAcrossAFailover(t *testing.T) {
	chaos.Long(t)
	const messagesEach = 60 // before and after the failover; every third one fails
	l := newLab(t, 3)
	partition, addresses := l.deployBoard(), l.Network.Addresses()
	ctx, cancel := context.WithTimeout(t.Context(), 5*soon)
	defer cancel()
	var rooms []*client.Actor // each prefers another node
	for i := range addresses {
		c, err := client.New(client.Options{Addresses: slices.Concat(addresses[i:], addresses[:i]), Patience: soon})
		l.Must(err)
		defer c.Close()
		rooms = append(rooms, c.Actor("game.Room", "r"))
	}
	var watchers errgroup.Group
	for i := range 1000 {
		watch, err := rooms[i%len(rooms)].Watch(ctx, "")
		l.Must(err)
		watchers.Go(func() error {
			for want := 1; want <= 2*messagesEach*2/3; want++ {
				if got, err := watch.Next(ctx); err != nil || string(got) != strconv.Itoa(want) {
					return errors.Join(fmt.Errorf("watcher %d got %q, want %d", i, got, want), err)
				}
			}
			return nil
		})
	}
	for i := range 2 * messagesEach {
		if l.Submit("game.Room.say", fmt.Sprintf(`["r", %t]`, i%3 == 0)); i == messagesEach {
			l.KillLeader(partition)
		}
	}
	l.Must(watchers.Wait())

	// This watcher reads nothing, while the actor sends more than its socket can buffer.
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+addresses[0]+"/flow.v1/watch/game.Room/r", nil)
	l.Must(err)
	slow, err := (&http.Transport{}).RoundTrip(request)
	l.Must(err)
	defer slow.Body.Close()
	l.WantText("the slow watcher's status", slow.Status, "200 OK")
	watch, err := rooms[0].Watch(ctx, "")
	l.Must(err)
	for range 60 {
		l.Run("game.Room.say", `["r", false, 200000]`, "finished")
		if got, err := watch.Next(ctx); len(got) != 200_002 {
			t.Fatalf("a notification has %d bytes: %v", len(got), err)
		}
	}
}
