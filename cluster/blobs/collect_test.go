package blobs

import (
	"context"
	"testing"
	"testing/synctest"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// slowSeals is a router that calls a function before it proposes a seal.
type slowSeals struct {
	Router
	before func()
}

func (r slowSeals) Propose(ctx context.Context, group messages.GroupID, m proto.Message) (*messages.Reply, *messages.Position, error) {
	if _, ok := m.(*messages.SealBlobs); ok {
		r.before()
	}
	return r.Router.Propose(ctx, group, m)
}

// collectBeforeSeals makes every server collect garbage after a writer's copies are complete, and
// before it seals them. It returns the number of times that this has happened.
func (w *world) collectBeforeSeals(writer string) (times *int) {
	times = new(int)
	w.nodes[writer].Router = slowSeals{w, func() {
		synctest.Wait() // for the slowest holder
		for _, n := range w.nodes {
			_, err := n.collect(w.t.Context(), w.topology, 1)
			w.must(err)
			n.Store.Trim(0)
		}
		*times++
	}}
	return times
}

func TestCollectionKeepsTheCopiesOfAWriteInProgress(t *testing.T) {
	inWorld(t, "a b c", func(w *world) {
		collections := w.collectBeforeSeals("a")
		w.write("a", "data")
		if *collections == 0 {
			w.t.Fatal("no collection ran during the write")
		}
		w.wantCopies("data", "a b c")
	})
}

func TestCollectionKeepsTheNewCopyOfARepairInProgress(t *testing.T) {
	inWorld(t, "a b c", func(w *world) {
		w.write("a", "data")
		w.start("d", w.t.TempDir())
		w.set(Server{ID: "c", Up: true, Leaving: true})
		collections := w.collectBeforeSeals("a")
		_, err := w.nodes["a"].repair(w.t.Context(), w.topology, 1)
		w.must(err)
		if *collections == 0 {
			w.t.Fatal("no collection ran during the repair")
		}
		w.wantCopies("data", "a b c d") // c keeps its copy until the next collection
	})
}
