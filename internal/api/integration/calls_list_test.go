package integration

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/messages"
)

// fill makes calls in both partitions: of proc1 in one, of proc2 in the other,
// by turns of irregular length. It gives their ids, the newest first.
func fill(s *apitest.Server, n int) (newest []string) {
	s.T.Helper()
	s.Quickstart(0)
	s.Create(apitest.ProcessorAt("proc2", "file:///other")) // the processors of one repository share a partition
	s.Create(&messages.Object{Name: "other", Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: &messages.Socket{
		Processor: "proc2", Queue: "q", Task: "do_something"}}})
	partitions := map[messages.GroupID]bool{}
	for i := range n {
		sent, err := s.Tasks.Submit(s.Within(), connect.NewRequest(&messages.RunRequest{Socket: socketOfCall(i, n), Data: apitest.Data(fmt.Sprint(i))}))
		if err != nil {
			s.T.Fatal(err)
		}
		id, _ := messages.ParseCallID(sent.Msg.Id)
		partitions[id.Partition()] = true
		newest = append(newest, sent.Msg.Id)
	}
	if len(partitions) < 2 {
		s.T.Fatalf("the calls are in %d partitions, want several", len(partitions))
	}
	slices.Reverse(newest)
	return newest
}

// socketOfCall returns the socket that gets call i of the n that fill makes.
func socketOfCall(i, n int) string {
	if i%7 < 4 || i > n*2/3 {
		return "sample.do_something"
	}
	return "other"
}

func list(s *apitest.Server, m *messages.ListCallsRequest) *messages.ListCallsResponse {
	s.T.Helper()
	page, err := s.Tasks.ListCalls(s.Within(), connect.NewRequest(m))
	if err != nil {
		s.T.Fatal(err)
	}
	return page.Msg
}

func ids(page *messages.ListCallsResponse) (all []string) {
	for _, call := range page.Calls {
		all = append(all, call.Id)
	}
	return all
}

func TestPagesOfCallsAreMergedNewestFirst(t *testing.T) {
	const n = 701
	s := apitest.Serve(t)
	newest := fill(s, n)
	oldest := slices.Clone(newest)
	slices.Reverse(oldest)

	for _, rows := range []int{1, 10, 97, 1000} {
		for _, page := range []int{1, 2, 3, 7, 30, 70, 71, 72} {
			for ascend, want := range map[bool][]string{false: newest, true: oldest} {
				begin, end := min((page-1)*rows, n), min(page*rows, n)
				got := list(s, &messages.ListCallsRequest{Rows: int32(rows), Page: int32(page), Ascend: ascend})
				if !slices.Equal(ids(got), want[begin:end]) || got.Total != n || (got.NextPageToken != "") != (end < n) {
					t.Errorf("page %d of %d rows, ascending %v: %d rows of %d, token %q", page, rows, ascend, len(got.Calls), got.Total, got.NextPageToken)
				}
			}
		}
	}
	if got := list(s, &messages.ListCallsRequest{}); len(got.Calls) != 10 || len(got.AsOf) != len(s.Groups)-1 {
		t.Errorf("without a number of rows: %d, as of %v", len(got.Calls), got.AsOf)
	}
}

func TestPageTokensGoOnWhereThePageEndedAlthoughCallsCome(t *testing.T) {
	const n = 60
	s := apitest.Serve(t)
	newest := fill(s, n)
	var got []string
	m := &messages.ListCallsRequest{Rows: 7, Results: true}
	for {
		page := list(s, m)
		got = append(got, ids(page)...)
		if m.PageToken = page.NextPageToken; m.PageToken == "" {
			break
		}
		if _, err := s.Tasks.Submit(s.Within(), connect.NewRequest(&messages.RunRequest{Socket: "other", Data: apitest.Data("1")})); err != nil {
			t.Fatal(err)
		}
	}
	if !slices.Equal(got, newest) {
		t.Errorf("%d calls, want the %d that were there, in order", len(got), n)
	}
}

func TestCallsAreChosenBySocketStateAndRun(t *testing.T) {
	s := apitest.Serve(t)
	newest := fill(s, 50)
	of := func(m *messages.ListCallsRequest) (int, int64) {
		got := list(s, m)
		return len(got.Calls), got.Total
	}
	others := 0
	for i := range newest {
		if socketOfCall(i, len(newest)) == "other" {
			others++
		}
	}
	if rows, total := of(&messages.ListCallsRequest{Socket: "other", Rows: 100}); rows != others || total != int64(others) {
		t.Errorf("of a socket: %d rows of %d, want %d", rows, total, others)
	}
	if _, err := s.Tasks.CancelCall(s.Within(), connect.NewRequest(&messages.CancelCallRequest{Id: newest[3]})); err != nil {
		t.Fatal(err)
	}
	for want, m := range map[int]*messages.ListCallsRequest{
		1:  {States: []string{"cancelled"}, Rows: 100},
		49: {Unfinished: true, Rows: 100},
	} {
		if rows, total := of(m); rows != want || total != int64(want) {
			t.Errorf("%v: %d rows of %d, want %d", m, rows, total, want)
		}
	}
	if got := list(s, &messages.ListCallsRequest{Tracking: newest[5]}); len(got.Calls) != 1 || got.Calls[0].Id != newest[5] {
		t.Errorf("of a run: %v", ids(got))
	}
	for request, says := range map[string]string{
		`{"socket": "othr"}`:              "did you mean other",
		`{"states": ["done"]}`:            "unknown state",
		`{"rows": 1001}`:                  "1 to 1000 rows",
		`{"rows": 101, "results": true}`:  "1 to 100 rows",
		`{"page": -1}`:                    "start at 1",
		`{"page": 2, "page_token": "AA"}`: "cannot be used together",
		`{"page_token": "/"}`:             "page token",
		`{"page_token": "` + `AQ` + `"}`:  "page token",
		`{"tracking": "17"}`:              "tracking 17",
	} {
		if status, _, text := s.Post("Tasks/ListCalls", request); status < 400 || !strings.Contains(text, says) {
			t.Errorf("%s: %d %s; want %q", request, status, text, says)
		}
	}
}

func TestListsIncludeSmallArguments(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(0)
	included := map[string]bool{}
	for size, want := range map[int]bool{100: true, 16 << 10: true, 16<<10 + 1: false, 1 << 20: false} {
		sent, err := s.Tasks.Submit(s.Within(), connect.NewRequest(&messages.RunRequest{Socket: "sample.do_something", Data: new(apitest.LargeJSON(size))}))
		if err != nil {
			t.Fatal(err)
		}
		included[sent.Msg.Id] = want
	}
	found, err := s.Tasks.FindCalls(s.Within(), connect.NewRequest(&messages.FindCallsRequest{Text: "do_something", Arguments: true}))
	if err != nil {
		t.Fatal(err)
	}
	calls := append(list(s, &messages.ListCallsRequest{Arguments: true}).Calls, found.Msg.Calls...)
	if len(calls) != 2*len(included) {
		t.Fatalf("got %d calls", len(calls))
	}
	for _, call := range calls {
		whole, err := s.Tasks.GetCall(s.Within(), connect.NewRequest(&messages.GetCallRequest{Id: call.Id, Arguments: included[call.Id]}))
		if err != nil || !proto.Equal(call.Arguments, whole.Msg.Arguments) {
			t.Errorf("the list has %d bytes of arguments, and GetCall %d: %v", proto.Size(call.Arguments), proto.Size(whole.Msg.Arguments), err)
		}
	}
	if slices.ContainsFunc(list(s, &messages.ListCallsRequest{}).Calls, func(call *messages.CallInfo) bool { return call.Arguments != nil }) {
		t.Error("a list has arguments that were not requested")
	}
	if _, err := s.Tasks.ListCalls(s.Within(), connect.NewRequest(&messages.ListCallsRequest{Arguments: true, Rows: 101})); connect.CodeOf(err) != connect.CodeInvalidArgument {
		t.Errorf("101 rows with arguments: %v", err)
	}
}
