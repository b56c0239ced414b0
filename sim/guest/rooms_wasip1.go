package main

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
	"github.com/elasticcode/flow/sim/twin"
)

const (
	// The longest pauses between two rounds of each client.
	writePause    = 1200 * time.Millisecond
	visitPause    = 800 * time.Millisecond
	roomMovePause = 1500 * time.Millisecond

	writeGap   = 100 * time.Millisecond // between the writes of a round
	shortVisit = 400 * time.Millisecond
	// roomsSettle is how long after the last fault each page must have its last result. A node that was suspended
	// just before can take 8 s of it, and its visits then last another 15 s.
	roomsSettle = 30 * time.Second
)

// sharedRooms have several pages. With three shards, each belongs to another one.
var sharedRooms = []string{"ann", "ben", "joe"}

// lobby is the clients of standin.Lobby.
type lobby struct {
	load
	client *client.Client

	mu    sync.Mutex
	rooms map[string]bool // that pages have opened
}

// visitRooms keeps pages open while their rooms change, move and get new code. After the faults, it notes what
// each room's view is, and only then closes the pages.
func (l load) visitRooms(ctx context.Context) {
	b := &lobby{load: l, client: l.connect(), rooms: map[string]bool{}}
	defer b.client.Close()
	staying, leave := context.WithCancel(ctx)
	var pages, changers sync.WaitGroup
	for i, room := range sharedRooms {
		for _, subject := range []string{"u0", "u1"} { // they start at the same server, where they can share a view
			pages.Go(func() { b.follow(staying, room, subject, i) })
		}
	}
	for i, address := range l.addresses {
		for j := range 2 { // at least one of the rooms usually moves
			pages.Go(func() { b.visitOnce(staying, fmt.Sprintf("stay%d-%d", i, j), "", address) })
		}
	}
	for visitor := range l.flow.Visitors {
		changers.Go(func() { b.comeAndGo(ctx, visitor) })
	}
	changers.Go(func() { b.write(ctx) })
	changers.Go(func() { l.moveClass(ctx, b.client, standin.Lobby(), standin.Write, roomMovePause, func() {}) })
	time.Sleep(rand.N(max(1, time.Until(l.until)/2)))
	deploy(ctx, b.client, standin.Lobby().Name, standin.Commit(1))
	changers.Wait()
	time.Sleep(time.Until(l.until.Add(roomsSettle)))
	b.noteViews(ctx)
	leave()
	pages.Wait()
}

func (b *lobby) newPage(ctx context.Context, name, room, subject string, methods ...string) *page {
	b.mu.Lock()
	b.rooms[room] = true
	b.mu.Unlock()
	return newPage(ctx, b.client, name, room, subject, methods...)
}

// follow keeps a page open. After an error, it connects to the next server.
func (b *lobby) follow(ctx context.Context, room, subject string, server int) {
	p := b.newPage(ctx, room+"-"+subject, room, subject, standin.SharedView, standin.PrivateView)
	for ; ctx.Err() == nil; pause(ctx) {
		p.open(ctx, b.addresses[server%len(b.addresses)])
		server++
	}
}

// visitOnce opens a page that never connects again. Without a shared room, it gets a room of its own, where no
// other page can make the hub repair a wrong list of visits.
func (b *lobby) visitOnce(ctx context.Context, name, sharedRoom, address string) {
	room, subject := name, name
	if sharedRoom != "" {
		room, subject = sharedRoom, fmt.Sprint("u", 1+rand.IntN(2)) // one of them has another visit
	}
	if p := b.newPage(ctx, name, room, subject, standin.SharedView); p != nil {
		p.open(ctx, address)
	}
}

// comeAndGo makes short visits until the faults end.
func (b *lobby) comeAndGo(ctx context.Context, visitor int) {
	for n := 0; time.Now().Before(b.until); n++ {
		room := ""
		if rand.IntN(2) == 0 {
			room = sharedRooms[rand.IntN(len(sharedRooms))]
		}
		staying, leave := context.WithTimeout(ctx, rand.N(shortVisit))
		b.visitOnce(staying, fmt.Sprintf("visit%d-%d", visitor, n), room, b.addresses[rand.IntN(len(b.addresses))])
		leave()
		b.think(visitPause)
	}
}

// write changes the shared rooms twice in each round, so that the second change often meets a running view.
func (b *lobby) write(ctx context.Context) {
	for n := 0; time.Now().Before(b.until); n++ {
		room := sharedRooms[n%len(sharedRooms)]
		for i := range 2 {
			for _, id := range sendLane(ctx, b.client, standin.Lobby().Socket(standin.Write), fmt.Sprintf("write%d-%d", n, i), []string{toJSON([]string{room})}, nil) {
				if info := b.look(ctx, b.client, id); info.GetState() == "finished" {
					twin.Note(fmt.Sprintf("room-written %s %s", room, info.GetResult()))
				}
			}
			time.Sleep(rand.N(writeGap))
		}
		b.think(writePause)
	}
}

// noteViews reads each room without the hub.
func (b *lobby) noteViews(ctx context.Context) {
	b.mu.Lock()
	rooms := slices.Sorted(maps.Keys(b.rooms))
	b.mu.Unlock()
	var reads sync.WaitGroup
	for _, room := range rooms {
		reads.Go(func() {
			for ; ctx.Err() == nil; pause(ctx) {
				info, _ := b.client.Read(ctx, &messages.RunRequest{Socket: standin.Lobby().Socket(standin.SharedView), Positional: []string{strconv.Quote(room)}})
				if info.GetState() == "finished" {
					twin.Note(fmt.Sprintf("room-settled %s %s", room, info.GetResult()))
					return
				}
			}
		})
	}
	reads.Wait()
}
