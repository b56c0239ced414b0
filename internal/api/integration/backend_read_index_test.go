package integration

import (
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/messages"
)

// Each read that takes a position, with one that does not exist.
func TestReadBehindAPlaceThatIsNotThere(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(1)
	call, err := s.Run(&messages.RunRequest{Socket: "sample.do_something", Data: apitest.Data(`"x"`)})
	if err != nil {
		t.Fatal(err)
	}
	hold, err := s.Tasks.Submit(s.Within(), connect.NewRequest(&messages.RunRequest{Socket: "sample.hold"}))
	if err != nil {
		t.Fatal(err)
	}
	reads := map[string]func(*messages.Position) error{
		"call": func(p *messages.Position) error {
			_, err := s.Tasks.GetCall(s.Within(), connect.NewRequest(&messages.GetCallRequest{Id: hold.Msg.Id, After: p}))
			return err
		},
		"calls": func(p *messages.Position) error {
			_, err := s.Tasks.ListCalls(s.Within(), connect.NewRequest(&messages.ListCallsRequest{After: []*messages.Position{call.Position, p}}))
			return err
		},
		"object": func(p *messages.Position) error {
			_, err := s.Objects.Get(s.Within(), connect.NewRequest(&messages.GetRequest{Kind: messages.Kind_KIND_QUEUE, Name: "q", After: p}))
			return err
		},
		"objects": func(p *messages.Position) error {
			_, err := s.Objects.List(s.Within(), connect.NewRequest(&messages.ListRequest{Kind: messages.Kind_KIND_QUEUE, After: p}))
			return err
		},
	}
	id, err := messages.ParseCallID(hold.Msg.Id)
	if err != nil {
		t.Fatal(err)
	}
	group := id.Partition()
	for name, read := range reads {
		t.Run(name, func(t *testing.T) {
			t.Parallel() // each waits for a while
			if err := read(call.Position); err != nil {
				t.Errorf("behind a place that is there: %v", err)
			}
			rejects := func(p *messages.Position, reason string, limit time.Duration) {
				// A busy machine delays some reads, but a wait in the server would delay all of them.
				for end := time.Now().Add(3 * time.Minute); ; {
					begin := time.Now()
					if err := read(p); !apitest.IsKind(err, messages.Invalid) || !strings.Contains(err.Error(), reason) {
						t.Fatalf("a read after %v returned %v", p, err)
					}
					if time.Since(begin) <= limit {
						return
					}
					if time.Now().After(end) {
						t.Fatalf("no read after %v was rejected within %v", p, limit)
					}
				}
			}
			rejects(&messages.Position{Group: 99, Index: 1}, "partition 99", time.Second)
			far := &messages.Position{Group: uint32(group), Index: 1 << 40}
			if name == "object" || name == "objects" {
				far.Group = uint32(messages.Meta)
			}
			rejects(far, ", but the log of", 8*time.Second)
		})
	}
}
