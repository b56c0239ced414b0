// Package postgres reads an outbox table.
//
// The reader selects the oldest rows, and deletes them once their calls are stored. It keeps no cursor,
// because sequence numbers commit out of order. It keeps no state in the session either, so it works
// through PgBouncer.
package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/elasticcode/flow/internal/connectors/broker"
	"github.com/elasticcode/flow/messages"
)

const (
	maxRows      = 256
	maxBytes     = 8 << 20 // of the rows of a batch before its last
	maxSockets   = 100     // that Lag lists
	pollInterval = 100 * time.Millisecond
	maxInterval  = 5 * time.Second
)

// receipt identifies a row. Its sequence number alone would not, because a table that was truncated,
// restored or created again reuses the numbers.
const receipt = `concat_ws(':', seq, hashtextextended(key::text, 0), hashtextextended(socket::text, 0),
  hashtextextended(args::text, 0), hashtextextended(kwargs::text, 0), hashtextextended(options::text, 0))`

// storedRows selects the rows with the sequence numbers in $1 and the receipts in $2.
const storedRows = ` where seq = any($1::bigint[]) and ` + receipt + ` = any($2::text[])`

// selectRows returns the oldest rows for the sockets in $1. It truncates a row that no call can hold.
const selectRows = `
with oldest as (
  select seq, key, socket, args::text, kwargs::text, options::text from %[1]s
  where socket in (select json_array_elements_text($1::json)) order by seq limit $2::int
), sized as (
  select *, octet_length(args)::bigint + octet_length(kwargs) + octet_length(options) as size from oldest
), summed as (
  select *, sum(size) over (order by seq) - size as before from sized
)
select seq, left(key, 1000), socket, case when size > %[2]d then left(args, 65536) else args end,
  case when size > %[2]d then left(kwargs, 65536) else kwargs end, left(options, 65536), size, ` + receipt + `
from summed where before < %[3]d order by seq`

type outbox struct {
	conn  *pgconn.PgConn
	name  string
	table string    // quoted
	next  time.Time // of the next poll
}

// Subscribe connects to a database. The topic is a table's name, with an optional schema.
func Subscribe(ctx context.Context, s broker.Settings, to broker.Subscription) (broker.Reader, error) {
	config, err := Config(s)
	if err != nil {
		return nil, err
	}
	dropNodeCredentials(config, s)
	if config.ConnectTimeout == 0 && slices.ContainsFunc(config.Fallbacks, func(f *pgconn.FallbackConfig) bool { return f.Host != config.Host || f.Port != config.Port }) {
		config.ConnectTimeout = broker.HostTimeout
	}
	o := &outbox{name: to.Topic, table: `"` + strings.Replace(strings.ReplaceAll(to.Topic, `"`, `""`), ".", `"."`, 1) + `"`}
	if o.conn, err = pgconn.ConnectConfig(ctx, config); err != nil {
		return nil, o.describe(err)
	}
	return o, nil
}

func (o *outbox) Fetch(ctx context.Context, r broker.Request) (batch broker.Batch, err error) {
	if r.Limit == 0 {
		return batch, nil
	}
	select {
	case <-time.After(time.Until(o.next)):
	case <-ctx.Done():
		return batch, ctx.Err()
	}
	sockets, err := json.Marshal(r.Sockets)
	if err != nil {
		return batch, err
	}
	began := time.Now()
	rows, err := o.query(ctx, fmt.Sprintf(selectRows, o.table, messages.MaxValue, maxBytes), string(sockets), strconv.Itoa(min(r.Limit, maxRows)))
	if len(rows) == 0 { // the query is slow if it must skip many rows
		o.next = time.Now().Add(min(max(pollInterval, 4*time.Since(began)), maxInterval))
	}
	for _, row := range rows {
		m := broker.Message{ID: string(row[0]), Receipt: string(row[7]), Key: row[1], Row: &broker.Row{Socket: string(row[2]), Args: row[3], Kwargs: row[4], Options: row[5]}}
		if size := number(row[6]); size > messages.MaxValue {
			m.Invalid = fmt.Sprintf("the row is too large: %d bytes (limit %d)", size, messages.MaxValue)
		}
		batch.Messages = append(batch.Messages, m)
	}
	return batch, err
}

func (o *outbox) Ack(ctx context.Context, stored []broker.Message) error {
	numbers, receipts := make([]string, len(stored)), make([]string, len(stored))
	for i, m := range stored {
		numbers[i], receipts[i] = m.ID, m.Receipt
	}
	arrays := []string{"{" + strings.Join(numbers, ",") + "}", "{" + strings.Join(receipts, ",") + "}"}
	deleted, err := o.query(ctx, "delete from "+o.table+storedRows+" returning 1", arrays...)
	if err != nil || len(deleted) >= len(stored) {
		return err
	}
	left, err := o.query(ctx, "select 1 from "+o.table+storedRows, arrays...) // a former reader may have deleted the others
	if len(left) > 0 {
		return fmt.Errorf("cannot delete %d rows from table %s; check its row security policies and triggers", len(left), o.name)
	}
	return err
}

func (o *outbox) Lag(ctx context.Context) (lag broker.Lag, err error) {
	rows, err := o.query(ctx, fmt.Sprintf("select left(socket, 200), count(*), sum(count(*)) over () from %s group by socket order by 2 desc, 1 limit %d", o.table, maxSockets))
	for _, row := range rows {
		lag.Total = number(row[2])
		lag.Parts = append(lag.Parts, broker.PartLag{Name: string(row[0]), Lag: number(row[1])})
	}
	if err != nil || lag.Total > 0 {
		return lag, err
	}
	if rows, err = o.query(ctx, "select 1 where row_security_active($1::text)", o.table); len(rows) > 0 {
		lag.Warning = "the table appears to be empty, but row security may hide rows from the connection's role"
	}
	return lag, err
}

func (o *outbox) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = o.conn.Close(ctx) // the socket is closed in any case
}

func (o *outbox) query(ctx context.Context, sql string, parameters ...string) ([][][]byte, error) {
	values := make([][]byte, len(parameters))
	for i, p := range parameters {
		values[i] = []byte(p)
	}
	result := o.conn.ExecParams(ctx, sql, values, nil, nil, nil).Read()
	if result.Err != nil {
		return nil, o.describe(result.Err)
	}
	return result.Rows, nil
}

// describe shortens an error. The driver tries with and without TLS, and reports both attempts.
func (o *outbox) describe(err error) error {
	const undefinedTable = "42P01"
	if refused, ok := errors.AsType[*pgconn.PgError](err); ok && refused.Code == undefinedTable {
		return broker.Errorf(broker.ErrNoTopic, "table %s does not exist; create it with elasticcode.OUTBOX_SQL", o.name)
	} else if ok {
		return refused
	}
	if unreached, ok := errors.AsType[*net.OpError](err); ok {
		return unreached
	}
	return err
}

// number parses an integer that the server has formatted. NULL is 0.
func number(text []byte) int64 {
	n, _ := strconv.ParseInt(string(text), 10, 64)
	return n
}
