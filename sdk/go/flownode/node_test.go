package flownode_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/flownode"
)

func get(url string) (status int, body string) {
	response := must(http.Get("http://" + url))
	defer response.Body.Close()
	return response.StatusCode, string(must(io.ReadAll(response.Body)))
}

// inBothModes runs a test on an embedded server, and on an external node. api is the server's address.
func inBothModes(t *testing.T, test func(t *testing.T, c flownode.Config, api string)) {
	t.Parallel()
	t.Run("embedded", func(t *testing.T) {
		t.Parallel()
		c := serverConfig(t)
		test(t, c, address(c.Port))
	})
	t.Run("external", func(t *testing.T) {
		t.Parallel()
		c := serverConfig(t)
		c.Processor = "other"
		api := start(t, c, flow.HandleTask("other.nothing", func(context.Context, none) (none, error) { return none{}, nil })).Address()
		test(t, flownode.Config{API: api, Token: flowcli(t, api, "add", "join-token", "shop", "--processor", "shop"), Port: freePort()}, api)
	})
}

func TestStateOutlastsVersionsAndPrograms(t *testing.T) {
	t.Parallel()
	c := serverConfig(t)
	for i, release := range []string{"v1", "v2", "v1"} {
		c.Release = release
		n := start(t, c, handlers()...)
		equal(t, must(admin(t, n.Address()).Get(t.Context(), messages.Kind_KIND_PROCESSOR, "shop")).Object.GetProcessor().ResolvedCommit[:3], release+"~")
		equal(t, must(Count.Run(t.Context(), n.Client, none{})), i+1)
		equal(t, n.stop(), nil)
	}
	server := launch(t, nil, built(t, "node"), "--data", c.Data, "--runtime", c.Runtime, "--port", strconv.Itoa(c.Port)).started()
	contains(t, flowcli(t, address(c.Port), "-o", "json", "actor", "show", "t.Counter", "c"), `"Total"`, "3")
	equal(t, server.signal(syscall.SIGTERM), nil)
	equal(t, must(Count.Run(t.Context(), start(t, c, handlers()...).Client, none{})), 4)
}

func TestEmbeddedServerHasTheAPIAndTheConsole(t *testing.T) {
	t.Parallel()
	n := start(t, serverConfig(t), handlers()...)
	until(t, "the node is ready", n.Ready)
	status, _ := get(n.Address() + "/readyz")
	equal(t, status, http.StatusOK)
	_, page := get(n.Address() + "/ui/")
	contains(t, page, "<script")
	equal(t, flowcli(t, n.Address(), "-o", "table", "run", "t.double", "21"), "42")

	equal(t, n.stop(), nil)
	equal(t, n.Ready(), false)
	_, err := Double.Run(t.Context(), n.Client, 1)
	equal(t, errors.Is(err, flow.ErrUnreachable), true)
	contains(t, err, "node has stopped")
}

func TestHandlersHaveBlobsLogsAndAClient(t *testing.T) {
	inBothModes(t, func(t *testing.T, c flownode.Config, api string) {
		const Echo = flow.Socket[flow.Bytes, flow.Bytes]("t.echo")
		logger, logged, seen := slog.New(flow.LogHandler(slog.NewTextHandler(io.Discard, nil))), make(chan struct{}), make(chan struct{})
		c.Concurrency = 1 // the nested call must not wait for its parent
		n := start(t, c, append(handlers(), flow.HandleTask(Echo, func(ctx context.Context, in flow.Bytes) (flow.Bytes, error) {
			logger.InfoContext(ctx, "echoing")
			close(logged)
			<-seen
			last, err := Double.Run(ctx, flow.ThisCall(ctx).Client(), 21)
			return append(in, byte(last)), err
		}))...)
		large := bytes.Repeat([]byte("blob"), 1<<20)
		call := must(Echo.Enqueue(t.Context(), n.Client, large))
		<-logged
		_, err := admin(t, api).Follow(t.Context(), string(call.ID()), 0, func(live *messages.LogPiece) error {
			if strings.Contains(live.String(), "echoing") {
				return io.EOF
			}
			return nil
		})
		equal(t, errors.Is(err, io.EOF), true)
		close(seen)
		equal(t, bytes.Equal(must(call.Result(t.Context())), append(large, 42)), true)
		contains(t, flowcli(t, api, "logs", string(call.ID())), "echoing")
	})
}

func TestHundredCallsRunFromTheStartUnlessLimited(t *testing.T) {
	inBothModes(t, func(t *testing.T, c flownode.Config, api string) {
		const Wait = flow.Socket[none, none]("t.wait")
		var running atomic.Int64
		proceed := make(chan struct{})
		n := start(t, c, flow.HandleTask(Wait, func(ctx context.Context, _ none) (none, error) {
			running.Add(1)
			select {
			case <-proceed:
			case <-ctx.Done():
			}
			return none{}, nil
		}))
		fill := func(limit int64) {
			var calls []*flow.Call[none]
			running.Store(0)
			for range limit + 1 {
				calls = append(calls, must(Wait.Enqueue(t.Context(), n.Client, none{})))
			}
			until(t, "the calls run", func() bool { return running.Load() >= limit })
			equal(t, must(admin(t, api).GetCall(t.Context(), string(calls[limit].ID()), false)).State, "queued")
			for range calls {
				proceed <- struct{}{}
			}
			for _, call := range calls {
				must(call.Result(t.Context()))
			}
		}
		fill(100)
		flowcli(t, api, "update", "processor", "shop", "-w", "3")
		fill(3)
	})
}

func TestStoppingNodeCompletesItsCalls(t *testing.T) {
	inBothModes(t, func(t *testing.T, c flownode.Config, _ string) {
		const Slow = flow.Socket[none, int]("t.slow")
		started, proceed := make(chan struct{}), make(chan struct{})
		n := start(t, c, append(handlers(), flow.HandleTask(Slow, func(ctx context.Context, _ none) (int, error) {
			close(started)
			<-proceed
			return Double.Run(ctx, flow.ThisCall(ctx).Client(), 21)
		}))...)
		var requests sync.WaitGroup
		requests.Go(func() {
			result, err := Slow.Run(t.Context(), n.Client, none{})
			equal(t, err, nil)
			equal(t, result, 42)
		})
		<-started
		n.cancel()
		until(t, "the node is stopping", func() bool { return !n.Ready() })
		close(proceed)
		equal(t, n.Wait(), nil)
		requests.Wait()
	})
}

func TestStoppingNodeWaitsForACallThatNobodyAwaits(t *testing.T) {
	t.Parallel()
	const Slow = flow.Socket[none, int]("t.slow")
	var attempts atomic.Int64
	proceed, c := make(chan struct{}), serverConfig(t)
	slow := flow.HandleTask(Slow, func(ctx context.Context, _ none) (int, error) {
		attempt := attempts.Add(1)
		<-proceed
		return int(attempt), ctx.Err()
	})
	n := start(t, c, slow)
	id := must(Slow.Enqueue(t.Context(), n.Client, none{})).ID()
	until(t, "the call runs", func() bool { return attempts.Load() == 1 })
	n.cancel()
	until(t, "the node drains", func() bool {
		_, body := get(n.Address() + "/readyz")
		return strings.Contains(body, "stopping")
	})
	close(proceed)
	equal(t, n.Wait(), nil)
	equal(t, must(Slow.Attach(start(t, c, slow).Client, id).Result(t.Context())), 1)
}

func TestProcessorWithAMemoryLimitDoesNotFit(t *testing.T) {
	inBothModes(t, func(t *testing.T, c flownode.Config, api string) {
		n := start(t, c, handlers()...)
		update := func(memory int64) {
			must(admin(t, api).Update(t.Context(), &messages.UpdateRequest{Kind: messages.Kind_KIND_PROCESSOR, Name: "shop", Fields: []string{"processor.memory"},
				Object: &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Memory: memory}}}}))
			until(t, "the readiness changes", func() bool { return n.Ready() == (memory == 0) })
		}
		update(256 << 20)
		call := must(Double.Enqueue(t.Context(), n.Client, 2))
		contains(t, flowcli(t, api, "explain", "processor", "shop"), "does not support --memory")
		contains(t, flowcli(t, api, "explain", "call", string(call.ID())), "does not support --memory")
		update(0)
		equal(t, must(call.Result(t.Context())), 4)
	})
}

func TestHandlersHaveOnlyTheVariablesOfTheProcess(t *testing.T) {
	t.Parallel()
	const Getenv = flow.Socket[string, string]("t.getenv")
	n := start(t, serverConfig(t), flow.HandleTask(Getenv, func(_ context.Context, name string) (string, error) { return os.Getenv(name), nil }))
	_, err := admin(t, n.Address()).Update(t.Context(), &messages.UpdateRequest{Kind: messages.Kind_KIND_PROCESSOR, Name: "shop", Fields: []string{"processor.env"},
		Object: &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Env: []string{"SHOP_MODE=test"}}}}})
	contains(t, err, "does not receive them")
	call := must(Getenv.Enqueue(t.Context(), n.Client, "PATH"))
	equal(t, must(call.Result(t.Context())), os.Getenv("PATH"))
	contains(t, must(admin(t, n.Address()).GetCall(t.Context(), string(call.ID()), false)).Owner, "shop")
}

func TestStartNamesWhatIsWrong(t *testing.T) {
	t.Parallel()
	used := serverConfig(t)
	start(t, used, handlers()...)
	for want, change := range map[string]func(*flownode.Config){
		"Config.Processor":   func(c *flownode.Config) { c.Processor = "" },
		"Config.Concurrency": func(c *flownode.Config) { c.Concurrency = -1 },
		"Config.Release":     func(c *flownode.Config) { c.Release = "a b" },
		"Config.API":         func(c *flownode.Config) { c.API = "127.0.0.1:1" },
		"set Config.Data":    func(c *flownode.Config) { c.Data = "" },
		"requires --join":    func(c *flownode.Config) { c.Expect = 3 },
		"was refused":        func(c *flownode.Config) { c.Processor = "a\nb" },
		used.Data:            func(c *flownode.Config) { c.Data = used.Data },
	} {
		c := serverConfig(t)
		c.Logger = slog.New(slog.DiscardHandler)
		change(&c)
		_, err := flownode.Start(t.Context(), c, handlers()...)
		contains(t, err, want)
	}
	_, err := flownode.Start(t.Context(), serverConfig(t))
	contains(t, err, "no handlers")
	_, err = flownode.Start(t.Context(), serverConfig(t), append(handlers(), handlers()[0])...)
	contains(t, err, "t.double")
}

func TestNoLocalTrustLeavesOnlyTheNodesClient(t *testing.T) {
	t.Parallel()
	for noTrust, want := range map[bool]int{false: http.StatusOK, true: http.StatusUnauthorized} {
		c := serverConfig(t)
		c.NoLocalTrust = noTrust
		n := start(t, c, handlers()...)
		equal(t, must(Count.Run(t.Context(), n.Client, none{})), 1)
		response := must(http.Post("http://"+n.Address()+"/flow.v1.Tasks/ListErasures", "application/json", strings.NewReader("{}")))
		response.Body.Close()
		equal(t, response.StatusCode, want)
	}
}
