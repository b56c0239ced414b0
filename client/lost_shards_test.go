package client_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// scriptedShard serves Submit and Send for calls of which some are in one shard.
type scriptedShard struct {
	messagesconnect.UnimplementedTasksHandler

	mu      sync.Mutex
	refuse  func(*messages.RunRequest) error
	isThere func(*messages.RunRequest) bool
	keys    []string // of all attempts
	stored  []string
}

func (s *scriptedShard) store(m *messages.RunRequest) error {
	s.keys = append(s.keys, m.Id)
	err := s.refuse(m)
	if err == nil {
		s.stored = append(s.stored, m.Id)
	}
	return err
}

func (s *scriptedShard) Submit(_ context.Context, r *connect.Request[messages.RunRequest]) (*connect.Response[messages.SubmitResponse], error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.store(r.Msg); err != nil {
		refusal := connect.NewError(connect.CodeUnavailable, err)
		detail, _ := connect.NewErrorDetail(messages.InfoOf(err)) // the message is valid
		refusal.AddDetail(detail)
		return nil, refusal
	}
	return connect.NewResponse(&messages.SubmitResponse{Id: r.Msg.Id}), nil
}

func (s *scriptedShard) Send(_ context.Context, r *connect.Request[messages.SendRequest]) (*connect.Response[messages.SendResponse], error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	response, isParked, blocked := new(messages.SendResponse), len(r.Msg.ParkedShards) > 0, false
	for _, item := range r.Msg.Items {
		result := &messages.SendResult{Skipped: true}
		switch response.Results = append(response.Results, result); {
		case blocked:
		case isParked && s.isThere(item.Run):
			result.Shard = "s"
		default:
			if result.Skipped, result.Error = false, messages.InfoOf(s.store(item.Run)); result.Error != nil {
				result.Shard, isParked, blocked = "s", true, !isParked && !r.Msg.ByShard
			}
		}
	}
	return connect.NewResponse(response), nil
}

func (s *scriptedShard) connect(t *testing.T) *client.Client {
	mux := http.NewServeMux()
	mux.Handle(messagesconnect.NewTasksHandler(s))
	mux.HandleFunc("GET /healthz", func(http.ResponseWriter, *http.Request) {})
	server := httptest.NewUnstartedServer(mux)
	server.Config.Protocols = new(http.Protocols)
	server.Config.Protocols.SetHTTP1(true)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Start()
	t.Cleanup(server.Close)
	c, err := client.New(client.Options{Addresses: []string{server.URL}, Patience: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func unavailable(code messages.ErrorCode) error {
	return messages.Errorf(messages.Unavailable, "submit to", "socket", "no quorum").WithCode(code)
}

func TestOnlyAGeneratedKeyThatCannotBeStoredIsReplaced(t *testing.T) {
	otherKey, unknown := unavailable(messages.ErrorCode_KEY_IN_LOST_SHARD), unavailable(0)
	ways := map[string]func(*testing.T, *client.Client, *messages.RunRequest) error{
		"Submit": func(t *testing.T, c *client.Client, m *messages.RunRequest) error {
			_, err := c.Submit(within(t, time.Minute), m)
			return err
		},
		"SendOnly": func(t *testing.T, c *client.Client, m *messages.RunRequest) error {
			stream := c.Stream(within(t, time.Minute))
			defer stream.Close()
			if _, err := stream.SendOnly(m); err != nil {
				return err
			}
			a, err := stream.Receive()
			if err != nil {
				return err
			}
			return a.Err
		},
	}
	for name, send := range ways {
		for _, c := range []struct {
			key      string
			refusals []error
			wantKeys int
		}{
			{"", []error{otherKey, otherKey}, 3},
			{"", []error{unknown, otherKey}, 1},
			{"mine", []error{otherKey}, 1},
		} {
			s := &scriptedShard{isThere: func(*messages.RunRequest) bool { return false }}
			s.refuse = func(*messages.RunRequest) error { return append(c.refusals, nil)[len(s.keys)-1] }
			err := send(t, s.connect(t), &messages.RunRequest{Socket: "f", Id: c.key})
			if keys := slices.Compact(s.keys); err != nil || len(keys) != c.wantKeys {
				t.Errorf("%s with the key %q, after %v: got the keys %q and %v, want %d keys", name, c.key, c.refusals, keys, err, c.wantKeys)
			}
		}
	}
}

func TestALostShardDelaysOnlyItsOwnCallsOfAStream(t *testing.T) {
	isDown := true
	s := &scriptedShard{isThere: func(m *messages.RunRequest) bool { return strings.HasPrefix(m.Id, "lost") }}
	s.refuse = func(m *messages.RunRequest) error {
		if isDown && s.isThere(m) {
			return unavailable(messages.ErrorCode_SHARD_LOST)
		}
		return nil
	}
	stream := s.connect(t).Stream(within(t, time.Minute))
	defer stream.Close()
	exchange := func(answers int, keys ...string) {
		for _, key := range keys {
			if _, err := stream.SendOnly(&messages.RunRequest{Socket: "f", Id: key}); err != nil {
				t.Fatal(err)
			}
		}
		for range answers {
			if a, err := stream.Receive(); err != nil || a.Err != nil {
				t.Fatal(err, a.Err)
			}
		}
	}
	exchange(2, "lost 1", "well 1", "lost 2", "well 2")
	s.mu.Lock()
	isDown = false
	s.mu.Unlock()
	exchange(3, "lost 3")
	if want := []string{"well 1", "well 2", "lost 1", "lost 2", "lost 3"}; !slices.Equal(s.stored, want) {
		t.Errorf("stored %q, want %q", s.stored, want)
	}
}
