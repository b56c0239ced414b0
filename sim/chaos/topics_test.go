//go:build e2e

package chaos

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/audit"
)

var auctionApps = []string{"auctions_py", "auctions_js", "auctions_go"}

// lateSubscriber is what the second release adds to the Python module.
const lateSubscriber = `

@subscribe(closed)
def late(message: Closed) -> None:
    _note("late", message.token)
`

// Methods in three languages publish to one topic, to which a function, an actor class and a batch of each
// language subscribe. Workers and servers die, a deployment adds a subscriber, and all processors get shards.
func TestSubscribersGetEachMessageThroughKillsAndRaises(t *testing.T) {
	w, repository := StartNetwork(t, 3, "--cpus", "4", "--partitions", "3")
	d := &auctionDrill{Lab: NewLab(t, w, repository), ledger: t.TempDir(), bidders: Sized(6, 100), lots: Sized(4, 12), repositories: map[string]string{}}
	d.Until("the latest level", Soon, func() bool { return d.Level() == messages.FeatureLevel })
	d.deployAll()

	// Every seventh method fails, so the full size commits 10,000 messages.
	count, random, killed := Sized(120, 11_667), rand.New(rand.NewPCG(129, 1)), 0
	d.publishers = make([]string, count)
	for i := range count {
		d.closeAuction(i, random)
		switch {
		case i == count/4:
			d.KillLeader(d.Get(messages.Kind_KIND_QUEUE, "auctions.closed").GetQueue().Partition)
		case i == count/3:
			d.addLateSubscriber()
		case i == count/2:
			for _, app := range auctionApps {
				beginMove(d.Lab, app, 3)
			}
		case i == count/2+count/20 && !testing.Short():
			d.KillLeader(2)
		case i%(count/5) == count/10:
			killed += d.KillWorker(random)
		}
	}
	committed := d.awaitPublishers()
	for _, p := range audit.Topic(d.messages, d.deliveries(committed)) {
		t.Errorf("%s: %s", p.Promise, p.Detail)
	}
	for _, app := range auctionApps {
		if class := d.Get(messages.Kind_KIND_PROCESSOR, app).GetProcessor(); len(class.ShardPartitions) != 3 {
			t.Errorf("%s has the shards %v", app, class.ShardPartitions)
		}
	}
	if spread := partitionsOf(allCalls(d.Lab, "auctions_go.record")); len(spread) != 3 || killed == 0 {
		t.Errorf("a subscriber's calls by partition: %v; killed workers: %d", spread, killed)
	}
	t.Logf("%d of %d messages were committed, and %d workers were killed", committed, count, killed)
}

type auctionDrill struct {
	*Lab
	ledger       string            // the folder in which each function has a file with its tokens
	repositories map[string]string // by processor
	bidders      int
	lots         int // the auctions of each app
	submissions  errgroup.Group

	subscribers []string // the sockets
	messages    []audit.Message
	publishers  []string // the call of each message
}

func (d *auctionDrill) deployAll() {
	for i, language := range []string{"python", "nodejs", "go"} {
		app := auctionApps[i]
		repository, err := MakeRepository(d.T.Context(), filepath.Join("testdata/topics", language), filepath.Join(d.T.TempDir(), app))
		d.Must(err)
		code := []string{"-m", app}
		if language == "go" {
			d.Commit(repository, "go.mod", "module auctions\n\ngo 1.24\n")
			d.CLI("sdk", "go", strings.TrimPrefix(repository, "file://"))
			d.Commit(repository, "release.txt", "first")
			code = []string{"-n", app, "--app", "."}
		}
		d.CLI(append([]string{"spawn", "-g", repository, "-w", "3", "--partition", fmt.Sprint(1 + i), "--env", "LEDGER=" + d.ledger}, code...)...)
		d.repositories[app], d.subscribers = repository, append(d.subscribers, app+".Bidder.won", app+".record", app+".index")
	}
}

func (d *auctionDrill) addLateSubscriber() {
	first, err := os.ReadFile("testdata/topics/python/auctions_py.py")
	d.Must(err)
	d.Commit(d.repositories["auctions_py"], "auctions_py.py", string(first)+lateSubscriber)
	d.CLI("spawn", "-n", "auctions_py")
	d.subscribers = append(slices.Clone(d.subscribers), "auctions_py.late")
}

// closeAuction calls a method that publishes, without waiting for the call's ID. Every seventh one fails
// afterwards. An auction's next call is sent only after awaitSubmissions, which keeps its order.
func (d *auctionDrill) closeAuction(i int, random *rand.Rand) {
	if i%(len(auctionApps)*d.lots) == 0 {
		d.awaitSubmissions()
	}
	app, lot, token := auctionApps[i%len(auctionApps)], fmt.Sprint("lot", i/len(auctionApps)%d.lots), fmt.Sprint("m", i)
	data := fmt.Sprintf(`[%q,{"token":%q,"bidder":"b%d","fails":%t}]`, lot, token, random.IntN(d.bidders), i%7 == 3)
	d.submissions.Go(func() error {
		call, err := d.Client.Submit(d.T.Context(), &messages.RunRequest{Socket: app + ".Auction.close", Data: &data})
		d.publishers[i] = call.GetId()
		return err
	})
	d.messages = append(d.messages, audit.Message{Token: token, Publisher: app + lot, Committed: i%7 != 3, Subscribers: d.subscribers})
}

func (d *auctionDrill) awaitSubmissions() { d.Must(d.submissions.Wait()) }

// awaitPublishers returns the number of committed messages.
func (d *auctionDrill) awaitPublishers() (committed int) {
	d.awaitSubmissions()
	d.submissions.SetLimit(len(auctionApps) * d.lots)
	for i, id := range d.publishers {
		want := "failed"
		if d.messages[i].Committed {
			want = "finished"
			committed++
		}
		d.submissions.Go(func() error {
			call, err := d.Client.Result(d.T.Context(), id, Sized(Soon, 10*time.Minute))
			if err == nil && call.GetState() != want {
				err = fmt.Errorf("call %s is %s, want %s: %v", id, call.GetState(), want, call.GetError())
			}
			return err
		})
	}
	d.awaitSubmissions()
	return committed
}

// deliveries waits for the subscribers, and returns what they have received. An attempt of a function can be
// repeated, so its calls must be as many as its different tokens.
func (d *auctionDrill) deliveries(committed int) (all []audit.Delivery) {
	for _, socket := range d.subscribers {
		var calls int64
		d.Until("the calls of "+socket, Sized(Soon, 10*time.Minute), func() bool {
			calls = d.countCalls(socket, false)
			return (calls >= int64(committed) || strings.HasSuffix(socket, ".late")) && d.countCalls(socket, true) == 0
		})
		received := d.receivedBy(socket)
		if calls != int64(len(received)) {
			d.T.Errorf("%s has %d calls for %d messages", socket, calls, len(received))
		}
		all = append(all, received...)
	}
	return all
}

func (d *auctionDrill) countCalls(socket string, unfinished bool) int64 {
	page, err := d.Client.ListCalls(d.T.Context(), &messages.ListCallsRequest{Socket: socket, Unfinished: unfinished, Rows: 1})
	d.Must(err)
	return page.Total
}

func (d *auctionDrill) receivedBy(socket string) (all []audit.Delivery) {
	class, isMethod := strings.CutSuffix(socket, ".won")
	if !isMethod {
		text, err := os.ReadFile(filepath.Join(d.ledger, socket))
		d.Must(err)
		for _, token := range slices.Compact(slices.Sorted(strings.FieldsSeq(string(text)))) {
			all = append(all, audit.Delivery{Token: token, Subscriber: socket})
		}
		return all
	}
	for i := range d.bidders {
		actor := fmt.Sprint("b", i)
		info, err := d.Client.Actor(class, actor).Info(d.T.Context())
		d.Must(err)
		var state struct{ Tokens []string }
		d.Must(json.Unmarshal([]byte(info.State), &state))
		for _, token := range state.Tokens {
			all = append(all, audit.Delivery{Token: token, Subscriber: socket, Actor: actor})
		}
	}
	return all
}
