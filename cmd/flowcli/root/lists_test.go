package root

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// ListAudit returns three changes, one on each page.
func (f *fake) ListAudit(_ context.Context, r *connect.Request[messages.ListAuditRequest]) (*connect.Response[messages.ListAuditResponse], error) {
	page := &messages.ListAuditResponse{Changes: []*messages.Audited{{Time: fakeFinished, User: "=1+1", Verb: "add", Kind: messages.Kind_KIND_QUEUE, Name: "q"}}}
	if len(r.Msg.PageToken) < 2 {
		page.NextPageToken = r.Msg.PageToken + "x"
	}
	return connect.NewResponse(page), nil
}

// countingTables returns as many rows as the statement says.
type countingTables struct {
	messagesconnect.UnimplementedTablesHandler
}

func (countingTables) Select(_ context.Context, r *connect.Request[messages.SelectRequest]) (*connect.Response[messages.SelectResponse], error) {
	var n int
	_, err := fmt.Sscan(r.Msg.Statement, &n)
	limit := int(cmp.Or(r.Msg.Rows, 1000)) // a node's default
	return connect.NewResponse(&messages.SelectResponse{Columns: []string{"n"}, Rows: slices.Repeat([]string{"[-1]"}, min(n, limit)), More: n > limit}), err
}

func TestStreamingFormatsReturnEveryRow(t *testing.T) {
	s := newShell(t, &fake{tables: countingTables{}})
	for command, rows := range map[string]int{"ls dead": deadPages, "ls audit": 3, "sql 10001": 10_001} {
		for format, header := range map[string]int{"jsonl": 0, "csv": 1} {
			r := s.run(append(strings.Fields(command), "-o", format)...)
			if got := strings.Count(r.out, "\n") - header; r.code != 0 || got != rows || r.err != "" {
				t.Errorf("%s as %s: exit %d with %d rows, want %d: %s", command, format, r.code, got, rows, r.err)
			}
		}
	}
	if r := s.run("sql", "1001", "-o", "json"); strings.Count(r.out, "-1") != 1001 {
		t.Errorf("JSON has %d of 1001 rows", strings.Count(r.out, "-1"))
	}
	wants(t, s.run("ls", "dead", "--type", "nosuch", "--csv"), 0, "Socket,ID,Died,Type,Reason,What,Edited\n")
}

func TestStreamingFormatsFailWhenRowsAreMissing(t *testing.T) {
	s := newShell(t, &fake{tables: countingTables{}})
	complains(t, s.run("sql", "100001", "--csv"), 8, "more than 100000 rows")
	complains(t, s.run("sql", "100001", "-o", "json"), 8, "more than 100000 rows")
	complains(t, s.run("ls", "flows", "-o", "jsonl"), 8, "omits 2 flows")
}

func TestPageReportsMoreRows(t *testing.T) {
	s := newShell(t, &fake{tables: countingTables{}})
	for command, want := range map[string]string{
		"ls dead": "more rows are available", "ls dead -r 1 -o jsonl": "more rows are available", "ls audit -r 1 -o jsonl": "more rows are available",
		"sql 1001": "showing the first 1000 rows", "sql 3 -r 2 --csv": "showing the first 2 rows", "ls flows": "omits 2 flows",
	} {
		if r := s.run(strings.Fields(command)...); r.code != 0 || !strings.Contains(r.err, want) {
			t.Errorf("%s: exit %d, stderr %q", command, r.code, r.err)
		}
	}
}

func TestCSVHasNoFormulas(t *testing.T) {
	s := newShell(t, &fake{tables: countingTables{}})
	if r := s.run("ls", "audit", "--csv"); !strings.Contains(r.out, ",'=1+1,") {
		t.Errorf("a name is written as a formula: %s", r.out)
	}
	wants(t, s.run("sql", "1", "--csv"), 0, "n\n-1\n")
}

func TestALeadingZeroIsNotOctal(t *testing.T) {
	s := newShell(t, &fake{tables: countingTables{}})
	if r := s.run("sql", "20", "--rows", "010", "-o", "jsonl"); strings.Count(r.out, "\n") != 10 {
		t.Errorf("got %d rows, want 10: %s", strings.Count(r.out, "\n"), r.err)
	}
}
