package tables

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

const simplerHint = "split the statement into simpler ones"

// exampleValues has the columns that a hint suggests for a comparison.
var exampleValues = map[string]string{"socket": "NAME", "state": "failed", "error": "TYPE", "class": "PROCESSOR.CLASS", "attribute": "NAME"}

// narrowHint returns the hint for a scan that reads too much. It suggests only conditions that the table
// can use and that the query lacks.
func narrowHint(t *Table, q *Query) string {
	var conditions, hints []string
	for _, c := range t.Columns {
		has := func(is Takes) bool {
			return slices.ContainsFunc(q.Conditions, func(other Condition) bool { return other.Column == c.Name && other.Is == is })
		}
		switch value := exampleValues[c.Name]; {
		case c.Type == AnyType:
			hints = append(hints, "narrow the range of "+c.Name)
		case c.Takes&AtLeast != 0 && has(AtLeast):
			hints = append(hints, "shorten the period in the condition on "+c.Name)
		case c.Takes&AtLeast != 0:
			conditions = append(conditions, c.Name+" > datetime('now', '-1 hour')")
		case c.Takes&Equal != 0 && value != "" && !has(Equal):
			conditions = append(conditions, c.Name+" = '"+value+"'")
		}
	}
	if len(conditions) > 0 {
		hints = append(hints, "add a condition such as "+strings.Join(conditions, " or "))
	}
	if len(hints) == 0 {
		return simplerHint
	}
	return strings.Join(hints, ", or ")
}

// periods lists the periods that periodHint tries, longest first.
var periods = []struct {
	length time.Duration
	text   string
}{
	{24 * time.Hour, "1 day"}, {time.Hour, "1 hour"}, {10 * time.Minute, "10 minutes"}, {time.Minute, "1 minute"}, {10 * time.Second, "10 seconds"},
}

// periodHint returns the hint for a list with too many calls. It names the longest period whose calls
// a statement can read, with a margin for those that arrive meanwhile.
func (r *reading) periodHint(ctx context.Context, request *messages.ListCallsRequest) string {
	const metrics = "; the table metric has the counts and durations of longer periods"
	shorter := proto.CloneOf(request)
	shorter.Rows = 1
	for _, p := range periods {
		if shorter.Since = time.Now().Add(-p.length).UnixMicro(); shorter.Since <= request.Since {
			continue
		}
		found, err := r.callPage(ctx, shorter)
		if err != nil || found.Msg.Total == 0 { // an empty period is no help
			break
		}
		if found.Msg.Total <= MostRead*4/5 {
			return fmt.Sprintf("read a shorter period, with the condition received > datetime('now', '-%s')", p.text) + metrics
		}
	}
	return r.hint + metrics
}
