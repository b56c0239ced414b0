package flow

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"strings"

	"github.com/elasticcode/flow/sdk/go/internal/api"
)

// OutboxSQL creates the table that [Socket.EnqueueTx] writes to. It needs PostgreSQL 13 or later.
const OutboxSQL = `create table flow_outbox (
  seq bigint generated always as identity primary key,
  key text not null default gen_random_uuid(),
  socket text not null,
  args json not null default '[]',
  kwargs json not null default '{}',
  options json not null default '{}'
)`

const (
	// The parameters are text, so that no driver encodes the JSON again.
	insertRow = "insert into flow_outbox (key, socket, args, kwargs, options) values ($1, $2, $3::text::json, $4::text::json, $5::text::json)"
	maxRowKey = 256 // bytes
)

// An ExecFunc executes an SQL statement in a PostgreSQL transaction. [Outbox] creates one.
type ExecFunc func(ctx context.Context, query string, args ...any) error

// Outbox adapts a database transaction for [Socket.EnqueueTx]:
//
//	flow.Outbox(tx.ExecContext) // database/sql
//	flow.Outbox(tx.Exec)        // pgx
func Outbox[Result any](exec func(ctx context.Context, query string, args ...any) (Result, error)) ExecFunc {
	return func(ctx context.Context, query string, args ...any) error {
		_, err := exec(ctx, query, args...)
		return err
	}
}

// EnqueueTx inserts a call into the table of [OutboxSQL], and contacts no node. If the transaction
// commits, the source that reads the table creates exactly one call. After a rollback, there is none.
//
// It returns the call's [Key], which is random by default. [Socket.Find] returns [ErrNotFound] until
// the source has created the call. If the socket refuses the input, the row becomes a dead letter.
// The input cannot contain local files or stored blobs.
func (s Socket[In, Out]) EnqueueTx(ctx context.Context, tx ExecFunc, in In, options ...Option) (key string, err error) {
	return tx.insert(ctx, newTarget(string(s), nil, in), options)
}

// EnqueueTx is like [Socket.EnqueueTx].
func (m Method[In, Out]) EnqueueTx(ctx context.Context, tx ExecFunc, actorID string, in In, options ...Option) (key string, err error) {
	return tx.insert(ctx, newTarget(string(m), &actorID, in), options)
}

func (exec ExecFunc) insert(ctx context.Context, t target, options []Option) (string, error) {
	o, err := readClientOptions(ctx, t.socket, options)
	if err != nil {
		return "", err
	}
	key := cmp.Or(o.key, rand.Text()) // a key with a time could be too old when the row is read
	if len(key) > maxRowKey || strings.ContainsRune(key, 0) {
		return "", api.Errorf(ErrInvalid, "%s: a key in an outbox can have at most %d bytes, and no NUL", t.socket, maxRowKey)
	}
	args, kwargs, err := rowArguments(ctx, t)
	if err != nil {
		return "", err
	}
	settings := mustMarshal(o)
	if size := len(args) + len(kwargs) + len(settings); size > maxValue {
		return "", rejectf(ErrBadResult, "the outbox row is too large: %d bytes of JSON (limit %d)", size, maxValue)
	}
	if a := attemptOf(ctx); a != nil {
		if err := a.leaveTransaction(); err != nil {
			return "", err
		}
	}
	if err := exec(ctx, insertRow, key, t.socket, string(args), string(kwargs), string(settings)); err != nil {
		return "", fmt.Errorf("flow: insert a call of %s into flow_outbox: %w", t.socket, err)
	}
	return key, nil
}

func rowArguments(ctx context.Context, t target) (args, kwargs raw, err error) {
	list, err := t.arguments(rowBlobs{&clientBlobs{ctx: ctx, warnings: &rowWarnings}})
	if err != nil {
		return nil, nil, err
	}
	for _, text := range list {
		if _, err := rewriteHandles(text, refuseStored); err != nil {
			return nil, nil, err
		}
	}
	return mustMarshal(list[:len(list)-1]), list[len(list)-1], nil
}

var (
	rowWarnings warningSet
	errRowBlob  = rejectf(ErrBadResult, "a call in an outbox cannot contain a local file, a stored blob or more than %d bytes of binary data; store the data yourself, and pass its location", maxInline)
)

// rowBlobs is the blobStore of an outbox row, which cannot keep a blob from being deleted.
type rowBlobs struct{ *clientBlobs }

func (rowBlobs) store(*io.SectionReader) (string, error) { return "", errRowBlob }

func refuseStored(h *handle) error {
	if storedURL.MatchString(h.URL) {
		return errRowBlob
	}
	return nil
}
