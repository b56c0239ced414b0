package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
	"github.com/elasticcode/flow/sim/twin"
)

// readAccounts reads accounts without the log, during and after its own writes. It has two clients,
// which often use different nodes.
func (l load) readAccounts(ctx context.Context, reader int) {
	c, other := l.connect(), l.connect()
	defer c.Close()
	defer other.Close()
	for n := 0; time.Now().Before(l.until); n++ {
		processor := standin.Processors[rand.IntN(len(standin.Processors))]
		id := []string{"a", standin.Notifying, standin.WithMap}[rand.IntN(3)]
		write := &messages.Arguments{Positional: [][]byte{[]byte(strconv.Quote(id)), []byte("0"), []byte("0")}}
		action := standin.Action{Verb: standin.Submit, Target: processor + "." + standin.Remind, Calls: []*messages.Arguments{write}}
		var requests sync.WaitGroup
		for i := range 2 {
			requests.Go(func() {
				for _, call := range submit(ctx, c, action, fmt.Sprintf("r%d-%d-%d", reader, n, i)) {
					readAccount(ctx, c, processor, id)
					l.look(ctx, c, call)
					readAccount(ctx, other, processor, id)
				}
			})
		}
		requests.Wait()
		l.think(scenarioPause)
	}
}

func readAccount(ctx context.Context, c *client.Client, processor, id string) {
	ctx, cancel := context.WithTimeout(ctx, steerTimeout)
	defer cancel()
	name, socket := rand.Uint64(), processor+"."+standin.Read
	twin.Note(fmt.Sprintf("viewing %d", name))
	switch info, err := c.Read(ctx, &messages.RunRequest{Socket: socket, Positional: []string{strconv.Quote(id)}}); {
	case err == nil && info.GetState() == "finished":
		twin.Note(fmt.Sprintf("viewed %d %s %s %s %t %s", name, info.Id, socket, id, info.Position != nil, info.GetResult()))
	case info.GetError().GetType() == standin.WrongMap:
		twin.Note(fmt.Sprintf("misviewed %s", info.Error.Message))
	}
}
