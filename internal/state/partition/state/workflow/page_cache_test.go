package workflow

import (
	"fmt"
	"iter"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// inline is a Values for trees without large values.
type inline struct{ Values }

func (inline) Name([]messages.Reference)   {}
func (inline) Unname([]messages.Reference) {}

type scanCounter struct {
	kv.Tx
	scans int
}

func (c *scanCounter) Scan(from, to []byte) iter.Seq2[[]byte, []byte] {
	c.scans++
	return c.Tx.Scan(from, to)
}

func openWith(tx kv.Tx, cache *PageCache, place uint64) *Engine {
	budget := Work
	e := Open(tx, inline{}, place, 1, &budget)
	e.Level, e.Cache, e.Source = messages.FeatureLevel, cache, []byte("a call")
	return e
}

func TestChangingAStepsArgumentsLeavesTheCachedPageIntact(t *testing.T) {
	tx, cache := kv.NewMap(), new(PageCache)
	for place := uint64(1); place <= 2; place++ {
		StoreTree(tx, inline{}, place, []*messages.Part{{Kind: messages.PartKind_PART_STEP, End: 1,
			Arguments: &messages.Arguments{Positional: [][]byte{[]byte("1")}, Named: []*messages.NamedValue{{Name: "n", Value: []byte("1")}}}}}, 0, 0)
		for _, value := range openWith(tx, cache, place).Start(nil).Begin[0].Arguments(inline{}).Places() {
			if string(*value) != "1" {
				t.Errorf("workflow %d got the argument %s", place, *value)
			}
			*value = []byte("2") // as when a large value becomes a reference
		}
	}
	if len(cache.pages) != 1 {
		t.Errorf("two runs of one tree cached %d pages, want 1", len(cache.pages))
	}
}

func TestPageCacheStaysWithinItsLimit(t *testing.T) {
	cache := new(PageCache)
	for i, size := range []int{maxCachedPages / 3, maxCachedPages / 3, maxCachedPages / 3, maxCachedPages} {
		name := fmt.Sprint(i, strings.Repeat("x", size))
		if got := cache.decode(encode(&messages.Parts{Parts: []*messages.Part{{Name: name}}})); got[0].Name != name {
			t.Fatalf("page %d was decoded incorrectly", i)
		}
		total := 0
		for encoded := range cache.pages {
			total += len(encoded)
		}
		if total > maxCachedPages {
			t.Errorf("the cache holds %d bytes after page %d", total, i)
		}
	}
}

// steps returns a pipeline of hidden and plain steps in turn. With a timeout, a limit encloses it.
func steps(count uint32, timeout bool) (parts []*messages.Part) {
	if timeout {
		parts = append(parts, &messages.Part{Kind: messages.PartKind_PART_LIMIT, Members: 1, End: count + 2, Time: 1000})
	}
	pipeline := uint32(len(parts))
	parts = append(parts, &messages.Part{Kind: messages.PartKind_PART_PIPELINE, Members: count, End: pipeline + 1 + count})
	for i := range count {
		p := &messages.Part{Kind: messages.PartKind_PART_STEP, Parent: pipeline, Index: i, End: pipeline + 2 + i}
		if i%2 == 0 {
			p.Evaluation = &messages.Evaluation{Hidden: true}
		}
		parts = append(parts, p)
	}
	return parts
}

func TestStepsOfAPipelineScanNothing(t *testing.T) {
	for _, timeout := range []bool{false, true} {
		tx := &scanCounter{Tx: kv.NewMap()}
		StoreTree(tx, inline{}, 1, steps(10, timeout), 0, 0)
		out := openWith(tx, nil, 1).Start(nil)
		tx.scans = 0
		for range 8 {
			out = openWith(tx, nil, 1).Ended(out.Begin[0].Step, []byte("1"), nil)
		}
		if tx.scans != 0 {
			t.Errorf("eight steps made %d scans (with a timeout: %t)", tx.scans, timeout)
		}
		openWith(tx, nil, 1).Stop() // during an evaluation
		if _, errs := Check(tx, 1); len(errs) > 0 {
			t.Error(errs)
		}
	}
}
