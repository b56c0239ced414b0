package tables

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"math"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/levelgate"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// The operation and subject of errors.
const (
	Op      = "select"
	Subject = "rows"
)

// Limits per statement. They reserve the node's memory and CPU time for calls.
const (
	usualRows         = 1000
	mostRows          = MostRead
	maxResultBytes    = 16 << 20         // per result
	maxStatementBytes = 64 << 10         // bytes of a statement
	statementTimeout  = 30 * time.Second // per statement
	maxConcurrent     = 2                // concurrent statements; others wait
	// MostRead is how many calls, dead letters and objects one statement may read.
	MostRead = 100_000
)

// Sources are the API methods that tables read from.
type Sources struct {
	Calls   Calls
	Letters Letters
	Objects Objects
	Actors  Actors
	Metrics Metrics
	Guard   Guard
	Levels  *levelgate.Gate

	Partitions func(context.Context) ([]messages.GroupID, error)
	IsLost     func(messages.GroupID) bool // the partition has no quorum
}

// Service implements the methods of messages.Tables.
type Service struct {
	messagesconnect.UnimplementedTablesHandler
	engine  Engine
	sources Sources
	running chan struct{}
}

// New creates the service. Without an engine it can only describe the tables.
func New(engine Engine, sources Sources) *Service {
	return &Service{engine: engine, sources: sources, running: make(chan struct{}, maxConcurrent)}
}

// Describe returns the tables.
func (s *Service) Describe(context.Context, *connect.Request[messages.DescribeRequest]) (*connect.Response[messages.DescribeResponse], error) {
	response := &messages.DescribeResponse{}
	for _, t := range newReading(s.sources).tables() {
		response.Tables = append(response.Tables, t.info())
	}
	return connect.NewResponse(response), nil
}

// Select runs a statement.
func (s *Service) Select(ctx context.Context, request *connect.Request[messages.SelectRequest]) (*connect.Response[messages.SelectResponse], error) {
	const Op, Subject = Op, Subject
	m := request.Msg
	rows, err := rpc.Rows(Op, Subject, m.Rows, usualRows, mostRows)
	switch {
	case err != nil:
		return nil, err
	case s.engine == nil:
		return nil, messages.Errorf(messages.Unavailable, Op, Subject, "internal error: this node has no SQL engine")
	case strings.TrimSpace(m.Statement) == "":
		return nil, messages.Errorf(messages.Invalid, Op, Subject, "an SQL statement is required").WithHint("list the tables with `flowcli sql --tables`")
	case len(m.Statement) > maxStatementBytes:
		return nil, messages.Errorf(messages.Invalid, Op, Subject, "the statement is too long: %d bytes (limit %d)", len(m.Statement), maxStatementBytes)
	}
	bounded, cancel := context.WithTimeout(ctx, statementTimeout)
	defer cancel()
	select {
	case s.running <- struct{}{}:
		defer func() { <-s.running }()
	case <-bounded.Done():
		return nil, messages.Errorf(messages.Exhausted, Op, Subject, "this node is busy with other SQL statements (limit %d at a time)", maxConcurrent).WithHint("try again")
	}
	answer := &answer{rows: rows}
	reads := newReading(s.sources)
	defer reads.prefetching.Wait()
	defer cancel()
	err = s.engine(bounded, m.Statement, reads.tables(), answer)
	if err != nil && ctx.Err() == nil && errors.Is(bounded.Err(), context.DeadlineExceeded) {
		err = messages.Errorf(messages.Exhausted, Op, Subject, "the statement took longer than %v", statementTimeout).WithHint("%s", reads.hint)
	}
	if err != nil {
		return nil, rpc.Annotate(ctx, err, Op, Subject)
	}
	return connect.NewResponse(&answer.SelectResponse), nil
}

// answer collects a statement's result.
type answer struct {
	messages.SelectResponse
	rows  int
	bytes int
	line  bytes.Buffer
}

func (a *answer) Columns(names []string) { a.SelectResponse.Columns = names }

func (a *answer) Row(values []any) (more bool, err error) {
	if len(a.Rows) == a.rows {
		a.More = true
		return false, nil
	}
	for i, v := range values {
		if f, ok := v.(float64); ok && math.IsInf(f, 0) {
			return false, messages.Errorf(messages.Invalid, Op, Subject, "the column %s has an infinite number, which JSON cannot represent", a.SelectResponse.Columns[i]).
				WithHint("convert it with cast(VALUE as text)")
		}
	}
	a.line.Reset()
	to := json.NewEncoder(&a.line)
	to.SetEscapeHTML(false)
	if err := to.Encode(values); err != nil {
		return false, err
	}
	row := strings.TrimSuffix(a.line.String(), "\n")
	if a.bytes += len(row); a.bytes > maxResultBytes {
		return false, messages.Errorf(messages.Exhausted, Op, Subject, "the result is larger than %d MiB", maxResultBytes>>20).
			WithHint("select fewer columns, or use LIMIT")
	}
	a.Rows = append(a.Rows, row)
	return true, nil
}
