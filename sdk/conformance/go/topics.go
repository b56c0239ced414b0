package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"strings"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
)

const newsTopic = flow.Topic[news]("go.news")

// topicHandlers returns the publishers and the subscribers.
func (r release) topicHandlers() []flow.Handler {
	binding, field, declared := "eu.#", "who", newsTopic
	switch r {
	case "other binding":
		binding = "late"
	case "subscriber without actor":
		field = ""
	case "topic with the name of a queue":
		declared = "go"
	}
	return []flow.Handler{
		flow.HandleTopic(declared),
		task("announce", announce, flow.Retries(0)), task("announce_nonsense", announceNonsense, flow.Retries(0)),
		durable("announce_twice", announceTwice), method("Herald.announce", (*herald).announce, flow.Retries(0)),
		task("hear", hear, flow.Subscribe(newsTopic, flow.Binding(binding))),
		task("hear_in_order", hearInOrder, flow.Subscribe(newsTopic, flow.Binding("keyed")), flow.Per("who"), flow.KeyConcurrency(1)),
		flow.HandleBatch("go.hear_together", 10, hearTogether, flow.Subscribe(newsTopic, flow.Binding("together")), flow.Per("who"), flow.MaxWait(time.Hour)),
		method("Reader.read", (*reader).read, flow.Subscribe(newsTopic, flow.Binding("*.placed"), flow.ActorField(field))),
	}
}

type news struct {
	N    int    `json:"n"`
	Mood string `json:"mood,omitempty"`
}

// loggedNews is the part of a message that the functions read.
type loggedNews struct {
	Log string `json:"log"`
	Who string `json:"who"`
	N   int    `json:"n"`
}

type announcement struct {
	Topic    string         `json:"topic,omitempty"`
	Route    string         `json:"route,omitempty"`
	Key      string         `json:"key,omitempty"`
	Optional bool           `json:"optional,omitempty"`
	Count    int            `json:"count,omitempty"`
	Fails    bool           `json:"fails,omitempty"`
	News     map[string]any `json:"news"`
}

func (a announcement) topic() flow.Topic[map[string]any] {
	return flow.Topic[map[string]any](cmp.Or(a.Topic, string(newsTopic)))
}

func (a announcement) options() []flow.Option {
	options := []flow.Option{flow.RoutingKey(a.Route)}
	if a.Optional {
		options = append(options, flow.Optional())
	}
	if a.Key != "" {
		options = append(options, flow.Key(a.Key))
	}
	return options
}

func announce(ctx context.Context, a announcement) (string, error) {
	return "published", a.topic().Send(ctx, flow.ThisCall(ctx).Client(), a.News, a.options()...)
}

// announceNonsense sends a value without a JSON form, because the compiler refuses one of another type.
func announceNonsense(ctx context.Context, _ none) (any, error) {
	return refusal(flow.Topic[float64](newsTopic).Send(ctx, flow.ThisCall(ctx).Client(), math.NaN()))
}

func announceTwice(d *flow.Durable, a announcement) (none, error) {
	a.topic().Submit(d, a.News, a.options()...)
	if err := d.All(proceed.Next(d)); err != nil {
		return none{}, err
	}
	a.topic().Submit(d, a.News, a.options()...)
	return none{}, nil
}

type herald struct{}

func (*herald) announce(tx *flow.Tx, a announcement) (none, error) {
	var first int
	if _, err := fmt.Sscan(fmt.Sprint(a.News["n"]), &first); err != nil {
		return none{}, err
	}
	for i := range max(a.Count, 1) {
		message := maps.Clone(a.News)
		message["n"] = first + i
		a.topic().Submit(tx, message, a.options()...)
	}
	if a.Fails {
		return none{}, errDeclined
	}
	return none{}, nil
}

func hear(ctx context.Context, n loggedNews) (none, error) {
	line := fmt.Sprint("heard ", n.N)
	if tenant := flow.ThisCall(ctx).Tag("tenant"); tenant != "" {
		line += " for " + tenant
	}
	return none{}, write(n.Log, line)
}

func hearInOrder(_ context.Context, n loggedNews) (none, error) {
	return none{}, write(n.Log, fmt.Sprint("in order ", n.N))
}

func hearTogether(_ context.Context, group []loggedNews) ([]flow.Result[none], error) {
	var numbers []string
	for _, n := range group {
		numbers = append(numbers, fmt.Sprint(n.N))
	}
	return nil, write(group[0].Log, "together "+strings.Join(numbers, ","))
}

type reader struct {
	Numbers []int `json:"numbers"`
}

func (r *reader) read(_ *flow.Tx, n news) (none, error) {
	r.Numbers = append(r.Numbers, n.N)
	return none{}, nil
}
