package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
	"github.com/elasticcode/flow/sim/twin"
)

// watchAccount notes an account's notifications until the context ends. It resumes after an error.
// Below Level080, a change of the account's owner ends the watch with Gone. The next one starts at the oldest
// stored notification, which can be a later or an earlier one.
func (l load) watchAccount(ctx context.Context, account *client.Actor) {
	for offset, position := "0", 1; ctx.Err() == nil; {
		w, err := account.Watch(ctx, offset)
		for err == nil {
			var value json.RawMessage
			if value, err = w.Next(ctx); err == nil {
				if l.flow.Shards > 1 && offset == "0" {
					position, _ = strconv.Atoi(string(value)) // the checker reports any other value
				}
				twin.Note(fmt.Sprintf("notified %s/%s %d %s", account.Class, account.ID, position, value))
				offset, position = w.Offset, position+1
			}
		}
		if l.flow.Shards > 1 && errors.Is(err, messages.Gone) {
			offset = "0"
		}
		select {
		case <-ctx.Done():
		case <-time.After(resumeEvery):
		}
	}
}

// startWatchers watches the accounts that notify, until stop is called.
func (l load) startWatchers(ctx context.Context, c *client.Client) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var watchers sync.WaitGroup
	for _, processor := range standin.Processors {
		for _, id := range []string{standin.Notifying, standin.WithMap} {
			watchers.Go(func() { l.watchAccount(ctx, c.Actor(processor+"."+standin.Class, id)) })
		}
	}
	return func() {
		cancel()
		watchers.Wait()
	}
}
