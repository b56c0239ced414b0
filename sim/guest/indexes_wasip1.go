package main

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
	"github.com/elasticcode/flow/sim/standin"
	"github.com/elasticcode/flow/sim/twin"
)

const (
	idleActors  = 1500 // make a build take several ticks
	busyActors  = 6    // change during a build, after it has read them
	longestEdit = 2 * time.Second
)

// rebuildIndexes repeatedly deploys code that rebuilds an index while actors change, and then searches it.
func (l load) rebuildIndexes(ctx context.Context) {
	c := l.connect()
	defer c.Close()
	processor := standin.Processors[0]
	r := recovery{c, ctx, processor + "." + standin.Class, "indexed-"}
	var rows strings.Builder
	var busy []string
	for i := range idleActors {
		fmt.Fprintf(&rows, `{"class":%q,"actor_id":"%sidle%d","state":{}}`+"\n", r.class, r.prefix, i)
	}
	for i := range busyActors {
		busy = append(busy, fmt.Sprintf("%sbusy%d", r.prefix, i))
		fmt.Fprintf(&rows, `{"class":%q,"actor_id":%q,"state":{%q:0}}`+"\n", r.class, busy[i], twin.IndexedAttribute)
	}
	r.load(rows.String(), 0)
	for ; ctx.Err() == nil && time.Now().Before(l.until); l.think(scenarioPause) {
		before, _ := r.index(ctx)
		editing, stop := context.WithTimeout(ctx, longestEdit)
		var editors sync.WaitGroup
		for _, id := range busy {
			editors.Go(func() { r.edit(editing, id) })
		}
		steer(ctx, c, standin.Action{Verb: standin.Deploy, Target: processor}, "")
		for ; editing.Err() == nil; time.Sleep(20 * time.Millisecond) {
			if fallback, complete := r.index(editing); complete && fallback != before {
				break
			}
		}
		stop()
		editors.Wait()
		// Only the busy actors have numbers, so one page has each of them once.
		page, err := c.FindActors(ctx, &messages.FindActorsRequest{Class: r.class, Where: &messages.ActorFilter{Attribute: twin.IndexedAttribute, Stop: "1e10"}})
		if err != nil {
			continue
		}
		var found []string
		for _, a := range page.Actors {
			found = append(found, a.ActorId)
		}
		slices.Sort(found)
		twin.Note(fmt.Sprintf("found %s %s", cmp.Or(strings.Join(found, ","), "-"), strings.Join(busy, ",")))
	}
}

// index returns the default of the indexed attribute, and whether its index is known to be complete.
func (r recovery) index(ctx context.Context) (fallback string, complete bool) {
	page, _ := r.ListActors(ctx, &messages.ListActorsRequest{Class: r.class, Rows: 1}) // an error has no indexes
	for _, x := range page.GetIndexes() {
		if x.Attribute == twin.IndexedAttribute {
			return x.DefaultValue, !x.Building
		}
	}
	return "", false
}

// edit gives an actor one new value after another.
func (r recovery) edit(ctx context.Context, id string) {
	for ctx.Err() == nil {
		request := &messages.SetActorRequest{Class: r.class, ActorId: id, State: fmt.Sprintf(`{%q:%d}`, twin.IndexedAttribute, rand.Uint32())}
		if _, err := client.Ask(ctx, r.Client, messagesconnect.ActorsClient.Set, request); err != nil {
			pause(ctx)
		}
	}
}
