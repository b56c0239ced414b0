package main

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
	"github.com/elasticcode/flow/sim/twin"
)

// The longest pauses between two rounds of each client.
const (
	subscriberPause = 1200 * time.Millisecond
	closingPause    = 1500 * time.Millisecond
	biddingPause    = 1200 * time.Millisecond
)

const (
	maxAddedSubscribers = 20
	bidsPerMove         = 10
	bidPause            = 15 * time.Millisecond // so that the bids last about as long as a move
	announcePause       = 60 * time.Millisecond
)

// market is the clients of standin.Market.
type market struct {
	load
	client *client.Client
	served atomic.Int64 // the latest commit that has run a method
}

// useTopics publishes from methods and clients, while it adds subscribers, cancels members of batches, and moves
// the subscribing actors.
func (l load) useTopics(ctx context.Context) {
	m := &market{load: l, client: l.connect()}
	defer m.client.Close()
	var clients sync.WaitGroup
	clients.Go(func() { m.addSubscribers(ctx) })
	clients.Go(func() {
		for n := 0; time.Now().Before(l.until); n++ {
			m.closeAuction(ctx, n)
			l.think(closingPause)
		}
	})
	c, moves := l.connect(), 0 // perhaps at another node
	defer c.Close()
	l.moveClass(ctx, c, standin.Market(), standin.Notify, biddingPause, func() {
		moves++
		m.bid(ctx, fmt.Sprint("bids", moves))
	})
	clients.Wait()
}

// addSubscribers deploys one commit after another. It keeps a method busy until each has run, so that new code
// publishes as early as it can.
func (m *market) addSubscribers(ctx context.Context) {
	for commit, n := 1, 0; commit <= maxAddedSubscribers && time.Now().Before(m.until); commit++ {
		deploy(ctx, m.client, standin.Market().Name, standin.Commit(commit))
		for ; m.served.Load() < int64(commit); n++ {
			if time.Since(m.until) > servedWithin {
				twin.Note(fmt.Sprintf("unserved %s %s", standin.Market().Name, standin.Commit(commit)))
				return
			}
			time.Sleep(rand.N(announcePause))
			m.announce(ctx, fmt.Sprint("new", n), standin.Bid)
		}
		twin.Note(fmt.Sprintf("served %s %s", standin.Market().Name, standin.Commit(commit)))
		m.think(subscriberPause)
	}
}

// announce calls the method that publishes, and waits for its end.
func (m *market) announce(ctx context.Context, key, kind string) {
	data := toJSON([]string{fmt.Sprint("lot", rand.IntN(2)), kind})
	for _, id := range sendLane(ctx, m.client, standin.Market().Socket(standin.Announce), key, []string{data}, nil) {
		if info := m.look(ctx, m.client, id); info.GetState() == "finished" {
			m.served.Store(max(m.served.Load(), int64(standin.CommitNumber(info.Commit))))
		}
	}
}

// closeAuction publishes to all subscribers from a method and from the client. It fills the message's batch with
// direct calls, and cancels one member.
func (m *market) closeAuction(ctx context.Context, n int) {
	name, index := fmt.Sprint("close", n), standin.Market().Socket(standin.Index)
	var requests sync.WaitGroup
	defer requests.Wait()
	requests.Go(func() { m.announce(ctx, name, standin.Closed) })
	a := standin.Announcement{Row: newRow(anyBidder()), Kind: standin.Closed, Commit: int(m.served.Load())}
	var members, rows []string
	for _, call := range m.publish(ctx, name, a, false).GetCalls() {
		if call.Socket == index {
			members = append(members, call.Id)
		}
	}
	for range standin.IndexBatch - 1 {
		rows = append(rows, toJSON([]standin.Row{newRow(a.Key)}))
	}
	direct := sendLane(ctx, m.client, index, name+"-rows", rows, nil)
	if members = append(members, direct...); len(members) > 1 {
		m.cancel(ctx, m.client, members[rand.IntN(len(members)-1)]) // another member follows it
	}
	for _, id := range direct {
		m.look(ctx, m.client, id)
	}
}

// bid publishes a series of messages for one actor. It stops at an error, after which their order is open.
func (m *market) bid(ctx context.Context, publisher string) {
	bidder := anyBidder()
	for range bidsPerMove {
		time.Sleep(rand.N(bidPause))
		if m.publish(ctx, publisher, standin.Announcement{Row: newRow(bidder), Kind: standin.Bid}, true) == nil {
			return
		}
	}
}

// publish returns nil after an error. Unless asTopic is set, it also waits until the subscribers have their calls.
func (m *market) publish(ctx context.Context, publisher string, a standin.Announcement, asTopic bool) *messages.PublishResponse {
	twin.Note(fmt.Sprintf("announcing %s %s", publisher, toJSON(a)))
	response, err := m.client.Publish(ctx, &messages.PublishRequest{Queue: standin.Topic, RoutingKey: a.RoutingKey(), Data: new(toJSON(a.Row)), Id: a.Token, Topic: asTopic})
	if err != nil {
		twin.Note(fmt.Sprintf("unknown %s %v", a.Token, kind(err)))
		return nil
	}
	twin.Note("announced " + a.Token)
	return response
}

func anyBidder() string { return standin.Bidders()[rand.IntN(len(standin.Bidders()))] }

func newRow(key string) standin.Row {
	return standin.NewRow(rand.New(rand.NewPCG(rand.Uint64(), 0)), key)
}

func toJSON(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err) // the clients only use strings, numbers and structs of them
	}
	return string(text)
}
