package call

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// mixedCalls stores single calls and batches of three, whose calls are unstarted, started or dropped.
// It returns the calls of socket A that remain, and the batches that have a dropped call.
func mixedCalls(store *kv.Map, rng *rand.Rand) (wanted, partial []uint64) {
	for seq := uint64(1); seq < 40; {
		common := &messages.Call{Id: messages.NewCallID(fmt.Sprint(seq), 1, 0).Bytes(), Seq: seq, State: messages.CallState_QUEUED, Events: []*messages.Event{{Name: Received}},
			Socket: []string{"A", "A", "B"}[rng.IntN(3)], RunTags: &messages.RunTags{Pairs: []string{"k=v"}}}
		last, isBatch := seq, rng.IntN(2) == 0
		if isBatch {
			last += 2
			PutBlock(store, common, slices.Repeat([]*messages.Arguments{{Positional: [][]byte{[]byte("1")}}}, 3), 0)
		} else {
			new(Recent).Put(store, &Record{Call: common})
		}
		for ; seq <= last; seq++ {
			if rec := At(store, Place{Seq: seq, Block: last}); isBatch && rng.IntN(2) == 0 {
				if new(Recent).Put(store, rec); seq < last && rng.IntN(2) == 0 {
					var block Dropping
					Drop(store, rec, &block)
					block.Close(store)
					partial = append(partial, last)
					continue
				}
			}
			if common.Socket == "A" {
				wanted = append(wanted, seq)
			}
		}
	}
	return wanted, slices.Compact(partial)
}

func TestSearchesFindEverythingOnceUnderEveryLimit(t *testing.T) {
	for seed := range uint64(20) {
		store := kv.NewMap()
		calls, partial := mixedCalls(store, rand.New(rand.NewPCG(seed, 0)))
		compare := func(want []uint64, search func(kv.View, uint64, int) ([]uint64, uint64)) {
			t.Helper()
			for limit := 1; limit < 8; limit++ {
				for rest, from, more := want, uint64(0), true; more; {
					n := min(limit, len(rest))
					got, next := search(store, from, limit)
					if !slices.Equal(got, rest[:n]) || next == 0 && n < len(rest) || next != 0 && n < limit {
						t.Fatalf("seed %d: %d from %d are %v and continue at %d, want the start of %v", seed, limit, from, got, next, rest)
					}
					rest, from, more = rest[n:], next, next != 0
				}
			}
		}
		compare(partial, ToBlank)
		compare(calls, func(view kv.View, from uint64, limit int) (seqs []uint64, next uint64) {
			matches := 0
			places, next := Search(view, from, limit, func(c *messages.Call) bool {
				if c.Socket != "A" {
					return false
				}
				matches++
				return c.HasTag("k=v")
			})
			if matches > 3*limit+3 {
				t.Errorf("seed %d: a page of %d has read %d matching records and blocks", seed, limit, matches)
			}
			for _, p := range places {
				seqs = append(seqs, At(view, p).Seq)
			}
			return seqs, next
		})
	}
}

func TestInputShowsTheStartOfTheArguments(t *testing.T) {
	full := strings.Repeat("1", maxInput)
	large := string(messages.ReferenceTo(make([]byte, 1<<20)).Value())
	for given, want := range map[string]string{"": "", large: "(1048576 bytes)", "1 2 n=3": "1, 2, n=3", full: full, full + "1": full + "…", full + " 2": full + "…", full[1:] + "é": full[1:] + "…"} {
		store, args, rec := kv.NewMap(), new(messages.Arguments), &Record{Call: &messages.Call{Seq: 1}}
		for text := range strings.FieldsSeq(given) {
			if name, value, ok := strings.Cut(text, "="); ok {
				args.Named = append(args.Named, &messages.NamedValue{Name: name, Value: []byte(value)})
			} else {
				args.Positional = append(args.Positional, []byte(text))
			}
		}
		PutArguments(store, 1, args)
		if FillInput(store, rec); rec.Input != want {
			t.Errorf("got %q, want %q", rec.Input, want)
		}
	}
}

// droppedCalls is a store that has only the remains of dropped calls.
type droppedCalls struct{ kv.View }

func (droppedCalls) Scan(from, _ []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func(_, _ []byte) bool) {
		for seq := uint64(1); strings.HasPrefix(string(from), records) && seq <= 2*maxSearched && yield(key(records, seq), []byte{0}); {
			seq++
		}
	}
}

func TestSearchReadsALimitedNumberOfRecords(t *testing.T) {
	if found, next := Search(droppedCalls{}, 0, 1, nil); len(found) > 0 || next != maxSearched+1 {
		t.Errorf("the search has found %v, and continues at %d", found, next)
	}
}

func TestOnlyOpenCallsAwaitTheDeadlineOfTheirBlock(t *testing.T) {
	store := kv.NewMap()
	PutBlock(store, &messages.Call{Id: messages.NewCallID("batch", 1, 0).Bytes(), Seq: 1, State: messages.CallState_QUEUED, DeadlineAt: 9, SharesDeadline: true,
		Events: []*messages.Event{{Name: Received}}}, slices.Repeat([]*messages.Arguments{{}}, 5), 0)
	for i, change := range []func(*Record){func(*Record) {}, func(r *Record) { r.Overdue = true }, func(r *Record) { r.State = messages.CallState_FINISHED }} {
		rec := At(store, Place{Seq: uint64(i + 1), Block: 5})
		change(rec)
		new(Recent).Put(store, rec)
	}
	Drop(store, At(store, Place{Seq: 4, Block: 5}), new(Dropping))
	if got := OpenBlock(store, 5).WithDeadline(store); !slices.Equal(got, []Place{{Seq: 1, Block: 5}, {Seq: 5, Block: 5}}) {
		t.Errorf("got %v, want the first and the last call", got)
	}
}
