package standin

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/elasticcode/flow/messages"
)

// Topic is the topic that News declares, and to which Market publishes and subscribes.
const Topic = "auctions"

// The functions of Market. Each commit after the first adds another subscriber.
const (
	Announce = "Auction.announce" // publishes
	Notify   = "Bidder.notify"
	Record   = "record"
	Index    = "index" // takes batches
)

// IndexBatch is the size of the batches of Index.
const IndexBatch = 4

// The first words of routing keys. Calls are expensive, so a bid reaches fewer subscribers.
const (
	Bid    = "bid"
	Closed = "closed"
)

// Bidders returns the IDs of the actors that receive messages. Both leave home when their class spreads.
func Bidders() []string { return []string{"ann", "ben"} }

// Announcement is a message with its routing key. The row's key is a bidder.
type Announcement struct {
	Row
	Kind   string `json:"kind"`   // Bid or Closed
	Commit int    `json:"commit"` // a commit of Market that has already run
}

// RoutingKey returns the key with which the row is published.
func (a Announcement) RoutingKey() string { return fmt.Sprintf("%s.c%d", a.Kind, a.Commit) }

// Subscribers returns the functions that must receive the message.
func (a Announcement) Subscribers() []string {
	all := []string{Notify}
	if a.Kind == Closed {
		all = append(all, Record, Index)
	}
	if a.Commit > 0 {
		all = append(all, AddedIn(a.Commit))
	}
	return all
}

// AddedIn returns the subscriber that a commit adds.
func AddedIn(commit int) string { return fmt.Sprint("added", commit) }

// Announced is the result of Announce.
type Announced struct {
	Messages []Announcement `json:"messages"`
}

// News returns the app that declares Topic. The topic is in its partition.
func News() App {
	functions := []Function{{Name: "declare", Settings: []string{fmt.Sprintf("topics=[%q]", Topic)}}}
	return App{Name: "news", Slots: 1, Functions: func(int) []Function { return functions },
		run: func(*Runner, *messages.Start) ([]byte, *messages.Changes) { return encode(nil), nil }}
}

// Market returns the app that publishes and subscribes.
func Market() App { return App{Name: "market", Slots: 6, Functions: marketFunctions, run: runMarket} }

func marketFunctions(commit int) []Function {
	subscribe := func(binding, actor string) string {
		return fmt.Sprintf(`subscribe=[{"topic":%q,"binding":%q,"actor":%q}]`, Topic, binding, actor)
	}
	const method = messages.FunctionKind_FUNCTION_METHOD
	all := []Function{
		{Name: Announce, Kind: method, Takes: []string{messages.ActorIDArgument, "kind"}, Fails: 0.3},
		{Name: Notify, Kind: method, Takes: []string{messages.ActorIDArgument, "row"}, Fails: 0.1, Settings: []string{subscribe("", "key")}},
		{Name: Record, Takes: []string{"row"}, Fails: 0.1, Settings: []string{subscribe(Closed+".*", "")}},
		{Name: Index, Takes: []string{"rows"}, Time: 150 * time.Millisecond,
			Settings: []string{subscribe(Closed+".*", ""), fmt.Sprint("batch=", IndexBatch), "per=key", "max_wait=30ms"}},
	}
	for n := 1; n <= commit; n++ {
		all = append(all, Function{Name: AddedIn(n), Takes: []string{"row"}, Settings: []string{subscribe(fmt.Sprint("*.c", n), "")}})
	}
	return all
}

func runMarket(r *Runner, s *messages.Start) ([]byte, *messages.Changes) {
	switch s.Function {
	case Announce:
		return announce(r.rng, s)
	case Notify:
		changes := counted(s)
		return changes.State, changes
	}
	return Argument[Row](s.Arguments, 0).Result(), nil
}

// announce publishes one or two messages. Each attempt has its own tokens.
func announce(rng *rand.Rand, s *messages.Start) ([]byte, *messages.Changes) {
	var result Announced
	changes, bidder := counted(s), Bidders()[rng.IntN(len(Bidders()))]
	for i := range 1 + rng.Uint32N(2) {
		a := Announcement{NewRow(rng, bidder), Argument[string](s.Arguments, 1), CommitNumber(s.Commit)}
		result.Messages = append(result.Messages, a)
		changes.Requests = append(changes.Requests, &messages.Request{Kind: messages.RequestKind_REQUEST_PUBLISH, Number: i + 1,
			Target: Topic, RoutingKey: a.RoutingKey(), Arguments: arguments(a.Row)})
	}
	return encode(result), changes
}
