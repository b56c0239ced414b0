package flow_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/flowtest"
)

type none = flow.None

// must panics at an error, which the tests that use it do not expect.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func errorOf[T any](_ T, err error) error { return err }

func equal[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %.500v, want %.500v", fmt.Sprintf("%+v", got), fmt.Sprintf("%+v", want))
	}
}

func is(t *testing.T, err, want error, texts ...string) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("got %v, want %v", err, want)
	}
	contains(t, fmt.Sprint(err), texts...)
}

func contains(t *testing.T, got string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(got, text) {
			t.Errorf("%q lacks %q", got, text)
		}
	}
}

// post calls a method of the API that the SDK lacks.
func post(t *testing.T, n *flowtest.Node, method string, fields map[string]any) (response map[string]any) {
	t.Helper()
	received := must(http.Post("http://"+n.Address+"/flow.v1."+method, "application/json", bytes.NewReader(must(json.Marshal(fields)))))
	defer received.Body.Close()
	if err := json.NewDecoder(received.Body).Decode(&response); err != nil || received.StatusCode != http.StatusOK {
		t.Fatalf("%s: %v, %v", method, response, err)
	}
	return response
}

func same[T any](_ context.Context, v T) (T, error) { return v, nil }

func itemsOf[T, Out any](t *testing.T, call *flow.Call[Out], offset int64) (all []T) {
	for item, err := range call.Items(t.Context(), offset) {
		var v T
		is(t, must(item, err).Decode(&v), nil)
		all = append(all, v)
	}
	return all
}

func TestInputsAndKeys(t *testing.T) {
	t.Parallel()
	type named struct {
		flow.Named
		Order
	}
	const order, anything = flow.Socket[Order, Order]("t.order"), flow.Socket[any, any]("t.any")
	n, ctx, tea := flowtest.Start(t, flow.HandleTask(order, same, flow.Retries(3), flow.Per("sku")), flow.HandleTask(anything, same)), t.Context(), Order{"<tea>", 2}
	equal(t, must(order.Run(ctx, n.Client, tea)), tea)
	equal(t, must(flow.Socket[named, Order](order).Run(ctx, n.Client, named{Order: tea})), tea)
	for _, v := range []any{nil, json.Number("9007199254740993"), map[string]any{"input": `\",]}`}, []any{}, strings.Repeat("x", 2<<20)} {
		equal(t, must(anything.Run(ctx, n.Client, v)), v)
	}
	bad := must(flow.Socket[any, any](order).Enqueue(ctx, n.Client, map[string]any{"sku": "tea", "count": "two"}))
	is(t, errorOf(bad.Result(ctx)), flow.ErrBadValue, "count", "int")
	equal(t, post(t, n, "Tasks/GetCall", map[string]any{"id": bad.ID()})["attempts"], any(1.0))
	is(t, errorOf(flow.Socket[any, any](order).Run(ctx, n.Client, map[string]any{"skew": "tea"})), flow.ErrInvalid, "skew")
	is(t, errorOf(flow.Socket[any, int](anything).Run(ctx, n.Client, "text")), flow.ErrBadValue, "result")
	is(t, errorOf(flow.Socket[any, any]("t.missing").Run(ctx, n.Client, 1)), flow.ErrNotFound)
	is(t, errorOf(order.Run(ctx, n.Client, tea, flow.Cron("@daily"))), flow.ErrInvalid, "flow.Cron")

	first := must(order.Enqueue(ctx, n.Client, tea, flow.Key("k"), flow.Delay(time.Hour), flow.Tag("a", "b"), flow.NoRetry(ErrDeclined)))
	equal(t, must(order.Enqueue(ctx, n.Client, tea, flow.Key("k"), flow.Delay(time.Hour))).ID(), first.ID())
	is(t, errorOf(order.Enqueue(ctx, n.Client, Order{"other", 1}, flow.Key("k"))), flow.ErrConflict)
	n.Advance(0)
	equal(t, must(first.Status(ctx)).State, "queued")
	n.Advance(time.Hour)
	equal(t, must(order.Attach(n.Client, first.ID()).Result(ctx)), tea)
}

func TestFailuresAndCancellation(t *testing.T) {
	t.Parallel()
	const act = flow.Socket[string, float64]("t.act")
	started := make(chan struct{})
	n, ctx := flowtest.Start(t, flow.HandleTask(act, func(ctx context.Context, what string) (float64, error) {
		switch what {
		case "panic":
			panic("broken")
		case "exit":
			runtime.Goexit()
		case "nan":
			return math.NaN(), nil
		case "later":
			return 0, flow.RetryAfter(fmt.Errorf("%w: try %d: %w", ErrDeclined, flow.ThisCall(ctx).Retries, flow.ErrorType("bank.Error2")), 24*time.Hour)
		case "report":
			flow.ThisCall(ctx).Progress(1, 4, "working")
			slog.New(flow.LogHandler(slog.Default().Handler())).WithGroup("g").WarnContext(ctx, "waiting", "n", 1)
			close(started)
		}
		<-ctx.Done()
		return 1, nil
	})), t.Context()
	var remote *flow.RemoteError
	if err := errorOf(act.Run(ctx, n.Client, "panic")); !errors.As(err, &remote) || remote.Type != flow.ErrPanic || remote.CallID == "" {
		t.Fatal(err)
	}
	contains(t, remote.Traceback, "broken", "tasks_test.go:")
	is(t, errorOf(act.Run(ctx, n.Client, "exit")), flow.ErrPanic, "Goexit")
	is(t, errorOf(act.Run(ctx, n.Client, "nan")), flow.ErrBadResult, "NaN")
	is(t, errorOf(act.Run(ctx, n.Client, "block", flow.TimeLimit(10*time.Millisecond))), flow.ErrTimeLimit)

	call := must(act.Enqueue(ctx, n.Client, "later", flow.Retries(1)))
	n.Advance(23 * time.Hour)
	equal(t, must(call.Status(ctx)).State, "queued")
	n.Advance(48 * time.Hour)
	is(t, errorOf(call.Result(ctx)), flow.ErrorType("Error2"))
	equal(t, errorOf(call.Result(ctx)).Error(), "Declined: try 1: bank.Error2")

	call = must(act.Enqueue(ctx, n.Client, "report"))
	<-started
	for must(call.Status(ctx)).Progress != (flow.Progress{Done: 1, Total: 4, Message: "working"}) {
		time.Sleep(time.Millisecond)
	}
	blocked := must(http.Post("http://"+n.Address+"/flow.test.Clock/Advance", "application/json", strings.NewReader(`{"timeout":1}`)))
	contains(t, string(must(io.ReadAll(blocked.Body))), "t.act "+string(call.ID()))
	is(t, call.Cancel(ctx, "enough"), nil)
	is(t, errorOf(call.Result(ctx)), flow.ErrCancelled)
	n.Advance(0)
	contains(t, fmt.Sprint(post(t, n, "Tasks/Logs", map[string]any{"id": call.ID()})), "waiting g.n=1", "WARNING")
}

func TestItemsResumeFromACheckpoint(t *testing.T) {
	t.Parallel()
	const count = flow.Socket[int, none]("t.count")
	n := flowtest.Start(t, flow.HandleTask(count, func(ctx context.Context, limit int) (none, error) {
		call, next := flow.ThisCall(ctx), 0
		err := call.LastCheckpoint(&next)
		for ; next < limit && err == nil; next++ {
			if err = call.EmitWithCheckpoint(next, next+1); next == 200 {
				err = errors.Join(call.Checkpoint(next+1), errors.New("interrupted"))
			}
		}
		return none{}, err
	}, flow.Retries(1), flow.RetryDelay(time.Millisecond)))
	items := itemsOf[int](t, must(count.Enqueue(t.Context(), n.Client, 400)), 1)
	equal(t, len(items), 399)
	for i, item := range items {
		equal(t, item, i+1)
	}
}

func TestATaskLendsItsCPUWhileItWaits(t *testing.T) {
	t.Parallel()
	const nest = flow.Socket[int, string]("t.nest")
	n := flowtest.Start(t, flow.HandleTask(nest, func(ctx context.Context, depth int) (string, error) {
		if depth == 0 {
			return flow.ThisCall(ctx).Tracking, nil
		}
		return nest.Run(ctx, flow.ThisCall(ctx).Client(), depth-1)
	}))
	// The calls need more CPUs than the node has.
	post(t, n, "Objects/Update", map[string]any{"kind": "KIND_PROCESSOR", "name": "test", "fields": []string{"processor.call_cpus"}, "object": map[string]any{"processor": map[string]any{"callCpus": 2000}}})
	call := must(nest.Enqueue(t.Context(), n.Client, 3))
	equal(t, must(call.Result(t.Context())), string(call.ID()))
}

func TestBlobs(t *testing.T) {
	t.Parallel()
	type upload struct {
		Parts map[string]flow.Bytes
		File  flow.File
	}
	const (
		grow, relay flow.Socket[upload, upload] = "t.grow", "t.relay"
		size                                    = flow.Socket[flow.File, int]("t.size")
		keep                                    = flow.Method[flow.Bytes, int]("t.Box.keep")
	)
	var steps atomic.Int32
	n, ctx := flowtest.Start(t,
		flow.HandleTask(grow, func(ctx context.Context, u upload) (upload, error) {
			r := must(u.File.Open(ctx))
			defer r.Close()
			u.Parts["file"] = append(must(io.ReadAll(r)), u.Parts["small"]...)
			return u, nil
		}),
		flow.HandleDurable(relay, func(d *flow.Durable, u upload) (upload, error) { return grow.Call(d, u) }),
		flow.HandleDurable(size, func(d *flow.Durable, f flow.File) (int, error) {
			return flow.Step(d, "read", func(ctx context.Context, f flow.File) (int, error) {
				steps.Add(1)
				return len(must(io.ReadAll(must(f.Open(ctx))))), nil
			}, f).Wait(d)
		}),
		flow.HandleMethod(keep, func(s *struct{ All []flow.Bytes }, _ *flow.Tx, b flow.Bytes) (int, error) {
			s.All = append(s.All, b)
			return len(s.All[0]), nil
		}),
	), t.Context()
	large, path := bytes.Repeat([]byte{0, 255}, 1<<19), filepath.Join(t.TempDir(), "scan.png")
	is(t, os.WriteFile(path, large, 0o600), nil)
	sent := upload{map[string]flow.Bytes{"small": {1}, "empty": {}, "nil": nil, "large": large}, must(flow.LocalFile(path))}
	got := must(grow.Run(ctx, n.Client, sent))
	equal(t, got.Parts, map[string]flow.Bytes{"small": {1}, "empty": {}, "nil": nil, "large": large, "file": append(large, 1)})
	equal(t, fmt.Sprint(got.File.Name(), got.File.Size(), got.File.MediaType()), "scan.png1048576image/png")
	equal(t, must(io.ReadAll(must(n.Client.Open(ctx, got.File)))), large)
	equal(t, must(size.Run(ctx, n.Client, got.File)), len(large))
	equal(t, must(size.Run(ctx, n.Client, flow.NewFile("a.txt", []byte("abc")))), 3)
	equal(t, steps.Load(), 2)
	is(t, errorOf(relay.Run(ctx, n.Client, sent)), flow.ErrBadValue, "flow.File")
	equal(t, must(flow.Method[flow.File, int](keep).Run(ctx, n.Client, "a", got.File)), len(large))
	equal(t, must(keep.Run(ctx, n.Client, "a", flow.Bytes{1})), len(large))
	equal(t, must(keep.Run(ctx, n.Client, "a", flow.Bytes{2})), len(large))

	var received flow.File
	is(t, json.Unmarshal(fmt.Appendf(nil, `{"$flow.blob":"local:00:%x"}`, path), &received), nil)
	is(t, errorOf(received.Open(ctx)), os.ErrNotExist)
}
