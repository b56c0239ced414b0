package root

import (
	"context"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// fakeTables returns two rows for each statement, except for one invalid statement.
type fakeTables struct {
	messagesconnect.UnimplementedTablesHandler
	statements []string
}

func (f *fakeTables) Select(_ context.Context, r *connect.Request[messages.SelectRequest]) (*connect.Response[messages.SelectResponse], error) {
	statement := strings.TrimSpace(r.Msg.Statement)
	f.statements = append(f.statements, statement)
	if statement == "wrong" {
		return nil, messages.Errorf(messages.Invalid, "select", "rows", "syntax error")
	}
	return connect.NewResponse(&messages.SelectResponse{Columns: []string{"state", "n", "n"}, Rows: []string{`["finished",9007199254740993,1.50]`, `["a \"b\", c",null,0]`}, More: r.Msg.Rows == 2}), nil
}

func (f *fakeTables) Describe(context.Context, *connect.Request[messages.DescribeRequest]) (*connect.Response[messages.DescribeResponse], error) {
	return connect.NewResponse(&messages.DescribeResponse{Tables: []*messages.TableInfo{{Name: "call", About: "one invocation", Columns: []*messages.ColumnInfo{
		{Name: "state", Type: "text", About: "how far it is", Narrows: true}}}, {Name: "dead", About: "a dead letter"}}}), nil
}

func TestSQLOutputFormats(t *testing.T) {
	f := &fakeTables{}
	s := newShell(t, &fake{tables: f})
	for _, test := range []struct {
		args []string
		want string
	}{
		{[]string{"sql", "select", "1"}, "| finished | 9007199254740993 | 1.50 |"},
		{[]string{"sql", "select 1", "--csv"}, "state,n,n\nfinished,9007199254740993,1.50\n\"a \"\"b\"\", c\",,0\n"},
		{[]string{"sql", "select 1", "-o", "jsonl"}, `{"state":"finished","n":9007199254740993,"n_2":1.50}` + "\n"},
		{[]string{"sql", "select 1", "-o", "json"}, `"more": false`},
		{[]string{"sql", "--tables"}, "one invocation"},
		{[]string{"sql", "--tables", "CALL"}, "how far it is"},
	} {
		if got := s.run(test.args...); got.code != 0 || !strings.Contains(got.out, test.want) {
			t.Errorf("%v: %d %s%s\nwant %s", test.args, got.code, got.out, got.err, test.want)
		}
	}
	if f.statements[0] != "select 1" {
		t.Errorf("it was asked %q", f.statements[0])
	}
	if got := s.run("sql", "-r", "2", "select 1"); !strings.Contains(got.err, "showing the first 2 rows") {
		t.Errorf("more rows: %s", got.err)
	}
	if got := s.run("sql", "--tables", "calls"); got.code == 0 || !strings.Contains(got.err, "call, dead") {
		t.Errorf("a table that there is not: %d %s", got.code, got.err)
	}
}

func TestStatementsOnStdinRunOneByOne(t *testing.T) {
	f := &fakeTables{}
	s := newShell(t, &fake{tables: f})
	text := "select ';' -- one; \n from x;\n\nselect \"a;\" /* ; */;select 3"
	if got := s.pipe(text, "sql"); got.code != 0 || strings.Count(got.out, "finished") != 3 {
		t.Errorf("%d %s%s", got.code, got.out, got.err)
	}
	if want := []string{"select ';' -- one; \n from x", `select "a;" /* ; */`, "select 3"}; !slices.Equal(f.statements, want) {
		t.Errorf("%q, want %q", f.statements, want)
	}
	f.statements = nil
	if got := s.pipe("select 1;\nwrong;\nselect 2;", "sql"); got.code == 0 || len(f.statements) != 2 {
		t.Errorf("a script goes on behind an error: %d %q", got.code, f.statements)
	}
	if got := s.pipe("\n", "sql"); got.code == 0 || !strings.Contains(got.err, "no SQL statement") {
		t.Errorf("nothing: %d %s", got.code, got.err)
	}
}
