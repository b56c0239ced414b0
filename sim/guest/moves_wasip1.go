package main

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
	"github.com/elasticcode/flow/sim/twin"
)

const (
	movePause     = 700 * time.Millisecond // the longest between two moves
	moveTransfers = 6                      // of one sender, during each move
	moveWindow    = 80 * time.Millisecond  // the requests of a round start within it
	maxMoveRounds = 3                      // whose calls have not completed
	holdOneIn     = 2                      // moves meet an actor with a sleeping method
	listRows      = 3                      // so that a list has several pages
)

// moveActors repeatedly sends a class home or spreads it. Meanwhile it calls, reads, lists and exports the
// class's actors.
func (l load) moveActors(ctx context.Context) {
	c := l.connect()
	defer c.Close()
	rng := rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64()))
	var requests sync.WaitGroup
	defer requests.Wait()
	rounds, atHome := make(chan struct{}, maxMoveRounds), map[string]bool{}
	for n := 0; ; n++ {
		l.think(movePause)
		if rounds <- struct{}{}; !time.Now().Before(l.until) {
			return
		}
		processor := standin.Processors[rng.IntN(len(standin.Processors))]
		sender := standin.Processors[rng.IntN(len(standin.Processors))]
		transfers, home := standin.Transfers(rng, sender, processor, moveTransfers), !atHome[processor]
		actions := []standin.Action{transfers}
		if rng.IntN(holdOneIn) == 0 {
			actions = append(actions, standin.Holding(rng, processor))
		}
		atHome[processor] = home
		requests.Go(func() {
			var round sync.WaitGroup
			soon := func(request func()) {
				round.Go(func() {
					time.Sleep(rand.N(moveWindow))
					request()
				})
			}
			for i, a := range actions {
				round.Go(func() {
					for _, id := range sendLane(ctx, c, a.Target, fmt.Sprintf("m%d-%d", n, i), dataOf(a), nil) {
						l.look(ctx, c, id)
					}
				})
			}
			soon(func() { setHome(ctx, c, processor+"."+standin.Deposit, home) })
			soon(func() { readAccount(ctx, c, "", processor, standin.Argument[string](transfers.Calls[0], 3)) })
			soon(func() { surveyAccounts(ctx, c, processor, "list", l.listActors) })
			soon(func() { surveyAccounts(ctx, c, processor, "export", exportActors) })
			round.Wait()
			<-rounds
		})
	}
}

// moveKeys repeatedly sends a socket with keys home or spreads it, between the calls of one key.
func (l load) moveKeys(ctx context.Context) {
	c := l.connect()
	defer c.Close()
	rng := rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64()))
	atHome := map[string]bool{}
	for n := 0; ; n++ {
		if l.think(movePause); !time.Now().Before(l.until) {
			return
		}
		before, after := standin.MovingKey(rng)
		atHome[before.Target] = !atHome[before.Target]
		ids := sendLane(ctx, c, before.Target, fmt.Sprintf("mk%d-0", n), dataOf(before), nil)
		setHome(ctx, c, before.Target, atHome[before.Target])
		ids = append(ids, sendLane(ctx, c, after.Target, fmt.Sprintf("mk%d-1", n), dataOf(after), nil)...)
		for _, id := range ids {
			l.look(ctx, c, id)
		}
	}
}

// A survey visits the ID and the state of each actor of a class.
type survey func(ctx context.Context, c *client.Client, class string, visit func(id, state string)) error

// surveyAccounts notes the result of a survey as a read of each account, including those that it lacks.
func surveyAccounts(ctx context.Context, c *client.Client, processor, kind string, run survey) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	name, class := rand.Uint64(), processor+"."+standin.Class
	states, repeated := map[string]string{}, []string(nil)
	twin.Note(fmt.Sprintf("viewing %d -", name))
	err := run(ctx, c, class, func(id, state string) {
		if _, seen := states[id]; seen {
			repeated = append(repeated, id)
		}
		states[id] = state
	})
	if err != nil {
		return
	}
	twin.Note(fmt.Sprintf("surveyed %s %s %s", kind, class, dash(strings.Join(repeated, ","))))
	for _, id := range standin.Accounts() {
		read := messages.NewCallID(fmt.Sprint(name, id), 1, 0)
		twin.Note(fmt.Sprintf("viewed %d %s %s.%s %s false %s", name, read, processor, standin.Read, id, dash(states[id])))
	}
}

func (l load) listActors(ctx context.Context, c *client.Client, class string, visit func(id, state string)) error {
	m := &messages.ListActorsRequest{Class: class, State: true, Rows: listRows}
	if l.flow.Indexes {
		m.Rows = messages.MaxPageRows
	}
	for {
		page, err := c.ListActors(ctx, m)
		if err != nil {
			return err
		}
		for _, a := range page.Actors {
			visit(a.ActorId, a.State)
		}
		if m.PageToken = page.NextPageToken; m.PageToken == "" {
			return nil
		}
	}
}

func exportActors(ctx context.Context, c *client.Client, class string, visit func(id, state string)) error {
	return c.ExportData(ctx, &messages.ExportDataRequest{Class: class}, func(piece *messages.ExportPiece) error {
		for line := range strings.Lines(string(piece.Actors)) {
			var row struct {
				ID    string `json:"actor_id"`
				State json.RawMessage
			}
			if err := json.Unmarshal([]byte(line), &row); err != nil {
				panic(fmt.Sprintf("read the exported line %q: %v", line, err))
			}
			if len(row.State) > 0 { // the other lines are entries of maps
				visit(row.ID, string(row.State))
			}
		}
		return nil
	})
}
