//go:build e2e

package chaos

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// checkoutApp returns from each function when it ran. All workers are on one machine, and so have one clock.
const checkoutApp = `import time
from elasticcode import Limit, durable, task

mailer = Limit("mailer", concurrency=2)

def work(seconds):
    began = time.monotonic()
    time.sleep(seconds)
    return [began, time.monotonic()]

@task(shared_limit=mailer)
def mail(tenant):
    return work(0.05)

@task(per="tenant", key_concurrency=2)
def pack(tenant):
    return work(0.1)

@durable(per="tenant", key_concurrency=1)
async def checkout(tenant):
    packed = await pack.submit(tenant)
    sent = await mail.submit(tenant)
    return [packed[0], sent[1]]
`

const (
	tenantCount = 12
	slowTenant  = "t1" // it may pack only one order at a time
)

// The app gets three and then six shards, while each tenant keeps sending calls. A server is killed during each move.
func TestTenantsKeepTheirOrderAndLimitsWhileShardsAreAdded(t *testing.T) {
	w, repository := StartNetwork(t, 3, "--partitions", "6", "--cpus", "4")
	l := NewLab(t, w, repository)
	l.Until("the latest level", Soon, func() bool { return l.Level() == messages.FeatureLevel })
	l.CLI("spawn", "-g", l.NewRepository("shop.py", checkoutApp), "-m", "shop", "-w", "9", "--partition", "1")
	l.CLI("update", "mailbox", "shop.pack", slowTenant, "--concurrency", "1")

	load := startTenants(l)
	defer load.stop()
	load.awaitRounds()
	for i, shards := range []uint32{3, 6} {
		beginMove(l, "shop", shards)
		l.Until("the shards to open", Soon, func() bool { return l.Get(messages.Kind_KIND_PROCESSOR, "shop").GetProcessor().OpenShards == shards })
		l.KillLeader(l.Get(messages.Kind_KIND_PROCESSOR, "shop").GetProcessor().ShardPartitions[i])
		found := awaitKeys(l, "shop")
		for _, s := range found.Sockets {
			if staysHome := s.WhyHome != ""; staysHome != (s.Socket == "shop.mail") {
				t.Errorf("with %d shards, only the mail must stay at home: %v", shards, s)
			}
		}
		load.awaitRounds()
	}
	load.stop()

	checkouts := allCalls(l, "shop.checkout")
	if got := partitionsOf(checkouts); len(got) <= 3 || len(checkouts) != int(load.checkouts.Load()) {
		t.Errorf("%d checkouts were sent, and the shards have %v; want them once each, in more than three shards", load.checkouts.Load(), got)
	}
	if mails := periodsOf(l, "shop.mail")[""]; peak(mails) != 2 || len(mails) != len(checkouts) {
		t.Errorf("up to %d of %d mails ran concurrently, want 2, and one mail for each of %d checkouts", peak(mails), len(mails), len(checkouts))
	}
	highest := 0
	for tenant, periods := range periodsOf(l, "shop.pack") {
		limit := 2
		if tenant == slowTenant {
			limit = 1
		}
		got := peak(periods)
		if highest = max(highest, got); got > limit {
			t.Errorf("tenant %s packed %d orders concurrently (limit %d)", tenant, got, limit)
		}
	}
	if highest < 2 {
		t.Error("no tenant has reached its limit, so the load proves nothing")
	}
	fromShared(l).noReplicaDiverged()
}

func tenantName(i int) string { return fmt.Sprint("t", i) }

// period is when a call began and ended, in seconds.
type period [2]float64

// tenantLoad sends the calls of all tenants, and checks the order of their checkouts.
type tenantLoad struct {
	*Lab
	rounds    [tenantCount]atomic.Int64
	checkouts atomic.Int64
	stopped   atomic.Bool
	senders   sync.WaitGroup
}

func startTenants(l *Lab) *tenantLoad {
	load := &tenantLoad{Lab: l}
	for i := range tenantCount {
		load.senders.Go(func() {
			if err := load.send(i); err != nil {
				l.T.Errorf("tenant %s: %v", tenantName(i), err)
			}
		})
	}
	return load
}

func (load *tenantLoad) stop() {
	load.stopped.Store(true)
	load.senders.Wait()
}

// send sends each round before it waits for the previous one, so that the tenant's keys are always busy.
func (load *tenantLoad) send(tenant int) error {
	ctx, data := load.T.Context(), fmt.Sprintf("[%q]", tenantName(tenant))
	var open []string // checkouts, in order
	var last period
	for {
		isLast, sent := load.stopped.Load(), len(open)
		for _, function := range []string{"checkout", "pack", "pack", "checkout"} {
			call, err := load.Client.Submit(ctx, &messages.RunRequest{Socket: "shop." + function, Data: &data})
			if err != nil {
				return err
			}
			if function == "checkout" {
				open = append(open, call.Id)
				load.checkouts.Add(1)
			}
		}
		if isLast {
			sent = len(open)
		}
		for _, id := range open[:sent] {
			call, err := load.Client.Result(ctx, id, 4*Soon)
			if err != nil {
				return err
			}
			var ran period
			if json.Unmarshal([]byte(call.GetResult()), &ran) != nil || ran[0] < last[1] {
				return fmt.Errorf("checkout %s is %s and ran during %v, but the previous one during %v: %v", id, call.State, ran, last, call.Error)
			}
			last = ran
		}
		open = open[sent:]
		if load.rounds[tenant].Add(1); isLast {
			return nil
		}
	}
}

// awaitRounds waits until each tenant has got the results of calls that it sends from now on.
func (load *tenantLoad) awaitRounds() {
	var before [tenantCount]int64
	for i := range before {
		before[i] = load.rounds[i].Load()
	}
	for i := range before {
		load.Until("the calls of tenant "+tenantName(i), Soon, func() bool { return load.T.Failed() || load.rounds[i].Load() >= before[i]+3 })
	}
	load.T.Logf("%d checkouts have been sent at %s", load.checkouts.Load(), time.Now().Format(time.TimeOnly))
}

// awaitKeys waits until all shards respond, and no key is on its way.
func awaitKeys(l *Lab, processor string) (found *messages.ListShardsResponse) {
	began := time.Now()
	l.Until("the keys to move", Soon, func() bool {
		var err error
		found, err = client.Ask(l.T.Context(), l.Client, messagesconnect.ObjectsClient.ListShards, &messages.ListShardsRequest{Processor: processor})
		return err == nil && len(found.KeyedSockets) > 0 && !slices.ContainsFunc(found.Shards, func(s *messages.ShardInfo) bool { return s.Problem != "" }) &&
			!slices.ContainsFunc(found.KeyedSockets, func(k *messages.ClassShards) bool { return len(k.MovingFrom)+len(k.HeldBack) > 0 })
	})
	l.T.Logf("the keys moved to %d shards within %v", len(found.Shards), time.Since(began).Round(time.Second/10))
	return found
}

// periodsOf waits for all calls of a socket, and returns when they ran, by their mailbox key.
func periodsOf(l *Lab, socket string) map[string][]period {
	l.Until("the calls of "+socket, Soon, func() bool {
		page, err := l.Client.ListCalls(l.T.Context(), &messages.ListCallsRequest{Socket: socket, Unfinished: true, Rows: 1})
		return err == nil && len(page.Calls) == 0
	})
	all := map[string][]period{}
	request := &messages.ListCallsRequest{Socket: socket, Results: true, Rows: 100}
	for more := true; more; more = request.PageToken != "" {
		page, err := l.Client.ListCalls(l.T.Context(), request)
		l.Must(err)
		for _, call := range page.Calls {
			var ran period
			if json.Unmarshal([]byte(call.GetResult()), &ran) != nil {
				l.T.Fatalf("call %s of %s is %s: %v", call.Id, socket, call.State, call.Error)
			}
			all[call.GetMailboxKey()] = append(all[call.GetMailboxKey()], ran)
		}
		request.PageToken = page.NextPageToken
	}
	return all
}

// peak returns the highest number of periods that overlap.
func peak(periods []period) (highest int) {
	var ends []float64
	for _, p := range slices.SortedFunc(slices.Values(periods), func(a, b period) int { return cmp.Compare(a[0], b[0]) }) {
		ends = append(slices.DeleteFunc(ends, func(end float64) bool { return end <= p[0] }), p[1])
		highest = max(highest, len(ends))
	}
	return highest
}
