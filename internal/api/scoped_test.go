package api_test

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

const (
	adaInLobby   = `{"class": "chat.Room", "actorId": "lobby", "methods": ["say", "fail", "wait"], "watch": true, "subject": "ada"}`
	watchesLobby = `{"class": "chat.Room", "actorId": "lobby", "watch": true}`
	allowedSite  = "https://allowed.example"
)

// rooms is a network with the class chat.Room, which the user "right" may call and watch. Its methods
// return and notify "ACTOR/SUBJECT".
type rooms struct {
	*guarded
	rotations atomic.Int32
	failures  failureCount
	release   func() // lets the calls of wait complete
}

// failureCount counts the records of a log.
type failureCount struct{ atomic.Int32 }

func (c *failureCount) Write(record []byte) (int, error) {
	c.Add(1)
	return len(record), nil
}

func newRooms(t *testing.T) *rooms {
	s, released := new(rooms), make(chan struct{})
	s.guarded = begin(t, true, []string{"RUN_TASK chat", "READ_SOCKET chat"}, func(c *api.Config) {
		c.Mounted = map[string]http.Handler{"/flow.v1.Tunnel": http.NotFoundHandler()}
		c.Pages, c.Logger = []string{allowedSite}, slog.New(slog.NewTextHandler(&s.failures, &slog.HandlerOptions{Level: slog.LevelError}))
		c.Access.ScopedKey = func() []byte { return bytes.Repeat([]byte{byte(s.rotations.Load())}, 32) }
	})
	s.release = sync.OnceFunc(func() { close(released) })
	t.Cleanup(s.release)
	s.Workers.Wait()
	s.Finish = func(start *messages.Start, done *messages.Complete) {
		done.Result = fmt.Appendf(nil, `"%s/%s"`, start.ActorId, start.Subject)
		switch start.Function {
		case "Room.say":
			done.Changes = &messages.Changes{State: []byte("{}"), Notifications: []string{string(done.Result)}}
		case "Room.fail":
			done.Outcome, done.Result, done.Failure = messages.Outcome_EXCEPTION, nil, &messages.Failure{Type: "KeyError", Message: "private", Traceback: "private"}
		case "Room.wait":
			<-released
		case "emit_one":
			s.Change(messages.GroupID(start.Group), &messages.AppendItems{Session: start.Session, Slot: start.Slot, Call: start.Call, Attempt: start.Attempt,
				Number: 1, Items: [][]byte{[]byte("[\n1]"), []byte("2")}})
			done.Progress = &messages.Progress{Done: 2, Total: 2, Message: "done"}
		}
	}
	var functions []*messages.Function
	for _, name := range []string{"say", "fail", "wait", "clear", "peek"} {
		const kind = messages.ArgumentKind_POSITIONAL_OR_KEYWORD
		functions = append(functions, &messages.Function{Name: "Room." + name, Kind: messages.FunctionKind_FUNCTION_METHOD, Parameters: []*messages.Parameter{
			{Name: "actor_id", Kind: kind}, {Name: "value", Kind: kind, HasDefault: true}, {Name: "count", Kind: kind, HasDefault: true, Type: "integer"}}})
	}
	functions[len(functions)-1].Kind = messages.FunctionKind_FUNCTION_READONLY_METHOD
	s.Must(messages.Meta, &messages.Create{Functions: functions, Object: &messages.Object{Id: uuid.NewString(), Name: "chat", Kind: messages.Kind_KIND_PROCESSOR, Owner: "owner",
		Spec: &messages.Object_Processor{Processor: &messages.Processor{Gitrepo: "file:///repo", Module: "chat", Concurrency: 2, ResolvedCommit: s.Commit}}}})
	for _, f := range functions {
		s.Must(messages.Meta, &messages.Create{Object: &messages.Object{Id: uuid.NewString(), Name: "chat." + f.Name, Kind: messages.Kind_KIND_SOCKET, Owner: "owner",
			Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: "chat", Queue: "q", Function: f.Name}}}})
	}
	s.Grant("chat", 2)
	return s
}

func (s *rooms) scoped(creator, request string) string {
	s.T.Helper()
	return member(s.answers(creator, "Access/CreateScopedToken", request, 200, "flow_scoped_"), "token")
}

// request sends "VERB PATH" below the scoped prefix, with pairs of header names and values.
func (s *rooms) request(ctx context.Context, token, line, body string, header ...string) *httptest.ResponseRecorder {
	verb, path, _ := strings.Cut(line, " ")
	r, w := httptest.NewRequestWithContext(ctx, verb, "/flow.v1/scoped"+path, strings.NewReader(body)), httptest.NewRecorder()
	for pair := range slices.Chunk(append(header, "Authorization", "Bearer "+token, "Origin", "https://shop.example"), 2) {
		r.Header.Set(pair[0], pair[1])
	}
	s.API.ServeHTTP(w, r)
	return w
}

// expect checks a response, and that a refused request stores nothing.
func (s *rooms) expect(status int, text, token, line, body string, header ...string) *httptest.ResponseRecorder {
	s.T.Helper()
	before := s.proposals()
	w := s.request(s.Within(), token, line, body, header...)
	if w.Code != status || !strings.Contains(w.Body.String(), text) || w.Header().Get("Access-Control-Allow-Origin") != "*" {
		s.T.Errorf("%.40s %.80s: got %d %s, want %d with %q", line, body, w.Code, w.Body, status, text)
	}
	checkScopedHeaders(s.T, line, w)
	if status/100 == 4 && status != http.StatusConflict && s.proposals() != before {
		s.T.Errorf("%.40s %.80s was refused, but reached a log", line, body)
	}
	return w
}

// checkScopedHeaders checks the headers on which browsers and the SDKs rely.
func checkScopedHeaders(t *testing.T, line string, w *httptest.ResponseRecorder) {
	t.Helper()
	preflight := strings.HasPrefix(line, "OPTIONS")
	events := strings.HasPrefix(line, "GET") && w.Code == http.StatusOK
	for header, want := range map[string]bool{
		"Access-Control-Allow-Methods: POST":          preflight,
		"Access-Control-Allow-Headers: Authorization": preflight,
		"Access-Control-Max-Age: 7200":                preflight,
		"Access-Control-Expose-Headers: Flow-Call":    !preflight,
		"Cache-Control: no-store":                     !preflight,
		"X-Content-Type-Options: nosniff":             !preflight,
		"X-Accel-Buffering: no":                       events,
		"Content-Type: application/json":              !events && w.Code != http.StatusNoContent,
		"WWW-Authenticate: Bearer":                    w.Code == http.StatusUnauthorized,
		"Retry-After: 1":                              w.Code == http.StatusTooManyRequests,
	} {
		if name, value, _ := strings.Cut(header, ": "); strings.Contains(w.Header().Get(name), value) != want {
			t.Errorf("%.40s: the response %d has %s: %q", line, w.Code, name, w.Header().Get(name))
		}
	}
}

// until polls for a condition. Unlike Eventually, it holds no lock, so the condition can send requests.
func (s *rooms) until(what string, holds func() bool) {
	s.T.Helper()
	for ctx, tick := s.Within(), time.Tick(time.Millisecond); !holds(); <-tick {
		if ctx.Err() != nil {
			s.T.Fatalf("timed out waiting until %s", what)
		}
	}
}

// watch opens a stream, and returns a function that reads up to a line with a prefix.
func (s *rooms) watch(token, query string) (next func(prefix string) string) {
	s.T.Helper()
	response := s.send("HTTP/1.1", "GET", s.URL+"/flow.v1/scoped"+query, "", nil, token)
	s.T.Cleanup(func() { response.Body.Close() })
	if response.StatusCode != http.StatusOK {
		s.T.Fatalf("watch: %s", response.Status)
	}
	lines := bufio.NewScanner(response.Body)
	return func(prefix string) string {
		for lines.Scan() {
			if rest, ok := strings.CutPrefix(lines.Text(), prefix); ok {
				return rest
			}
		}
		return ""
	}
}

func TestOnlyScopedRoutesAcceptScopedTokens(t *testing.T) {
	s := newRooms(t)
	before := s.proposals()
	token := s.scoped(tokenOf("admin"), adaInLobby)
	services := messages.File_messages_api_proto.Services()
	for i := range services.Len() {
		for j := range services.Get(i).Methods().Len() {
			method := services.Get(i).Methods().Get(j)
			for _, form := range formsOf(method) {
				if status := s.requestAs(form, method, "{}", token); outcome(status) != "who" {
					t.Errorf("%s as %s: %s", method.FullName(), form, status)
				}
			}
		}
	}
	routes := []string{"GET /flow.v1/watch/chat.Room/lobby", "GET /flow.v1/demand/default", "POST /_hooks/chat.Room.say", "GET /flow.v1/scoped/say", "POST /flow.v1/scoped",
		"POST /flow.v1/scoped/", "PUT /flow.v1/scoped/say", "GET /flow.v1/scopedx", "GET /flow.v1.Tunnel", "GET /flow.v1/scoped/../../metrics"}
	for _, row := range readRows(t, "testdata/paths.txt") {
		routes = append(routes, row.method)
	}
	for _, route := range routes {
		verb, path, _ := strings.Cut(route, " ")
		url := s.URL
		if strings.HasPrefix(path, "/debug/") {
			url = s.profiles()
		}
		response := s.send("HTTP/1.1", verb, url+path, "application/json", nil, token)
		if response.Body.Close(); response.StatusCode != http.StatusUnauthorized || response.Header.Get("WWW-Authenticate") != "Bearer" {
			t.Errorf("%s: %s", route, response.Status)
		}
	}
	if s.proposals() != before {
		t.Error("the token or a refused request reached a log")
	}
	s.expect(200, `"lobby/ada"`, token, "POST /say", "")
	s.watch(token, "")
}

func TestEndpointsShareThePathOfScopedRoutes(t *testing.T) {
	s := newRooms(t)
	admin, calls, watches := tokenOf("admin"), s.scoped(tokenOf("right"), adaInLobby), s.scoped(tokenOf("right"), watchesLobby)
	for _, suffix := range []string{"", "/shop", "-shop"} {
		path := "/flow.v1/scoped" + suffix
		s.answers(admin, "Objects/Update", ofProc1("endpoint", `"`+path+`"`), 200, "")
		for _, row := range []struct {
			verb, rest, token, origin string
			status                    int
		}{
			{"POST", "/emit_one?one=1", admin, "", 200},
			{"GET", "", admin, "", 200},
			{"POST", "/emit_one?one=1", "invalid", "", 401},
			{"POST", "/emit_one?one=1", admin, "https://shop.example", 403},
			{"OPTIONS", "/say", "", "https://shop.example", 204},
			{"OPTIONS", "/emit_one", "", allowedSite, 204},
			{"POST", "/emit_one?one=1", admin, allowedSite, 200},
		} {
			r, w := httptest.NewRequestWithContext(s.Within(), row.verb, s.URL+path+row.rest, nil), httptest.NewRecorder()
			r.Header.Set("Authorization", "Bearer "+row.token)
			r.Header.Set("Origin", row.origin)
			if s.API.ServeHTTP(w, r); w.Code != row.status {
				t.Errorf("%s %s: got %d %s, want %d", row.verb, r.URL, w.Code, w.Body, row.status)
			}
			if got := w.Header().Get("Access-Control-Allow-Origin"); row.origin == allowedSite && got != allowedSite && got != "*" {
				t.Errorf("%s %s: the allowed origin is %q, want %s", row.verb, r.URL, got, allowedSite)
			}
		}
		s.expect(200, `"lobby/ada"`, calls, "POST /say", "")
		s.expect(403, "", calls, "POST /emit_one", "[1]")
		s.watch("", "?token="+watches)
	}
}

func TestScopedTokenCreationIsChecked(t *testing.T) {
	s := newRooms(t)
	runs, reads := s.newToken(tokenOf("right"), `{"privileges": ["RUN_TASK"]}`), s.newToken(tokenOf("right"), `{"privileges": ["READ_SOCKET"]}`)
	admin, with := tokenOf("admin"), func(old, text string) string { return strings.Replace(adaInLobby, old, text, 1) }
	s.answers(admin, "Objects/Update", ofProc1("password", `"a password"`), 200, "")
	for _, row := range []struct {
		creator, request string
		status           int
		text             string
	}{
		{admin, with("say", "shout"), 404, "chat.Room.shout does not exist"},
		{admin, strings.Replace(watchesLobby, "Room", "Hall", 1), 404, "chat.Hall does not exist"},
		{admin, with("ada", ""), 400, "needs a subject"},
		{admin, with("ada", strings.Repeat("é", 60)+"x"), 400, "121 bytes (limit 120)"},
		{admin, with("ada", `a\n`), 400, "control character"},
		{admin, with("chat.Room", ""), 400, "class and ID"},
		{admin, with("lobby", strings.Repeat("x", messages.MaxMailboxKey)), 200, ""},
		{admin, with(`"say",`, strings.Repeat(`"say",`, 30)), 200, ""},
		{admin, `{"call": "c", "class": "chat.Room"}`, 400, "cannot have an actor"},
		{admin, `{"call": "c", "actorId": "lobby"}`, 400, "cannot have an actor"},
		{admin, `{"call": "c", "methods": ["say"]}`, 400, "cannot have an actor"},
		{admin, `{"call": "c", "watch": true}`, 400, "cannot have an actor"},
		{tokenOf("none"), `{"call": "` + s.call + `"}`, 404, ""},
		{tokenOf("none"), watchesLobby, 404, "chat.Room does not exist, or"},
		{admin, with("lobby", ""), 400, "class and ID"},
		{admin, with("lobby", strings.Repeat("x", messages.MaxMailboxKey+1)), 400, "too long"},
		{admin, with(`"say",`, strings.Repeat(`"say",`, 31)), 400, "limit 32"},
		{admin, with("{", `{"lifetime": 86400001,`), 400, "one day"},
		{admin, with("{", `{"lifetime": -1,`), 400, "positive"},
		{admin, with("{", `{"call": "`+s.call+`",`), 400, "cannot have an actor"},
		{admin, `{"class": "chat.Room", "actorId": "lobby"}`, 400, "allow nothing"},
		{admin, `{"call": "` + messages.NewCallID("unused", 1, 0).String() + `"}`, 404, ""},
		{tokenOf("none"), adaInLobby, 404, "chat.Room.say does not exist, or"},
		{runs, adaInLobby, 404, "READ_SOCKET"},
		{reads, adaInLobby, 403, "RUN_TASK"},
		{"proc1:a password", adaInLobby, 403, "cannot create tokens"},
	} {
		s.answers(row.creator, "Access/CreateScopedToken", row.request, row.status, row.text)
	}
	s.expect(200, "lobby/ada", s.scoped(runs, with("true", "false")), "POST /say", "")
	s.expect(200, strings.Repeat("é", 60), s.scoped(admin, with("ada", strings.Repeat("é", 60))), "POST /say", "")

	temporary := s.answers(admin, "Access/AddToken", `{"lifetime": 3600000}`, 200, "")
	s.answers(member(temporary, "token"), "Access/CreateScopedToken", with("{", `{"lifetime": 86400000,`), 200, member(temporary, "ends"))
	begin(t, false, nil).answers("", "Access/CreateScopedToken", adaInLobby, 400, "does not require authentication")
	access(t, nil).answers(admin, "Access/CreateScopedToken", strings.Replace(watchesLobby, "chat.Room", "proc1.Cart", 1), 400, "no network secret")
}

func TestScopedRequestsAreChecked(t *testing.T) {
	s := newRooms(t)
	token, watcher := s.scoped(tokenOf("right"), adaInLobby), s.scoped(tokenOf("right"), watchesLobby)
	for _, bad := range []string{"", tokenOf("admin"), token[:len(token)-2]} {
		s.expect(401, "unauthenticated", bad, "POST /say", "")
		s.expect(401, "unauthenticated", bad, "GET", "")
	}
	s.expect(401, "Authorization header", "", "GET ?token="+token, "")
	s.expect(401, "Authorization header", "", "POST /say?token="+token, "")
	s.expect(401, "Authorization header", "", "POST /say?token="+watcher, "")
	s.expect(404, "offset", watcher, "GET", "", "Last-Event-ID", "x")
	s.expect(204, "", "", "OPTIONS /say", "")
	for _, method := range []string{"clear", "missing", "Room.say", "say/x"} {
		s.expect(403, "does not allow", token, "POST /"+method, "")
	}
	s.expect(403, "does not allow", watcher, "POST /say", "")
	s.expect(403, "does not allow", s.scoped(tokenOf("admin"), strings.Replace(adaInLobby, "true", "false", 1)), "GET", "")
	s.expect(400, "actor_id", token, "POST /say?actor_id=kitchen", "")
	s.expect(400, "offset", s.scoped(tokenOf("right"), strings.Replace(watchesLobby, "{", `{"history": true,`, 1)), "GET ?offset=x", "")
	s.expect(400, "files", token, "POST /say", "1", "Content-Type", "multipart/form-data; boundary=b")
	for body, text := range map[string]string{
		`{"actor\u005fid": "kitchen"}`: "actor_id", "value=1": "must be JSON", "\"\xff\"": "must be JSON",
		`{"$flow.blob": "x"}`: "$flow.", `[[{"a": {"\u0024flow.dir" : {}}}]]`: "$flow.", `[{"a": {"$FLOW.blob": 1}, "a": 1}]`: "$flow.",
		`{"unknown": 1}`: "do not match", "1e999": "do not match", `[1, "two"]`: "do not match", `[1, 2, 3]`: "do not match", `{"value": 1, "value": 2}`: "do not match",
	} {
		s.expect(400, text, token, "POST /say", body)
	}
	largest := `"` + strings.Repeat("x", 64<<10-2) + `"`
	s.expect(413, "64 KiB", token, "POST /say", largest+" ")
	for _, body := range []string{largest, `"$flow.blob"`, `{"value": {"actor_id": "$flow.x"}, "count": 2}`} {
		s.expect(200, `"lobby/ada"`, token, "POST /say", body)
	}
	// This server cannot run reads, so a read becomes an ordinary call.
	s.expect(200, `"lobby/ada"`, s.scoped(tokenOf("right"), strings.Replace(adaInLobby, "say", "peek", 1)), "POST /peek", "", "Prefer", "read")
	s.expect(400, "read-only method", token, "POST /say", "", "Prefer", "read")
	w := s.expect(500, "", token, "POST /fail", "")
	if want := fmt.Sprintf(`{"call":%q,"error":"KeyError","state":"failed"}`+"\n", w.Header().Get("Flow-Call")); w.Body.String() != want {
		t.Errorf("got %s, want %s", w.Body, want)
	}

	// The holder does not learn the cause of an internal error, so only that is logged.
	shop{s.Server}.onQuery(func(*messages.QueryRequest) error { return io.ErrUnexpectedEOF })
	if w = s.request(s.Within(), watcher, "GET", ""); w.Code != 500 || w.Header().Get("Retry-After") == "" || strings.Contains(w.Body.String(), "EOF") || s.failures.Load() != 1 {
		t.Errorf("got %d %s, and logged %d errors", w.Code, w.Body, s.failures.Load())
	}
}

func TestAScopedHolderChoosesOnlyArguments(t *testing.T) {
	s := newRooms(t)
	say := func(creator, scope string) string {
		return s.expect(200, "", s.scoped(tokenOf(creator), scope), "POST /say?priority=9&count=1", "1", "Idempotency-Key", "k", "Prefer", "respond-async", "Flow-User", "admin",
			"Flow-Parent", s.call, "Traceparent", "00-"+strings.Repeat("1", 32)+"-"+strings.Repeat("2", 16)+"-01").Header().Get("Flow-Call")
	}
	first := say("right", adaInLobby)
	got := s.Proposed[slices.IndexFunc(s.Proposed, func(m proto.Message) bool { e, _ := m.(*messages.Enqueue); return e.GetTags() != nil })].(*messages.Enqueue)
	want := &messages.Enqueue{Id: got.Id, Socket: got.Socket, Content: got.Content, Route: got.Route, Owner: "right", Tags: []string{"flow.scoped=true", "subject=ada"},
		Arguments: &messages.Arguments{Positional: [][]byte{[]byte(`"lobby"`), []byte("1")}}}
	if !proto.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if say("right", adaInLobby) != first {
		t.Error("a renewed token repeated the call")
	}
	if say("admin", adaInLobby) == first || say("right", strings.Replace(adaInLobby, "ada", "bob", 1)) == first || say("right", strings.Replace(adaInLobby, "lobby", "hall", 1)) == first {
		t.Error("another holder got the same call")
	}
	s.expect(409, "idempotency key", s.scoped(tokenOf("right"), adaInLobby), "POST /say", "2", "Idempotency-Key", "k")
}

func TestScopedCallIsAcknowledgedBeforeItsOutcome(t *testing.T) {
	s := newRooms(t)
	token := s.scoped(tokenOf("right"), adaInLobby)
	post := func(method string) *http.Response {
		r, _ := http.NewRequestWithContext(s.Within(), http.MethodPost, s.URL+"/flow.v1/scoped/"+method, nil)
		r.Header = http.Header{"Prefer": {"acknowledge"}, "Authorization": {"Bearer " + token}}
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		return response
	}
	waiting := post("wait") // its method cannot return yet
	defer waiting.Body.Close()
	failing := post("fail")
	defer failing.Body.Close()
	s.release()
	for response, want := range map[*http.Response]string{waiting: `{"result":"lobby/ada"}`, failing: `"error":"KeyError","state":"failed"}`} {
		body, err := io.ReadAll(response.Body)
		if err != nil || response.StatusCode != http.StatusAccepted || response.Header.Get("X-Accel-Buffering") != "no" || !strings.HasSuffix(string(body), want+"\n") {
			t.Errorf("got %d %s (%v), want 202 with %s", response.StatusCode, body, err, want)
		}
	}
	s.expect(403, "permission_denied", token, "POST /clear", "", "Prefer", "acknowledge")
}

func TestScopedStreamsResume(t *testing.T) {
	s := newRooms(t)
	watcher := "?token=" + s.scoped(tokenOf("right"), watchesLobby)
	start := s.watch("", watcher)("id: ")
	s.expect(200, "", s.scoped(tokenOf("right"), strings.Replace(adaInLobby, "lobby", "hall", 1)), "POST /say", "")
	s.expect(200, "", s.scoped(tokenOf("right"), adaInLobby), "POST /say", "")
	watcherWith := func(fields string) string {
		return s.scoped(tokenOf("right"), strings.Replace(watchesLobby, "{", "{"+fields, 1))
	}
	renewed, withHistory := watcherWith(""), watcherWith(`"history": true,`)
	for _, query := range []string{watcher + "&offset=" + start, "?token=" + renewed + "&offset=" + start, "?token=" + withHistory + "&offset=" + start, "?token=" + withHistory + "&offset=0"} {
		if got := s.watch("", query)("data: "); got != `"lobby/ada"` {
			t.Errorf("with %q: %s", query, got)
		}
	}
	unsigned, signature, _ := strings.Cut(start, "~")
	for _, offset := range []string{"0", unsigned, "0~" + signature} {
		s.expect(404, "history", renewed, "GET ?offset="+offset, "")
	}
	s.expect(404, "history", watcherWith(`"subject": "newcomer",`), "GET ?offset="+start, "")

	token := s.scoped(tokenOf("owner"), `{"call": "`+member(s.answers(tokenOf("owner"), "Tasks/Run", emitOne, 200, ""), "id")+`"}`)
	rest := "event: item\nid: 2\ndata: 2\n\nevent: progress\ndata: " + `{"done":2,"total":2,"message":"done"}` + "\n\nevent: result\nid: end\ndata: \"/\"\n\n"
	for after, want := range map[string]string{"": "event: item\nid: 1\ndata: [1]\n\n" + rest, "1": rest} {
		if got := s.expect(200, "", token, "GET", "", "Last-Event-ID", after).Body.String(); got != want {
			t.Errorf("after %q: got %q, want %q", after, got, want)
		}
	}
	s.expect(204, "", token, "GET", "", "Last-Event-ID", "end")
	s.expect(200, "event: failed\nid: end\ndata: "+`{"call":"`+s.call+`","error":"ValueError","state":"failed"}`, s.scoped(tokenOf("owner"), `{"call": "`+s.call+`"}`), "GET", "")
}

func TestScopedTokensEndWithTheirCreatorsAccess(t *testing.T) {
	admin := tokenOf("admin")
	for name, row := range map[string]struct {
		end  func(*rooms)
		code string
	}{
		"revoked parent": {func(s *rooms) {
			s.Must(messages.Meta, &messages.Delete{Kind: messages.Kind_KIND_TOKEN, Name: "limited"})
		}, "unauthenticated"},
		"deleted user": {func(s *rooms) { s.Must(messages.Meta, &messages.Delete{Kind: messages.Kind_KIND_USER, Name: "deputy"}) }, "unauthenticated"},
		"rotation":     {func(s *rooms) { s.rotations.Add(1) }, "unauthenticated"},
		"lost role": {func(s *rooms) {
			s.answers(admin, "Objects/Update", `{"kind": "KIND_USER", "name": "deputy", "object": {"user": {}}, "fields": ["user.roles"]}`, 200, "")
		}, "permission_denied"},
		"function": {func(s *rooms) { s.answers(admin, "Objects/Update", ofProc1("privileges", `["READ_NODE"]`), 200, "") }, "permission_denied"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newRooms(t)
			creator, exit := s.newToken(tokenOf("limited"), "{}"), func() {}
			if name == "function" {
				s.answers(admin, "Objects/Update", ofProc1("privileges", `["RUN_TASK chat", "READ_SOCKET chat"]`), 200, "")
				creator, exit = s.workerToken("")
			}
			token := s.scoped(creator, adaInLobby)
			exit()
			s.expect(200, "", token, "POST /say", "")
			next := s.watch(token, "")
			row.end(s)
			s.expect(map[string]int{"unauthenticated": 401, "permission_denied": 403}[row.code], row.code, token, "POST /say", "")
			if event, data := next("event: "), next("data: "); event != "failed" || member(data, "code") != row.code {
				t.Errorf("the stream ended with %q %s", event, data)
			}
		})
	}
}

func TestScopedTokensExpireAndStayRevoked(t *testing.T) {
	s := newRooms(t)
	brief := s.scoped(tokenOf("right"), strings.Replace(watchesLobby, "{", `{"lifetime": 1,`, 1))
	s.until("the token expires", func() bool { return s.request(s.Within(), brief, "POST /say", "").Code == 401 })

	given := `{"token": "flow_abcdef123456_abcdefghijklmnopqrstuvwxyz0123456789"}`
	token := s.scoped(s.newToken(tokenOf("admin"), given), adaInLobby)
	s.answers(tokenOf("admin"), "Access/RevokeTokens", `{"ids": ["abcdef123456"]}`, 200, "")
	s.newToken(tokenOf("admin"), given)
	s.expect(401, "", token, "POST /say", "")

	token = s.scoped(tokenOf("admin"), adaInLobby)
	s.Must(messages.Meta, &messages.Delete{Kind: messages.Kind_KIND_SOCKET, Name: "chat.Room.say"})
	s.expect(401, "", token, "POST /say", "") // so the page asks for a token with the new socket

	// A method's socket can have any name.
	s.answers(tokenOf("admin"), "Objects/Create", `{"object": {"kind": "KIND_SOCKET", "name": "alias", "socket": {"processor": "chat", "queue": "q", "function": "Room.say"}}}`, 200, "")
	s.expect(200, "lobby/ada", s.scoped(tokenOf("admin"), adaInLobby), "POST /say", "")
	s.Must(messages.Meta, &messages.Delete{Kind: messages.Kind_KIND_PROCESSOR, Name: "chat", Force: true})
	s.expect(401, "", token, "GET", "", "Last-Event-ID", "end")
}

// A slow client must not get a call accepted after its token has ended.
func TestScopedTokenIsCheckedAfterTheBody(t *testing.T) {
	s := newRooms(t)
	body, sender := io.Pipe()
	r, w := httptest.NewRequestWithContext(s.Within(), "POST", "/flow.v1/scoped/say", body), httptest.NewRecorder()
	r.Header.Set("Authorization", "Bearer "+s.scoped(tokenOf("right"), adaInLobby))
	go func() {
		sender.Write([]byte("1"))
		s.rotations.Add(1)
		sender.Close()
	}()
	before := s.proposals()
	if s.API.ServeHTTP(w, r); w.Code != 401 || s.proposals() != before {
		t.Errorf("%d %s", w.Code, w.Body)
	}
}

func TestScopedLimitsCountRefusalsAndAbandonedCalls(t *testing.T) {
	conditions.Skip(t, conditions.CountsPerShard, conditions.Raised) // a blocked actor must leave a slot for another
	s := newRooms(t)
	renewed := func() string { return s.scoped(tokenOf("right"), adaInLobby) }
	bob := s.scoped(tokenOf("right"), strings.NewReplacer("ada", "bob", "lobby", "hall").Replace(adaInLobby))
	s.watch(renewed(), "")
	for range 15 {
		ctx, disconnect := context.WithCancel(s.Within())
		before, token, done := s.proposals(), renewed(), make(chan struct{})
		go func() { defer close(done); s.request(ctx, token, "POST /wait", "") }()
		s.until("the call is accepted", func() bool { return s.proposals() > before || apitest.IsDone(done) })
		disconnect()
		<-done
	}
	s.expect(429, "limit 16", renewed(), "POST /say", "")
	s.expect(429, "limit 16", renewed(), "GET", "")
	s.expect(429, "limit 16", renewed(), "POST /say", "", "Last-Event-ID", "0")
	s.expect(200, "retry: 1000", renewed(), "GET", "", "Last-Event-ID", "0")
	s.expect(200, "", bob, "POST /say", "")
	s.release()
	s.until("completed calls no longer count", func() bool { return s.request(s.Within(), renewed(), "POST /say", "").Code == 200 })

	before, refused := s.proposals(), 0
	for ; refused < 10_000 && s.request(s.Within(), bob, "POST /clear", "").Code != 429; refused++ {
	}
	if refused < 99 || refused == 10_000 || s.proposals() != before {
		t.Errorf("the rate limit applied after %d requests", refused)
	}
}
