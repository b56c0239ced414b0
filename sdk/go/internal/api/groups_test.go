//go:build go1.25

package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// slowNode takes 10 ms for each request. A call's ID is its key.
type slowNode struct {
	// failure returns the JSON of an item's result, or "" to store the item. It can be nil.
	failure   func(key string) string
	losesSend bool // the response to Tasks/Send
	// batches has the HTTP status of each request of Tasks/SubmitBatch, or 0 to lose the response. The last one repeats.
	batches   []int
	lostShard bool // each key of a member belongs to it

	mu       sync.Mutex
	requests map[string]int      // by method
	stored   map[string][]string // the data of each batch, by its key
}

func (n *slowNode) RoundTrip(r *http.Request) (*http.Response, error) {
	var body struct {
		ID    string
		Data  []string
		Items []struct{ Run struct{ ID string } }
	}
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		return nil, err
	}
	method := strings.TrimPrefix(r.URL.Path, "/flow.v1.Tasks/")
	n.mu.Lock()
	n.requests[method]++
	status := http.StatusOK
	if method == "SubmitBatch" {
		if status = n.batches[min(n.requests[method], len(n.batches))-1]; status != http.StatusBadRequest {
			n.stored[body.ID] = body.Data
		}
	}
	n.mu.Unlock()
	time.Sleep(10 * time.Millisecond)
	text := fmt.Sprintf(`{"id":%q,"first":"%s/0000"}`, body.ID, body.ID)
	switch {
	case method == "Send" && n.losesSend, status == 0:
		return nil, io.ErrUnexpectedEOF
	case method == "Send":
		var results []string
		for _, item := range body.Items {
			result := fmt.Sprintf(`{"id":%q}`, item.Run.ID)
			if n.failure != nil && n.failure(item.Run.ID) != "" {
				result = n.failure(item.Run.ID)
			}
			results = append(results, result)
		}
		text = `{"results":[` + strings.Join(results, ",") + "]}"
	case n.lostShard && strings.HasPrefix(body.ID, "member"):
		status, text = http.StatusServiceUnavailable, `{"details":[{"debug":`+lostKey+"}]}"
	}
	return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(text))}, nil
}

const lostKey = `{"kind":"UNAVAILABLE","code":"KEY_IN_LOST_SHARD"}`

type submitted struct{ ID string }

func (s *submitted) Set(id, _, _ string) { s.ID = id }

func (n *slowNode) transport() *Transport {
	n.requests, n.stored = map[string]int{}, map[string][]string{}
	token := new(atomic.Pointer[string])
	token.Store(new(string))
	return &Transport{Config: Config{RetryTimeout: time.Nanosecond}, endpoints: []endpoint{{url: "http://node", token: token, http: n}}}
}

// submitBeside sends calls while maxAlone others are in flight. It returns the number of those that kept
// their keys, and the errors.
func submitBeside(ctx context.Context, t *Transport, members int) (kept int, _ error) {
	var all sync.WaitGroup
	submit := func(ctx context.Context, key string, call *submitted, err *error) {
		all.Add(1)
		go func() {
			defer all.Done()
			*err = t.Post(ctx, Request{Method: "Tasks/Submit", Socket: "shop.pay", Fields: map[string]any{"id": key}, HasNewKey: true}, call)
		}()
	}
	for range maxAlone {
		submit(context.Background(), "alone", new(submitted), new(error))
	}
	synctest.Wait()
	calls, errs := make([]submitted, members), make([]error, members)
	for i := range calls {
		submit(ctx, fmt.Sprint("member", i), &calls[i], &errs[i])
	}
	all.Wait()
	for i, call := range calls {
		if call.ID == fmt.Sprint("member", i) {
			kept++
		}
	}
	return kept, errors.Join(errs...)
}

func TestConcurrentCallsShareRequests(t *testing.T) {
	failures := map[string]string{"member1": `{"error":{"kind":"EXHAUSTED","retryAfter":"5"}}`, "member2": `{"skipped":true}`}
	for name, c := range map[string]struct {
		node    *slowNode
		members int
		want    map[string]int
	}{
		"one call":      {&slowNode{}, 1, map[string]int{"Submit": maxAlone + 1}},
		"many calls":    {&slowNode{}, maxMembers + 2, map[string]int{"Submit": maxAlone, "Send": 2}},
		"refused items": {&slowNode{failure: func(key string) string { return failures[key] }}, 9, map[string]int{"Submit": maxAlone + 2, "Send": 1}},
		"lost response": {&slowNode{losesSend: true}, 9, map[string]int{"Submit": maxAlone + 9, "Send": 1}},
	} {
		synctest.Test(t, func(t *testing.T) {
			transport := c.node.transport()
			if kept, err := submitBeside(t.Context(), transport, c.members); kept != c.members || err != nil || !maps.Equal(c.node.requests, c.want) {
				t.Errorf("%s: stored %d calls with the requests %v, want %v: %v", name, kept, c.node.requests, c.want, err)
			}
			synctest.Wait()
			if g := &transport.groups; len(g.inFlight)+len(g.open) > 0 {
				t.Errorf("%s: the transport still has %v and %v", name, g.inFlight, g.open)
			}
		})
	}
}

func TestAMemberGetsANewKeyOnlyIfItsGroupStoredNothing(t *testing.T) {
	failing := func(info string) *slowNode {
		return &slowNode{lostShard: true, failure: func(string) string { return `{"error":` + info + "}" }}
	}
	for name, c := range map[string]struct {
		node *slowNode
		want error
	}{
		"lost shard":    {failing(lostKey), nil},
		"timeout":       {failing(`{"kind":"DEADLINE"}`), ErrUnreachable},
		"lost response": {&slowNode{lostShard: true, losesSend: true}, ErrUnreachable},
	} {
		synctest.Test(t, func(t *testing.T) {
			if _, err := submitBeside(t.Context(), c.node.transport(), 2); !errors.Is(err, c.want) {
				t.Errorf("%s: got %v, want %v", name, err, c.want)
			}
		})
	}
}

func TestGroupsPauseAfterAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := &slowNode{losesSend: true}
		transport := node.transport()
		for round, want := range []int{1, 1, 2} {
			if _, err := submitBeside(t.Context(), transport, 2); err != nil || node.requests["Send"] != want {
				t.Errorf("round %d: %v, %v", round, node.requests, err)
			}
			time.Sleep(groupPause / 2)
		}
	})
}

func TestACancelledMemberIsNotSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := &slowNode{}
		ctx, cancel := context.WithTimeout(t.Context(), gatherTimeout/2)
		defer cancel()
		if _, err := submitBeside(ctx, node.transport(), 2); !errors.Is(err, context.DeadlineExceeded) || node.requests["Send"] > 0 {
			t.Errorf("got %v after %v", err, node.requests)
		}
	})
}
