//go:build e2e

package chaos

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
)

// Some of these actors change their owner in each move.
var (
	nappers = []string{"nap0", "nap1", "nap2", "nap3", "nap4", "nap5"}
	tickers = []string{"tick0", "tick1", "tick2", "tick3"}
)

// The last release stores two equal classes. After the upgrade, the class of split gets three and then six
// shards, while both get the same calls. A server is killed during each move.
func TestActorsOfAReleaseMoveUnderLoadAndKills(t *testing.T) {
	w, repository := StartNetworkFrom(t, LastRelease(t), 3, "--cpus", "6")
	l := NewLab(t, w, repository)
	c := deployCounters(l, Sized(1000, 100_000), 6, "whole", "split")
	naps := map[string][]string{}
	for _, twin := range c.processors {
		for _, actor := range nappers {
			naps[twin] = append(naps[twin], startNap(l, twin, actor))
			c.want[actor] = 1
		}
		for _, actor := range tickers {
			l.Run(twin+".Counter.tick", fmt.Sprintf("[%q]", actor), "finished")
			c.want[actor] = 0
		}
	}
	untouched := c.untouchedActors()
	upgradeAll(l, 6)

	c.startScripts(absolute(t, "../.."))
	watchers := startWatchers(l)
	for i, shards := range []uint32{3, 6} {
		c.underLoad(func() {
			began := time.Now()
			beginMove(l, "split", shards)
			killDuringMove(l, c.stored/20, i)
			class := awaitMove(l, "split")
			t.Logf("the move to %d shards took %v: %v", shards, time.Since(began).Round(time.Second/10), class)
			if slices.Contains(class.Actors, 0) || len(class.HeldBack) == 0 {
				t.Errorf("want actors in each shard, and some that a durable method holds back: %v", class)
			}
		})
		for _, actor := range nappers {
			l.WantResult("split.Counter.count", fmt.Sprintf("[%q]", actor), "0")
		}
	}
	wake(l, "split", naps["split"])
	for _, id := range naps["whole"] {
		l.CLI("workflow", "answer", id, "wake")
	}
	wantEachReminderOnce(l)
	for _, twin := range c.processors {
		awaitIdle(l, twin, "nap", "forward", "add")
	}
	c.sendBlock() // each watcher gets a notification from the last owner
	c.awaitResults()
	watchers.wantAll(c)

	split := c.export(l, "split")
	c.wantExact(split)
	c.wantSameLines("the export of the shards", split, c.export(l, "whole"))
	c.wantSameLines("the actors without calls", c.untouchedActors(), untouched)
	fromShared(l).noReplicaDiverged()
}

// upgradeAll restarts the servers with this release, and adds partitions.
func upgradeAll(l *Lab, partitions int) {
	w := l.Network
	w.Bin = Bin(l.T)
	for _, n := range w.Nodes {
		restartWith(l, n, w.Bin)
	}
	l.CLI("upgrade", "finish", "--yes")
	l.CLI("update", "network", "--partitions", fmt.Sprint(partitions))
	l.Until("the partitions at the latest level", Soon, func() bool {
		return len(NetworkOf(l.T, w.Nodes[0]).Groups) == partitions+1 && l.Level() == messages.FeatureLevel
	})
	l.AwaitReady()
}

// killDuringMove waits until the last shard has some actors. It then kills the leader of a shard, and of the last one.
func killDuringMove(l *Lab, arrived, shard int) {
	var class *messages.ClassShards
	l.Until("actors in the last shard", Soon, func() bool {
		class = placeOf(l, "split")
		return class.Actors[len(class.Actors)-1] >= int64(arrived)
	})
	if len(class.MovingFrom) == 0 && !testing.Short() { // a small class can be faster than the poll
		l.T.Errorf("the move finished before the kill: %v", class)
	}
	partitions := l.Get(messages.Kind_KIND_PROCESSOR, "split").GetProcessor().ShardPartitions
	for _, partition := range []uint32{partitions[shard], partitions[len(partitions)-1]}[:Sized(1, 2)] {
		l.T.Logf("killing the leader of partition %d: %v", partition, placeOf(l, "split"))
		l.KillLeader(partition)
	}
}

// underLoad sends calls and searches the index until a change is over.
func (c *counters) underLoad(change func()) {
	var changed atomic.Bool
	var loading sync.WaitGroup
	repeat := func(pause time.Duration, step func()) {
		for last := false; !last && !c.T.Failed(); rest(c.T.Context(), pause) {
			last = changed.Load()
			step()
		}
	}
	loading.Go(func() {
		repeat(Sized(time.Second, 200*time.Millisecond), func() {
			c.sendBlock()
			c.streamBlock()
		})
	})
	loading.Go(func() { repeat(500*time.Millisecond, c.wantGroup) })
	defer loading.Wait()
	defer changed.Store(true)
	change()
}

// streamBlock sends calls from Go, also to the actors that a durable method holds. Hot actors call others.
func (c *counters) streamBlock() {
	var calls [][]any
	for _, actor := range slices.Concat(c.nextActors(), nappers) {
		calls = append(calls, []any{"add", actor, c.stamp(actor, "go")})
	}
	for i := range hotActors {
		source, target := fmt.Sprint("a", i), fmt.Sprint("a", (i+1)%hotActors)
		calls = append(calls, []any{"forward", source, target, c.stamp(target, source)})
	}
	stream := c.Client.Stream(c.T.Context())
	defer stream.Close()
	var failures error
	for _, processor := range c.processors {
		for _, call := range calls {
			request, err := client.Request(fmt.Sprint(processor, ".Counter.", call[0]), call[1:]...)
			if err == nil {
				_, err = stream.SendOnly(request)
			}
			failures = errors.Join(failures, err)
		}
	}
	stream.CloseSend()
	answer, err := stream.Receive()
	for ; err == nil; answer, err = stream.Receive() {
		failures = errors.Join(failures, answer.Err)
	}
	if failures != nil || !errors.Is(err, io.EOF) {
		c.T.Errorf("the stream ended with %v, and refused: %v", err, failures)
	}
}

// wantGroup checks that the index has each actor of a group once, in pages that are too small for all of them.
func (c *counters) wantGroup() {
	const group = 7
	var got, want []string
	for i := group; i < c.stored; i += groups {
		want = append(want, fmt.Sprint("a", i))
	}
	request := &messages.FindActorsRequest{Class: "split.Counter", Rows: int32(len(want)/3 + 1), Where: &messages.ActorFilter{Attribute: "group", Equals: fmt.Sprint(group)}}
	for more := true; more; more = request.PageToken != "" {
		page, err := c.Client.FindActors(c.T.Context(), request)
		if err != nil {
			c.T.Errorf("search the index: %v", err)
			return
		}
		for _, actor := range page.Actors {
			got = append(got, actor.ActorId)
		}
		request.PageToken = page.NextPageToken
	}
	slices.Sort(got)
	slices.Sort(want)
	c.wantSameLines("the index", got, want)
}

// untouchedActors returns what an export omits about the actors of split that get no calls.
func (c *counters) untouchedActors() (lines []string) {
	request := &messages.ListActorsRequest{Class: "split.Counter", Rows: 1000}
	for more := true; more; more = request.PageToken != "" {
		page, err := c.Client.ListActors(c.T.Context(), request)
		c.Must(err)
		for _, a := range page.Actors {
			if i, _ := strconv.Atoi(strings.TrimPrefix(a.ActorId, "a")); i >= c.stored/2 {
				lines = append(lines, fmt.Sprint(a.ActorId, " tag ", a.Tag, " updated ", a.Updated, " expires ", a.Expires))
			}
		}
		request.PageToken = page.NextPageToken
	}
	if len(lines) != c.stored/2 || !slices.ContainsFunc(lines, func(line string) bool { return !strings.HasSuffix(line, " expires 0") }) {
		c.T.Fatalf("the list has %d of %d actors, or none expires", len(lines), c.stored/2)
	}
	return lines
}

// wantEachReminderOnce checks that each chain of reminders still runs, and has counted each of its calls. It ends them.
func wantEachReminderOnce(l *Lab) {
	finished := func() (n int) {
		for _, call := range allCalls(l, "split.Counter.tick") {
			if call.State == "finished" {
				n++
			}
		}
		return n
	}
	counted := 0
	for _, actor := range tickers {
		state := func() string {
			info, err := l.Client.Actor("split.Counter", actor).Info(l.T.Context())
			l.Must(err)
			return info.State
		}
		before := state()
		l.Until("a reminder of "+actor, Soon, func() bool { return state() != before })
		l.Run("whole.Counter.stop_ticking", fmt.Sprintf("[%q]", actor), "finished")
		ticks, err := strconv.Atoi(l.Run("split.Counter.stop_ticking", fmt.Sprintf("[%q]", actor), "finished").GetResult())
		l.Must(err)
		counted += ticks
	}
	if calls := finished(); calls != counted {
		l.T.Errorf("%d reminders have finished, but the actors counted %d", calls, counted)
	}
}

// hotWatchers follows the hot actors of split.
type hotWatchers struct {
	seen [hotActors]atomic.Int64 // the latest value
}

func startWatchers(l *Lab) *hotWatchers {
	h := new(hotWatchers)
	var watching sync.WaitGroup
	l.T.Cleanup(watching.Wait)
	for i := range hotActors {
		h.seen[i].Store(int64(i))
		watching.Go(func() {
			if err := h.follow(l.T.Context(), l.Client.Actor("split.Counter", fmt.Sprint("a", i)), &h.seen[i]); l.T.Context().Err() == nil {
				l.T.Errorf("the watcher of a%d: %v", i, err)
			}
		})
	}
	return h
}

// follow checks that an actor's values are consecutive.
func (h *hotWatchers) follow(ctx context.Context, actor *client.Actor, seen *atomic.Int64) error {
	watch, err := actor.Watch(ctx, "0")
	for err == nil {
		var value []byte
		if value, err = watch.Next(ctx); err != nil {
			break
		}
		n, _ := strconv.ParseInt(string(value), 10, 64)
		if last := seen.Swap(n); n != last+1 {
			return fmt.Errorf("%s follows %d", value, last)
		}
	}
	return err
}

// wantAll waits until each watcher has seen its actor's last value.
func (h *hotWatchers) wantAll(c *counters) {
	for i := range hotActors {
		c.Until(fmt.Sprint("the watcher of a", i), Soon, func() bool { return c.T.Failed() || h.seen[i].Load() == int64(c.want[fmt.Sprint("a", i)]) })
	}
}

// goAdder behaves like pythonAdder. The Go SDK has no batches.
const goAdder = `package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
)

func main() {
	ctx := context.Background()
	client, err := flow.NewClient(flow.Config{RetryTimeout: 3 * time.Minute})
	if err != nil {
		log.Fatal(err)
	}
	var previous map[*flow.Call[string]]string
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); fmt.Println("ok") {
		words, sent := strings.Fields(lines.Text()), map[*flow.Call[string]]string{}
		for _, pair := range words[1:] {
			actor, stamp, _ := strings.Cut(pair, "=")
			call, err := flow.Method[string, string](words[0]).Enqueue(ctx, client, actor, stamp)
			if err != nil {
				log.Fatal(err)
			}
			sent[call] = stamp
		}
		for call, stamp := range previous {
			if got, err := call.Result(ctx); got != stamp {
				log.Fatal(got, " is not ", stamp, ": ", err)
			}
		}
		previous = sent
	}
}
`

// The last release's clients send calls while a class spreads, goes home and spreads again.
func TestReleasedClientsFollowAClassHome(t *testing.T) {
	released := filepath.Dir(LastRelease(t))
	w, repository := StartNetwork(t, 1, "--partitions", "3", "--cpus", "4")
	l := NewLab(t, w, repository)
	l.Until("the latest level", Soon, func() bool { return l.Level() == messages.FeatureLevel })
	c := deployCounters(l, Sized(200, 10_000), 3, "split")
	c.startScripts(released)
	c.startSender("sdk", released, buildGoAdder(l, released))
	imported := c.untouchedActors()

	for _, step := range []struct {
		command string
		spreads bool
	}{
		{"update processor split --shards 3", true},
		{"update socket split.Counter.add --home", false},
		{"update socket split.Counter.add --home false", true},
	} {
		c.underLoad(func() { l.CLI(strings.Fields(step.command)...) })
		c.awaitResults()
		awaitIdle(l, "split", "forward", "add")
		l.Until("the held actors to move", Soon, func() bool { return len(placeOf(l, "split").HeldBack) == 0 })
		_, err := l.Client.SubmitBatch(t.Context(), &messages.SubmitBatchRequest{Socket: "split.Counter.count", Data: []string{`["a0"]`, `["a1"]`}})
		if errors.Is(err, messages.Invalid) != step.spreads || err != nil && !step.spreads {
			t.Errorf("after %s, a batch gets the error %v", step.command, err)
		}
		c.wantExact(c.export(l, "split"))
		c.wantSameLines("the actors without calls", c.untouchedActors(), imported)
		if counts := placeOf(l, "split").Actors; (counts[0] == int64(len(c.want))) == step.spreads {
			t.Errorf("after %s, the shards have %v of %d actors", step.command, counts, len(c.want))
		}
	}
}

// buildGoAdder compiles goAdder with the SDK of a checkout, and returns the program's path.
func buildGoAdder(l *Lab, checkout string) string {
	const sdk = "github.com/elasticcode/flow/sdk/go"
	dir := l.T.TempDir()
	l.Must(os.WriteFile(filepath.Join(dir, "main.go"), []byte(goAdder), 0o600))
	l.Must(os.WriteFile(filepath.Join(dir, "go.mod"), fmt.Appendf(nil, "module adder\ngo 1.24\nrequire %s v0.0.0\nreplace %[1]s => %q\n", sdk, filepath.Join(checkout, "sdk/go")), 0o600))
	execute(l.T, dir, "go", "build", "-buildvcs=false", "-o", "adder")
	return filepath.Join(dir, "adder")
}
