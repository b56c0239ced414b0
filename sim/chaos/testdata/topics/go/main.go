package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/elasticcode/flow/sdk/go/flow"
)

type none = flow.None

type message struct {
	Token  string `json:"token"`
	Bidder string `json:"bidder"`
	Fails  bool   `json:"fails"`
}

const closed = flow.Topic[message]("auctions.closed")

func main() {
	flow.Main(
		flow.HandleMethod("auctions_go.Auction.close", (*auction).close, flow.Retries(0)),
		flow.HandleMethod("auctions_go.Bidder.won", (*bidder).won, flow.Subscribe(closed, flow.ActorField("bidder"))),
		flow.HandleTask("auctions_go.record", record, flow.Subscribe(closed)),
		flow.HandleBatch("auctions_go.index", 20, index, flow.Subscribe(closed), flow.Per("bidder")),
	)
}

func note(subscriber, token string) error {
	file, err := os.OpenFile(filepath.Join(os.Getenv("LEDGER"), "auctions_go."+subscriber), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(file, token)
	return errors.Join(err, file.Close())
}

type auction struct{}

func (*auction) close(tx *flow.Tx, m message) (none, error) {
	closed.Submit(tx, m)
	if m.Fails {
		return none{}, errors.New("the auction is still open")
	}
	return none{}, nil
}

type bidder struct {
	Tokens []string `json:"tokens"`
}

func (b *bidder) won(_ *flow.Tx, m message) (none, error) {
	b.Tokens = append(b.Tokens, m.Token)
	return none{}, nil
}

func record(_ context.Context, m message) (none, error) { return none{}, note("record", m.Token) }

func index(_ context.Context, all []message) (_ []flow.Result[none], err error) {
	for _, m := range all {
		err = errors.Join(err, note("index", m.Token))
	}
	return nil, err
}
