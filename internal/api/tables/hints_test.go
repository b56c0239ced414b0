package tables

import (
	"context"
	"errors"
	"regexp"
	"strings"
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
		{r.event(), []Condition{{Column: "socket", Is: Equal}, {Column: "received", Is: AtMost}}, "add a condition such as received > datetime('now', '-1 hour')"},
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

func (s steadyCalls) ListLatest(_ context.Context, request *connect.Request[messages.ListCallsRequest]) (*connect.Response[messages.ListCallsResponse], error) {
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
				_, err := r.listCalls(t.Context(), &messages.ListCallsRequest{Since: time.Now().Add(-period).UnixMicro()}, new(Query))()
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

// countedCalls returns its totals in turn, or an error for a negative one.
type countedCalls struct {
	Calls
	totals []int64
}

func (c *countedCalls) ListLatest(_ context.Context, request *connect.Request[messages.ListCallsRequest]) (*connect.Response[messages.ListCallsResponse], error) {
	total := c.totals[0]
	if c.totals = c.totals[1:]; total < 0 || request.Msg.Rows != 1 {
		return nil, errors.New("an outage, or a request for more than a count")
	}
	return connect.NewResponse(&messages.ListCallsResponse{Total: total}), nil
}

func TestSuggestedPeriodIsShorterAndHasCalls(t *testing.T) {
	const fits = MostRead * 4 / 5
	synctest.Test(t, func(t *testing.T) {
		for _, test := range []struct {
			totals []int64 // of the periods that are shorter than an hour
			want   string
		}{{[]int64{fits}, "-10 minutes"}, {[]int64{fits + 1, 1}, "-1 minute"}, {[]int64{0, 1}, simplerHint}, {[]int64{-1, 1}, simplerHint}} {
			r := newReading(Sources{Calls: &countedCalls{totals: test.totals}})
			if got := r.periodHint(t.Context(), &messages.ListCallsRequest{Since: time.Now().Add(-time.Hour).UnixMicro()}); !strings.Contains(got, test.want) {
				t.Errorf("with %v calls, got %q, want %q", test.totals, got, test.want)
			}
		}
	})
}

func TestASlowStatementFailsWithItsLimitAndAHint(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := func(ctx context.Context, _ string, _ []*Table, _ Answer) error { <-ctx.Done(); return ctx.Err() }
		_, err := New(slow, Sources{}).Select(t.Context(), connect.NewRequest(&messages.SelectRequest{Statement: "select 1"}))
		if info := messages.InfoOf(err); !errors.Is(err, messages.Exhausted) || !strings.Contains(info.Reason, "30s") || info.Hint != simplerHint {
			t.Errorf("got %v", err)
		}
	})
}
