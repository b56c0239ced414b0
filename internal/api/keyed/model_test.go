package keyed

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

const modelMaps, modelKeys = 3, 8

// A modelActor is what a partition must show of an actor.
type modelActor struct {
	maps          [modelMaps][modelKeys]string // "" if the key has no entry
	hasMaps       bool
	notifications []string
}

type modelReader struct {
	start      *messages.Start // nil for a client
	sees       modelActor
	mayRestart bool // since its start, the actor was deleted, or was written while it had no maps
}

type modelWatcher struct {
	offset   string
	next     int // the index of its next notification
	gone     bool
	waitsFor []messages.CallID // it reads again only after an effect for this ID
}

// A modelRun applies the same random operations to a partition and to the model.
type modelRun struct {
	*partitiontest.World
	random        *rand.Rand
	class         class
	actor, backed modelActor
	backup        *kv.Map
	readers       []*modelReader
	watchers      []*modelWatcher
	seen          map[string]int
}

func TestMapsAndNotificationsAgreeWithAModel(t *testing.T) {
	seen := map[string]int{}
	for seed := range uint64(12) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r := &modelRun{World: partitiontest.NewWorld(t), random: rand.New(rand.NewPCG(seed, 108)), class: class{processor: &messages.Object{Id: "P"}}, seen: seen}
			r.Method("write", messages.FunctionKind_FUNCTION_METHOD)
			r.Method("read", messages.FunctionKind_FUNCTION_READONLY_METHOD)
			r.Grant("n/1", "s", 8)
			r.backup = r.State.Clone()
			for range 150 {
				r.step()
				r.read(&modelReader{sees: r.actor})
				for _, reader := range r.readers {
					r.read(reader)
				}
				r.watchers = slices.DeleteFunc(r.watchers, r.poll)
			}
		})
	}
	for _, event := range []string{"read of an older version", "restarted reader", "deletion during a wait", "offset from before a restore", "notification"} {
		if seen[event] == 0 {
			t.Errorf("no run had the case %q", event)
		}
	}
	t.Log(seen)
}

func (r *modelRun) start(method, actor string) *messages.Start {
	r.Later(1)
	return r.Invoke(method, actor, fmt.Sprint(r.Now))[0]
}

func (r *modelRun) step() {
	switch n := r.random.IntN(32); {
	case n < 5 && len(r.readers) < 4:
		r.readers = append(r.readers, &modelReader{start: r.start("read", "ada"), sees: r.actor})
	case n < 7 && len(r.readers) > 0:
		i := r.random.IntN(len(r.readers))
		r.Ok(r.readers[i].start)
		r.readers = slices.Delete(r.readers, i, i+1)
	case n < 11:
		w := []*modelWatcher{{offset: "0"}, {next: len(r.actor.notifications)}}[n%2]
		r.watchers = append(r.watchers, w)
		r.receive(w)
	case n == 11:
		r.deleted(r.Commit(r.start("write", "ada"), &messages.Changes{DeleteState: true}))
	case n == 12:
		r.deleted(r.Do(&messages.SetState{Processor: "P", Class: "Cart", ActorId: "ada"}))
	case n == 13:
		for _, reader := range r.readers {
			r.Ok(reader.start)
		}
		r.backup, r.backed, r.readers = r.State.Clone(), r.actor, nil
	case n == 14: // a restore rewinds the partition, and gives the network a new ID
		r.State, r.actor, r.readers, r.class.network = r.backup.Clone(), r.backed, nil, r.class.network+"+"
		for _, w := range r.watchers {
			w.gone, w.waitsFor = true, nil
			r.seen["offset from before a restore"]++
		}
	case n == 15:
		r.Ticks() // frees what was deleted
	case n == 16:
		r.Answer(r.start("write", "ada"), messages.Outcome_BAD_RESULT, func(c *messages.Complete) { c.Changes = r.change(&modelActor{}) })
	case n == 17:
		r.Commit(r.start("write", "bob"), r.change(&modelActor{}))
	default:
		had := r.actor.hasMaps
		r.wake(r.Commit(r.start("write", "ada"), r.change(&r.actor)))
		for _, reader := range r.readers {
			reader.mayRestart = reader.mayRestart || !had
		}
	}
}

// change applies random writes and notifications to the model, and returns them.
func (r *modelRun) change(a *modelActor) *messages.Changes {
	c := &messages.Changes{State: []byte("{}")}
	for _, m := range r.random.Perm(modelMaps)[:r.random.IntN(modelMaps+1)] {
		writes := &messages.MapWrites{Map: "mmm"[:m+1]} // each name is a prefix of the next
		for range 1 + r.random.IntN(3) {
			key := r.random.IntN(modelKeys)
			if a.maps[m][key] = ""; r.random.IntN(3) > 0 {
				a.maps[m][key] = fmt.Sprint(r.random.Uint32())
			}
			writes.Entries = append(writes.Entries, &messages.MapEntry{Key: fmt.Sprint(key), Value: a.maps[m][key]})
		}
		c.Maps, a.hasMaps = append(c.Maps, writes), true
	}
	for range r.random.IntN(3) {
		c.Notifications = append(c.Notifications, fmt.Sprint(r.random.Uint32()))
	}
	a.notifications = slices.Concat(a.notifications, c.Notifications)
	return c
}

func (r *modelRun) deleted(result messages.Result) {
	for _, reader := range r.readers {
		reader.mayRestart = true
	}
	for _, w := range r.watchers {
		if w.gone = w.gone || len(r.actor.notifications) > 0; w.gone && w.waitsFor != nil {
			r.seen["deletion during a wait"]++
		}
	}
	r.actor = modelActor{}
	r.wake(result)
}

func (r *modelRun) wake(result messages.Result) {
	for _, effect := range partitiontest.EffectsOf[*messages.Notified](result.Effects) {
		for _, w := range r.watchers {
			if w.waitsFor != nil && !effect.StateOnly && bytes.Equal(w.waitsFor[0].Bytes(), effect.Actor) {
				w.waitsFor = nil
			}
		}
	}
}

// read compares a random range, page by page.
func (r *modelRun) read(reader *modelReader) {
	m, start, stop, s := r.random.IntN(modelMaps), r.random.IntN(modelKeys/2), 2+r.random.IntN(modelKeys-1), reader.start
	q := &messages.MapRange{Map: "mmm"[:m+1], Start: fmt.Sprint(start), Stop: fmt.Sprint(stop), Reverse: r.random.IntN(2) == 0, Limit: r.random.Int32N(3)}
	var got, want []string
	for key := start; key < stop; key++ {
		if value := reader.sees.maps[m][key]; value != "" {
			want = append(want, fmt.Sprint(key, "=", value))
		}
	}
	for more := true; more; {
		page, err := partition.ReadMap(r.State, &messages.MapQuery{Processor: "P", Class: "Cart", ActorId: "ada", Call: s.GetCall(), Session: s.GetSession(), Tag: s.GetStateTag(), Range: q})
		if reader.mayRestart && errors.Is(err, messages.Conflict) {
			r.seen["restarted reader"]++
			return
		} else if err != nil {
			r.T.Fatalf("command %d, %v: %v", r.Index, q, err)
		}
		for _, e := range page.Entries {
			got, q.After = append(got, e.Key+"="+e.Value), e.Key
		}
		more = page.More
	}
	if q.Reverse {
		slices.Reverse(want)
	}
	if !slices.Equal(got, want) {
		r.T.Fatalf("command %d: %v has %v, want %v", r.Index, q, got, want)
	}
	if reader.sees.maps[m] != r.actor.maps[m] {
		r.seen["read of an older version"]++
	}
}

// poll sometimes lets a watcher read, unless it is waiting. It reports whether the watch has ended.
func (r *modelRun) poll(w *modelWatcher) bool {
	if w.waitsFor != nil && (w.gone || w.next < len(r.actor.notifications)) {
		r.T.Fatalf("command %d did not wake the watcher %+v", r.Index, w)
	}
	return w.waitsFor == nil && r.random.IntN(3) == 0 && r.receive(w)
}

func (r *modelRun) receive(w *modelWatcher) (ended bool) {
	var page *messages.WatchActorResponse
	offset, err := r.class.importOffset(w.offset)
	q := &messages.NotificationsQuery{Processor: "P", Class: "Cart", ActorId: "ada", Offset: offset}
	if err == nil {
		page, err = partition.Notifications(r.State, q)
		w.waitsFor = partition.PendingNotifications(r.State, partitiontest.Partition, q)
	}
	if w.gone && errors.Is(err, messages.Gone) && w.waitsFor == nil {
		return true
	}
	var got []string
	page = r.class.exportOffsets(page)
	for _, n := range page.Notifications {
		got = append(got, n.Value)
	}
	if err != nil || w.gone || !slices.Equal(got, r.actor.notifications[w.next:]) {
		r.T.Fatalf("command %d: the watcher %+v got %v, %v, but the stream is %v", r.Index, w, got, err, r.actor.notifications)
	}
	if w.offset = page.NextOffset; len(got) > 0 { // it may resume in the middle of the page
		i := r.random.IntN(len(got))
		w.offset, w.next = page.Notifications[i].Offset, w.next+i+1
		r.seen["notification"] += i + 1
	}
	return false
}
