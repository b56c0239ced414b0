package client_test

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// lanes serves Tasks/Send. Like a node, it skips a socket's items after one that may be resent.
type lanes struct {
	messagesconnect.UnimplementedTasksHandler
	reject   func(*messages.RunRequest) error
	maxBytes int // of a request, unless it is 0

	mu     sync.Mutex
	stored map[string][]string // the keys of each socket's calls
}

func (l *lanes) Send(_ context.Context, r *connect.Request[messages.SendRequest]) (*connect.Response[messages.SendResponse], error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	response, blocked := new(messages.SendResponse), map[string]bool{}
	for _, item := range r.Msg.Items {
		run, result := item.Run, &messages.SendResult{Skipped: blocked[item.Run.Socket]}
		if response.Results = append(response.Results, result); result.Skipped {
			continue
		}
		if err := l.reject(run); err != nil {
			result.Error, blocked[run.Socket] = messages.InfoOf(err), !errors.Is(err, messages.Invalid)
			continue
		}
		l.stored[run.Socket] = append(l.stored[run.Socket], run.Id)
		result.Id, result.State = run.Id, "queued"
	}
	return connect.NewResponse(response), nil
}

// sendOnly sends calls on a stream to l, and returns their answers in the order of the calls.
func (l *lanes) sendOnly(t *testing.T, calls []*messages.RunRequest) []client.Answer {
	t.Helper()
	l.stored = map[string][]string{}
	mux := http.NewServeMux()
	mux.Handle(messagesconnect.NewTasksHandler(l, connect.WithReadMaxBytes(l.maxBytes)))
	mux.HandleFunc("GET /healthz", func(http.ResponseWriter, *http.Request) {})
	server := httptest.NewUnstartedServer(mux)
	server.Config.Protocols = new(http.Protocols)
	server.Config.Protocols.SetHTTP1(true)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Start()
	defer server.Close()
	c, err := client.New(client.Options{Addresses: []string{server.URL}, Patience: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	stream := c.Stream(within(t, time.Minute))
	defer stream.Close()
	for _, m := range calls {
		if _, err := stream.SendOnly(m); err != nil {
			t.Fatal(err)
		}
	}
	stream.CloseSend()
	answers := make([]client.Answer, len(calls))
	for {
		a, err := stream.Receive()
		if errors.Is(err, io.EOF) {
			return answers
		} else if err != nil {
			t.Fatal(err)
		}
		answers[a.Tag-1] = a
	}
}

func TestSendOnlyKeepsTheOrderThroughRetries(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	l := &lanes{reject: func(m *messages.RunRequest) error {
		switch n := random.IntN(100); {
		case m.Id == "100":
			return messages.Errorf(messages.Invalid, "send", "call", "invalid")
		case n == 0:
			return messages.Errorf(messages.Unavailable, "send", "call", "no leader")
		case n == 1:
			return messages.Errorf(messages.Exhausted, "send", "socket", "full")
		}
		return nil
	}}
	var calls []*messages.RunRequest
	want := map[string][]string{}
	for i := range 1000 {
		m := &messages.RunRequest{Socket: []string{"a", "b"}[i%2], Id: strconv.Itoa(i), WaitFull: true}
		if calls = append(calls, m); i != 100 {
			want[m.Socket] = append(want[m.Socket], m.Id)
		}
	}
	for i, a := range l.sendOnly(t, calls) {
		if i == 100 && !errors.Is(a.Err, messages.Invalid) || i != 100 && (a.Call.GetId() != calls[i].Id || a.Call.State != "queued") {
			t.Errorf("call %d got %v, %v", i, a.Call, a.Err)
		}
	}
	for socket := range want {
		if !slices.Equal(l.stored[socket], want[socket]) {
			t.Errorf("socket %s stored %v", socket, l.stored[socket])
		}
	}
}

func TestSendOnlyReportsAFullSocketAndContinues(t *testing.T) {
	l := &lanes{reject: func(m *messages.RunRequest) error {
		if m.Socket == "full" {
			return messages.Errorf(messages.Exhausted, "send", "socket", "full")
		}
		return nil
	}}
	answers := l.sendOnly(t, []*messages.RunRequest{{Socket: "full", WaitFull: true, Timeout: 1}, {Socket: "full"}, {Socket: "free", Id: "last"}})
	if !errors.Is(answers[0].Err, messages.Exhausted) || !errors.Is(answers[1].Err, messages.Exhausted) || answers[2].Call.GetId() != "last" {
		t.Errorf("answers: %+v", answers)
	}
}

func TestAnOversizedCallFailsAlone(t *testing.T) {
	calls := make([]*messages.RunRequest, 200)
	for i := range calls {
		calls[i] = &messages.RunRequest{Socket: "a", Id: strconv.Itoa(i)}
	}
	large := strings.Repeat("x", 64<<10)
	calls[100].Data = &large
	calls[199].Positional = slices.Repeat([]string{large}, 2100) // too large for any node
	l := &lanes{reject: func(*messages.RunRequest) error { return nil }, maxBytes: len(large)}
	for i, a := range l.sendOnly(t, calls) {
		if want := map[int]error{100: messages.Exhausted, 199: messages.Invalid}[i]; !errors.Is(a.Err, want) {
			t.Errorf("call %d: got %v, want %v", i, a.Err, want)
		}
	}
}

func TestSendStoresCallsInOrderWhereTheOrderMatters(t *testing.T) {
	for name, row := range map[string]struct {
		socket     *messages.Socket
		streamless bool
		isOrdered  bool
	}{
		"a method":            {socket: &messages.Socket{Kind: messages.FunctionKind_FUNCTION_METHOD}, isOrdered: true},
		"an ordered socket":   {socket: &messages.Socket{Ordered: true}, isOrdered: true},
		"a socket with keys":  {socket: &messages.Socket{Per: "customer"}, isOrdered: true},
		"behind a proxy":      {socket: &messages.Socket{Ordered: true}, streamless: true, isOrdered: true},
		"an unordered socket": {socket: &messages.Socket{}},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNetwork()
			n.put("echo", &messages.Object{Spec: &messages.Object_Socket{Socket: row.socket}})
			a := start(t, n)
			a.streamless = row.streamless
			a.before = func(_ context.Context, m *messages.RunRequest) error {
				n.mu.Lock()
				defer n.mu.Unlock()
				if slices.Contains(n.inOrder, m.Id) != row.isOrdered {
					t.Errorf("when call %s ran, these were stored in order: %v", m.Id, n.inOrder)
				}
				return nil
			}
			stream := connectTo(t, client.Options{}, a).Stream(within(t, time.Minute))
			defer stream.Close()
			var want []string
			for i := range 300 {
				key := strconv.Itoa(i + 1)
				if _, err := stream.Send(&messages.RunRequest{Socket: "echo", Id: key, Positional: []string{key}}); err != nil {
					t.Fatal(err)
				}
				want = append(want, key)
			}
			for range want {
				if a, err := stream.Receive(); err != nil || a.Call.GetResult() != want[a.Tag-1] {
					t.Fatalf("got %+v, %v", a, err)
				}
			}
			n.mu.Lock()
			defer n.mu.Unlock()
			if row.isOrdered && !slices.Equal(n.inOrder, want) {
				t.Errorf("the calls were stored as %v", n.inOrder)
			}
		})
	}
}
