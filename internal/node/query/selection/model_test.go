package selection

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// shopModel has the class shop.Cart, whose method add has the socket store.Cart.add. The processor's other functions
// also have sockets.
func shopModel(t testing.TB, others int) kv.View {
	functions := []*messages.Function{{Name: "Cart.add", Kind: messages.FunctionKind_FUNCTION_METHOD}}
	for i := range others {
		functions = append(functions, &messages.Function{Name: fmt.Sprint("other", i)})
	}
	id := func(n int) string { return messages.DeriveCallID("object", "", uint64(n), 1).String() }
	commands := []proto.Message{
		&messages.Found{NetworkId: "net", Name: "net", Partitions: 2, Founder: &messages.NodeInfo{Id: "a", Name: "a", Boot: 1, FeatureLevel: messages.FeatureLevel}},
		&messages.RaiseFeatureLevel{Level: messages.FeatureLevel},
		&messages.Create{Functions: functions,
			Object: &messages.Object{Id: id(0), Name: "shop", Kind: messages.Kind_KIND_PROCESSOR,
				Spec: &messages.Object_Processor{Processor: &messages.Processor{Gitrepo: "file:///shop", Module: "shop", ResolvedCommit: "c1"}}}},
		&messages.Create{Object: &messages.Object{Id: id(1), Name: "carts", Kind: messages.Kind_KIND_QUEUE, Spec: &messages.Object_Queue{Queue: new(messages.Queue)}}},
		&messages.Create{Object: &messages.Object{Id: id(2), Name: "store.Cart.add", Kind: messages.Kind_KIND_SOCKET,
			Spec: &messages.Object_Socket{Socket: &messages.Socket{Queue: "carts", Processor: "shop", Function: "Cart.add"}}}},
	}
	for i, f := range functions[1:] {
		commands = append(commands, &messages.Create{Object: &messages.Object{Id: id(3 + i), Name: f.Name, Kind: messages.Kind_KIND_SOCKET,
			Spec: &messages.Object_Socket{Socket: &messages.Socket{Queue: "carts", Processor: "shop", Function: f.Name}}}})
	}
	state := kv.NewMap()
	for i, m := range commands {
		command, _ := messages.NewCommand(m)
		if r, err := (model.Machine{Supports: messages.FeatureLevel}).Apply(state, uint64(i+1), int64(i+1), command); err != nil || r.Reply.GetError() != nil {
			t.Fatalf("%T: %v, %v", m, r.Reply, err)
		}
	}
	return state
}

func TestRequestIsResolvedAgainstTheModel(t *testing.T) {
	view := shopModel(t, 0)
	s, err := Parse(view, "erase", &messages.EraseRequest{Class: "shop.Cart", Actors: []string{"shop.Cart/1", "store.Cart/1", "store.Cart/2"}})
	if err != nil {
		t.Fatal(err)
	}
	if len(s.Actors) != 2 || len(s.Class.Sockets) != 1 || !slices.Equal(s.Groups, []messages.GroupID{1, 2}) {
		t.Errorf("got %d actors, %d sockets, and the partitions %v", len(s.Actors), len(s.Class.Sockets), s.Groups)
	}
	for request, want := range map[*messages.EraseRequest]error{{Actors: []string{"/1"}}: messages.Invalid, {Actors: []string{"shop.Cart"}}: messages.Invalid,
		{Where: new(messages.ActorFilter)}: messages.Invalid, {Class: "shop.User"}: messages.NotFound} {
		if _, err := Parse(view, "erase", request); !errors.Is(err, want) {
			t.Errorf("%v: got %v, want %v", request, err, want)
		}
	}
	if err := s.Class.Scan(t.Context(), fixedPartition{err: messages.NotFound}, new(messages.ActorFilter), nil); err != nil {
		t.Errorf("before the partition knows the class: %v", err)
	}
	empty := &messages.ActorDataPage{Last: true, Actors: []*messages.ActorData{{ActorId: "3"}}}
	if err := s.AddClassActors(t.Context(), fixedPartition{page: empty, calls: new(messages.ErasablePage)}); err != nil || len(s.Actors) != 2 {
		t.Errorf("an actor without state: got %d actors and %v", len(s.Actors), err)
	}
	if got := FindClass(view, "deleted.Cart").actor("1").selectors(); len(got) != 1 || got[0].GetClass() != "deleted.Cart" {
		t.Errorf("a class that is no longer deployed has the selectors %v", got)
	}
	for _, c := range []struct {
		actor string
		calls *messages.ErasablePage
		found bool
		want  error
	}{
		{"shop.Cart/1", &messages.ErasablePage{}, false, nil},
		{"shop.Cart/1", &messages.ErasablePage{Actors: []uint32{0}}, true, nil},
		{"deleted.Cart/1", &messages.ErasablePage{}, false, messages.NotFound},
		{"deleted.Cart/1", &messages.ErasablePage{Calls: []*messages.Erasable{{Name: "deleted.Cart.add", Key: "1"}}}, true, nil},
	} {
		s, _ := Parse(view, "erase", &messages.EraseRequest{Actors: []string{c.actor}})
		if err := s.FindCalls(t.Context(), Snapshots{fixedPartition{calls: c.calls}}, nil); !errors.Is(err, c.want) || s.Actors[0].Found != c.found {
			t.Errorf("%s with %v: found %t, %v", c.actor, c.calls, s.Actors[0].Found, err)
		}
	}
}

type fixedPartition struct {
	page  *messages.ActorDataPage
	calls *messages.ErasablePage
	err   error
}

func (p fixedPartition) Query(context.Context, messages.GroupID, *messages.QueryRequest) (*messages.QueryResponse, error) {
	return &messages.QueryResponse{ActorData: p.page, Erasable: p.calls}, p.err
}
