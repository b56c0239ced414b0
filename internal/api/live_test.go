package api_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/sharded"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

// game is a network with the class game.Room, whose methods the user "right" may call. It is also the API's Reader.
//
// The method view returns the state, hand also returns the subject, and here returns the subjects of the visits.
type game struct {
	*guarded
	processor string
	functions []*messages.Function
	runs      atomic.Int32 // without the log
	stored    atomic.Int32 // runs with the log
	writable  atomic.Int32 // those of them that were not read-only
	needsLog  atomic.Bool
	duringRun atomic.Pointer[func()] // is called once, after a run has read the state
	failsOnce atomic.Bool

	mu    sync.Mutex
	hooks []string
}

func newGame(t *testing.T, configure ...func(*api.Config)) *game {
	s := &game{processor: uuid.NewString()}
	s.guarded = begin(t, true, []string{"RUN_TASK game", "READ_SOCKET game"}, func(c *api.Config) {
		c.Reader, c.Access.ScopedKey = s, func() []byte { return make([]byte, 32) }
		for _, f := range configure {
			f(c)
		}
	})
	s.Workers.Wait()
	s.Finish = func(start *messages.Start, done *messages.Complete) {
		switch start.Function {
		case "Room.joined", "Room.left":
			s.mu.Lock()
			defer s.mu.Unlock()
			s.hooks = append(s.hooks, start.Function[5:]+" "+start.Subject)
		case "Room.say":
			done.Changes = &messages.Changes{State: []byte(`{"n":-1}`), Notifications: []string{`"said"`}}
		case "Room.view", "Room.hand":
			s.stored.Add(1)
			if start.Kind != messages.FunctionKind_FUNCTION_READONLY_METHOD {
				s.writable.Add(1)
			}
			s.interrupt()
			done.Result, done.Failure, done.Shareable = runView(start.Function, start.State, start.Subject, start.Visits)
		}
	}
	var functions []*messages.Function
	for name, event := range map[string]string{"view": "", "hand": "", "here": "", "joined": "connect", "left": "disconnect", "say": ""} {
		const kind = messages.ArgumentKind_POSITIONAL_OR_KEYWORD
		f := &messages.Function{Name: "Room." + name, Kind: messages.FunctionKind_FUNCTION_METHOD,
			Parameters: []*messages.Parameter{{Name: "actor_id", Kind: kind}, {Name: "value", Kind: kind, HasDefault: true}}}
		if event != "" {
			f.Settings = []*messages.Setting{{Name: "on", Value: event}}
		} else if name != "say" {
			f.Kind = messages.FunctionKind_FUNCTION_READONLY_METHOD
		}
		functions = append(functions, f)
	}
	s.Must(messages.Meta, &messages.Create{Functions: functions, Object: &messages.Object{Id: s.processor, Name: "game", Kind: messages.Kind_KIND_PROCESSOR, Owner: "owner",
		Spec: &messages.Object_Processor{Processor: &messages.Processor{Gitrepo: "file:///repo", Module: "game", Concurrency: 2, ResolvedCommit: s.Commit}}}})
	for _, f := range functions {
		s.Must(messages.Meta, &messages.Create{Object: &messages.Object{Id: uuid.NewString(), Name: "game." + f.Name, Kind: messages.Kind_KIND_SOCKET, Owner: "owner",
			Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: "game", Queue: "q", Function: f.Name}}}})
	}
	s.functions = functions
	s.Grant("game", 2)
	s.set(`{"n":0}`)
	return s
}

func (s *game) interrupt() {
	if f := s.duringRun.Swap(nil); f != nil {
		(*f)()
	}
}

// onQuery lets a function see each query of a partition's state, and fail it.
func (s *game) onQuery(see func(*messages.QueryRequest) error) {
	s.Mu.Lock()
	defer s.Mu.Unlock()
	s.OnQuery = func(q *messages.QueryRequest, view kv.View) (kv.View, error) { return view, see(q) }
}

// redeclare changes a method's declaration, as a deployment does.
func (s *game) redeclare(method string, change func(*messages.Function)) {
	s.T.Helper()
	at := slices.IndexFunc(s.functions, func(f *messages.Function) bool { return f.Name == "Room."+method })
	s.functions[at] = proto.CloneOf(s.functions[at])
	change(s.functions[at])
	s.Must(messages.Meta, &messages.Update{Kind: messages.Kind_KIND_PROCESSOR, Name: "game", Functions: s.functions})
}

func (s *game) raiseShards() {
	s.T.Helper()
	s.Must(messages.Meta, &messages.Update{Kind: messages.Kind_KIND_PROCESSOR, Name: "game", Fields: []string{"processor.shards"},
		Object: &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Shards: 2}}}})
}

func runView(function string, state []byte, subject string, visits []*messages.Visit) (result []byte, failure *messages.Failure, shareable bool) {
	switch {
	case strings.Contains(string(state), "fail"):
		return nil, &messages.Failure{Type: "KeyError", Message: "private"}, true
	case strings.Contains(string(state), "large"):
		return fmt.Appendf(nil, "%q", strings.Repeat("x", messages.MaxLiveResult)), nil, true
	case strings.HasSuffix(function, ".hand"):
		return fmt.Appendf(nil, `[%q,%s]`, subject, state), nil, false
	case strings.HasSuffix(function, ".here"):
		var subjects []string
		for _, v := range visits {
			subjects = append(subjects, v.Subject)
		}
		return fmt.Appendf(nil, "%q", strings.Join(subjects, " ")), nil, true
	}
	return state, nil, true
}

func (s *game) Read(ctx context.Context, call *messages.Call) (messages.ReadFallback, error) {
	if s.needsLog.Load() {
		return messages.ReadFallback_FALLBACK_LIMIT, nil
	}
	response, err := s.Query(ctx, &messages.QueryRequest{Group: uint32(messages.CallIDFrom(call.Id).Partition()),
		Query: &messages.QueryRequest_Read{Read: &messages.ReadQuery{Socket: call.Socket, ActorIds: []string{call.MailboxKey}}}})
	if err != nil || len(response.Read.Actors) == 0 || response.Read.Actors[0].Fallback != 0 {
		return messages.ReadFallback_FALLBACK_NO_WORKER, err
	}
	s.runs.Add(1)
	s.interrupt()
	state := response.Read.Actors[0]
	if s.failsOnce.Swap(false) {
		state.State = []byte("fail")
	}
	call.Result, call.Error, call.Shareable = runView(call.Name, state.State, messages.SubjectOf(call.Tags), state.Visits)
	return messages.ReadFallback_FALLBACK_NONE, nil
}

func (*game) Trace(*messages.Call) {}

func (s *game) set(state string) {
	s.T.Helper()
	s.answers(tokenOf("admin"), "Actors/Set", fmt.Sprintf(`{"class": "game.Room", "actorId": "lobby", "state": %q}`, state), 200, "")
}

// token returns a subject's token for the lobby, with further members of the request.
func (s *game) token(subject, more string) string {
	s.T.Helper()
	return member(s.answers(tokenOf("right"), "Access/CreateScopedToken",
		fmt.Sprintf(`{"class": "game.Room", "actorId": "lobby", "methods": ["view", "hand", "here", "say"], "subject": %q %s}`, subject, more), 200, "flow_scoped_"), "token")
}

const visits = `, "visit": true, "presence": true`

func (s *game) awaitHooks(want ...string) {
	s.T.Helper()
	s.Eventually(fmt.Sprint("the hooks ", want, " ran"), func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return len(s.hooks) >= len(want)
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Equal(s.hooks, want) {
		s.T.Errorf("the hooks were %q, want %q", s.hooks, want)
	}
}

// webPage is the client of one WebSocket. Its token has the handle 1.
type webPage struct {
	*game
	conn   *websocket.Conn
	frames []string // all that it has received
	unread []string // those that no expectation has matched
}

func (s *game) open(token string) *webPage {
	s.T.Helper()
	conn, _, err := websocket.Dial(s.Within(), s.URL+"/flow.v1/scoped", &websocket.DialOptions{HTTPHeader: http.Header{"Origin": {"https://shop.example"}}}) //nolint:bodyclose // Dial closes it
	if err != nil {
		s.T.Fatal(err)
	}
	conn.SetReadLimit(-1)
	s.T.Cleanup(func() { _ = conn.CloseNow() })
	p := &webPage{game: s, conn: conn}
	if token != "" {
		p.renew(token)
	}
	return p
}

func (p *webPage) send(format string, args ...any) {
	p.T.Helper()
	if err := p.conn.Write(p.Within(), websocket.MessageText, fmt.Appendf(nil, format, args...)); err != nil {
		p.T.Fatal(err)
	}
}

// leave closes the WebSocket as a browser does when its page is closed.
func (p *webPage) leave() { _ = p.conn.Close(websocket.StatusGoingAway, "") }

func (p *webPage) renew(token string) (scope string) {
	p.T.Helper()
	p.send(`{"op": "token", "handle": 1, "token": %q}`, token)
	return member(p.await(`"scope"`), "scope")
}

func (p *webPage) view(id int, method string) *webPage {
	p.T.Helper()
	p.send(`{"op": "view", "handle": 1, "id": %d, "method": %q}`, id, method)
	return p
}

// await returns the first frame with a text that no earlier call has returned.
func (p *webPage) await(text string) string {
	p.T.Helper()
	ctx, cancel := context.WithTimeout(p.Within(), framePatience)
	defer cancel()
	for {
		if at := slices.IndexFunc(p.unread, func(frame string) bool { return strings.Contains(frame, text) }); at >= 0 {
			frame := p.unread[at]
			p.unread = slices.Delete(p.unread, at, at+1)
			return frame
		}
		_, frame, err := p.conn.Read(ctx)
		if err != nil {
			p.T.Fatalf("no frame has %s: %v; the frames were %.300q", text, err, p.frames)
		}
		p.frames, p.unread = append(p.frames, string(frame)), append(p.unread, string(frame))
	}
}

const framePatience = time.Minute

func (p *webPage) neverGot(text string) {
	p.T.Helper()
	if all := strings.Join(p.frames, "\n"); strings.Contains(all, text) {
		p.T.Errorf("the page has received %s: %.1000s", text, all)
	}
}

func TestSubscribersShareTheRunsOfAView(t *testing.T) {
	s := newGame(t)
	shards := len(s.partitions())
	var pages []*webPage
	for i := range 20 {
		p := s.open(s.token(fmt.Sprint("user", i), "")).view(1, "view")
		p.await(`{"id":1,"value":{"n":0}}`)
		pages = append(pages, p)
	}
	s.set(`{"n":1}`)
	for _, p := range pages {
		p.await(`"value":{"n":1}`)
	}
	added := len(s.partitions()) - shards // by the condition Raised; a view runs again after its actor has moved
	if runs := int(s.runs.Load()); runs < 2 || runs > 2+added {
		t.Errorf("the method ran %d times for two states and %d added shards", runs, added)
	}
}

func TestAViewThatAsksForItsCallerIsPrivate(t *testing.T) {
	for _, needsLog := range []bool{false, true} {
		s := newGame(t)
		s.needsLog.Store(needsLog)
		ada, bob := s.open(s.token("ada", "")).view(1, "hand"), s.open(s.token("bob", "")).view(1, "hand")
		for _, state := range []string{`{"n":1}`, `{"n":2}`} {
			s.set(state)
			ada.await(`["ada",` + state)
			bob.await(`["bob",` + state)
		}
		ada.neverGot(`"bob"`)
		bob.neverGot(`"ada"`) // without quotes, it can be part of a scope's hash
		ada.neverGot(`[""`)
	}
}

func TestAChangeDuringARunIsNotLost(t *testing.T) {
	s := newGame(t)
	p := s.open(s.token("ada", "")).view(1, "view")
	p.await(`{"n":0}`)
	hasRead, mayEnd := make(chan struct{}), make(chan struct{})
	s.duringRun.Store(new(func() { close(hasRead); <-mayEnd }))
	s.set(`{"n":1}`)
	<-hasRead
	s.set(`{"n":2}`)
	p.view(2, "hand") // it needs a check, after which the hub knows the new version
	late := s.open(s.token("bob", visits))
	late.send(`{"op": "presence", "handle": 1, "id": 2}`)
	late.await(`{"id":2,"value":{}}`)
	late.view(1, "view")
	close(mayEnd)
	p.await(`{"id":1,"value":{"n":2}}`)
	late.await(`{"id":1,"value":{"n":2}}`)
	late.neverGot(`{"n":1}`)
}

func TestErrorsReplaceTheValueUntilTheNextChange(t *testing.T) {
	s := newGame(t)
	p := s.open(s.token("ada", "")).view(1, "view")
	for _, row := range [][2]string{{`{"fail":1}`, `"error":"KeyError"`}, {`{"n":1}`, `"value":{"n":1}`}, {`{"large":1}`, "larger than 256 KiB"}, {`{"n":2}`, `"value":{"n":2}`}} {
		s.set(row[0])
		p.await(row[1])
	}
	p.neverGot("private")
	p.neverGot("last")
	s.answers(tokenOf("admin"), "Objects/Delete", `{"kind": "KIND_SOCKET", "name": "game.Room.view"}`, 200, "")
	p.await(`"unauthenticated"`)
}

func TestAViewIsStaleWhileItsRunIsLate(t *testing.T) {
	t.Parallel() // it waits for five seconds
	s := newGame(t)
	p := s.open(s.token("ada", "")).view(1, "view")
	p.await(`{"n":0}`)
	late, end := context.WithCancel(t.Context())
	s.duringRun.Store(new(func() { <-late.Done() }))
	s.set(`{"n":1}`)
	p.await(`{"id":1,"stale":true}`)
	end()
	p.await(`{"id":1,"stale":false}`)
}

func TestASubscriptionEndsWhenItsTokenExpires(t *testing.T) {
	t.Parallel() // it waits for two seconds
	s := newGame(t)
	long, short := s.open(s.token("bob", "")).view(1, "view"), s.open("")
	long.await(`{"n":0}`)
	short.send(`{"op": "token", "handle": 1, "token": %q}`, s.token("ada", `, "lifetime": 2000`))
	short.view(1, "view").await(`{"id":1,"error":{"code":"unauthenticated"`)
	s.set(`{"n":1}`)
	long.await(`{"n":1}`)
}

func TestAFailedMethodRunsAgainWithoutAChange(t *testing.T) {
	s := newGame(t)
	s.failsOnce.Store(true)
	p := s.open(s.token("ada", "")).view(1, "view")
	p.await(`"error":"KeyError"`)
	p.await(`"value":{"n":0}`)
}

func TestAViewHasAnErrorWhileItsMethodIsNotReadOnly(t *testing.T) {
	s := newGame(t)
	p := s.open(s.token("ada", "")).view(1, "view")
	p.await(`"value":{"n":0}`)
	s.redeclare("view", func(f *messages.Function) { f.Kind = messages.FunctionKind_FUNCTION_METHOD })
	p.await(`{"id":1,"error":{"code":"invalid_argument"`)
	s.redeclare("view", func(f *messages.Function) { f.Kind = messages.FunctionKind_FUNCTION_READONLY_METHOD })
	p.await(`"value":{"n":0}`)
	p.neverGot("last")
	if s.writable.Load() > 0 {
		t.Error("the view has called a method that can write")
	}
}

func TestAViewStoresOneCallAtATimeAndOneASecond(t *testing.T) {
	s := newGame(t)
	s.needsLog.Store(true)
	hasBegun, mayEnd := make(chan struct{}), make(chan struct{})
	s.duringRun.Store(new(func() { close(hasBegun); <-mayEnd }))
	p := s.open(s.token("ada", "")).view(1, "view")
	<-hasBegun
	p.await(`{}`) // a heartbeat comes after three seconds, in which no second call may start
	if stored := s.stored.Load(); stored != 1 {
		t.Errorf("the view has %d unfinished calls", stored)
	}
	close(mayEnd)
	p.await(`"value":{"n":0}`)
	began := time.Now()
	for n := range 3 {
		s.set(fmt.Sprintf(`{"n":%d}`, n+1))
		p.await(fmt.Sprintf(`"value":{"n":%d}`, n+1))
	}
	if took := time.Since(began); took < 2*time.Second {
		t.Errorf("the view has stored three calls in %v", took)
	}
}

func TestWatchersShareTheirQueriesAndIgnoreWritesWithoutNotifications(t *testing.T) {
	s := newGame(t)
	const watchers, writes, request = 20, 20, `{"class": "game.Room", "actorId": "lobby", "offset": %q}`
	offset := member(s.answers(tokenOf("right"), "Actors/Watch", fmt.Sprintf(request, ""), 200, ""), "nextOffset")
	var queries atomic.Int32
	s.onQuery(func(q *messages.QueryRequest) error {
		if q.GetNotifications() != nil {
			queries.Add(1)
		}
		return nil
	})
	var watching sync.WaitGroup
	for range watchers {
		watching.Go(func() { s.answers(tokenOf("right"), "Actors/Watch", fmt.Sprintf(request, offset), 200, "said") })
	}
	s.Eventually("a watcher waits", func() bool { return queries.Load() > 0 })
	p := s.open(s.token("ada", "")).view(1, "view")
	for n := range writes {
		s.set(fmt.Sprintf(`{"n":%d}`, n+1))
		p.await(fmt.Sprintf(`{"n":%d}`, n+1))
	}
	if got := queries.Load(); got > 3 { // a feed starts by reporting all actors
		t.Errorf("%d watchers have sent %d queries during %d writes", watchers, got, writes)
	}
	s.answers(tokenOf("right"), "Tasks/Run", `{"socket": "game.Room.say", "data": "[\"lobby\"]"}`, 200, "")
	watching.Wait()
}

func TestBackendsPollForTheNextResult(t *testing.T) {
	s := newGame(t)
	const request = `{"socket": "game.Room.view", "data": "[\"lobby\"]", "cursor": %q, "timeout": %d}`
	first := member(s.answers(tokenOf("right"), "Actors/Live", fmt.Sprintf(request, "", 0), 200, `{\"n\":0}`), "cursor")
	if same := s.answers(tokenOf("right"), "Actors/Live", fmt.Sprintf(request, first, 50), 200, first); strings.Contains(same, "call") {
		t.Errorf("an unchanged result was returned again: %s", same)
	}
	for n := range 5 { // each first result includes every earlier commit
		s.set(fmt.Sprintf(`{"n":%d}`, n+1))
		s.answers(tokenOf("right"), "Actors/Live", fmt.Sprintf(request, first, 0), 200, fmt.Sprintf(`{\"n\":%d}`, n+1))
	}
	s.answers(tokenOf("right"), "Actors/Live", `{"socket": "game.Room.say", "data": "[\"lobby\"]"}`, 400, "not a read-only method")
	s.answers(tokenOf("right"), "Actors/Live", `{"socket": "game.Room.view", "data": "[[1]]"}`, 400, "must be a string or an integer")
}

func TestHooksFollowTheVisitsOfPages(t *testing.T) {
	s := newGame(t)
	first := s.open(s.token("ada", visits)).view(1, "here").view(2, "view")
	first.await(`"value":"ada"`)
	first.neverGot(`"value":""`)
	second := s.open(s.token("ada", visits)).view(1, "here")
	second.await(`"ada ada"`)
	s.answers(tokenOf("admin"), "Actors/Get", `{"class": "game.Room", "actorId": "lobby"}`, 200, `"subject":"ada"`)
	watcher := s.open(s.token("eve", "")).view(1, "here")
	watcher.await(`"ada ada"`)
	first.leave()
	watcher.await(`"value":"ada"`)
	second.send(`{"op": "close", "id": 1}`)
	watcher.await(`"value":""`)
	s.awaitHooks("joined ada", "left ada")
}

func TestAPageThatReturnsPromptlyRunsNoHook(t *testing.T) {
	for name, interrupt := range map[string]func(*webPage){
		"lost connection": func(p *webPage) { _ = p.conn.CloseNow() },
		"reload":          (*webPage).leave,
		"other arguments": func(p *webPage) { p.send(`{"op": "release", "handle": 1}`) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newGame(t)
			bob, token := s.open(s.token("bob", visits)).view(1, "here"), s.token("ada", visits)
			bob.send(`{"op": "presence", "handle": 1, "id": 2}`)
			bob.await(`{"id":2,"value":{}}`)
			ada := s.open(token).view(1, "view")
			ada.send(`{"op": "setPresence", "handle": 1, "value": 7}`)
			bob.await(`:7}`)
			bob.unread = nil
			began := time.Now()
			interrupt(ada)
			bob.await(`{"id":2,"value":{}}`) // the node has noticed it
			s.open(token).view(1, "here").await(`"value":"bob ada"`)
			if took := time.Since(began); took >= 2*time.Second {
				t.Skipf("the machine is too busy for a prompt return, which took %v", took)
			}
			s.open(s.token("cy", visits)).view(1, "here").await(`"value":"bob ada cy"`)
			s.awaitHooks("joined bob", "joined ada", "joined cy")
		})
	}
}

func TestAServerRestoresVisitsThatALeaderHasExpired(t *testing.T) {
	s := newGame(t)
	s.open(s.token("ada", visits)).view(1, "here").await(`"ada"`)
	for _, partition := range s.partitions() {
		s.Must(partition, &messages.ChangeVisits{Server: s.API.VisitServer(), Expired: true})
	}
	s.awaitHooks("joined ada", "left ada", "joined ada")
}

func (s *game) class() (c shardquery.Class) {
	_ = s.View(s.Within(), func(view kv.View, _ uint64) error {
		o, _ := model.Get(view, messages.Kind_KIND_PROCESSOR, s.processor)
		c = shardquery.Class{Processor: o, Name: "Room", Route: model.ClassRoute(view, o, "Room")}
		return nil
	})
	return c
}

func (s *game) partitions() []messages.GroupID { return shard.All(s.class().Processor.GetProcessor()) }

// visitFromOtherServer stores visits to the lobby as the hub of the server "other/1" would. It repeats the command if
// the actor has moved since its read.
func (s *game) visitFromOtherServer(list ...*messages.Visit) {
	s.T.Helper()
	for m := (&messages.ChangeVisits{Server: "other/1", Number: 1}); m.Number <= sharded.Shards; m.Number++ {
		found, partition, err := s.class().ReadActor(s.Within(), s.Query, "lobby", &messages.QueryRequest{Query: &messages.QueryRequest_ActorVersion{
			ActorVersion: &messages.ActorVersionQuery{Processor: s.processor, Class: "Room", ActorId: "lobby"}}})
		if shardquery.IsOutdated(err) {
			continue
		} else if err != nil {
			s.T.Fatal(err)
		}
		m.Actors = []*messages.ActorVisits{{Processor: s.processor, Class: "Room", ActorId: "lobby", Stay: found.ActorVersion.Stay, Visits: list}}
		if s.Must(partition, m).GetVisits().Actors[0].Error == nil {
			return
		}
	}
	s.T.Fatal("the partitions have refused the other server's visits")
}

func TestPresenceReachesOtherVisitorsWithoutTheLog(t *testing.T) {
	var sent atomic.Pointer[messages.Presence]
	s := newGame(t, func(c *api.Config) { c.SendPresence = func(_ messages.NodeID, m *messages.Presence) { sent.Store(m) } })
	ada, bob := s.open(s.token("ada", visits)), s.open(s.token("bob", visits))
	ada.send(`{"op": "presence", "handle": 1, "id": 1}`)
	id := member(ada.await(`"visit"`), "visit")
	bob.view(1, "here").await("bob")
	s.Eventually("both hooks ran", func() bool { s.mu.Lock(); defer s.mu.Unlock(); return len(s.hooks) == 2 })
	before := s.proposals()
	for x := range 100 {
		ada.send(`{"op": "setPresence", "handle": 1, "value": {"x": %d}}`, x)
	}
	bob.send(`{"op": "presence", "handle": 1, "id": 2}`) // later than the value
	bob.await(fmt.Sprintf(`{"id":2,"value":{%q:{"x": 99}}}`, id))
	if s.proposals() != before {
		t.Error("presence has reached a log")
	}

	s.visitFromOtherServer(&messages.Visit{Id: "far", Subject: "cy"})
	s.Eventually("the other server got the values", func() bool { return string(sent.Load().GetValues()[id]) == `{"x": 99}` })
	s.API.ReceivePresence(&messages.Presence{Server: "other/1", Processor: s.processor, Class: "Room", ActorId: "lobby", Values: map[string][]byte{"far": []byte("7"), "unlisted": []byte("8")}})
	bob.await(`"far":7`)
	_ = ada.conn.CloseNow() // its visit lasts longer than its presence
	bob.await(`{"id":2,"value":{"far":7}}`)
	bob.neverGot("unlisted")
}

func TestAPresenceEndsWithItsPermission(t *testing.T) {
	s := newGame(t)
	ada, bob := s.open(s.token("ada", visits)), s.open(s.token("bob", visits))
	ada.send(`{"op": "presence", "handle": 1, "id": 1}`)
	id := member(ada.await(`"visit"`), "visit")
	ada.send(`{"op": "setPresence", "handle": 1, "value": 7}`)
	bob.send(`{"op": "presence", "handle": 1, "id": 2}`)
	bob.await(fmt.Sprintf(`%q:7`, id))
	ada.renew(s.token("ada", `, "visit": true`))
	bob.await(`{"id":2,"value":{}}`)
}

func TestAViewFollowsAnActorWithoutStateToItsNewShard(t *testing.T) {
	conditions.Skip(t, conditions.CannotHaveShards, conditions.Sharded)
	s := newGame(t)
	var pages []*webPage
	for i := range 8 { // some of them change their owner
		request := fmt.Sprintf(`{"class": "game.Room", "actorId": "room%d", "methods": ["view"], "subject": "ada"}`, i)
		p := s.open(member(s.answers(tokenOf("right"), "Access/CreateScopedToken", request, 200, "flow_scoped_"), "token")).view(1, "view")
		p.await(`{"id":1`)
		pages = append(pages, p)
	}
	s.raiseShards()
	for i, p := range pages {
		s.answers(tokenOf("admin"), "Actors/Set", fmt.Sprintf(`{"class": "game.Room", "actorId": "room%d", "state": "{\"n\":1}"}`, i), 200, "")
		p.await(`"value":{"n":1}`)
	}
}

func TestAFirstResultIncludesItsVisitAlthoughTheActorMoves(t *testing.T) {
	conditions.Skip(t, conditions.CannotHaveShards, conditions.Sharded)
	s := newGame(t)
	home, p := s.class().Owner("lobby"), s.open(s.token("ada", visits))
	s.Mu.Lock()
	s.BeforePropose = sync.OnceFunc(s.raiseShards) // the first command stores the visit
	s.Mu.Unlock()
	p.view(1, "here").await(`"value":"ada"`)
	p.neverGot(`"value":""`)
	if s.class().Owner("lobby") == home {
		t.Fatal("the actor has not moved")
	}
}

func TestLosingAccessEndsSubscriptionsAndVisits(t *testing.T) {
	for name, row := range map[string]struct{ method, request, code string }{
		"removed grant": {"Objects/Update", setsField("user", "right", "privileges", `[]`), "permission_denied"},
		"revoked token": {"Objects/Delete", `{"kind": "KIND_TOKEN", "name": "right"}`, "unauthenticated"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newGame(t)
			p := s.open(s.token("ada", visits)).view(1, "view")
			p.send(`{"op": "presence", "handle": 1, "id": 2}`)
			p.await(`{"n":0}`)
			p.await(`{"id":2,"value":{}}`)
			s.answers(tokenOf("admin"), row.method, row.request, 200, "")
			p.await(`{"id":1,"error":{"code":"` + row.code)
			p.await(`{"id":2,"error":{"code":"` + row.code)
			s.awaitHooks("joined ada", "left ada")
		})
	}
}

func TestAVisitNeedsThePermissionForTheCurrentHooks(t *testing.T) {
	s := newGame(t)
	token := s.token("ada", visits)
	visitor, watcher := s.open(token).view(1, "view"), s.open(s.token("bob", "")).view(1, "view")
	visitor.await(`{"n":0}`)
	watcher.await(`{"n":0}`)
	s.answers(tokenOf("admin"), "Objects/Update", setsField("user", "right", "privileges", `["RUN_TASK game.Room.view", "RUN_TASK game.Room.say", "RUN_TASK game.Room.left"]`), 200, "")
	visitor.await(`{"id":1,"error":{"code":"permission_denied"`)
	s.open(token).view(1, "view").await(`{"id":1,"error":{"code":"permission_denied"`)
	(&rooms{guarded: s.guarded}).expect(200, "", token, "POST /say", "") // a call is no visit
	watcher.await(`{"n":-1}`)
	s.awaitHooks("joined ada", "left ada")
}

func TestARenewalKeepsSubscriptionsOnlyForTheSameSubject(t *testing.T) {
	s := newGame(t)
	p := s.open("")
	scope := p.renew(s.token("ada", visits))
	p.view(1, "hand").await(`["ada",{"n":0}]`)
	if renewed := p.renew(s.token("ada", visits)); renewed != scope {
		t.Errorf("a renewal has changed the scope from %s to %s", scope, renewed)
	}
	s.set(`{"n":1}`)
	p.await(`["ada",{"n":1}]`)
	if p.renew(s.token("bob", visits)) == scope {
		t.Error("another subject has the same scope")
	}
	s.awaitHooks("joined ada", "left ada")
	s.set(`{"n":2}`)
	p.view(2, "hand").await(`["bob",{"n":2}]`)
	p.neverGot(`["ada",{"n":2}]`)
}

func TestAnErasureEndsSubscriptionsWithoutHooks(t *testing.T) {
	s := newGame(t)
	visitor, watcher := s.open(s.token("ada", visits)).view(1, "here"), s.open(s.token("bob", "")).view(1, "view")
	visitor.await(`"ada"`)
	watcher.await(`{"n":0}`)
	s.awaitHooks("joined ada")
	s.Workers.Wait()
	for _, partition := range s.partitions() {
		s.Must(partition, &messages.EraseActor{Processor: s.processor, Class: "Room", ActorId: "lobby"})
	}
	for _, p := range []*webPage{visitor, watcher} {
		p.await(`"the actor was erased"},"last":true`)
	}
	s.set(`{"n":1}`)
	s.open(s.token("cy", visits)).view(1, "here").await(`"value":"cy"`)
	s.awaitHooks("joined ada", "joined cy")
}

func TestAnErasureEndsSubscriptionsAlthoughTheActorThenChangesItsShard(t *testing.T) {
	conditions.Skip(t, conditions.CannotHaveShards, conditions.Sharded)
	s := newGame(t)
	const rooms = 8 // some of them change their owner
	var pages []*webPage
	for i := range rooms {
		s.answers(tokenOf("admin"), "Actors/Set", fmt.Sprintf(`{"class": "game.Room", "actorId": "room%d", "state": "{}"}`, i), 200, "")
		request := fmt.Sprintf(`{"class": "game.Room", "actorId": "room%d", "methods": ["view"], "subject": "ada", "visit": %t}`, i, i%2 == 0)
		p := s.open(member(s.answers(tokenOf("right"), "Access/CreateScopedToken", request, 200, "flow_scoped_"), "token")).view(1, "view")
		p.await(`{"id":1,"value"`)
		pages = append(pages, p)
	}
	hooks := slices.Repeat([]string{"joined ada"}, rooms/2)
	s.awaitHooks(hooks...)
	s.Workers.Wait()
	s.onQuery(func(q *messages.QueryRequest) error {
		if q.GetActorVersion() != nil {
			return messages.Unavailable
		}
		return nil
	})
	for i := range rooms {
		s.Must(s.partitions()[0], &messages.EraseActor{Processor: s.processor, Class: "Room", ActorId: fmt.Sprint("room", i)})
	}
	s.raiseShards()
	s.onQuery(func(*messages.QueryRequest) error { return nil })
	for _, p := range pages {
		p.await(`"the actor was erased"},"last":true`)
	}
	s.awaitHooks(hooks...)
}

func TestTheStatusOfADroppedCallIsNotFound(t *testing.T) {
	s := newGame(t)
	s.answers(tokenOf("admin"), "Objects/Update", setsField("socket", "game.Room.say", "keep_calls", "1"), 200, "")
	const say = `{"socket": "game.Room.say", "data": "[\"lobby\"]"}`
	id := member(s.answers(tokenOf("admin"), "Tasks/Run", say, 200, ""), "id")
	token := member(s.answers(tokenOf("admin"), "Access/CreateScopedToken", fmt.Sprintf(`{"call": %q}`, id), 200, ""), "token")
	for range 3 {
		s.answers(tokenOf("admin"), "Tasks/Run", say, 200, "")
	}
	p := s.open(token)
	p.send(`{"op": "status", "handle": 1, "id": 1}`)
	p.await(`{"id":1,"error":{"code":"not_found"`)
}

func TestPagesFollowAStatusAndMetrics(t *testing.T) {
	s := newGame(t)
	s.Must(messages.Meta, &messages.Create{Object: &messages.Object{Id: uuid.NewString(), Name: "sample.hold", Kind: messages.Kind_KIND_SOCKET, Owner: "owner",
		Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: "proc1", Queue: "q", Task: "hold"}}}})
	id := member(s.answers(tokenOf("admin"), "Tasks/Submit", `{"socket": "sample.hold"}`, 200, ""), "id")
	p := s.open(member(s.answers(tokenOf("admin"), "Access/CreateScopedToken", fmt.Sprintf(`{"call": %q}`, id), 200, ""), "token"))
	p.send(`{"op": "status", "handle": 1, "id": 1}`)
	p.await(`"value":{"state":"`)
	s.LetGo()
	p.await(`{"state":"finished","result":"held"},"last":true`)

	p.renew(member(s.answers(tokenOf("admin"), "Access/CreateScopedToken", `{"metrics": {"sockets": ["sample.hold"]}}`, 200, ""), "token"))
	p.send(`{"op": "metrics", "handle": 1, "id": 2}`)
	var frame struct{ Value struct{ Series []any } }
	if text := p.await(`{"id":2`); json.Unmarshal([]byte(text), &frame) != nil || len(frame.Value.Series) != 1 {
		t.Errorf("got %s, want a report with one series", text)
	}
}

func TestEachBadTokenRequestGetsItsError(t *testing.T) {
	s := newGame(t)
	const room = `{"class": "game.Room", "actorId": "lobby", `
	for request, want := range map[string]string{
		room + `"methods": ["left"], "subject": "ada"}`:                   "is a hook",
		room + `"visit": true}`:                                           "needs a subject",
		room + `"methods": ["view"], "presence": true, "subject": "ada"}`: "presence needs visit",
		room + `"watch": true, "metrics": {}}`:                            "cannot have an actor",
		`{"metrics": {"until": 1}}`:                                       "cannot have an end time",
	} {
		s.answers(tokenOf("right"), "Access/CreateScopedToken", request, 400, want)
	}
	s.answers(tokenOf("right"), "Access/CreateScopedToken", `{"metrics": {"sockets": ["sample.hold"]}}`, 404, "")
	s.answers(tokenOf("admin"), "Objects/Update", setsField("user", "right", "privileges", `["RUN_TASK game.Room.view"]`), 200, "")
	s.answers(tokenOf("right"), "Access/CreateScopedToken", room+`"methods": ["view"], "subject": "ada", "visit": true}`, 404, "on a hook")
}

func TestEachBadFrameGetsItsError(t *testing.T) {
	s := newGame(t)
	p := s.open(s.token("ada", ""))
	for _, row := range [][2]string{
		{`{"op": "token", "handle": 2, "token": "flow_scoped_x"}`, `{"handle":2,"error":{"code":"unauthenticated"`},
		{`{"op": "token", "handle": 2, "token": "` + tokenOf("admin") + `"}`, `{"handle":2,"error":{"code":"unauthenticated"`},
		{`{"op": "view", "handle": 2, "id": 1, "method": "view"}`, "unauthenticated"},
		{`{"op": "view", "handle": 1, "id": 1, "method": "left"}`, "permission_denied"},
		{`{"op": "view", "handle": 1, "id": 1, "method": "say"}`, "needs a read-only method"},
		{`{"op": "view", "handle": 1, "id": 1, "method": "view", "args": [1, 2]}`, "invalid_argument"},
		{`{"op": "view", "handle": 1, "id": 1, "method": "view", "args": {"actor_id": "other"}}`, "actor_id is not allowed"},
		{`{"op": "view", "handle": 1, "id": 1, "method": "view", "args": [{"$flow.blob": 1}]}`, "$flow."},
		{`{"op": "view", "handle": 1, "id": 1, "method": "view", "args": ["` + strings.Repeat("x", 64<<10) + `"]}`, "larger than 64 KiB"},
		{`{"op": "status", "handle": 1, "id": 1}`, "permission_denied"},
		{`{"op": "metrics", "handle": 1, "id": 1}`, "permission_denied"},
		{`{"op": "presence", "handle": 1, "id": 1}`, "permission_denied"},
		{`{"op": "setPresence", "handle": 1, "value": 1}`, "does not allow presence"},
		{`{"op": "dance", "handle": 1, "id": 1}`, "unknown operation"},
	} {
		p.view(9, "view") // keeps the WebSocket in use
		p.send("%s", row[0])
		p.await(row[1])
	}
	p.renew(s.token("ada", visits))
	p.send(`{"op": "setPresence", "handle": 1, "value": %q}`, strings.Repeat("x", messages.MaxPresence))
	p.await("larger than 1 KiB")
	p.send("[")
	for {
		if _, _, err := p.conn.Read(s.Within()); websocket.CloseStatus(err) == websocket.StatusInvalidFramePayloadData {
			break
		} else if err != nil {
			t.Fatal(err)
		}
	}
}

func TestLimitsOfASubjectAnActorAndANode(t *testing.T) {
	s := newGame(t, func(c *api.Config) { c.WebSockets = 20 })
	p := s.open(s.token("ada", ""))
	for id := range 257 {
		p.view(id+1, "view")
	}
	p.await(`{"id":257,"error":{"code":"resource_exhausted","message":"too many subscriptions`)
	rooms := &rooms{guarded: s.guarded}
	rooms.expect(200, "", s.token("ada", ""), "POST /say", "") // subscriptions take no call's place
	rooms.expect(403, "", s.token("ada", visits), "POST /.visit", "")

	token := s.token("bob", visits)
	for range 16 {
		s.open(token).view(1, "view").await(`"value"`)
	}
	refused := s.open(token).view(1, "view")
	refused.await("too many visits (limit 16)")
	refused.renew(s.token("dan", ""))
	refused.view(2, "view").await(`{"id":2,"value"`)

	var crowd []*messages.Visit
	for i := range messages.MaxVisits {
		crowd = append(crowd, &messages.Visit{Id: fmt.Sprint(i), Subject: "bob"})
	}
	s.visitFromOtherServer(crowd...)
	late := s.open(s.token("cy", visits)).view(1, "view")
	late.await("the actor has too many visits")
	late.renew(s.token("dan", ""))
	late.view(2, "view").await(`{"id":2,"value"`)
	s.open(s.token("dan", "")).view(1, "view").await(`"value"`)
	if _, response, err := websocket.Dial(s.Within(), s.URL+"/flow.v1/scoped", nil); err == nil || response.StatusCode != http.StatusServiceUnavailable { //nolint:bodyclose // Dial closes it
		t.Errorf("the 21st WebSocket got %v, want the status 503", err)
	}
}

func TestASlowPageSkipsResultsAndDelaysNobody(t *testing.T) {
	s := newGame(t)
	slow, fast := s.open(s.token("ada", "")), s.open(s.token("bob", "")).view(1, "view")
	const subscriptions, changes = 100, 10 // each change is more than the kernel buffers
	for id := range subscriptions {
		slow.view(id+1, "view")
	}
	slow.await(fmt.Sprintf(`{"id":%d,"value"`, subscriptions))
	padding := strings.Repeat("x", 200<<10)
	for n := range changes {
		s.set(fmt.Sprintf(`{"n":%d,"padding":%q}`, n+1, padding))
		fast.await(fmt.Sprintf(`{"n":%d,`, n+1))
	}
	latest, frames := map[int]int{}, 0
	for current := 0; current < subscriptions; frames++ {
		_, frame, err := slow.conn.Read(s.Within())
		if err != nil {
			t.Fatal(err)
		}
		var id, n int
		if found, _ := fmt.Sscanf(string(frame[:min(len(frame), 40)]), `{"id":%d,"value":{"n":%d`, &id, &n); found < 2 {
			continue
		} else if n < latest[id] {
			t.Fatalf("subscription %d went back from %d to %d", id, latest[id], n)
		}
		if latest[id] = n; n == changes {
			current++
		}
	}
	if frames > subscriptions*changes/2 {
		t.Errorf("the slow page got %d frames", frames)
	}
}

func TestAStoppingNodeLetsPagesReconnectFirst(t *testing.T) {
	s := newGame(t)
	p := s.open(s.token("ada", visits)).view(1, "here")
	p.await(`"ada"`)
	s.Stop()
	p.await(`{"reconnect":true}`)
	p.leave()
	s.awaitHooks("joined ada", "left ada")
}

func TestAStoppingNodeKeepsTheVisitsOfPagesThatHaveNotReconnected(t *testing.T) {
	s := newGame(t)
	p := s.open(s.token("ada", visits)).view(1, "here")
	p.await(`"ada"`)
	s.Stop()
	if err := <-s.Stopped; err != nil {
		t.Fatal(err)
	}
	s.Workers.Wait()
	s.awaitHooks("joined ada")
}

func TestAWebSocketWithoutATokenIsClosed(t *testing.T) {
	t.Parallel() // it waits for five seconds
	p := newGame(t).open("")
	for {
		if _, frame, err := p.conn.Read(p.Within()); err != nil && t.Context().Err() == nil && !errors.Is(err, context.DeadlineExceeded) {
			break
		} else if string(frame) != "{}" {
			t.Fatalf("got %s, %v", frame, err)
		}
	}
}
