package integration

import (
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

func TestRunReturnsTheResult(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(2)
	call, err := s.Run(&messages.RunRequest{Socket: "sample.do_something", Data: new(`["HI!!!"]`), Owner: "postgres"})
	if err != nil {
		t.Fatal(err)
	}
	var events []string
	for _, e := range call.Events {
		events = append(events, e.Name)
	}
	if call.GetResult() != `"HI!!!"` || call.State != "finished" || call.Owner != "postgres" || call.Socket != "sample.do_something" ||
		call.Attempts != 1 || call.Tracking != call.Id || call.Node != "alpha" || call.Position.GetIndex() == 0 {
		t.Errorf("call %v", call)
	}
	if got := strings.Join(events, " "); got != "received prerun postrun" {
		t.Errorf("events %s", got)
	}
}

func TestValuesStayAsTheyAreOverJSON(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(2)
	for _, value := range []string{`9223372036854775809`, `1`, `1.0`, `{\"b\" : [1,  2.50]}`} {
		status, answer, text := s.Post("Tasks/Run", `{"socket": "sample.do_something", "data": "[`+value+`]"}`)
		if want := strings.ReplaceAll(value, `\`, ""); status != 200 || answer["result"] != want || answer["owner"] != "postgres" {
			t.Errorf("%s: %d %s", value, status, text)
		}
	}
	if status, answer, text := s.Post("Tasks/Run", `{"socket": "sample.add_two", "named": {"two": "3", "one": "2"}}`); status != 200 || answer["result"] != "2" {
		t.Errorf("named: %d %s", status, text)
	}
}

func TestFailedCallIsANormalResponse(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(1)
	call, err := s.Run(&messages.RunRequest{Socket: "sample.fails"})
	if err != nil || call.State != "failed" || call.Error.GetType() != "ValueError" {
		t.Errorf("call %v, %v", call, err)
	}
}

func TestSameKeyMakesOneCall(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(1)
	m := &messages.RunRequest{Socket: "sample.do_something", Data: new(`"x"`), Id: "order 17"}
	first, err := s.Run(m)
	if err != nil {
		t.Fatal(err)
	}
	again, err := s.Tasks.Submit(s.Within(), connect.NewRequest(m))
	if err != nil || again.Msg.Id != first.Id || !again.Msg.Duplicate || again.Msg.State != "finished" {
		t.Errorf("the same again: %v, %v", again, err)
	}
	if same, err := s.Run(m); err != nil || same.Id != first.Id || !same.Duplicate || first.Duplicate || same.GetResult() != first.GetResult() {
		t.Errorf("run again: %v, %v", same, err)
	}
	m.Data = new(`"y"`)
	if _, err := s.Run(m); !apitest.IsKind(err, messages.Conflict) || connect.CodeOf(err) != connect.CodeAlreadyExists {
		t.Errorf("another content gave %v", err)
	}
}

func TestSubmitReturnsBeforeTheEnd(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(1)
	sent, err := s.Tasks.Submit(s.Within(), connect.NewRequest(&messages.RunRequest{Socket: "sample.hold"}))
	if err != nil {
		t.Fatal(err)
	}
	early, err := s.Tasks.Result(s.Within(), connect.NewRequest(&messages.ResultRequest{Id: sent.Msg.Id, Timeout: 20}))
	if err != nil || early.Msg.State != "running" || early.Msg.Result != nil {
		t.Errorf("after 20 ms: %v, %v", early, err)
	}
	s.LetGo()
	late, err := s.Tasks.Result(s.Within(), connect.NewRequest(&messages.ResultRequest{Id: sent.Msg.Id}))
	if err != nil || late.Msg.State != "finished" || late.Msg.GetResult() != `"held"` {
		t.Errorf("at the end: %v, %v", late, err)
	}
}

// untilDecided repeats a request while it times out before the partition has accepted or rejected its
// call. That can happen to a short timeout on a busy machine.
func untilDecided[T any](request func() (T, error)) (T, error) {
	const maxAttempts = 100
	for attempt := 1; ; attempt++ {
		response, err := request()
		if !apitest.IsKind(err, messages.Deadline) || attempt == maxAttempts {
			return response, err
		}
	}
}

func TestTimeoutReturnsTheCurrentState(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(0)
	call, err := untilDecided(func() (*messages.CallInfo, error) {
		return s.Run(&messages.RunRequest{Socket: "sample.do_something", Data: new("1"), Timeout: 30})
	})
	if err != nil || call.State != "queued" || call.Waiting == "" {
		t.Errorf("call %v, %v", call, err)
	}
}

// TestCapacityWaitTimesOut checks that a call rejected until the timeout is reported as not accepted,
// with the reason.
func TestCapacityWaitTimesOut(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(0)
	s.Create(&messages.Object{Name: "small", Kind: messages.Kind_KIND_QUEUE, Spec: &messages.Object_Queue{Queue: &messages.Queue{MaxLength: 1}}})
	s.Create(&messages.Object{Name: "narrow", Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: &messages.Socket{
		Processor: "proc1", Queue: "small", Task: "do_something"}}})
	m := func() *messages.RunRequest {
		return &messages.RunRequest{Socket: "narrow", Data: new("1"), WaitFull: true, Timeout: 50}
	}
	if _, err := s.Tasks.Submit(s.Within(), connect.NewRequest(&messages.RunRequest{Socket: "narrow", Data: new("1"), WaitFull: true})); err != nil {
		t.Fatal(err)
	}
	told := func(err error) bool {
		return apitest.IsKind(err, messages.Exhausted) && strings.Contains(err.Error(), " waiting for capacity: ") && strings.Contains(err.Error(), "full") && !strings.Contains(err.Error(), "--wait-for-room")
	}
	if _, err := untilDecided(func() (*messages.CallInfo, error) { return s.Run(m()) }); !told(err) {
		t.Errorf("run: %v", err)
	}
	if _, err := untilDecided(func() (any, error) { return s.Tasks.Submit(s.Within(), connect.NewRequest(m())) }); !told(err) {
		t.Errorf("submit: %v", err)
	}
}

func TestTimeoutBeforeACallIsAcceptedIsAnError(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(1)
	if _, err := s.Run(&messages.RunRequest{Socket: "sample.do_something", Data: new("1")}); err != nil {
		t.Fatal(err)
	}
	s.Mu.Lock()
	s.Leaderless = true
	s.Mu.Unlock()
	_, err := s.Tasks.Submit(s.Within(), connect.NewRequest(&messages.RunRequest{Socket: "sample.do_something", Data: new("1"), Timeout: 30}))
	if !apitest.IsKind(err, messages.Unavailable) {
		t.Errorf("submit gave %v", err)
	}
}

func TestBadRequestsAreRejectedWithHints(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(1)
	before := len(s.Proposed)
	for _, test := range []struct{ request, code, says string }{
		{`{"socket": "sample.do_somethin", "data": "1"}`, "not_found", "did you mean sample.do_something"},
		{`{"data": "1"}`, "invalid_argument", "a name is required"},
		{`{"socket": "sample.add_two", "data": "NaN"}`, "invalid_argument", "not JSON"},
		{`{"socket": "sample.add_two", "data": "[1,2,3]"}`, "invalid_argument", "add_two(one, two=0): the function takes 2 positional arguments, got 3"},
		{`{"socket": "sample.add_two"}`, "invalid_argument", "missing one"},
		{`{"socket": "sample.add_two", "data": "{\"three\": 1}"}`, "invalid_argument", "no argument named three"},
		{`{"socket": "sample.add_two", "data": "{\"one\": 1, \"one\": 2}"}`, "invalid_argument", `duplicate argument name "one"`},
		{`{"socket": "sample.add_two", "positional": ["1"], "named": {"one": "2"}}`, "invalid_argument", "one is given twice"},
		{`{"socket": "sample.add_two", "data": "[1]", "positional": ["2"]}`, "invalid_argument", "send all arguments as data, or all as positional and named"},
		{`{"socket": "sample.add_two", "data": "[1]", "named": {"two": "2"}}`, "invalid_argument", "the data field cannot be combined with positional or named arguments"},
		{`{"socket": "sample.add_two", "data": "1", "timeout": -1}`, "invalid_argument", "timeout"},
		{`{"socket": "sample.add_two", "data": "1", "tracking": "x"}`, "invalid_argument", "tracking x"},
		{`{"socket": "sample.add_two", "data": "1", "id": "` + strings.Repeat("k", 300) + `"}`, "invalid_argument", "256 bytes"},
	} {
		status, answer, text := s.Post("Tasks/Run", test.request)
		message, _ := answer["message"].(string)
		if status < 400 || answer["code"] != test.code || !strings.Contains(message, test.says) {
			t.Errorf("%.80s: %d %.300s; want %s, %q", test.request, status, text, test.code, test.says)
		}
	}
	if len(s.Proposed) != before {
		t.Errorf("%d commands were proposed", len(s.Proposed)-before)
	}
}

func TestBatchIsOneUnit(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(2)
	m := &messages.SubmitBatchRequest{Socket: "sample.do_something", Data: []string{"1", "[2.0]", `{"message":"x"}`}, Id: "batch"}
	sent, err := s.Tasks.SubmitBatch(s.Within(), connect.NewRequest(m))
	if err != nil || sent.Msg.Count != 3 || sent.Msg.Duplicate {
		t.Fatalf("batch %v, %v", sent, err)
	}
	first, err := messages.ParseCallID(sent.Msg.First)
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{"1", "2.0", `"x"`} {
		call, err := s.Tasks.Result(s.Within(), connect.NewRequest(&messages.ResultRequest{Id: first.At(i).String()}))
		if err != nil || call.Msg.GetResult() != want {
			t.Errorf("call %d: %v, %v; want %s", i, call, err, want)
		}
	}
	var known messages.Known
	for _, more := range []bool{true, true, true, false} {
		got, err := s.Tasks.Results(s.Within(), connect.NewRequest(&messages.ResultsRequest{First: sent.Msg.First, Count: 3, Known: known, Timeout: 5000}))
		if !more || len(known) > 0 && known[0] == 0b111 {
			if err == nil {
				t.Errorf("all is known, and it answers %v", got.Msg)
			}
			break
		}
		if err != nil || len(got.Msg.Calls) == 0 {
			t.Fatalf("results: %v", err)
		}
		for _, c := range got.Msg.Calls {
			id, err := messages.ParseCallID(c.Id)
			if err != nil || c.State != "finished" || known.Has(id.Index()) {
				t.Errorf("result %v, %v", c, err)
			}
			known = known.With(id.Index())
		}
	}
	for _, wrong := range []*messages.ResultsRequest{{First: sent.Msg.First}, {First: sent.Msg.First, Count: 5000}, {First: "x", Count: 1}} {
		if _, err := s.Tasks.Results(s.Within(), connect.NewRequest(wrong)); err == nil {
			t.Errorf("%v is answered", wrong)
		}
	}
	again, err := s.Tasks.SubmitBatch(s.Within(), connect.NewRequest(m))
	if err != nil || again.Msg.First != sent.Msg.First || !again.Msg.Duplicate {
		t.Errorf("the same again: %v, %v", again, err)
	}
	for name, bad := range map[string][]string{
		"1 to 4096":              nil,
		"call 1":                 {"1", "nan"},
		"wrong arguments":        {"1", `{"nothing":1}`},
		"the batch is too large": {`"` + strings.Repeat("x", 200<<10) + `"`, `"` + strings.Repeat("x", 200<<10) + `"`, `"` + strings.Repeat("x", 200<<10) + `"`, `"` + strings.Repeat("x", 200<<10) + `"`},
		"1 to 4096 calls, got ":  make([]string, messages.MaxBatch+1),
	} {
		_, err := s.Tasks.SubmitBatch(s.Within(), connect.NewRequest(&messages.SubmitBatchRequest{Socket: "sample.do_something", Data: bad}))
		if !apitest.IsKind(err, messages.Invalid) || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestSocketThatWasMadeAgainIsFoundUnderItsNewID(t *testing.T) {
	conditions.Skip(t, conditions.CannotHaveShards, conditions.Raised) // a new route is a change of the model
	conditions.Skip(t, "the test counts the reads of an unchanged model", conditions.Unrelated)
	s := apitest.Serve(t)
	s.Quickstart(1)
	m := &messages.RunRequest{Socket: "sample.do_something", Data: new("1")}
	if _, err := s.Run(m); err != nil {
		t.Fatal(err)
	}
	reads := s.Reads
	if _, err := s.Run(m); err != nil || s.Reads != reads {
		t.Errorf("the model was read %d times more, %v: what is known of a socket is to be kept", s.Reads-reads, err)
	}
	if _, err := s.Objects.Delete(s.Within(), connect.NewRequest(&messages.DeleteRequest{Kind: messages.Kind_KIND_SOCKET, Name: m.Socket})); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Run(m); !apitest.IsKind(err, messages.NotFound) {
		t.Errorf("a deleted socket: %v", err)
	}
	s.Create(&messages.Object{Name: m.Socket, Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: &messages.Socket{
		Processor: "proc1", Queue: "q", Task: "do_something"}}})
	if _, err := s.Run(m); err != nil {
		t.Errorf("made again: %v", err)
	}
}
