package audit

import (
	"fmt"
	"slices"
)

// The guarantees of topics.
const (
	PromiseMessages     = "each subscriber gets one call for each committed message, and none for another"
	PromiseMessageOrder = "each actor receives a topic's messages in one order, which keeps each publisher's"
)

// Message is an attempt to publish to a topic.
type Message struct {
	Token     string // unique
	Publisher string
	Committed bool
	// Subscribers must all receive it. Others may, because they can have subscribed while it was on its way.
	Subscribers []string
}

// Delivery is a call that a subscriber has completed.
type Delivery struct {
	Token      string
	Subscriber string
	Actor      string // empty for a function
}

// Topic checks the deliveries of one topic. Each publisher's messages and each actor's deliveries must be in order.
func Topic(messages []Message, deliveries []Delivery) (problems []Problem) {
	report := func(promise, format string, args ...any) {
		problems = append(problems, Problem{Promise: promise, Detail: fmt.Sprintf(format, args...)})
	}
	position := map[string]int{} // of the committed messages, by token
	for i, m := range messages {
		if m.Committed {
			position[m.Token] = i
		}
	}
	type stream struct{ subscriber, actor, publisher string }
	latest, calls := map[stream]int{}, map[[2]string]int{}
	for _, d := range deliveries {
		at, isCommitted := position[d.Token]
		if !isCommitted {
			report(PromiseMessages, "%s has received %s, which was never committed", d.Subscriber, d.Token)
			continue
		}
		if calls[[2]string{d.Subscriber, d.Token}]++; calls[[2]string{d.Subscriber, d.Token}] > 1 {
			report(PromiseMessages, "%s has received %s twice", d.Subscriber, d.Token)
		}
		s := stream{d.Subscriber, d.Actor, messages[at].Publisher}
		if d.Actor != "" && at < latest[s] {
			report(PromiseMessageOrder, "%s of %s has received %s after %s", d.Subscriber, d.Actor, d.Token, messages[latest[s]].Token)
		}
		latest[s] = at
	}
	for _, m := range messages {
		for _, subscriber := range m.Subscribers {
			if m.Committed && calls[[2]string{subscriber, m.Token}] == 0 {
				report(PromiseMessages, "%s has not received %s", subscriber, m.Token)
			}
		}
	}
	if a, b, differ := differentOrders(deliveries); differ {
		report(PromiseMessageOrder, "%s and %s of %s have received their messages in different orders", a.Subscriber, b.Subscriber, a.Actor)
	}
	return problems
}

// differentOrders returns two actors with the same ID that disagree on the order of the messages that both received.
func differentOrders(deliveries []Delivery) (a, b Delivery, differ bool) {
	var actors []Delivery // without tokens
	tokens := map[Delivery][]string{}
	for _, d := range deliveries {
		actor := Delivery{Subscriber: d.Subscriber, Actor: d.Actor}
		if d.Actor != "" && tokens[actor] == nil {
			actors = append(actors, actor)
		}
		tokens[actor] = append(tokens[actor], d.Token)
	}
	shared := func(a, b Delivery) []string {
		return slices.DeleteFunc(slices.Clone(tokens[a]), func(token string) bool { return !slices.Contains(tokens[b], token) })
	}
	for i, a := range actors {
		for _, b := range actors[:i] {
			if a.Actor == b.Actor && !slices.Equal(shared(a, b), shared(b, a)) {
				return a, b, true
			}
		}
	}
	return a, b, false
}
