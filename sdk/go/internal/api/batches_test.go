//go:build go1.25

package api

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

const batchSize = 20

// submitAlike sends calls that can form a batch, unless change alters the last one. It returns their IDs and errors.
func submitAlike(ctx context.Context, t *Transport, change func(*Request)) ([]submitted, []error) {
	var all sync.WaitGroup
	calls, errs := make([]submitted, maxAlone+batchSize), make([]error, maxAlone+batchSize)
	for i := range calls {
		r := Request{Method: "Tasks/Submit", Socket: "shop.pay", HasNewKey: true,
			Fields: map[string]any{"id": fmt.Sprint("key", i), "positional": []string{fmt.Sprint(i - maxAlone), "true"}, "tags": []string{"a=1"}}}
		if change != nil && i == len(calls)-1 {
			change(&r)
		}
		all.Add(1)
		go func() {
			defer all.Done()
			errs[i] = t.Post(ctx, r, &calls[i])
		}()
		synctest.Wait()
	}
	all.Wait()
	return calls[maxAlone:], errs[maxAlone:]
}

func TestSimilarCallsAreStoredOnceAsABatch(t *testing.T) {
	for _, statuses := range [][]int{{200}, {0, 200}, {503, 0, 200}} {
		synctest.Test(t, func(t *testing.T) {
			node := &slowNode{batches: statuses}
			transport := node.transport()
			transport.Config.RetryTimeout = time.Minute
			calls, errs := submitAlike(t.Context(), transport, nil)
			want := map[string]int{"Submit": maxAlone, "SubmitBatch": len(statuses)}
			if err := errors.Join(errs...); err != nil || !maps.Equal(node.requests, want) || len(node.stored) != 1 {
				t.Fatalf("%v: stored %d batches with the requests %v: %v", statuses, len(node.stored), node.requests, err)
			}
			for i, call := range calls {
				key, digits, _ := strings.Cut(call.ID, "/")
				if index, _ := strconv.ParseInt(digits, 16, 0); len(digits) != 4 || node.stored[key][index] != fmt.Sprintf("[%d,true]", i) {
					t.Errorf("%v: call %d has the ID %s", statuses, i, call.ID)
				}
			}
		})
	}
}

func TestOtherCallsKeepTheirKeys(t *testing.T) {
	for name, change := range map[string]func(*Request){
		"refused batch":   nil,
		"own key":         func(r *Request) { r.HasNewKey = false },
		"other tags":      func(r *Request) { r.Fields["tags"] = []string{"a=2"} },
		"another option":  func(r *Request) { r.Fields["delay"] = 1 },
		"named arguments": func(r *Request) { r.Fields["named"] = map[string]string{"a": "1"} },
	} {
		synctest.Test(t, func(t *testing.T) {
			node, want := &slowNode{batches: []int{400}}, map[string]int{"Submit": maxAlone, "Send": 1}
			if change == nil {
				want["SubmitBatch"] = 1
			}
			calls, errs := submitAlike(t.Context(), node.transport(), change)
			if err := errors.Join(errs...); err != nil || !maps.Equal(node.requests, want) || calls[0].ID != fmt.Sprint("key", maxAlone) {
				t.Errorf("%s: got %v with the requests %v: %v", name, calls, node.requests, err)
			}
		})
	}
}

func TestABatchThatMayBeStoredIsNeverSplit(t *testing.T) {
	for name, c := range map[string]struct {
		statuses []int
		timeout  time.Duration
		want     error
	}{
		"no response":       {[]int{0}, time.Hour, ErrUnreachable},
		"a later refusal":   {[]int{0, 400}, time.Hour, ErrUnreachable},
		"cancelled members": {[]int{0}, time.Second, context.DeadlineExceeded},
	} {
		synctest.Test(t, func(t *testing.T) {
			node := &slowNode{batches: c.statuses}
			transport := node.transport()
			transport.Config.RetryTimeout = time.Minute
			ctx, cancel := context.WithTimeout(t.Context(), c.timeout)
			defer cancel()
			_, errs := submitAlike(ctx, transport, nil)
			time.Sleep(storeTimeout)
			transport.groups.mu.Lock()
			defer transport.groups.mu.Unlock()
			if !errors.Is(errs[0], c.want) || node.requests["Submit"] != maxAlone || node.requests["Send"] > 0 || len(transport.groups.inFlight) > 0 {
				t.Errorf("%s: got %v after %v, with %v in flight", name, errs[0], node.requests, transport.groups.inFlight)
			}
		})
	}
}
