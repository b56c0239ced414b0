//go:build e2e

package chaos

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

const lostShardApp = `from elasticcode import actor, durable, event, task

@actor
class Cart:
    log: str = ""

    def add(self, text):
        self.log += text
        return self.log

@task(retries=0)
def echo(n):
    return 1 // n

@durable
async def order():
    return await event("go")
`

// These programs read a line with an actor in the lost shard and one in another. They send "ab" to the first, and
// print what the second and twenty tasks return. After another line, they send "c" to the first, and print its log.
const (
	pythonInOutage = `
import asyncio, sys
from elasticcode import Actor, Socket

async def main():
    lost, healthy = (Actor("shop.Cart", name).add.options(enqueue_timeout=300) for name in input().split())
    parked = [asyncio.create_task(lost.aenqueue(text)) for text in "ab"]
    await asyncio.sleep(0)
    await healthy.aenqueue("a")
    healthy.submit("b")
    echo = Socket("shop.echo")
    calls = [echo.enqueue(1) for _ in range(10)] + await asyncio.gather(*(echo.aenqueue(1) for _ in range(10)))
    print(healthy("c"), sum(call.get(120) for call in calls), flush=True)
    input()
    print(lost("c"), flush=True)
    await asyncio.gather(*parked)

asyncio.run(main())
`
	nodeInOutage = `
const flow = require(process.argv[1]).connect();
const lines = require("readline").createInterface({ input: process.stdin });
(async () => {
  const input = lines[Symbol.asyncIterator]();
  const [lost, healthy] = (await input.next()).value.split(" ");
  const [add, echo] = [flow.socket("shop.Cart.add").options({ enqueueTimeout: "5m" }), flow.socket("shop.echo")];
  const parked = [add.enqueue(lost, "a"), add.enqueue(lost, "b")];
  await Promise.all([add.enqueue(healthy, "a"), add.enqueue(healthy, "b")]);
  let sum = 0;
  for (let i = 0; i < 20; i++) sum += await echo.run(1);
  console.log(await add.run(healthy, "c"), sum);
  await input.next();
  console.log(await add.run(lost, "c"));
  await Promise.all(parked);
  lines.close();
})();
`
)

// Five servers let some shards lose their quorum, while the model and the other shards keep theirs.
func TestEveryClientAndCommandReachesTheShardsThatAreNotLost(t *testing.T) {
	t.Setenv("FLOW_TEST_SPREAD_DELAY", "1s")
	w, repository := StartNetwork(t, 5, "--partitions", "3", "--cpus", "2")
	l := NewLab(t, w, repository)
	l.Until("the latest level", Soon, func() bool { return l.Level() == messages.FeatureLevel })
	l.CLI("spawn", "-g", l.NewRepository("shop.py", lostShardApp), "-m", "shop", "-w", "3", "--partition", "1")
	raiseShards(l, "shop", 3)
	for _, losesHome := range []bool{false, true} {
		o := &shardOutage{Lab: l, name: fmt.Sprint("home-", losesHome), owners: l.Get(messages.Kind_KIND_PROCESSOR, "shop").GetProcessor().ShardPartitions}
		var victims []*Node
		l.Until("two servers that share only some shards", Soon, func() bool {
			victims, o.lost = w.PairWithQuorums(NetworkOf(t, w.Nodes[0]).Groups, func(lost []uint32) bool { return len(lost) < 3 && losesHome == (lost[0] == 1) })
			return victims != nil
		})
		o.prepareCommands()
		KillAll(victims)
		o.awaitDetection(victims)
		resumed := []func(){o.checkProgram("python3", "-B", "-c", pythonInOutage), o.checkProgram("node", "-e", nodeInOutage, absolute(t, "../../sdk/typescript/elasticcode")), o.checkGo()}
		o.checkCommands()
		l.Must(w.Start())
		l.AwaitReady()
		for _, check := range resumed {
			check()
		}
	}
}

// shardOutage is a period in which some shards of the processor shop have no quorum.
type shardOutage struct {
	*Lab
	name         string
	owners, lost []uint32

	waiting, failed []string // calls in all shards, from before the outage
}

func (o *shardOutage) isLost(partition messages.GroupID) bool {
	return slices.Contains(o.lost, uint32(partition))
}

// actor returns a new actor's ID in a shard that is lost, or in one that is not.
func (o *shardOutage) actor(prefix string, isLost bool) string {
	for i := 0; ; i++ {
		if id := fmt.Sprint(prefix, "-", o.name, "-", i); o.isLost(shard.ForActor(o.owners, id)) == isLost {
			return id
		}
	}
}

// awaitDetection waits until each remaining server refuses the calls of the lost shards. A call that is sent earlier
// may have been stored, so it keeps its key.
func (o *shardOutage) awaitDetection(victims []*Node) {
	m := &messages.RunRequest{Socket: "shop.Cart.add", Data: new(fmt.Sprintf(`[%q, ""]`, o.actor("probe", true))), Timeout: 1000}
	for _, n := range o.Network.Nodes {
		if slices.Contains(victims, n) {
			continue
		}
		c, err := client.New(client.Options{Addresses: []string{n.Address()}})
		o.Must(err)
		o.Until(n.Name+" to notice the outage", Soon, func() bool {
			_, err := c.Submit(o.T.Context(), m)
			return messages.CodeOf(err) == messages.ErrorCode_SHARD_LOST
		})
		c.Close()
	}
}

// checkProgram runs the first part of a program, and returns the check for the time after the outage.
func (o *shardOutage) checkProgram(language string, args ...string) (resumed func()) {
	c := exec.CommandContext(o.T.Context(), language, args...)
	c.Env = append(os.Environ(), "PYTHONPATH="+filepath.Join(absolute(o.T, "../../sdk"), "python"), "FLOW_API="+strings.Join(o.Network.Addresses(), ","))
	s := runSender(o.T, c)
	exchange := func(line, want string) {
		fmt.Fprintln(s.in, line)
		s.out.Scan()
		o.WantText("the output of "+language, s.out.Text(), want)
	}
	exchange(o.actor(language, true)+" "+o.actor(language, false), "abc 20")
	return func() { exchange("", "abc") }
}

// checkGo is checkProgram for a stream, for the single calls of the Go client, and for requests without a key.
func (o *shardOutage) checkGo() (resumed func()) {
	stream := o.Client.Stream(o.T.Context())
	send := func(isLost bool, texts ...string) {
		for _, text := range texts {
			_, err := stream.SendInOrder(&messages.RunRequest{Socket: "shop.Cart.add", Data: new(fmt.Sprintf("[%q, %q]", o.actor("go", isLost), text))})
			o.Must(err)
		}
	}
	wantLog := func() {
		var logs []string
		for range 3 {
			a, err := stream.Receive()
			o.Must(err)
			o.Must(a.Err)
			logs = append(logs, a.Call.GetResult())
		}
		slices.Sort(logs)
		o.WantText("the results of a stream", strings.Join(logs, " "), `"a" "ab" "abc"`)
	}
	send(true, "a", "b")
	send(false, "a", "b", "c")
	wantLog()
	live := o.Node(o.Leader(uint32(messages.Meta))).Address()
	for range 10 {
		o.WantResult("shop.echo", "1", "1")
		response, err := http.Post("http://"+strings.TrimPrefix(live, "http://")+"/flow.v1.Tasks/Run", "application/json", strings.NewReader(`{"socket": "shop.echo", "data": "1"}`))
		o.Must(err)
		response.Body.Close()
		o.WantText("the status of a request without a key", response.Status, "200 OK")
	}
	return func() {
		defer stream.Close()
		send(true, "c")
		wantLog()
	}
}

// prepareCommands creates a waiting and a failed call in each shard.
func (o *shardOutage) prepareCommands() {
	for _, owner := range o.owners {
		submit := func(socket string, data *string) string {
			m := &messages.RunRequest{Socket: socket, Data: data, Tags: []string{"outage=" + o.name}}
			for i := 0; m.Id == "" || shard.ForKey(o.owners, messages.NewCallID(m.Id, 1, 0)) != messages.GroupID(owner); i++ {
				m.Id = fmt.Sprint(socket, o.name, i)
			}
			call, err := o.Client.Submit(o.T.Context(), m)
			o.Must(err)
			return call.Id
		}
		o.waiting, o.failed = append(o.waiting, submit("shop.order", nil)), append(o.failed, o.Ended(submit("shop.echo", new("0")), "failed").Id)
	}
}

func (o *shardOutage) checkCommands() {
	healthy := o.actor("cli", false)
	for range 6 {
		o.WantText("the result of a task", strings.TrimSpace(o.CLI("run", "shop.echo", "1")), "1")
	}
	o.CLI("run", "shop.Cart.add", healthy, "a")
	for _, command := range [][]string{{"actor", "show", "shop.Cart", healthy}, {"ls", "calls", "--socket", "shop.echo"}, {"ls", "dead"}, {"ls", "sockets"}} {
		o.CLI(command...)
	}
	for i, owner := range o.owners {
		if !o.isLost(messages.GroupID(owner)) {
			o.CLI("call", "show", o.waiting[i])
			o.CLI("explain", "call", o.waiting[i])
			o.CLI("logs", o.failed[i])
		}
	}
	for _, command := range [][]string{{"call", "cancel", "--tag", "outage=" + o.name, "--force", "--yes"}, {"dead", "redrive", "--socket", "shop.echo"}} {
		out := TryCLI(o.T, o.Network, strings.Join(o.Network.Addresses(), ","), "", command...)
		if out.Code != unavailable || !strings.Contains(out.Stderr, "skipped") || len(strings.Fields(out.Stdout)) < len(o.owners)-len(o.lost) {
			o.T.Errorf("flowcli %v exits with %d, want it to skip only the lost shards:\n%s%s", command, out.Code, out.Stdout, out.Stderr)
		}
	}
}
