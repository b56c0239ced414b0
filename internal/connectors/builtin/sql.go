package builtin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/elasticcode/flow/internal/connectors/broker/postgres"
	"github.com/elasticcode/flow/internal/connectors/builtin/catalog"
)

// database is a PostgreSQL connection. Each call opens its own session, so that a statement such as
// SET cannot affect later calls.
type database struct {
	config *pgconn.Config
	types  *pgtype.Map
}

func openSQL(s settings) (map[string]function, error) {
	config, err := postgres.Config(s.connection())
	if err != nil {
		return nil, err
	}
	d := &database{config, pgtype.NewMap()}
	return map[string]function{"query": d.query, "execute": d.execute, catalog.Check: s.checkWith(d.probe, config.Password)}, nil
}

func (d *database) probe(ctx context.Context) (string, error) {
	conn, err := d.connect(ctx)
	if err != nil {
		return "", sqlFailure(err)
	}
	_ = conn.Close(ctx) // the login is what matters
	return "logged in to the database", nil
}

// unsetPostgresDefaults keeps the driver from adding the node's PostgreSQL settings to a connection's.
// The driver finds ~/.pgpass and the node's client certificate through HOME.
func unsetPostgresDefaults() {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); name == "HOME" || strings.HasPrefix(name, "PG") {
			_ = os.Unsetenv(name) // it cannot fail on Unix
		}
	}
}

// rowReader returns the rows of a running statement as JSON.
type rowReader func() (json.RawMessage, error)

func (d *database) query(ctx context.Context, c *call) (any, error) {
	return d.run(ctx, c, true, func(_ *pgconn.ResultReader, rows rowReader) (any, error) { return rows() })
}

func (d *database) execute(ctx context.Context, c *call) (any, error) {
	return d.run(ctx, c, false, func(reader *pgconn.ResultReader, rows rowReader) (any, error) {
		var result struct {
			Affected int64           `json:"rows_affected"`
			Rows     json.RawMessage `json:"rows,omitempty"`
			Omitted  string          `json:"rows_omitted,omitempty"`
		}
		if len(reader.FieldDescriptions()) > 0 {
			var err error
			if result.Rows, err = rows(); err != nil {
				result.Omitted = err.Error() // if the statement itself failed, Close reports that
			}
		}
		tag, err := reader.Close()
		if err != nil {
			return nil, err
		}
		result.Affected = tag.RowsAffected()
		text, err := encode(result) // before the commit, because it can fail
		return json.RawMessage(text), err
	})
}

// run runs the call's statement. The extended protocol accepts only one statement, so a query cannot
// end its read-only transaction and then write.
func (d *database) run(ctx context.Context, c *call, readOnly bool, read func(*pgconn.ResultReader, rowReader) (any, error)) (result any, err error) {
	var args struct {
		SQL    string
		Params []json.RawMessage
	}
	if err := c.bind(catalog.SQL, &args); err != nil {
		return nil, err
	}
	ctx, done := withTimeout(ctx, ioTimeout)
	defer done(&err)
	defer func() { err = sqlFailure(err) }()
	conn, err := d.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close(ctx) }() // which rolls back an open transaction
	if readOnly {
		if err := conn.Exec(ctx, "begin read only").Close(); err != nil {
			return nil, err
		}
	}
	statement, err := conn.Prepare(ctx, "", args.SQL, nil)
	if err != nil {
		return nil, err
	}
	if len(args.Params) != len(statement.ParamOIDs) {
		return nil, invalidf("the statement has %d parameters, but params has %d values", len(statement.ParamOIDs), len(args.Params))
	}
	types, err := describeTypes(ctx, conn, d.types, statement)
	if err != nil {
		return nil, err
	}
	values := make([][]byte, len(args.Params))
	for i, p := range args.Params {
		values[i] = types.parameter(p, statement.ParamOIDs[i])
	}
	// PostgreSQL commits when it receives Sync, so that message is sent only after the result has arrived.
	// If this process is killed earlier, the statement is rolled back. Unlike BEGIN, this still allows
	// VACUUM and procedures that commit.
	pipeline := conn.StartPipeline(ctx)
	pipeline.SendQueryParams(args.SQL, values, statement.ParamOIDs, nil, nil)
	pipeline.SendFlushRequest()
	if err := pipeline.Flush(); err != nil {
		return nil, err
	}
	started, err := pipeline.GetResults()
	if err != nil {
		return nil, err
	}
	reader, ok := started.(*pgconn.ResultReader)
	if !ok {
		return nil, invalidf("the argument sql contains no statement")
	}
	if result, err = read(reader, func() (json.RawMessage, error) { return types.rows(reader) }); err != nil {
		return nil, err
	}
	if err := pipeline.Sync(); err != nil {
		return nil, err
	}
	return result, pipeline.Close()
}

// connect opens a session whose statement stops, and releases its locks, if this process is killed.
func (d *database) connect(ctx context.Context) (*pgconn.PgConn, error) {
	conn, err := pgconn.ConnectConfig(ctx, d.config)
	if err != nil {
		return nil, err
	}
	// Servers before version 14 reject the setting. They finish the statement, and then roll it back.
	if err := conn.Exec(ctx, "set client_connection_check_interval = 1000").Close(); err != nil && conn.IsClosed() {
		return nil, err
	}
	return conn, nil
}

// sqlFailure classifies an error of the server. Lost connections, deadlocks, exhausted resources and
// shutdowns can be retried.
func sqlFailure(err error) error {
	refused, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return err
	}
	retry := slices.ContainsFunc([]string{"08", "40", "53", "57"}, func(class string) bool { return strings.HasPrefix(refused.Code, class) })
	return &failure{kind: "SQLError", message: fmt.Sprintf("%s (SQLSTATE %s)", refused.Message, refused.Code), retry: retry}
}
