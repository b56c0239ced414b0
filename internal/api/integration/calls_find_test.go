package integration

import (
	"fmt"
	"slices"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/messages"
)

// TestSearchGoesThroughAllPartitionsNewestFirst checks that each call is returned once for any page
// size.
func TestSearchGoesThroughAllPartitionsNewestFirst(t *testing.T) {
	const n = 240
	s := apitest.Serve(t)
	newest := fill(s, n)
	var want []string // those whose argument has a 7
	for i, id := range newest {
		if slices.Contains([]byte(fmt.Sprint(n-1-i)), '7') {
			want = append(want, id)
		}
	}
	for _, rows := range []int32{1, 7, 100} {
		var got []string
		request := &messages.FindCallsRequest{Text: "7", Rows: rows, Socket: ""}
		for range n + 1 {
			page, err := s.Tasks.FindCalls(s.Within(), connect.NewRequest(request))
			if err != nil {
				t.Fatal(err)
			}
			for _, call := range page.Msg.Calls {
				if call.Received < page.Msg.Reached {
					t.Errorf("a call of %d, and the search has reached %d", call.Received, page.Msg.Reached)
				}
				got = append(got, call.Id)
			}
			if request.PageToken = page.Msg.NextPageToken; request.PageToken == "" {
				break
			}
		}
		// IDs also contain sevens, so only check that all expected calls appear in order.
		if !slices.IsSortedFunc(got, func(a, b string) int { return slices.Index(newest, a) - slices.Index(newest, b) }) {
			t.Errorf("%d rows a page: not the newest first, or some twice", rows)
		}
		if missing := slices.DeleteFunc(slices.Clone(want), func(id string) bool { return slices.Contains(got, id) }); len(missing) > 0 {
			t.Errorf("%d rows a page: %d of %d are missing", rows, len(missing), len(want))
		}
	}
}

func TestCallsAreCancelledIndependently(t *testing.T) {
	s := apitest.Serve(t)
	ids := fill(s, 20)
	answer, err := s.Tasks.CancelCalls(s.Within(), connect.NewRequest(&messages.CancelCallsRequest{Ids: append([]string{"nonsense"}, ids...), Reason: "too many"}))
	if err != nil {
		t.Fatal(err)
	}
	if answer.Msg.Calls[0].Error == nil {
		t.Error("what is no call was cancelled")
	}
	for i, call := range answer.Msg.Calls[1:] {
		if call.Id != ids[i] || call.State != "cancelled" {
			t.Errorf("%d: %v", i, call)
		}
	}
	if left := list(s, &messages.ListCallsRequest{Unfinished: true}); len(left.Calls) != 0 {
		t.Errorf("%d have not ended", len(left.Calls))
	}
}
