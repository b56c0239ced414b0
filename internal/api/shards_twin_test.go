package api_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

const twinActors = 40

// twins has the processors "plain" and "shop" with the same actors. Only shop gets shards.
type twins struct {
	shardedShop
	actors messagesconnect.ActorsClient
}

func newTwins(t *testing.T) twins {
	conditions.Skip(t, conditions.CannotHaveShards, conditions.Sharded)
	s := twins{shardedShop: shardedShop{shop{apitest.ServeForShards(t)}}}
	s.MovesHeld = true
	s.actors = messagesconnect.NewActorsClient(http.DefaultClient, s.URL)
	s.Create(&messages.Object{Name: "q", Kind: messages.Kind_KIND_QUEUE, Spec: &messages.Object_Queue{Queue: &messages.Queue{}}})
	s.Functions = []*messages.Function{{Name: "Cart.add", Kind: messages.FunctionKind_FUNCTION_METHOD, Settings: []*messages.Setting{{Name: "index", Value: "n"}},
		Parameters: []*messages.Parameter{{Name: messages.ActorIDArgument, Kind: messages.ArgumentKind_POSITIONAL_OR_KEYWORD}}}}
	for _, name := range []string{"plain", "shop"} {
		o := apitest.ProcessorAt(name, "file:///repo")
		o.GetProcessor().Concurrency, o.GetProcessor().RequestedPartition = 3, 1
		s.Create(o)
		s.Create(&messages.Object{Name: name + ".Cart.add", Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: name, Queue: "q", Function: "Cart.add"}}})
		for i := range twinActors {
			s.set(name, i)
		}
	}
	s.tick()
	return s
}

func askTwins[Q, R any](s twins, method func(context.Context, *connect.Request[Q]) (*connect.Response[R], error), m *Q) *R {
	s.T.Helper()
	response, err := method(s.Within(), connect.NewRequest(m))
	if err != nil {
		s.T.Fatalf("%T: %v", m, err)
	}
	return response.Msg
}

// refusal returns the error of a request, as a client decodes it.
func (s twins) refusal(_ any, err error) error { return apitest.Restored(err) }

func (s twins) set(processor string, i int) {
	askTwins(s, s.actors.Set, &messages.SetActorRequest{Class: processor + ".Cart", ActorId: fmt.Sprint("a", i), State: fmt.Sprintf(`{"n":%d}`, i%7)})
}

// tick lets each partition take one step of a move.
func (s twins) tick() {
	for partition := messages.GroupID(1); partition <= 3; partition++ {
		s.Must(partition, &messages.Tick{})
	}
}

func (s twins) class() *messages.ClassShards {
	return askTwins(s, s.Objects.ListShards, &messages.ListShardsRequest{Processor: "shop"}).Classes[0]
}

// move takes the steps of a move, and calls between before each.
func (s twins) move(between func()) {
	for steps := 0; len(s.class().MovingFrom) > 0; steps++ {
		if steps == 100 {
			s.T.Fatal("the move does not finish")
		}
		between()
		s.tick()
	}
}

// contents returns all pages of a list and of a lookup, and each actor's state.
func (s twins) contents(processor string) (lines []string) {
	class := processor + ".Cart"
	note := func(page *messages.ListActorsResponse) string {
		for _, a := range page.Actors {
			lines = append(lines, a.ActorId+a.State+a.IndexValue)
		}
		lines = append(lines, fmt.Sprint(page.Total, " ", page.NextPageToken))
		return page.NextPageToken
	}
	for token, first := "", true; first || token != ""; first = false {
		token = note(askTwins(s, s.actors.List, &messages.ListActorsRequest{Class: class, Rows: 7, State: true, PageToken: token}))
	}
	for _, reverse := range []bool{false, true} {
		for token, first := "", true; first || token != ""; first = false {
			token = note(askTwins(s, s.actors.Find, &messages.FindActorsRequest{Class: class, Rows: 7, Reverse: reverse, PageToken: token, Where: &messages.ActorFilter{Attribute: "n", Start: "2"}}))
		}
	}
	ids := []string{"a9", "missing", "a1", "a30", "a2"}
	note(askTwins(s, s.actors.List, &messages.ListActorsRequest{Class: class, State: true, ActorIds: ids}))
	for _, id := range ids {
		lines = append(lines, askTwins(s, s.actors.Get, &messages.GetActorRequest{Class: class, ActorId: id}).State)
	}
	return lines
}

// export returns the IDs and states of an export, in its order.
func (s twins) export(processor string) (string, error) {
	operations := messagesconnect.NewOperationsClient(http.DefaultClient, s.URL)
	stream, err := operations.Export(s.Within(), connect.NewRequest(&messages.ExportDataRequest{Class: processor + ".Cart"}))
	if err != nil {
		return "", apitest.Restored(err)
	}
	defer stream.Close()
	var text []byte
	for stream.Receive() {
		text = append(text, stream.Msg().Actors...)
	}
	return strings.Join(regexp.MustCompile(`"a\d+"|"n": ?\d`).FindAllString(string(text), -1), " "), apitest.Restored(stream.Err())
}

func (s twins) compare() {
	s.T.Helper()
	if got, want := s.contents("shop"), s.contents("plain"); !slices.Equal(got, want) {
		s.T.Fatalf("got  %q\nwant %q", got, want)
	}
}

func (s twins) compareExports() {
	s.T.Helper()
	got, err := s.export("shop")
	if want, _ := s.export("plain"); err != nil || got != want || !strings.Contains(got, `"a39"`) {
		s.T.Fatalf("exported %s, want %s: %v", got, want, err)
	}
}

func TestShardedActorsReadLikeAnUnshardedTwin(t *testing.T) {
	s := newTwins(t)
	for _, change := range []func(){s.raise, func() { s.sendHome("shop.Cart.add") }} {
		change()
		for _, processor := range []string{"plain", "shop"} {
			askTwins(s, s.Tasks.Erase, &messages.EraseRequest{Actors: []string{processor + ".Cart/a1"}, Reason: "test"})
		}
		s.move(func() {
			s.compare()
			s.compareExports()
		})
		for i := twinActors; i < twinActors+5; i++ {
			s.set("plain", i)
			s.set("shop", i)
		}
		s.compare()
		s.set("plain", 1)
		s.set("shop", 1)
		s.compareExports()
	}
	if got := s.class().Actors; !slices.Equal(got, []int64{twinActors + 5, 0, 0}) {
		t.Errorf("the shards have %v actors after the move home", got)
	}
}

func TestAHeldBackActorDelaysNoExportImportOrErasure(t *testing.T) {
	conditions.Skip(t, conditions.CannotHaveShards, conditions.Sharded)
	s := twins{shardedShop: newShardedCarts(t, 1)}
	s.Finish = func(_ *messages.Start, done *messages.Complete) {
		done.Outcome, done.Changes = messages.Outcome_SUSPENDED, &messages.Changes{Version: 1, Awaits: []*messages.Awaited{{Event: "go"}}}
	}
	s.Grant("shop", 3)
	held, other := actorAt(2), actorAt(3)
	importActor := func(id, state, outcome string) {
		t.Helper()
		s.expect("Operations/Import", fmt.Sprintf(`{"class": "shop.Cart", "actors": [{"actorId": %q, "state": %q}]}`, id, state), 200, outcome)
	}
	requireExport := func(states string) {
		t.Helper()
		if got, err := s.export("shop"); err != nil || !slices.Equal(slices.Sorted(strings.FieldsSeq(got)), strings.Fields(states)) {
			t.Fatalf("exported %s, want %s: %v", got, states, err)
		}
	}
	importActor(held, `{"n":1}`, "CREATED")
	s.expect("Tasks/Submit", fmt.Sprintf(`{"socket": "shop.Cart.merge", "data": %q}`, fmt.Sprintf("[%q]", held)), 200)
	s.Workers.Wait()
	s.raise()
	if got := s.class().HeldBack; !slices.Equal(got, []string{held}) {
		t.Fatalf("the actors %q are held back", got)
	}
	importActor(held, `{"n":1}`, "IDENTICAL")
	importActor(other, `{"n":2}`, "CREATED")
	requireExport(`"n":1 "n":2`)
	s.expect("Tasks/Erase", fmt.Sprintf(`{"actors": [%q], "reason": "test"}`, "shop.Cart/"+other), 200)
	requireExport(`"n":1`)
}

// notify runs a method of an actor of shop that sends a notification.
func (s twins) notify(id, value string) {
	s.Finish = func(_ *messages.Start, done *messages.Complete) {
		done.Changes = &messages.Changes{State: []byte("{}"), Notifications: []string{value}}
	}
	s.expect("Tasks/Run", fmt.Sprintf(`{"socket": "shop.Cart.add", "data": "[\"%s\"]"}`, id), 200, "finished")
}

func TestAWatcherFollowsItsActorToAnotherShard(t *testing.T) {
	s := newTwins(t)
	s.Grant("shop", 3)
	watch := func(id, offset string) (*messages.WatchActorResponse, error) {
		response, err := s.actors.Watch(s.Within(), connect.NewRequest(&messages.WatchActorRequest{Class: "shop.Cart", ActorId: id, Offset: offset, Timeout: 1}))
		if err != nil {
			return nil, apitest.Restored(err)
		}
		return response.Msg, nil
	}
	// Of each three actors, the first has no notification before the move, and the third is deleted after its own.
	offsets := map[string]string{}
	for i := range 12 {
		id := fmt.Sprint("a", i)
		offsets[id] = askTwins(s, s.actors.Watch, &messages.WatchActorRequest{Class: "shop.Cart", ActorId: id}).NextOffset
		if i%3 > 0 {
			s.notify(id, "1")
		}
		if i%3 == 2 {
			askTwins(s, s.actors.Delete, &messages.DeleteActorRequest{Class: "shop.Cart", ActorId: id})
		}
	}
	s.raise()
	s.move(func() {})
	s.Grant("shop", 3)
	for i := range 12 {
		id := fmt.Sprint("a", i)
		s.notify(id, "2")
		page, err := watch(id, offsets[id])
		if i%3 == 2 {
			if !errors.Is(err, messages.Gone) {
				t.Errorf("the watcher of the deleted actor %s: got %v, %v, want Gone", id, page, err)
			}
			continue
		}
		if len(page.GetNotifications()) != 1+i%3 || err != nil {
			t.Fatalf("the watcher of %s: got %v, %v", id, page, err)
		}
		s.notify(id, "3")
		if page, err = watch(id, page.NextOffset); len(page.GetNotifications()) != 1 || page.Notifications[0].Value != "3" {
			t.Errorf("the watcher of %s continues with %v, %v", id, page, err)
		}
	}
	if got := s.class().Actors; got[0] == twinActors {
		t.Errorf("the shards have %v actors, so none has moved", got)
	}
}

func TestASettingThatNeedsOneShardWaitsUntilTheActorsAreHome(t *testing.T) {
	s := newTwins(t)
	s.raise()
	s.move(func() {})
	limit := func() error {
		return s.refusal(s.Objects.Update(s.Within(), connect.NewRequest(&messages.UpdateRequest{Kind: messages.Kind_KIND_SOCKET, Name: "shop.Cart.add", Fields: []string{"socket.ratelimit"},
			Object: &messages.Object{Spec: &messages.Object_Socket{Socket: &messages.Socket{Ratelimit: "5/s"}}}})))
	}
	if refusal, _ := errors.AsType[*messages.Error](limit()); refusal == nil || !strings.Contains(refusal.Hint, "flowcli update socket shop.Cart.add --home") {
		t.Errorf("a spread class: got %v", refusal)
	}
	s.sendHome("shop.Cart.add")
	if err := limit(); !errors.Is(err, messages.Conflict) {
		t.Errorf("during the move: got %v, want Conflict", err)
	}
	s.move(func() {})
	if err := limit(); err != nil {
		t.Errorf("at home: %v", err)
	}
}
