package tables

import (
	"context"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
)

func TestHintSuggestsOnlyConditionsThatTheTableUsesAndTheQueryLacks(t *testing.T) {
	r := newReading(Sources{})
	for _, test := range []struct {
		table *Table
		has   []Condition
		want  string
	}{
		{r.call(), nil, "add a condition such as socket = 'NAME' or state = 'failed' or received > datetime('now', '-1 hour')"},
		{r.call(), []Condition{{Column: "received", Is: AtLeast}, {Column: "state", Is: Equal}}, "shorten the period in the condition on received, or add a condition such as socket = 'NAME'"},
		{r.event(), []Condition{{Column: "socket", Is: Equal}}, "add a condition such as received > datetime('now', '-1 hour')"},
		{r.dead(), []Condition{{Column: "socket", Is: Equal}}, "add a condition such as died > datetime('now', '-1 hour') or error = 'TYPE'"},
		{r.actor(), nil, "add a condition such as class = 'PROCESSOR.CLASS'"},
		{r.actor(), []Condition{{Column: "class", Is: Equal}}, simplerHint},
	} {
		if got := narrowHint(test.table, &Query{Conditions: test.has}); got != test.want {
			t.Errorf("%s with %v: %s", test.table.Name, test.has, got)
		}
	}
}

// steadyCalls has received the same number of calls in each second of the last week.
type steadyCalls struct {
	Calls
	rate int64
}

func (s steadyCalls) ListCalls(_ context.Context, request *connect.Request[messages.ListCallsRequest]) (*connect.Response[messages.ListCallsResponse], error) {
	period := min(time.Since(time.UnixMicro(request.Msg.Since)), 7*24*time.Hour)
	return connect.NewResponse(&messages.ListCallsResponse{Total: s.rate * int64(period.Seconds())}), nil
}

func TestSuggestedPeriodCanBeRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lengths := map[string]time.Duration{}
		for _, p := range periods {
			lengths[p.text] = p.length
		}
		for rate, want := range map[int64]string{2: "1 hour", 28: "10 minutes", 1000: "1 minute", 5000: "10 seconds"} {
			read := func(period time.Duration) error {
				r := newReading(Sources{Calls: steadyCalls{rate: rate}})
				_, err := r.listCalls(t.Context(), &messages.ListCallsRequest{Since: time.Now().Add(-period).UnixMicro()}, 0)()
				return err
			}
			hint := messages.InfoOf(read(24 * time.Hour)).GetHint()
			if found := regexp.MustCompile(`received > datetime\('now', '-(.*?)'\)`).FindStringSubmatch(hint); found == nil || found[1] != want {
				t.Errorf("at %d calls a second, the hint is %q", rate, hint)
			} else if err := read(lengths[found[1]]); err != nil {
				t.Errorf("at %d calls a second, following the hint fails: %v", rate, err)
			}
		}
	})
}
