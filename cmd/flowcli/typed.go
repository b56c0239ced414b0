package main

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/literal"
	"github.com/elasticcode/flow/messages"
)

// function is what a socket calls, as far as it says how typed words are meant.
type function struct {
	c          *cli
	parameters []literal.Parameter
}

// functionOf reads the text of a socket's function, with the patience of the call itself, and fails without it: a word must
// not become another value since the network was slow to answer. What is wrong with the socket the call says.
func (c *cli) functionOf(ctx context.Context, socket string, limit time.Duration) (function, error) {
	f := function{c: c}
	if limit > 0 && c.patience == 0 {
		c.patience = limit
	}
	net, err := c.connect()
	if err != nil {
		return f, err
	}
	if limit > 0 { // with a deadline the client also waits for a node that is only starting, as it does for the call
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit+client.DefaultPatience) // patience ends first, and its error names the cause
		defer cancel()
	}
	get := func(kind messages.Kind, name string) (*messages.Object, error) {
		found, err := net.Get(ctx, kind, name)
		return found.GetObject(), err
	}
	o, err := get(messages.Kind_KIND_SOCKET, socket)
	if err == nil && o.GetSocket().GetTask() != "" {
		o, err = get(messages.Kind_KIND_TASK, o.GetSocket().GetTask())
		f.parameters = literal.Parameters(cmp.Or(o.GetTask().GetCode(), o.GetTask().GetSource()))
	}
	if errors.Is(err, messages.Unavailable) || ctx.Err() != nil {
		return f, err
	}
	return f, nil
}

// value gives the JSON text of a word for the argument of a name, or else in a place.
func (f function) value(name string, place int, word string) (string, error) {
	for _, p := range f.parameters {
		switch {
		case name != "" && (p.Name == name && p.Stars == 0 || p.Stars == 2), name == "" && !p.Named && (place == 0 && p.Stars == 0 || p.Stars == 1):
			if p.Annotation == "" {
				return f.c.value(word)
			}
			return literal.Annotated(p.Annotation, word)
		}
		place--
	}
	return f.c.value(word)
}
