package calls

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

const (
	queriedSockets = 10
	queriedCalls   = 9_999 // of each socket; a statement reads at most 100,000, and the harness has made some
	queriedBytes   = 200   // of each argument and result
	queryRounds    = 5
	searchedText   = "Customer=123456"
)

// statements each read every call.
var statements = []struct{ what, sql string }{
	{"totals by socket", "select socket, count(*), round(max(ran), 3) from call group by socket"},
	{"the slowest calls", "select id, received from call order by ran desc, id limit 10"},
	{"finished calls by minute", "select substr(received, 1, 16), count(*) from call where state = 'finished' group by 1"},
	{"a text in results", "select count(*) from call where result like '%" + searchedText + "%'"},
}

// searchInSQL reads the columns that FindCalls reads.
const searchInSQL = "select count(*) from call where socket like ?1 or id like ?1 or tracking like ?1 or message like ?1 or result like ?1 or argument like ?1"

// sqliteProgram loads a file of rows into a table in memory. For each statement, it prints the median seconds and the
// result. The calls return their arguments.
const sqliteProgram = `
import json, sqlite3, statistics, sys, timeit
columns, *rows = map(json.loads, open(sys.argv[1]))
db = sqlite3.connect(":memory:")
db.execute("create table call(%s, argument)" % ", ".join(map(json.dumps, columns)))
db.executemany("insert into call values(%s?)" % ("?, " * len(columns)), [[*row, row[columns.index("result")]] for row in rows])
for statement in sys.argv[2:]:
    run = lambda: db.execute(statement).fetchall()
    print(statistics.median(timeit.repeat(run, number=1, repeat=5)), json.dumps(run(), separators=",:"))
`

// Queries compares SQL and a text search over 100,000 calls with SQLite in memory. It runs only on request.
func Queries(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Requests("SQL and search") {
		return nil
	}
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "queries"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	rows := filepath.Join(w.Dir, "rows.jsonl")
	if err := storeQueriedCalls(ctx, w, rows); err != nil {
		return err
	}
	type query struct {
		what, sql string
		run       func() (string, error)
	}
	queries := []query{{"text search", strings.ReplaceAll(searchInSQL, "?1", "'%"+searchedText+"%'"), func() (string, error) { return search(ctx, w) }}}
	for _, s := range statements {
		queries = append(queries, query{"SQL, " + s.what, s.sql, func() (string, error) {
			result, err := w.Clients[0].Select(ctx, &messages.SelectRequest{Statement: s.sql})
			return "[" + strings.Join(result.GetRows(), ",") + "]", err
		}})
	}
	args := []string{rows}
	for _, q := range queries {
		args = append(args, q.sql)
	}
	out, err := harness.RunPython(ctx, w, o.SDK, sqliteProgram, args...)
	if err != nil {
		return err
	}
	for i, line := range strings.Split(strings.TrimSpace(out), "\n") {
		var baseline float64
		if _, err := fmt.Sscan(line, &baseline); err != nil {
			return fmt.Errorf("read %q: %w", line, err)
		}
		_, want, _ := strings.Cut(line, " ")
		q := queries[i]
		profiled := w.Profiles.Take(ctx, q.what, 2*time.Second)
		took, cpu, err := timeQuery(w, q.run, want)
		if err := errors.Join(err, profiled()); err != nil {
			return fmt.Errorf("%s: %w", q.what, err)
		}
		r.AddResource(1, q.what, 1000*took, "ms")
		r.AddResource(1, q.what+", the node's CPU time", 1000*cpu, "ms")
		r.AddResource(1, q.what+", as a ratio to SQLite in memory", took/baseline, "times")
	}
	return nil
}

// storeQueriedCalls runs the calls, and writes their columns and rows to a file. Half of the sockets get batches, which
// are stored differently.
func storeQueriedCalls(ctx context.Context, w *harness.Network, file string) error {
	c := w.Clients[0]
	socket := func(i int) string { return fmt.Sprint("queried", i%queriedSockets) }
	for i := range queriedSockets {
		if err := w.CreateSocket(ctx, socket(i), "echo", &messages.Processor{BuiltinEcho: true, Concurrency: harness.Slots}); err != nil {
			return err
		}
	}
	const batch, inFlight = 99, 64 // batch divides queriedCalls
	report.Progress("running %d calls", queriedSockets*queriedCalls)
	err := harness.Parallel(inFlight, queriedSockets*queriedCalls, func(i int) (err error) {
		if i%2 == 0 {
			_, err = c.Call(ctx, &messages.RunRequest{Socket: socket(i), Data: new(harness.UniquePayload(queriedBytes))})
		} else if i/queriedSockets%batch == 0 {
			request := &messages.SubmitBatchRequest{Socket: socket(i)}
			for range batch {
				request.Data = append(request.Data, harness.UniquePayload(queriedBytes))
			}
			_, err = c.SubmitBatch(ctx, request)
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := w.Drain(ctx); err != nil {
		return err
	}
	var lines []string
	for i := range queriedSockets + 1 {
		condition := "socket = '" + socket(i) + "'"
		if i == queriedSockets {
			condition = "socket in ('" + harness.SocketEcho + "', '" + harness.SocketPython + "')"
		}
		result, err := c.Select(ctx, &messages.SelectRequest{Statement: "select * from call where " + condition, Rows: queriedCalls})
		if err != nil {
			return err
		}
		if i == 0 {
			columns, _ := json.Marshal(result.Columns) // strings always encode
			lines = append(lines, string(columns))
		}
		lines = append(lines, result.Rows...)
	}
	if len(lines) < queriedSockets*queriedCalls {
		return fmt.Errorf("only %d calls are stored", len(lines)-1)
	}
	return os.WriteFile(file, []byte(strings.Join(lines, "\n")), 0o644)
}

// search returns the number of calls that contain searchedText, in the form of an SQL result.
func search(ctx context.Context, w *harness.Network) (string, error) {
	request, found := &messages.FindCallsRequest{Text: searchedText, Rows: 100}, 0
	for {
		page, err := w.Clients[0].FindCalls(ctx, request)
		if err != nil {
			return "", err
		}
		if found += len(page.Calls); page.NextPageToken == "" {
			return fmt.Sprintf("[[%d]]", found), nil
		}
		request.PageToken = page.NextPageToken
	}
}

// timeQuery returns the medians of a query's duration and of the node's CPU time, in seconds.
func timeQuery(w *harness.Network, run func() (string, error), want string) (took, cpu float64, err error) {
	var durations, costs []float64
	for range queryRounds {
		began, before := time.Now(), w.CPUTime()
		got, err := run()
		durations, costs = append(durations, time.Since(began).Seconds()), append(costs, (w.CPUTime()-before).Seconds())
		if err != nil {
			return 0, 0, err
		}
		if got != strings.ReplaceAll(want, ".0]", "]") { // Python writes whole reals with a fraction
			return 0, 0, fmt.Errorf("got %s, but SQLite returns %s", got, want)
		}
	}
	return harness.MedianOf(durations), harness.MedianOf(costs), nil
}
