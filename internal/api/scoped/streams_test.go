package scoped

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/live"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/messages"
)

func fakeMethod[In, Out any](serve func(*In) (*Out, error)) Method[In, Out] {
	return func(_ context.Context, r *connect.Request[In]) (*connect.Response[Out], error) {
		out, err := serve(r.Msg)
		return connect.NewResponse(out), err
	}
}

// timedClient records each write with its time. It disconnects after a number of writes.
type timedClient struct {
	http.ResponseWriter
	began  time.Time
	limit  int
	writes []string
}

func (*timedClient) Flush() {}

func (c *timedClient) Write(b []byte) (int, error) {
	c.writes = append(c.writes, strings.Join(strings.Fields(fmt.Sprintln(time.Since(c.began), string(b))), " "))
	if len(c.writes) >= c.limit {
		return 0, io.ErrClosedPipe
	}
	return len(b), nil
}

// timedBackend has a call that yields two items after 1 s, reports progress from 1.9 s to 3 s, and finishes with
// another report after 20 s. Its actor has one notification after offset 1.
func timedBackend(t *testing.T, began time.Time) Backend {
	hub := live.New(live.Config{})
	t.Cleanup(hub.Close)
	return Backend{
		Hub: hub,
		Items: func(ctx context.Context, r *connect.Request[messages.ItemsRequest]) (*connect.Response[messages.ItemsResponse], error) {
			next := 20 * time.Second
			if r.Msg.Offset == 0 {
				next = time.Second
			}
			wake.After(ctx, min(time.Duration(r.Msg.Timeout)*time.Millisecond, next-time.Since(began)))
			page := &messages.ItemsResponse{Ended: time.Since(began) >= 20*time.Second}
			if time.Since(began) >= time.Second {
				page.Items = []string{"7", "8"}[r.Msg.Offset:]
			}
			return connect.NewResponse(page), ctx.Err()
		},
		GetCall: fakeMethod(func(*messages.GetCallRequest) (*messages.CallInfo, error) {
			switch since := time.Since(began); {
			case since >= 20*time.Second:
				return &messages.CallInfo{Progress: &messages.Progress{Done: 2, Total: 2}}, nil
			case since >= 1900*time.Millisecond && since <= 3*time.Second:
				return &messages.CallInfo{Progress: &messages.Progress{Done: 1, Total: 2}}, nil
			}
			return new(messages.CallInfo), nil
		}),
		Result: fakeMethod(func(*messages.ResultRequest) (*messages.CallInfo, error) {
			return &messages.CallInfo{State: "finished"}, nil
		}),
		Watch: fakeMethod(func(m *messages.WatchActorRequest) (*messages.WatchActorResponse, error) {
			if m.Offset == "1" {
				return &messages.WatchActorResponse{Notifications: []*messages.Notification{{Offset: "2", Value: "7"}}, NextOffset: "2"}, nil
			}
			time.Sleep(time.Duration(m.Timeout) * time.Millisecond)
			return &messages.WatchActorResponse{NextOffset: max(m.Offset, "1")}, nil
		}),
	}
}

func TestStreamsSendChangesAndHeartbeatsUntilTheClientLeaves(t *testing.T) {
	for call, all := range map[string][]string{
		"": {"1ms id: 1", "1ms id: 2 data: 7", "15.001s id: 2"},
		"c": {"1ms id: 0", "1s event: item id: 1 data: 7 event: item id: 2 data: 8", `2.001s event: progress data: {"done":1,"total":2}`,
			"16s id: 2", `20s event: progress data: {"done":2,"total":2} event: result id: end data: null`},
	} {
		for limit := 1; limit <= len(all); limit++ {
			synctest.Test(t, func(t *testing.T) {
				client := &timedClient{ResponseWriter: httptest.NewRecorder(), began: time.Now(), limit: limit}
				s, q := New(nil, timedBackend(t, client.began), nil), &quota{uses: map[string]use{}}
				var err error
				if call == "" {
					err = s.follow(&stream{w: client}, httptest.NewRequest(http.MethodGet, "/", nil), new(guard.Holder), q)
				} else {
					err = s.followCall(t.Context(), &stream{w: client}, "", call, "")
				}
				if got, want := strings.Join(client.writes, "\n"), strings.Join(all[:limit], "\n"); err != nil || got != want || len(q.uses) > 0 {
					t.Errorf("got %v, the uses %v, and\n%s\nwant\n%s", err, q.uses, got, want)
				}
			})
		}
	}
	// A client reconnects only after a temporary failure.
	for r, want := range map[*refusal]string{errBusy: "retry:", errInternal: "retry:", errUnavailable: "retry:", errToken: "event: failed", errGone: "event: failed"} {
		w := httptest.NewRecorder()
		if (&stream{w: w}).fail(r); !strings.HasPrefix(w.Body.String(), want) {
			t.Errorf("%v: got %q, want %q", r, w.Body, want)
		}
	}
}

func TestTheStreamsOfACallShareOnePollOfItsProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const streams = 10
		var polls, itemQueries atomic.Int32
		b := timedBackend(t, time.Now())
		getCall, items := b.GetCall, b.Items
		b.GetCall = func(ctx context.Context, r *connect.Request[messages.GetCallRequest]) (*connect.Response[messages.CallInfo], error) {
			polls.Add(1)
			return getCall(ctx, r)
		}
		b.Items = func(ctx context.Context, r *connect.Request[messages.ItemsRequest]) (*connect.Response[messages.ItemsResponse], error) {
			itemQueries.Add(1)
			return items(ctx, r)
		}
		s := New(nil, b, nil)
		var following sync.WaitGroup
		for range streams {
			following.Go(func() {
				w := httptest.NewRecorder()
				if err := s.followCall(t.Context(), &stream{w: w}, "", "c", ""); err != nil || !strings.Contains(w.Body.String(), `"done":1`) {
					t.Errorf("got %v and %q", err, w.Body)
				}
			})
		}
		following.Wait()
		// Two polls a second, one after the streams have arrived, and one for each at the end.
		if polls.Load() > 2*20+2+streams || itemQueries.Load() > 4*streams {
			t.Errorf("%d streams have polled %d times, and sent %d queries for items", streams, polls.Load(), itemQueries.Load())
		}
		if err := s.followCall(t.Context(), &stream{w: httptest.NewRecorder()}, "", "c", "-1"); !errors.Is(err, errOffset) {
			t.Errorf("a negative offset returned %v", err)
		}
	})
}

func TestAFullQuotaForgetsOnlyCallsThatHaveEnded(t *testing.T) {
	for _, c := range []struct {
		finished int64
		err      error
		reads    int
		fits     bool
	}{{0, nil, 15, false}, {1, nil, 15, true}, {0, messages.NotFound, 15, true}, {0, messages.Gone, 15, true}, {0, messages.Unavailable, 1, false}} {
		reads, q := 0, &quota{uses: map[string]use{}}
		s := New(nil, Backend{GetCall: fakeMethod(func(*messages.GetCallRequest) (*messages.CallInfo, error) {
			reads++
			return &messages.CallInfo{Finished: c.finished}, c.err
		})}, nil)
		for i := range maxConcurrent - 1 {
			q.setCall(fmt.Sprint(i), "id")
		}
		if last, extra := s.enter(t.Context(), q, "last"), s.enter(t.Context(), q, "extra"); !last || extra != c.fits || reads != c.reads {
			t.Errorf("%+v: got %t and %t after %d reads", c, last, extra, reads)
		}
	}
}

func TestAReadRespondsUnlessItNeedsACall(t *testing.T) {
	for _, c := range []struct {
		call      *messages.CallInfo
		err, want error
		body      string
	}{{call: &messages.CallInfo{Id: "c", State: "finished"}, body: "null\n"}, {}, {err: messages.Invalid, want: errRead}, {err: messages.Exhausted, want: messages.Exhausted}} {
		s := New(nil, Backend{TryRead: func(context.Context, *messages.RunRequest) (*messages.CallInfo, error) { return c.call, c.err }}, nil)
		w, m := httptest.NewRecorder(), new(messages.RunRequest)
		responded, err := s.read(w, &http.Request{Header: http.Header{"Idempotency-Key": {"k"}}}, m)
		if !errors.Is(err, c.want) || responded != (c.call != nil) || w.Body.String() != c.body || m.Id != "k" ||
			w.Header().Get(callHeader) != c.call.GetId() || (w.Header().Get("Preference-Applied") == "read") != (c.err == nil) {
			t.Errorf("%+v: got %t, %v, %v and %q", c, responded, err, w.Header(), w.Body)
		}
	}
}
