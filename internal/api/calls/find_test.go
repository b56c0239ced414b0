package calls

import (
	"context"
	"testing"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/messages"
)

// keyIgnorer is an older node, which returns the calls of all mailboxes.
type keyIgnorer struct{ backend.Cluster }

func (keyIgnorer) Query(context.Context, *messages.QueryRequest) (*messages.QueryResponse, error) {
	return &messages.QueryResponse{Page: &messages.CallPage{Calls: []*messages.Call{{Seq: 3, MailboxKey: "a"}, {Seq: 2, MailboxKey: "b"}, {Seq: 1, MailboxKey: "a"}}}}, nil
}

func TestSearchFiltersByMailboxKeyIfANodeIgnoresIt(t *testing.T) {
	for key, want := range map[string]int{"": 3, "a": 2, "b": 1, "c": 0} {
		s := &search{service: &Service{cluster: keyIgnorer{}}, rows: 10, parts: []*partitionScan{{group: 1}},
			query: &messages.FindQuery{List: new(messages.ListCallsRequest), MailboxKey: key}}
		if page, err := s.page(t.Context(), endOfTime); err != nil || len(page.Calls) != want {
			t.Errorf("key %q: got %d calls and %v, want %d calls", key, len(page.GetCalls()), err, want)
		}
	}
}
