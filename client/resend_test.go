package client_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
	"github.com/elasticcode/flow/messages/tree"
)

// ledger is a node that records the key of each request that starts work. Like a real node, it
// treats a request without a key as new work.
type ledger struct {
	mu   sync.Mutex
	keys []string

	network         *messages.NetworkInfo
	networkRequests atomic.Int32
}

func serveLedger(t *testing.T) (l *ledger, address string) {
	l = &ledger{network: &messages.NetworkInfo{FeatureLevel: messages.FeatureLevel}}
	mux := http.NewServeMux()
	mux.Handle(messagesconnect.NewTasksHandler(ledgerTasks{ledger: l}))
	mux.Handle(messagesconnect.NewWorkflowsHandler(ledgerWorkflows{ledger: l}))
	mux.Handle(messagesconnect.NewObjectsHandler(ledgerObjects{ledger: l}))
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return l, server.Listener.Addr().String()
}

func record[Response any](l *ledger, key string, response *Response) (*connect.Response[Response], error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.keys = append(l.keys, key)
	return connect.NewResponse(response), nil
}

// counts returns how much work was started, and by how many requests.
func (l *ledger) counts() (started, requests int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, key := range l.keys {
		if key == "" || !slices.Contains(l.keys[:i], key) {
			started++
		}
	}
	return started, len(l.keys)
}

type ledgerTasks struct {
	messagesconnect.UnimplementedTasksHandler
	ledger *ledger
}

func (l ledgerTasks) Run(_ context.Context, r *connect.Request[messages.RunRequest]) (*connect.Response[messages.CallInfo], error) {
	result := "1"
	return record(l.ledger, r.Msg.Id, &messages.CallInfo{Id: "call", State: "finished", Result: &result})
}

func (l ledgerTasks) Submit(_ context.Context, r *connect.Request[messages.RunRequest]) (*connect.Response[messages.SubmitResponse], error) {
	return record(l.ledger, r.Msg.Id, &messages.SubmitResponse{Id: "call"})
}

func (l ledgerTasks) SubmitBatch(_ context.Context, r *connect.Request[messages.SubmitBatchRequest]) (*connect.Response[messages.SubmitBatchResponse], error) {
	return record(l.ledger, r.Msg.Id, &messages.SubmitBatchResponse{First: "call"})
}

func (l ledgerTasks) Publish(_ context.Context, r *connect.Request[messages.PublishRequest]) (*connect.Response[messages.PublishResponse], error) {
	return record(l.ledger, r.Msg.Id, &messages.PublishResponse{Id: "call"})
}

func (ledgerTasks) GetCall(_ context.Context, r *connect.Request[messages.GetCallRequest]) (*connect.Response[messages.CallInfo], error) {
	return connect.NewResponse(&messages.CallInfo{Id: r.Msg.Id}), nil
}

// Send records the keys of all items as one, which is empty if an item has none.
func (l ledgerTasks) Send(_ context.Context, r *connect.Request[messages.SendRequest]) (*connect.Response[messages.SendResponse], error) {
	keys, response := "", new(messages.SendResponse)
	for _, item := range r.Msg.Items {
		response.Results = append(response.Results, &messages.SendResult{Id: "call"})
		key := item.GetRun().GetId() + item.GetBatch().GetId()
		if key == "" {
			return record(l.ledger, "", &messages.SendResponse{})
		}
		keys += key
	}
	return record(l.ledger, keys, response)
}

// RedriveDead is idempotent by the letters' ids. It accepts the first letter and rejects the second.
func (l ledgerTasks) RedriveDead(_ context.Context, r *connect.Request[messages.RedriveDeadRequest]) (*connect.Response[messages.RedriveDeadResponse], error) {
	return record(l.ledger, strings.Join(r.Msg.Ids, ","), &messages.RedriveDeadResponse{Redriven: []*messages.Redriven{{}, {Error: messages.InfoOf(errFull)}}})
}

type ledgerWorkflows struct {
	messagesconnect.UnimplementedWorkflowsHandler
	ledger *ledger
}

func (l ledgerWorkflows) Rerun(_ context.Context, r *connect.Request[messages.RerunRequest]) (*connect.Response[messages.SubmitResponse], error) {
	return record(l.ledger, r.Msg.Key, &messages.SubmitResponse{Id: "call"})
}

func (l ledgerWorkflows) Answer(_ context.Context, r *connect.Request[messages.AnswerRequest]) (*connect.Response[messages.CallInfo], error) {
	return record(l.ledger, r.Msg.AnswerId, &messages.CallInfo{Id: "call"})
}

type ledgerObjects struct {
	messagesconnect.UnimplementedObjectsHandler
	ledger *ledger
}

func (l ledgerObjects) GetNetwork(context.Context, *connect.Request[messages.GetNetworkRequest]) (*connect.Response[messages.NetworkInfo], error) {
	l.ledger.mu.Lock()
	defer l.ledger.mu.Unlock()
	l.ledger.networkRequests.Add(1)
	return connect.NewResponse(l.ledger.network), nil
}

func (ledgerObjects) Get(context.Context, *connect.Request[messages.GetRequest]) (*connect.Response[messages.ObjectResponse], error) {
	return connect.NewResponse(new(messages.ObjectResponse)), nil
}

func (l ledgerObjects) Create(_ context.Context, r *connect.Request[messages.CreateRequest]) (*connect.Response[messages.ObjectResponse], error) {
	return record(l.ledger, r.Msg.Object.Id, &messages.ObjectResponse{Object: r.Msg.Object})
}

func (l ledgerObjects) Delete(_ context.Context, r *connect.Request[messages.DeleteRequest]) (*connect.Response[messages.ObjectResponse], error) {
	response, _ := record(l.ledger, r.Msg.Name, &messages.ObjectResponse{Object: &messages.Object{Name: r.Msg.Name}})
	if _, requests := l.ledger.counts(); requests > 1 {
		return nil, wire(messages.Errorf(messages.NotFound, "delete", r.Msg.Name, "there is no such queue"))
	}
	return response, nil
}

var errFull = messages.Errorf(messages.Exhausted, "run", "socket echo", "the mailbox is full")

// losses are the ways in which a proxy loses a response that the node has sent.
var losses = map[string]func(w http.ResponseWriter, response *httptest.ResponseRecorder){
	"disconnect": func(http.ResponseWriter, *httptest.ResponseRecorder) { panic(http.ErrAbortHandler) },
	"504":        func(w http.ResponseWriter, _ *httptest.ResponseRecorder) { w.WriteHeader(http.StatusGatewayTimeout) },
	"truncated": func(w http.ResponseWriter, response *httptest.ResponseRecorder) {
		w.Header().Set("Content-Type", response.Header().Get("Content-Type"))
		_, _ = w.Write(response.Body.Bytes()[:response.Body.Len()-1])
	},
}

// losing forwards all requests, and loses the first count responses, except those to GetCall and Get.
func losing(count int32, lose func(http.ResponseWriter, *httptest.ResponseRecorder)) interceptor {
	var lost atomic.Int32
	return func(w http.ResponseWriter, r *http.Request, forward http.Handler) {
		if strings.HasSuffix(r.URL.Path, "/GetCall") || strings.HasSuffix(r.URL.Path, "/Get") || lost.Add(1) > count {
			forward.ServeHTTP(w, r)
			return
		}
		response := httptest.NewRecorder()
		forward.ServeHTTP(response, r)
		lose(w, response)
	}
}

func errorOf[T any](_ T, err error) error { return err }

// streamOne sends one call on a stream and waits for its answer.
func streamOne(ctx context.Context, c *client.Client, send func(*client.Stream, *messages.RunRequest) (uint64, error)) error {
	stream := c.Stream(ctx)
	defer stream.Close()
	if _, err := send(stream, &messages.RunRequest{Socket: "s"}); err != nil {
		return err
	}
	answer, err := stream.Receive()
	if err == nil && answer.Call.GetId() != "call" {
		err = errors.New("the answer has no call")
	}
	return errors.Join(err, answer.Err)
}

func TestLostResponseStartsWorkOnce(t *testing.T) {
	type C = *client.Client
	step := tree.Socket("s").Step()
	// Requests are shared between uses, so a key must not be stored in the caller's request.
	run, batch, publish := &messages.RunRequest{Socket: "s"}, &messages.SubmitBatchRequest{Socket: "s"}, &messages.PublishRequest{Queue: "q"}
	rerun, queue := &messages.RerunRequest{Id: "old"}, &messages.Object{Name: "q"}
	items := &messages.SendRequest{Items: []*messages.SendItem{{Run: run}, {Batch: batch}}}
	methods := map[string]func(context.Context, C) error{
		"Run":     func(ctx context.Context, c C) error { return errorOf(c.Run(ctx, "s", 1)) },
		"RunData": func(ctx context.Context, c C) error { return errorOf(c.RunData(ctx, "s", "1")) },
		"Call":    func(ctx context.Context, c C) error { return errorOf(c.Call(ctx, run)) },
		"Call with timeout": func(ctx context.Context, c C) error {
			return errorOf(c.Call(ctx, &messages.RunRequest{Socket: "s", Timeout: 60_000}))
		},
		"large Call":      func(ctx context.Context, c C) error { return errorOf(c.Run(ctx, "s", strings.Repeat("x", 32<<10))) },
		"Submit":          func(ctx context.Context, c C) error { return errorOf(c.Submit(ctx, run)) },
		"SubmitBatch":     func(ctx context.Context, c C) error { return errorOf(c.SubmitBatch(ctx, batch)) },
		"Publish":         func(ctx context.Context, c C) error { return errorOf(c.Publish(ctx, publish)) },
		"Get":             func(ctx context.Context, c C) error { return errorOf(client.Get[int](ctx, c, step)) },
		"Start":           func(ctx context.Context, c C) error { return errorOf(c.Start(ctx, step)) },
		"Rerun":           func(ctx context.Context, c C) error { return errorOf(c.Rerun(ctx, rerun)) },
		"Started.Rerun":   func(ctx context.Context, c C) error { return errorOf(c.Started("old").Rerun(ctx)) },
		"Create":          func(ctx context.Context, c C) error { return errorOf(c.Create(ctx, queue)) },
		"Stream.Send":     func(ctx context.Context, c C) error { return streamOne(ctx, c, (*client.Stream).Send) },
		"Stream.SendOnly": func(ctx context.Context, c C) error { return streamOne(ctx, c, (*client.Stream).SendOnly) },
		"Ask Submit": func(ctx context.Context, c C) error {
			return errorOf(client.Ask(ctx, c, messagesconnect.TasksClient.Submit, run))
		},
		"Ask SubmitBatch": func(ctx context.Context, c C) error {
			return errorOf(client.Ask(ctx, c, messagesconnect.TasksClient.SubmitBatch, batch))
		},
		"Ask Publish": func(ctx context.Context, c C) error {
			return errorOf(client.Ask(ctx, c, messagesconnect.TasksClient.Publish, publish))
		},
		"Ask Send": func(ctx context.Context, c C) error {
			return errorOf(client.Ask(ctx, c, messagesconnect.TasksClient.Send, items))
		},
	}
	for name, send := range methods {
		for loss, lose := range losses {
			t.Run(name+"/"+loss, func(t *testing.T) {
				t.Parallel()
				l, address := serveLedger(t)
				// Two losses, because the transport itself resends after the first disconnect.
				c := connectThrough(t, client.Options{Patience: time.Minute}, newProxy(t, address, losing(2, lose)))
				for want := 1; want <= 2; want++ {
					err := send(within(t, time.Minute), c)
					if started, requests := l.counts(); err != nil || started != want || requests != want+2 {
						t.Fatalf("use %d: %d requests started work %d times; %v", want, requests, started, err)
					}
				}
			})
		}
	}
}

func TestCallersKeyIsSent(t *testing.T) {
	l, address := serveLedger(t)
	c, ctx := connectThrough(t, client.Options{}, newProxy(t, address, nil)), within(t, time.Minute)
	step := tree.Socket("s").Step()
	err := errors.Join(
		errorOf(c.Call(ctx, &messages.RunRequest{Id: "a"})),
		errorOf(c.Submit(ctx, &messages.RunRequest{Id: "b"})),
		errorOf(c.SubmitBatch(ctx, &messages.SubmitBatchRequest{Id: "c"})),
		errorOf(c.Publish(ctx, &messages.PublishRequest{Id: "d"})),
		errorOf(c.Start(ctx, step, client.Key("e"))),
		errorOf(client.Get[int](ctx, c, step, client.Key("f"))),
		errorOf(c.Started("old").Rerun(ctx, client.Key("g"))),
		errorOf(c.Create(ctx, &messages.Object{Id: "h"})))
	if keys := strings.Join(l.keys, ""); err != nil || keys != "abcdefgh" {
		t.Errorf("the node got keys %q; %v", l.keys, err)
	}
}

func TestDeleteSucceedsIfItsResponseWasLost(t *testing.T) {
	_, address := serveLedger(t)
	c := connectThrough(t, client.Options{}, newProxy(t, address, losing(1, losses["504"])))
	if _, err := c.Delete(within(t, time.Minute), messages.Kind_KIND_QUEUE, "q", false); err != nil {
		t.Errorf("the first delete: %v", err)
	}
	if _, err := c.Delete(within(t, time.Minute), messages.Kind_KIND_QUEUE, "q", false); !errors.Is(err, messages.NotFound) {
		t.Errorf("the second delete: %v", err)
	}
}

// A second answer with another ID could approve the next event of the same name.
func TestAnswerIsResentWithItsID(t *testing.T) {
	for loss, lose := range losses {
		l, address := serveLedger(t)
		c := connectThrough(t, client.Options{}, newProxy(t, address, losing(1, lose)))
		_, err := c.Answer(within(t, time.Minute), &messages.AnswerRequest{Id: "id", Event: "approved"})
		if answers, requests := l.counts(); answers != 1 || requests != 2 || err != nil {
			t.Errorf("%s: %d answers in %d requests, %v", loss, answers, requests, err)
		}
	}
}

func TestAnswerIsResentIfItWasNotDelivered(t *testing.T) {
	l, address := serveLedger(t)
	down := start(t, newNetwork())
	var requests atomic.Int32
	c := connectThrough(t, client.Options{Addresses: []string{down.address}, Patience: time.Minute}, newProxy(t, address, func(w http.ResponseWriter, r *http.Request, forward http.Handler) {
		switch requests.Add(1) {
		case 1:
			w.WriteHeader(http.StatusTooManyRequests)
		case 2:
			_ = connect.NewErrorWriter().Write(w, r, wire(messages.Errorf(messages.NotLeader, "answer", "", "not the leader")))
		default:
			forward.ServeHTTP(w, r)
		}
	}))
	down.kill()
	_, err := c.Answer(within(t, time.Minute), &messages.AnswerRequest{Id: "id", Event: "approved"})
	if _, answers := l.counts(); answers != 1 || err != nil {
		t.Errorf("%d answers arrived; %v", answers, err)
	}
}

func TestRedriveReportsEachLetterAfterALostResponse(t *testing.T) {
	l, address := serveLedger(t)
	c := connectThrough(t, client.Options{}, newProxy(t, address, losing(1, losses["504"])))
	redriven, err := c.RedriveDead(within(t, time.Minute), []string{"a", "b"}, "")
	if started, _ := l.counts(); err != nil || started != 1 || len(redriven) != 2 || redriven[0].Error != nil || !errors.Is(redriven[1].Error.Err(), messages.Exhausted) {
		t.Errorf("got %v, %v; the node got %q", redriven, err, l.keys)
	}
}

// Of the calls that are sent together, a third is rejected, and a third is accepted but reported
// as unavailable once. Only the latter are resent.
func TestPartialSuccessOfCallsSentTogether(t *testing.T) {
	const count = 30
	request := func(i int) *messages.RunRequest {
		return &messages.RunRequest{Socket: "echo", Positional: []string{text(i), text(i % 3)}}
	}
	overStream := func(ctx context.Context, c *client.Client, check func(int, *messages.CallInfo, error)) {
		stream := c.Stream(ctx)
		defer stream.Close()
		for i := range count {
			_, _ = stream.Send(request(i)) // Receive reports a failed stream
		}
		stream.CloseSend()
		for a, err := stream.Receive(); err == nil; a, err = stream.Receive() {
			check(int(a.Tag)-1, a.Call, a.Err)
		}
	}
	concurrently := func(ctx context.Context, c *client.Client, check func(int, *messages.CallInfo, error)) {
		var all sync.WaitGroup
		for i := range count {
			all.Go(func() {
				call, err := c.Call(ctx, request(i))
				check(i, call, err)
			})
		}
		all.Wait()
	}
	for name, send := range map[string]func(context.Context, *client.Client, func(int, *messages.CallInfo, error)){"Stream": overStream, "Call": concurrently} {
		for _, streamless := range []bool{false, true} {
			n := newNetwork()
			a := start(t, n)
			var seen sync.Map
			a.streamless = streamless
			a.before = func(_ context.Context, m *messages.RunRequest) error {
				_, again := seen.LoadOrStore(m.Positional[0], true)
				switch {
				case m.Positional[1] == "1":
					return errFull
				case m.Positional[1] == "2" && !again:
					return messages.Errorf(messages.Unavailable, "run", "socket echo", "the leader changed")
				}
				return nil
			}
			var answers atomic.Int32
			send(within(t, time.Minute), connectTo(t, client.Options{Patience: time.Minute}, a), func(i int, call *messages.CallInfo, err error) {
				answers.Add(1)
				if rejected := i%3 == 1; rejected && !errors.Is(err, messages.Exhausted) || !rejected && (err != nil || call.GetResult() != text(i)) {
					t.Errorf("%s: call %d returned %v, %v", name, i, call, err)
				}
			})
			if keys, requests := n.counts(); answers.Load() != count || keys != count || requests != count+count/3 {
				t.Errorf("%s (streamless %v): %d answers, %d keys, %d requests", name, streamless, answers.Load(), keys, requests)
			}
		}
	}
}

// batchNode has a batch of three calls, and returns one that the client lacks in each response.
type batchNode struct {
	messagesconnect.UnimplementedTasksHandler
	first messages.CallID
}

func (b batchNode) Results(_ context.Context, r *connect.Request[messages.ResultsRequest]) (*connect.Response[messages.ResultsResponse], error) {
	for _, i := range []int{2, 0, 1} {
		if !messages.Known(r.Msg.Known).Has(i) {
			return connect.NewResponse(&messages.ResultsResponse{Calls: []*messages.CallInfo{{Id: b.first.At(b.first.Index() + i).String(), Name: text(i)}}}), nil
		}
	}
	return nil, wire(messages.Errorf(messages.Invalid, "wait", "batch", "all results are known"))
}

func TestResultsYieldsEachCallOnceAlthoughResponsesAreLost(t *testing.T) {
	first := messages.NewCallID("batch", 2, 0).At(4)
	_, handler := messagesconnect.NewTasksHandler(batchNode{first: first})
	node := httptest.NewServer(handler)
	defer node.Close()
	var requests atomic.Int32
	c := connectThrough(t, client.Options{}, newProxy(t, node.Listener.Addr().String(), func(w http.ResponseWriter, r *http.Request, forward http.Handler) {
		if requests.Add(1)%2 == 0 {
			forward.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		forward.ServeHTTP(w, r)
	}))
	var order string
	for call, err := range c.Results(within(t, time.Minute), &messages.SubmitBatchResponse{First: first.String(), Count: 3}) {
		if err != nil {
			t.Fatal(err)
		}
		order += call.Name
	}
	if order != "201" {
		t.Errorf("got calls %s, want 201", order)
	}
}

// streamingNode sends a log of three pieces, with a heartbeat after each.
type streamingNode struct {
	messagesconnect.UnimplementedTasksHandler
}

func (streamingNode) Follow(_ context.Context, r *connect.Request[messages.FollowRequest], stream *connect.ServerStream[messages.LogPiece]) error {
	const log = "abc"
	for at := r.Msg.After.GetOwn(); at < uint64(len(log)); at++ {
		place := &messages.LogPlace{Own: at + 1}
		if err := errors.Join(stream.Send(&messages.LogPiece{Text: log[at : at+1], Place: place}), stream.Send(&messages.LogPiece{Place: place})); err != nil {
			return err
		}
	}
	return stream.Send(&messages.LogPiece{Call: &messages.CallInfo{State: "finished"}})
}

func TestFollowResumesWhereverTheStreamIsCut(t *testing.T) {
	_, handler := messagesconnect.NewTasksHandler(streamingNode{})
	node := httptest.NewServer(handler)
	t.Cleanup(node.Close)
	for _, length := range []int{3, 8, 14, 20, 27, 33} {
		c := connectThrough(t, client.Options{}, newProxy(t, node.Listener.Addr().String(), losing(1, func(w http.ResponseWriter, response *httptest.ResponseRecorder) {
			w.Header().Set("Content-Type", response.Header().Get("Content-Type"))
			_, _ = io.CopyN(w, response.Body, int64(length))
		})))
		var pieces []string
		ended, err := c.Follow(within(t, time.Minute), "id", 0, func(piece *messages.LogPiece) error {
			pieces = append(pieces, piece.Text)
			return nil
		})
		if err != nil || ended.GetState() != "finished" || !slices.Equal(pieces, []string{"a", "b", "c"}) {
			t.Errorf("cut after %d bytes: %q, %v, %v", length, pieces, ended, err)
		}
	}
}
