//go:build !wasip1

package sink

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/sinkurl"
)

// postgres is a table with a row for each call. Its id is the key, so that a call that comes again changes nothing.
type postgres struct {
	connection *pgx.Conn
	insert     string
}

// types are those of the table's columns. A json column keeps the digits of a number, and jsonb would not.
var types = map[kind]string{asText: "text", asTime: "timestamptz", asInteger: "bigint", asJSON: "json"}

func openPostgres(ctx context.Context, a sinkurl.Address, password string) (Target, error) {
	u := *a.URL
	query := u.Query()
	table := pgx.Identifier(strings.Split(cmp.Or(query.Get("table"), "call"), ".")).Sanitize()
	query.Del("table")
	u.RawQuery = query.Encode()
	config, err := pgx.ParseConfig(u.String())
	if err != nil {
		return nil, err
	}
	if password != "" {
		config.Password = password
	}
	connection, err := pgx.ConnectConfig(ctx, config)
	// pgx tries with TLS and without, and tells of both: one cause is enough.
	if refused := (*pgconn.PgError)(nil); errors.As(err, &refused) {
		return nil, refused
	}
	if unreached := (*net.OpError)(nil); errors.As(err, &unreached) {
		return nil, unreached
	}
	if err != nil {
		return nil, err
	}
	var defined, names, places []string
	for i, c := range columns {
		name := pgx.Identifier{c.name}.Sanitize()
		names, places = append(names, name), append(places, fmt.Sprintf("$%d", i+1))
		defined = append(defined, name+" "+types[c.kind])
	}
	defined[0] += " primary key"
	p := &postgres{connection, fmt.Sprintf("insert into %s (%s) values (%s) on conflict do nothing", table, strings.Join(names, ", "), strings.Join(places, ", "))}
	if err := p.make(ctx, table, defined); err != nil {
		return nil, errors.Join(err, connection.Close(ctx))
	}
	return p, nil
}

// make makes the table when it is missing. Whoever may only write to one that is there needs no right to make any.
func (p *postgres) make(ctx context.Context, table string, columns []string) error {
	var there bool
	if err := p.connection.QueryRow(ctx, "select to_regclass($1) is not null", table).Scan(&there); err != nil || there {
		return err
	}
	_, err := p.connection.Exec(ctx, fmt.Sprintf("create table if not exists %s (%s)", table, strings.Join(columns, ", ")))
	var refused *pgconn.PgError
	if errors.As(err, &refused) && refused.Code == "23505" { // another node made it at the same time
		return nil
	}
	return err
}

func (p *postgres) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), closeLimit)
	defer cancel()
	return p.connection.Close(ctx)
}

// Write writes all calls in one transaction or, when the server refuses one of them, those before it.
func (p *postgres) Write(ctx context.Context, calls []*messages.Call) error {
	err := p.send(ctx, calls)
	if !refusesData(err) {
		return err
	}
	for i := range calls {
		if err := p.send(ctx, calls[i:i+1]); refusesData(err) {
			return &Refusal{i, err}
		} else if err != nil {
			return err
		}
	}
	return nil
}

func (p *postgres) send(ctx context.Context, calls []*messages.Call) error {
	batch := &pgx.Batch{} // without a transaction of its own, what is sent together is one
	for _, c := range calls {
		batch.Queue(p.insert, row(c)...)
	}
	return p.connection.SendBatch(ctx, batch).Close()
}

// refusesData says that a value is none that the table can hold: class 22 of PostgreSQL's error codes.
func refusesData(err error) bool {
	var refused *pgconn.PgError
	return errors.As(err, &refused) && strings.HasPrefix(refused.Code, "22")
}

func row(c *messages.Call) []any {
	values := make([]any, len(columns))
	for i, column := range columns {
		switch v := column.get(c).(type) {
		case string:
			values[i] = strings.ReplaceAll(v, "\x00", "\uFFFD") // no text of PostgreSQL holds it
		case json.RawMessage:
			values[i] = string(v)
		default:
			values[i] = v
		}
	}
	return values
}
