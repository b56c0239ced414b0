// Package apitest serves the API over an in-memory network, for the tests of all API packages.
package apitest

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net"
	"net/http"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// Server serves the API of a World on its own port.
type Server struct {
	*world
	API     *api.API
	URL     string
	Stop    context.CancelFunc
	Stopped chan error
	Tasks   messagesconnect.TasksClient // gRPC
	Objects messagesconnect.ObjectsClient
}

// Serve serves the API until the test ends.
func Serve(t *testing.T, configure ...func(*api.Config)) *Server {
	t.Helper()
	return serve(t, newWorld(t, Network.Partitions, messages.FeatureLevel), configure...)
}

// ServeAtLevel is like Serve, but the state machines start at a lower feature level. Use it to store data
// as an earlier release did, or to test an upgrade.
func ServeAtLevel(t *testing.T, level uint32, configure ...func(*api.Config)) *Server {
	t.Helper()
	conditions.Skip(t, conditions.CannotHaveShards, conditions.Sharded)
	return serve(t, newWorld(t, Network.Partitions, level), configure...)
}

func serve(t *testing.T, w *world, configure ...func(*api.Config)) *Server {
	t.Helper()
	config := api.Config{Node: NodeID, Name: func() string { return "alpha" }, Version: "test", Blobs: new(BlobStore), QuorumProblem: w.quorumProblem}
	for _, c := range configure {
		c(&config)
	}
	config.Snapshots = w.holdWith(config.Blobs)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	s := &Server{world: w, API: api.New(config, w, w, w, w), URL: "http://" + listener.Addr().String(), Stop: stop, Stopped: make(chan error, 1)}
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.Stopped <- s.API.Serve(ctx, listener, slog.New(slog.DiscardHandler))
	}()
	t.Cleanup(func() { stop(); <-done })

	transport := &http.Transport{Protocols: new(http.Protocols)}
	transport.Protocols.SetUnencryptedHTTP2(true)
	t.Cleanup(transport.CloseIdleConnections)
	h2c := &http.Client{Transport: transport}
	s.Tasks = messagesconnect.NewTasksClient(h2c, s.URL, connect.WithGRPC())
	s.Objects = messagesconnect.NewObjectsClient(h2c, s.URL, connect.WithGRPC())
	return s
}

// Quickstart adds a queue, the sample processor with n slots, and a socket for
// each of its functions.
func (s *Server) Quickstart(slots int) {
	s.T.Helper()
	s.Create(&messages.Object{Name: "q", Kind: messages.Kind_KIND_QUEUE, Spec: &messages.Object_Queue{Queue: &messages.Queue{Qtype: "direct"}}})
	s.Create(&messages.Object{Name: "proc1", Kind: messages.Kind_KIND_PROCESSOR, Spec: &messages.Object_Processor{Processor: &messages.Processor{
		Gitrepo: "file:///repo", Module: "pyfi.processors.sample", Concurrency: 2}}})
	for _, f := range sample() {
		s.Create(&messages.Object{Name: "sample." + f.Name, Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: &messages.Socket{
			Processor: "proc1", Queue: "q", Task: f.Name}}})
	}
	if slots > 0 {
		s.Grant("proc1", slots)
	}
}

// Create adds an object.
func (s *Server) Create(object *messages.Object) *messages.ObjectResponse {
	s.T.Helper()
	response, err := s.Objects.Create(s.Within(), connect.NewRequest(&messages.CreateRequest{Object: object}))
	if err != nil {
		s.T.Fatalf("create %s: %v", object.Name, err)
	}
	return response.Msg
}

// Within returns a context that is cancelled when the test ends or times out. With the race detector,
// a request of 64 MiB takes minutes on a busy machine.
func (s *Server) Within() context.Context {
	ctx, cancel := context.WithTimeout(s.T.Context(), 10*time.Minute)
	s.T.Cleanup(cancel)
	return ctx
}

// Post sends JSON over HTTP/1.1, as curl does.
func (s *Server) Post(method, body string) (status int, answer map[string]any, text string) {
	s.T.Helper()
	request, err := http.NewRequestWithContext(s.Within(), http.MethodPost, s.URL+"/flow.v1."+method, bytes.NewBufferString(body))
	if err != nil {
		s.T.Fatal(err)
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set(rpc.UserHeader, "postgres")
	return s.Send(request)
}

// Send sends a request over HTTP/1.1 and reads the response.
func (s *Server) Send(request *http.Request) (status int, answer map[string]any, text string) {
	s.T.Helper()
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		s.T.Fatal(err)
	}
	defer response.Body.Close()
	b, err := io.ReadAll(response.Body)
	if err != nil {
		s.T.Fatal(err)
	}
	_ = json.Unmarshal(b, &answer) // a body that is not JSON is checked as text
	return response.StatusCode, answer, string(b)
}

// Data returns a pointer for optional fields.
func Data(text string) *string { return &text }

// Run calls a socket over gRPC.
func (s *Server) Run(m *messages.RunRequest) (*messages.CallInfo, error) {
	s.T.Helper()
	response, err := s.Tasks.Run(s.Within(), connect.NewRequest(m))
	if err != nil {
		return nil, err
	}
	return response.Msg, nil
}

// Eventually waits for a condition on the world.
func (s *Server) Eventually(what string, holds func() bool) {
	s.T.Helper()
	deadline := time.After(time.Minute)
	for {
		s.Mu.Lock()
		ok := holds()
		s.Mu.Unlock()
		if ok {
			return
		}
		select {
		case <-time.After(5 * time.Millisecond):
		case <-deadline:
			s.T.Fatalf("it did not come about that %s", what)
		}
	}
}

// ProcessorAt returns the sample processor with the given repository.
func ProcessorAt(name, repository string) *messages.Object {
	return &messages.Object{Name: name, Kind: messages.Kind_KIND_PROCESSOR, Spec: &messages.Object_Processor{Processor: &messages.Processor{
		Gitrepo: repository, Module: "pyfi.processors.sample"}}}
}

// Explain reports what a call is waiting for.
func (s *Server) Explain(id string) *messages.Explanation {
	s.T.Helper()
	why, err := s.Tasks.Explain(s.Within(), connect.NewRequest(&messages.ExplainRequest{Id: id}))
	if err != nil {
		s.T.Fatal(err)
	}
	return why.Msg
}

// Node returns the ID and boot number of the only node.
func (s *Server) Node() (id string, boot uint64) {
	s.T.Helper()
	list, err := s.Objects.List(s.Within(), connect.NewRequest(&messages.ListRequest{Kind: messages.Kind_KIND_NODE}))
	if err != nil || len(list.Msg.Objects) != 1 {
		s.T.Fatal(list, err)
	}
	return list.Msg.Objects[0].Id, list.Msg.Objects[0].GetNode().Boot
}

// RaiseLevel raises the network to the highest feature level of this build.
func (s *Server) RaiseLevel() {
	s.T.Helper()
	s.raiseLevel(messages.FeatureLevel)
}

func (w *world) raiseLevel(level uint32) {
	w.T.Helper()
	w.Must(messages.Meta, &messages.NodeUp{Node: &messages.NodeInfo{Id: NodeID, Name: "alpha", Boot: 1, Cpus: 4, ApiAddress: "127.0.0.1:8480", Version: "test", FeatureLevel: messages.FeatureLevel}})
	w.Must(messages.Meta, &messages.RaiseFeatureLevel{Level: level})
}
