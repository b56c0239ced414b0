package tables_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/internal/api/tables/sqlite"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// served is a network with calls that ended in several ways.
type served struct {
	*apitest.Server
	messagesconnect.TablesClient
	ids []string // of calls, in the order in which they were sent
}

func serve(t *testing.T) *served {
	s := &served{Server: apitest.Serve(t, func(c *api.Config) { c.SQL = sqlite.Select })}
	s.TablesClient = messagesconnect.NewTablesClient(http.DefaultClient, s.URL)
	s.Quickstart(1)
	for _, socket := range []string{"do_something", "do_something", "fails", "emit_one", "do_something"} {
		request := &messages.RunRequest{Socket: "sample." + socket}
		if socket != "fails" {
			request.Data = new(`"x"`)
		}
		call, err := s.Run(request)
		if err != nil {
			t.Fatal(err)
		}
		s.ids = append(s.ids, call.Id)
	}
	return s
}

func (s *served) rows(statement string) ([]string, error) {
	s.T.Helper()
	answer, err := s.Select(s.Within(), connect.NewRequest(&messages.SelectRequest{Statement: statement}))
	if err != nil {
		return nil, err
	}
	return answer.Msg.Rows, nil
}

func TestStatementsRead(t *testing.T) {
	s := serve(t)
	call, err := s.Tasks.GetCall(s.Within(), connect.NewRequest(&messages.GetCallRequest{Id: s.ids[1]}))
	if err != nil {
		t.Fatal(err)
	}
	second := time.UnixMicro(call.Msg.Received).UTC().Format("2006-01-02 15:04:05.000000Z")
	for statement, want := range map[string][]string{
		"select state, count(*) from call group by state order by state":                                                                         {`["failed",1]`, `["finished",4]`},
		"select state from call order by state desc":                                                                                             {`["finished"]`, `["finished"]`, `["finished"]`, `["finished"]`, `["failed"]`},
		"select state, count(*) from call where owner = 'nobody' group by state":                                                                 {},
		"select state, count(*) from call where error = 'ValueError' group by state":                                                             {`["failed",1]`},
		"select state, count(*) from call where tracking = '" + s.ids[2] + "' group by state":                                                    {`["failed",1]`},
		"select count(*) from call where socket = 'sample.do_something'":                                                                         {`[3]`},
		"select count(*) from call where socket = 'sample.do_something' and state='FAILED'":                                                      {`[0]`},
		"select count(*) from call where socket = 'nobody has it'":                                                                               {`[0]`},
		"select socket from call where state in ('failed', 'expired')":                                                                           {`["sample.fails"]`},
		"select id from call order by received":                                                                                                  quoted(s.ids),
		"select id from call order by received desc limit 2":                                                                                     quoted([]string{s.ids[4], s.ids[3]}),
		"select id from call order by received desc limit 1 offset 3":                                                                            quoted(s.ids[1:2]),
		"select id from call where received > '" + second + "' order by received":                                                                quoted(s.ids[2:]),
		"select id from call where received <= '" + second + "' order by received desc":                                                          quoted([]string{s.ids[1], s.ids[0]}),
		"select id from call where received < '" + second + "' order by received":                                                                quoted(s.ids[:1]),
		"select socket, error from call where id = '" + s.ids[2] + "'":                                                                           {`["sample.fails","ValueError"]`},
		"select count(*) from call where id = 'none' or id is null":                                                                              {`[0]`},
		"select name from event where call_id = '" + s.ids[0] + "' and attempt = 0":                                                              {`["received"]`},
		"select s.name from call c join socket s on s.id = c.socket_id and s.task_id = c.task_id where state = 'failed'":                         {`["sample.fails"]`},
		"select socket, edited from dead":                                                                                                        {`["sample.fails",0]`},
		"select name, processor, queue from socket where task = 'fails'":                                                                         {`["sample.fails","proc1","q"]`},
		"select s.task, count(c.id) from socket s left join call c on c.socket = s.name where s.task in ('fails', 'hold') group by 1 order by 1": {`["fails",1]`, `["hold",0]`},
		"select 9223372036854775807, 1.5, null, x'00ff', '<a>' -- and a comment":                                                                 {`[9223372036854775807,1.5,null,"00ff","<a>"]`},
	} {
		if got, err := s.rows(statement); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s\n%v, %v; want %v", statement, got, err, want)
		}
	}
}

// The calls fill several pages, and the large results end some pages early.
func TestLongListsHaveEachCallOnce(t *testing.T) {
	s := serve(t)
	const calls, large = 4200, 24 // later pages reuse the memory of earlier ones
	submit := func(data ...string) {
		batch, err := s.Tasks.SubmitBatch(s.Within(), connect.NewRequest(&messages.SubmitBatchRequest{Socket: "sample.emit_one", Data: data}))
		if err != nil {
			t.Fatal(err)
		}
		first, _ := messages.ParseCallID(batch.Msg.First)
		if _, err := s.Tasks.Result(s.Within(), connect.NewRequest(&messages.ResultRequest{Id: first.At(len(data) - 1).String()})); err != nil {
			t.Fatal(err)
		}
	}
	for i := range large {
		submit(fmt.Sprintf(`"%0200000d"`, i))
	}
	var numbers []string
	for i := range calls {
		numbers = append(numbers, fmt.Sprint(i))
	}
	for batch := range slices.Chunk(numbers, 1050) {
		submit(batch...)
	}
	all := calls + large + len(s.ids)
	for statement, want := range map[string]string{
		"select count(*), count(distinct id) from call":                                                   fmt.Sprintf("[%d,%[1]d]", all),
		"select count(*), count(distinct result) from call where socket = 'sample.emit_one'":              fmt.Sprintf("[%d,%[1]d]", calls+large+1),
		"select count(*) from call where state = 'finished' and length(result) = 200002":                  fmt.Sprintf("[%d]", large),
		"select count(distinct call_id) from event where name = 'postrun' and socket = 'sample.emit_one'": fmt.Sprintf("[%d]", calls+large+1),
		"select count(distinct id) from (select id, result from call order by received limit 1160)":       "[1160]",
	} {
		if got, err := s.rows(statement); err != nil || !slices.Equal(got, []string{want}) {
			t.Errorf("%s\n%v, %v; want %v", statement, got, err, want)
		}
	}
}

func TestColumnTagFindsCallsAndLeavesAliasesAlone(t *testing.T) {
	s := serve(t)
	for _, tags := range [][]string{{"order=7", "shop=a"}, {"order=8", "shop=a"}} {
		if _, err := s.Run(&messages.RunRequest{Socket: "sample.do_something", Data: new(`"x"`), Tags: tags}); err != nil {
			t.Fatal(err)
		}
	}
	for statement, want := range map[string][]string{
		"select tag, tags ->> 'shop' from call where tag = 'order=7'":                 {`["order=7","a"]`},
		"select count(*) from call where tag in ('order=7', 'order=8', 'order=9')":    {`[2]`},
		"select count(*) from call where tag = 'shop=a' and state = 'finished'":       {`[2]`},
		"select state, count(*) from call where tag = 'order=7' group by state":       {`["finished",1]`},
		"select tags ->> 'shop' as tag, count(*) from call group by tag order by tag": {`[null,5]`, `["a",2]`},
		"select tags ->> 'shop' as TAG, count(*) from call group by TAG order by 1":   {`[null,5]`, `["a",2]`},
		"select tags ->> 'order' as tag from call where tag = '8'":                    {`["8"]`},
	} {
		if got, err := s.rows(statement); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s\n%v, %v; want %v", statement, got, err, want)
		}
	}
	all, err := s.Select(s.Within(), connect.NewRequest(&messages.SelectRequest{Statement: "select * from call where tag = 'order=7'"}))
	must(t, err)
	for column, want := range map[string]bool{"id": true, "tags": true, "tag": false, "cause": false, "limit_key": false, "cost": false} {
		if slices.Contains(all.Msg.Columns, column) != want {
			t.Errorf("select * returns %q; want %s in it: %t", all.Msg.Columns, column, want)
		}
	}
}

func TestAHiddenIntegerColumnCanBeNamed(t *testing.T) {
	s := serve(t)
	const statement = "select count(*) > 0 from call where cost is null or cost = 0"
	if got, err := s.rows(statement); err != nil || !slices.Equal(got, []string{"[1]"}) {
		t.Errorf("%s\n%v, %v", statement, got, err)
	}
}

func quoted(ids []string) (rows []string) {
	for _, id := range ids {
		rows = append(rows, fmt.Sprintf("[%q]", id))
	}
	return rows
}

func TestStatementsThatDoMoreThanReadAreRefused(t *testing.T) {
	s := serve(t)
	for statement, want := range map[string]string{
		"delete from call": "only read-only statements", "create table x(a)": "only read-only statements", "attach 'x' as y": "only read-only statements",
		"pragma temp_store = 1": "only read-only statements", "select 1; select 2": "separately", "": "statement is required", "-- nothing": "statement is required",
		"select staet from call": "did you mean state?", "select gitrepo from call": "table processor has this column", "select * from calls": "did you mean call?", "select commit from call": `the column name: "commit"`,
		"select 1 from call where state = 'done'": "unknown state", "select 1 from call where received > '2026-01-01T00:00:00Z'": "datetime(",
		"select 1 from call where received > '2026-01-01 00:00:00+01:00'": "another time zone",
		"select zeroblob(100000000)":                                      "MiB", "select load_extension('x')": "no such function",
		"select " + strings.Repeat(" ", 70_000) + "1": "bytes",
	} {
		if got, err := s.rows(statement); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40s: %v, %v; want an error with %q", statement, got, err, want)
		}
	}
	if calls, err := s.rows("select count(*) from call"); err != nil || calls[0] != "[5]" {
		t.Errorf("afterwards there are %v calls, %v", calls, err)
	}
}

func TestAnswersAreBounded(t *testing.T) {
	s := serve(t)
	answer, err := s.Select(s.Within(), connect.NewRequest(&messages.SelectRequest{Statement: "select id from call", Rows: 3}))
	if err != nil || len(answer.Msg.Rows) != 3 || !answer.Msg.More {
		t.Errorf("3 rows of 5: %v, %v", answer, err)
	}
	if _, err := s.Select(s.Within(), connect.NewRequest(&messages.SelectRequest{Statement: "select 1", Rows: 100_001})); err == nil {
		t.Error("100,001 rows can be asked for")
	}
	long := "with recursive n(i) as (select 1 union all select i + 1 from n limit 9000) select i, printf('%.*c', 5000, 'x') from n"
	if _, err := s.Select(s.Within(), connect.NewRequest(&messages.SelectRequest{Statement: long, Rows: 10_000})); err == nil || !strings.Contains(err.Error(), "16 MiB") {
		t.Errorf("45 MB: %v", err)
	}
	if err := sqlite.Select(t.Context(), "select 1", nil, outOfMemory{}); err == nil || !strings.Contains(err.Error(), "aborted: out of memory") {
		t.Errorf("after a panic: %v", err)
	}
}

// outOfMemory panics, as the engine does at its memory limit.
type outOfMemory struct{}

func (outOfMemory) Columns([]string) {}

func (outOfMemory) Row([]any) (bool, error) { panic("out of memory") }

// TestColumnsHaveDescriptions checks that `flowcli sql --tables` describes every column.
func TestColumnsHaveDescriptions(t *testing.T) {
	s := serve(t)
	all, err := s.Describe(s.Within(), connect.NewRequest(&messages.DescribeRequest{}))
	if err != nil || len(all.Msg.Tables) < 15 {
		t.Fatalf("%v, %v", all, err)
	}
	for _, table := range all.Msg.Tables {
		for _, c := range table.Columns {
			if c.About == "" || c.Type == "" {
				t.Errorf("%s.%s says nothing of itself", table.Name, c.Name)
			}
		}
		if _, err := s.rows("select * from " + table.Name); err != nil {
			t.Errorf("%s: %v", table.Name, err)
		}
	}
}

func TestAMessageAtAGateIsNoRow(t *testing.T) {
	s := serve(t)
	for i, plug := range []string{"one", "two"} {
		s.Create(&messages.Object{Name: plug, Kind: messages.Kind_KIND_PLUG, Spec: &messages.Object_Plug{Plug: &messages.Plug{
			Source: []string{"sample.hold", "sample.fails"}[i], Target: "sample.add_two", Argument: plug}}})
	}
	for _, argument := range []string{"one", "two"} { // it waits, and then is joined
		sent, err := s.Tasks.Submit(s.Within(), connect.NewRequest(&messages.RunRequest{Socket: "sample.add_two", Named: map[string]string{argument: "1"}, ToGate: true}))
		must(t, err)
		byID, err := s.rows("select count(*) from call where id = '" + sent.Msg.Id + "'")
		must(t, err)
		scanned, err := s.rows("select count(*) from call where +id = '" + sent.Msg.Id + "'")
		if err != nil || !slices.Equal(byID, scanned) {
			t.Errorf("argument %s: %v by id, and %v in a scan, %v", argument, byID, scanned, err)
		}
	}
}
