package flownode_test

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptrace"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/flownode"
)

var callIDs = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

// A clientPair has a node's direct client, and one that uses only HTTP.
type clientPair [2]*flow.Client

func pairOf(n node, retryTimeout time.Duration) clientPair {
	return clientPair{must(n.NewClient(false, retryTimeout)), must(n.NewClient(true, retryTimeout))}
}

type request func(context.Context, *flow.Client) (any, error)

// compare expects the same outcome from both clients, and reports whether the first has used HTTP.
func (p clientPair) compare(t *testing.T, want any, send request) (usedHTTP bool) {
	t.Helper()
	var outcomes [2]string
	var connected [2]atomic.Bool
	for i, c := range p {
		got, err := send(httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{GetConn: func(string) { connected[i].Store(true) }}), c)
		if kind, _ := want.(error); !errors.Is(err, kind) || kind == nil && got != want {
			t.Errorf("client %d: got %v and the error %v, want %v", i, got, err, want)
		}
		outcomes[i] = callIDs.ReplaceAllString(fmt.Sprint(err), "ID")
	}
	equal(t, outcomes[0], outcomes[1])
	equal(t, connected[1].Load(), true)
	return connected[0].Load()
}

// expect is compare for requests that need no HTTP.
func (p clientPair) expect(t *testing.T, want any, send request) {
	t.Helper()
	if p.compare(t, want, send) {
		t.Error("the direct client has used HTTP")
	}
}

func runs[In, Out any](s flow.Socket[In, Out], in In, options ...flow.Option) request {
	return func(ctx context.Context, c *flow.Client) (any, error) { return s.Run(ctx, c, in, options...) }
}

func reads(m flow.Method[none, int]) request {
	return func(ctx context.Context, c *flow.Client) (any, error) { return m.Read(ctx, c, "c", none{}) }
}

func awaits(id flow.CallID) request {
	return func(ctx context.Context, c *flow.Client) (any, error) { return Double.Attach(c, id).Result(ctx) }
}

func TestDirectClientBehavesAsOverHTTP(t *testing.T) {
	t.Parallel()
	type queue struct{ Name string }
	const (
		Length     = flow.Socket[string, int]("t.length")
		Repeat     = flow.Socket[int, string]("t.repeat")
		Fail       = flow.Socket[none, int]("t.fail")
		Slow       = flow.Socket[none, int]("t.slow")
		Hold       = flow.Socket[queue, int]("t.hold")
		Foreign    = flow.Socket[none, int]("other.one")
		ForeignGet = flow.Method[none, int]("other.Counter.total")
		errBroken  = flow.ErrorType("Broken")
		large      = 2 << 20
	)
	started, proceed := make(chan struct{}, 2), make(chan struct{})
	n := start(t, serverConfig(t), append(handlers(), flow.HandleMethod(Total, total, flow.ReadOnly()),
		flow.HandleTask(Length, func(_ context.Context, s string) (int, error) { return len(s), nil }),
		flow.HandleTask(Repeat, func(_ context.Context, n int) (string, error) { return strings.Repeat("x", n), nil }),
		flow.HandleTask(Fail, func(context.Context, none) (int, error) { return 0, errBroken }),
		flow.HandleTask(Slow, func(context.Context, none) (int, error) { started <- struct{}{}; <-proceed; return 1, nil }),
		flow.HandleDurable(Hold, func(d *flow.Durable, _ queue) (int, error) { return 0, d.Sleep(time.Hour) }, flow.Per("Name"), flow.KeyConcurrency(1), flow.MaxWaiting(1)))...)
	both, server := pairOf(n, 0), admin(t, n.Address())
	delayed := must(Double.Enqueue(t.Context(), n.Client, 1, flow.Delay(time.Hour))).ID()

	t.Run("results", func(t *testing.T) {
		both.expect(t, 4, runs(Double, 2))
		both.expect(t, must(Add.Run(t.Context(), n.Client, "c", 3)), reads(Total))
		both.expect(t, "processor shop 3 [a=b r=s] 7", func(ctx context.Context, c *flow.Client) (any, error) {
			call := must(Double.Enqueue(ctx, c, 2, flow.Priority(3), flow.Tag("a", "b"), flow.RunTag("r", "s"), flow.Retries(7)))
			equal(t, must(call.Result(ctx)), 4)
			info, err := server.GetCall(t.Context(), string(call.ID()), false)
			return fmt.Sprintf("%s %d %v %d", info.GetOwner(), info.GetPriority(), info.GetTags(), info.GetPolicy().GetRetries()), err
		})
		equal(t, both.compare(t, 4, runs(Double, 2, flow.Tag("a", "\xff"))), true)
	})
	t.Run("errors", func(t *testing.T) {
		both.expect(t, errBroken, runs(Fail, none{}, flow.Retries(0)))
		both.expect(t, flow.ErrNotFound, runs(flow.Socket[int, int]("t.doubel"), 2))
		both.expect(t, flow.ErrInvalid, runs(flow.Socket[none, int](Double), none{}))
		both.expect(t, flow.ErrInvalid, reads(flow.Method[none, int](Double)))
		both.expect(t, flow.ErrInvalid, awaits("no ID"))
		both.expect(t, 2, runs(Double, 1, flow.Key("k")))
		both.expect(t, flow.ErrConflict, runs(Double, 2, flow.Key("k")))
		both.expect(t, context.DeadlineExceeded, func(ctx context.Context, c *flow.Client) (any, error) {
			must(Double.Run(ctx, c, 1))
			ctx, cancel := context.WithTimeout(ctx, 50*time.Millisecond)
			defer cancel()
			return awaits(delayed)(ctx, c)
		})
	})
	t.Run("limits", func(t *testing.T) {
		both.expect(t, flow.ErrInvalid, runs(Double, 2, flow.Key(strings.Repeat("k", messages.MaxKey+1))))
		equal(t, both.compare(t, large, runs(Length, strings.Repeat("x", large))), true) // it counts toward the memory budget
		both.expect(t, large, func(ctx context.Context, c *flow.Client) (any, error) {
			text, err := Repeat.Run(ctx, c, large)
			return len(text), err
		})
		pairOf(n, time.Nanosecond).expect(t, flow.ErrFull, func(ctx context.Context, c *flow.Client) (_ any, err error) {
			for i := 0; i < 5 && err == nil; i++ {
				_, err = Hold.Enqueue(ctx, c, queue{"q"})
			}
			return nil, err
		})
	})
	t.Run("permissions", func(t *testing.T) {
		token := flowcli(t, n.Address(), "add", "join-token", "other", "--processor", "other")
		other := start(t, flownode.Config{API: n.Address(), Token: token, Port: freePort()}, flow.HandleMethod(ForeignGet, total, flow.ReadOnly()),
			flow.HandleTask(Foreign, func(context.Context, none) (int, error) { return 1, nil }))
		both.expect(t, flow.ErrNotFound, awaits(must(Foreign.Enqueue(t.Context(), other.Client, none{})).ID()))
		for _, step := range []struct {
			privileges []string
			run, read  any
		}{
			{nil, flow.ErrNotFound, flow.ErrNotFound},
			{[]string{"RUN_TASK other"}, 1, 0},
			{[]string{"READ_SOCKET other"}, flow.ErrDenied, flow.ErrDenied},
		} {
			must(server.Update(t.Context(), &messages.UpdateRequest{Kind: messages.Kind_KIND_PROCESSOR, Name: "shop", Fields: []string{"processor.privileges"},
				Object: &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Privileges: step.privileges}}}}))
			both.expect(t, step.run, runs(Foreign, none{}))
			both.expect(t, step.read, reads(ForeignGet))
			both.expect(t, 4, runs(Double, 2))
		}
	})
	t.Run("draining", func(t *testing.T) {
		var requests sync.WaitGroup
		for _, c := range both {
			requests.Go(func() {
				result, err := Slow.Run(t.Context(), c, none{})
				equal(t, fmt.Sprint(result, err), "1 <nil>")
				_, err = awaits(delayed)(t.Context(), c)
				contains(t, err, "node has stopped")
				equal(t, errors.Is(err, flow.ErrUnreachable), true)
			})
			<-started
		}
		n.cancel()
		until(t, "the node is stopping", func() bool { return !n.Ready() })
		close(proceed)
		equal(t, n.Wait(), nil)
		requests.Wait()
	})
}
