package cluster

import (
	"bytes"
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

func TestUploadSucceedsOnlyIfEveryChunkIsStored(t *testing.T) {
	text := randomText(1, (chunksUnderWay+2)*messages.ChunkBytes+1)
	ref := messages.ReferenceTo(text)
	upload := func(l *link) error {
		return putValue(l.t.Context(), patient{l}, receiver, ref, true, func(i uint32) ([]byte, []messages.Reference, error) {
			from, to := ref.Chunk(i)
			return text[from:to], nil, nil
		})
	}
	for _, fault := range proposalFaults {
		for n := range int(ref.Chunks()) {
			synctest.Test(t, func(t *testing.T) {
				l := newLink(t)
				l.fault, l.failAt = fault, n+1
				if upload(l) == nil {
					t.Errorf("proposal %d %s: the upload succeeded", n+1, fault)
				}
				if err := upload(l); err != nil || !bytes.Equal(storedValue(l.to, ref), text) {
					t.Errorf("proposal %d %s: the second upload did not store the value: %v", n+1, fault, err)
				}
				before := l.proposals
				if err := upload(l); err != nil || l.proposals != before+1 {
					t.Errorf("a value that is stored took %d proposals, want 1: %v", l.proposals-before, err)
				}
			})
		}
	}
}

func TestBringStoresEveryValueOrReportsTheRejection(t *testing.T) {
	w := newWorld(t, 1, 0)
	w.reply = &messages.Reply{Error: messages.Errorf(messages.Exhausted, "store value", "", "disk is full").Info()}
	var large []messages.Large
	for seed := range byte(2) {
		text := randomText(seed, 10)
		large = append(large, messages.Large{Reference: messages.ReferenceTo(text), Text: text})
	}
	if err := w.nodes["n0"].router.Bring(t.Context(), 1, true, large); !errors.Is(err, messages.Exhausted) {
		t.Errorf("Bring returned %v, want the rejection", err)
	}
	w.reply = nil
	before := len(w.bodies())
	if err := w.nodes["n0"].router.Bring(t.Context(), 1, true, large); err != nil || len(w.bodies()) != before+len(large) {
		t.Errorf("Bring stored %d of %d values: %v", len(w.bodies())-before, len(large), err)
	}
}

func TestFetchReturnsTheWholeValueOrAnError(t *testing.T) {
	text := randomText(1, (chunksAsked+1)*messages.ChunkBytes+1)
	ref := messages.ReferenceTo(text)
	state := func(chunks uint32, cut uint64) kv.View {
		m := kv.NewMap()
		for i := range chunks {
			from, to := ref.Chunk(i)
			storeChunk(m, ref, i, text[from:to-cut])
		}
		return m
	}
	whole, empty := state(ref.Chunks(), 0), state(0, 0)
	for name, test := range map[string]struct {
		stale, current kv.View // what a query sees without and with a read index; if nil, the query fails
		want           string
	}{
		"stored":                 {whole, nil, "value"},
		"replica lags":           {empty, whole, "value"},
		"replica has only part":  {state(chunksAsked, 0), whole, "value"},
		"dropped":                {empty, empty, "not found"},
		"first query fails":      {nil, whole, "error"},
		"second query fails":     {empty, nil, "error"},
		"a chunk is not correct": {state(1, 1), whole, "error"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newWorld(t, 1, 0).nodes["n0"].router
			if _, _, err := r.Propose(t.Context(), 1, &messages.Tick{}); err != nil { // the read index is now 1
				t.Fatal(err)
			}
			r.config.Query = func(_ context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error) {
				view, c := []kv.View{test.stale, test.current}[q.Index], q.GetChunks()
				if view == nil {
					return nil, errors.New("cannot read the disk")
				}
				return &messages.QueryResponse{Chunks: &messages.Chunks{Data: values.Chunks(view, c.Hash, c.First, c.Count)}}, nil
			}
			fetched, err := r.Fetch(t.Context(), 1, ref)
			got := "wrong value"
			switch {
			case errors.Is(err, messages.NotFound):
				got = "not found"
			case err != nil:
				got = "error"
			case bytes.Equal(fetched, text):
				got = "value"
			}
			if got != test.want {
				t.Errorf("got %s (%d bytes, %v), want %s", got, len(fetched), err, test.want)
			}
		})
	}
}

func TestBlobsAreStoredBeforeTheValueThatNamesThem(t *testing.T) {
	for fault, chunks := range map[error]int{nil: 1, errInjected: 0} {
		synctest.Test(t, func(t *testing.T) {
			w, blob := newWorld(t, 1, 0), messages.Blob{Size: 3}
			r, text := w.nodes["n0"].router, blob.Stored()
			r.config.Blobs = func(_ context.Context, _ messages.GroupID, refs []messages.Reference) error {
				equal(t, "blob", refs[0], blob.Reference())
				return fault
			}
			wantError(t, "stow", r.Stow(within(t, time.Minute), 1, 1, true, []*[]byte{&text}), fault)
			equal(t, "chunks", len(w.bodies()), chunks)
		})
	}
}

func TestOnlyAStoredValueIsCached(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, text, ctx := newWorld(t, 1, 0), []byte("1"), within(t, time.Minute)
		r, ref := w.nodes["n0"].router, messages.ReferenceTo(text)
		large := []messages.Large{{Reference: ref, Text: text}}
		w.reply = &messages.Reply{Error: messages.Errorf(messages.Exhausted, "store value", "", "disk is full").Info()}
		wantError(t, "rejected", r.Bring(ctx, 1, true, large), messages.Exhausted)
		wantError(t, "fetch after the rejection", errorOf(r.Fetch(ctx, 1, ref)), messages.NotFound)
		w.reply = nil
		wantError(t, "stored", r.Bring(ctx, 1, true, large), nil)
		fetched, err := r.Fetch(ctx, 1, ref)
		wantError(t, "fetch", err, nil)
		equal(t, "value", string(fetched), "1")
	})
}

func TestFetchNamesItsCallAndNeedsAReadIndexToReportALoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, claim := newWorld(t, 1, 0).nodes["n0"], &Claim{Call: togetherID(1)}
		n.router.config.Local = faultyReplica{fakeNode: n, readIndex: func() error { return errInjected }}
		n.router.config.Query = func(_ context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error) {
			equal(t, "call", messages.CallIDFrom(q.GetChunks().Call), claim.Call)
			return &messages.QueryResponse{}, nil
		}
		wantError(t, "fetch", errorOf(n.router.FetchFor(within(t, time.Minute), claim, 1, messages.Reference{Size: 1})), errInjected)
	})
}

func TestValueIsAbandonedAfterAChunkFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var reads atomic.Int32
		err := putValue(t.Context(), &metaWorld{}, 1, messages.Reference{Size: messages.MaxValue}, true, func(uint32) ([]byte, []messages.Reference, error) {
			if reads.Add(1) > 1 {
				return nil, nil, errInjected
			}
			return nil, nil, nil
		})
		if !errors.Is(err, errInjected) || reads.Load() > chunksUnderWay+2 {
			t.Errorf("got %v after %d chunks", err, reads.Load())
		}
	})
}
