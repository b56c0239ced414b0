package main

import (
	"context"
	"crypto/rand"
	"errors"
	"strings"

	"github.com/elasticcode/flow/sdk/go/flow"
)

const (
	view  flow.Method[flow.None, string]    = "shop.Room.view"
	touch flow.Method[flow.None, flow.None] = "shop.Room.touch"
)

type Room struct{ Events []string }

func (r *Room) Joined(tx *flow.Tx, subject string) (flow.None, error) {
	r.Events = append(r.Events, "+"+subject+tx.Subject())
	return flow.None{}, nil
}

func (r *Room) Left(_ *flow.Tx, subject string) (flow.None, error) {
	r.Events = append(r.Events, "-"+subject)
	return flow.None{}, nil
}

func (r *Room) Touch(*flow.Tx, flow.None) (flow.None, error) {
	r.Events = append(r.Events, ".")
	return flow.None{}, nil
}

func (r *Room) View(tx *flow.Tx, _ flow.None) (string, error) {
	var here []string
	for _, v := range tx.Visits() {
		here = append(here, v.Subject)
	}
	return strings.Join(r.Events, " ") + "/" + strings.Join(here, " "), nil
}

func (*Room) Who(tx *flow.Tx, way string) (string, error) {
	switch way {
	case "other actor":
		return view.Read(tx, flow.ThisCall(tx).Client(), "other", flow.None{})
	case "subject":
		return tx.Subject(), nil
	case "tags":
		return tx.Tags()["subject"], nil
	case "attempt":
		return flow.ThisCall(tx).Tag("subject"), nil
	case "set tag":
		if tx.SetTag("subject", "ada") != nil {
			return "bob", nil
		}
		return "ada", nil
	case "failure":
		if tx.Subject() != "ada" {
			return "", errors.New("bob")
		}
		return "ada", nil
	case "goroutine":
		found := make(chan string)
		go func() { found <- tx.Subject() }()
		return <-found, nil
	}
	return rand.Text(), nil
}

type subjectKey struct{}

func remember(ctx context.Context, call flow.Invocation, next func(context.Context) error) error {
	return next(context.WithValue(ctx, subjectKey{}, call.Subject))
}

func (*Room) Wrapped(tx *flow.Tx, _ flow.None) (string, error) {
	return tx.Value(subjectKey{}).(string), nil
}

func token(ctx context.Context, subject string) (string, error) {
	return flow.ThisCall(ctx).Client().ScopedToken(ctx, flow.Scope{Class: "shop.Room", Actor: "lobby", Methods: []string{"view", "who", "wrapped"}, Visit: true, Presence: true, Subject: subject})
}

func metrics(ctx context.Context, _ flow.None) (string, error) {
	return flow.ThisCall(ctx).Client().ScopedToken(ctx, flow.Scope{Metrics: map[string]any{"sockets": []string{"shop.token"}}})
}

func follow(ctx context.Context, _ flow.None) (views []string, err error) {
	c := flow.ThisCall(ctx).Client()
	for value, err := range view.Live(ctx, c, "backend", flow.None{}) {
		if views = append(views, value); err != nil || len(views) == 2 {
			return views, err
		}
		if _, err := touch.Run(ctx, c, "backend", flow.None{}); err != nil {
			return nil, err
		}
	}
	return views, nil
}

func main() {
	flow.Main(flow.HandleMethod("shop.Room.joined", (*Room).Joined, flow.OnConnect()), flow.HandleMethod("shop.Room.left", (*Room).Left, flow.OnDisconnect()),
		flow.HandleMethod(touch, (*Room).Touch), flow.HandleMethod(view, (*Room).View, flow.ReadOnly()), flow.HandleMethod("shop.Room.who", (*Room).Who, flow.ReadOnly()),
		flow.HandleMethod("shop.Room.wrapped", (*Room).Wrapped, flow.ReadOnly(), flow.Around(remember)),
		flow.HandleTask("shop.token", token), flow.HandleTask("shop.metrics", metrics), flow.HandleTask("shop.follow", follow))
}
