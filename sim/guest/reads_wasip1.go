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

const (
	// readTimeout lets a read outlast the outage of its server.
	readTimeout = 8 * time.Second
	roundPause  = 1500 * time.Millisecond
	// maxReadRounds limits a reader's rounds whose writes have not completed.
	maxReadRounds = 4
)

// readAccounts reads accounts without the log, during its own writes. After them, it reads from every
// server without failing over, so that isolated and suspended servers get reads too.
func (l load) readAccounts(ctx context.Context, reader int) {
	var servers []*client.Client
	for _, address := range l.addresses {
		c := load{addresses: []string{address}}.connect()
		defer c.Close()
		servers = append(servers, c)
	}
	var requests sync.WaitGroup
	defer requests.Wait()
	rounds := make(chan struct{}, maxReadRounds)
	for n := 0; time.Now().Before(l.until); n++ {
		processor := standin.Processors[rand.IntN(len(standin.Processors))]
		id := []string{"a", standin.Notifying, standin.WithMap}[rand.IntN(3)]
		rounds <- struct{}{}
		requests.Go(func() { // a write that waits for a faulty node must not delay the other accounts
			l.writeAndRead(ctx, processor, id, fmt.Sprintf("r%d-%d", reader, n))
			<-rounds
			for i, c := range servers {
				requests.Go(func() { readAccount(ctx, c, fmt.Sprint("n", i+1), processor, id) })
			}
		})
		l.think(roundPause)
	}
}

// writeAndRead sends two concurrent writes to a random server, so that one can run ahead. It reads the
// account while each of them runs.
func (l load) writeAndRead(ctx context.Context, processor, id, key string) {
	c := l.connect()
	defer c.Close()
	write := &messages.Arguments{Positional: [][]byte{[]byte(strconv.Quote(id)), []byte("0"), []byte("0")}}
	action := standin.Action{Verb: standin.Submit, Target: processor + "." + standin.Remind, Calls: []*messages.Arguments{write}}
	var requests sync.WaitGroup
	for i := range 2 {
		requests.Go(func() {
			for _, call := range submit(ctx, c, action, fmt.Sprintf("%s-%d", key, i)) {
				requests.Go(func() { l.look(ctx, c, call) })
				time.Sleep(rand.N(20 * time.Millisecond))
				readAccount(ctx, c, "", processor, id)
			}
		})
	}
	requests.Wait()
}

func readAccount(ctx context.Context, c *client.Client, server, processor, id string) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	name, socket := rand.Uint64(), processor+"."+standin.Read
	twin.Note(fmt.Sprintf("viewing %d %s", name, dash(server)))
	switch info, err := c.Read(ctx, &messages.RunRequest{Socket: socket, Positional: []string{strconv.Quote(id)}}); {
	case err == nil && info.GetState() == "finished":
		twin.Note(fmt.Sprintf("viewed %d %s %s %s %t %s", name, info.Id, socket, id, info.Position != nil, info.GetResult()))
	case info.GetError().GetType() == standin.WrongMap:
		twin.Note(fmt.Sprintf("misviewed %s", info.Error.Message))
	}
}
