package sink

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/gomodule/redigo/redis"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/elasticcode/flow/messages"
)

// Each new error text is stored in the partition's log, so it must not name a temporary file.
func TestFailedCopyNamesTheBlob(t *testing.T) {
	d, ref := directory{t.TempDir()}, messages.Reference{Hash: [32]byte{1}, Size: 1, Blob: true}
	if err := os.WriteFile(filepath.Join(d.path, "blobs"), nil, 0o600); err != nil { // prevents creating the directory
		t.Fatal(err)
	}
	err := d.WriteBlob(t.Context(), ref, func() (BlobFile, error) { return new(fakePartition).OpenBlob(t.Context(), ref) })
	if !strings.Contains(fmt.Sprint(err), blobName(ref)) {
		t.Errorf("got %v", err)
	}
}

func TestHTTPDisconnectIsRetriedAndDoesNotRepeatTheAddress(t *testing.T) {
	err := openHook(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }).Write(t.Context(), numbered(1))
	if outcome(err) != "retry from 0" || strings.Contains(err.Error(), "team=a") {
		t.Errorf("got %s (%v)", outcome(err), err)
	}
}

func TestLargeCallIsRetriedIfRedisIsDown(t *testing.T) {
	keys := open(t, "redis://"+fakeRedis(t, "")).(*redactingTarget).Target.(*redisKeys)
	keys.dial = func(context.Context) (redis.Conn, error) { return nil, errors.New("connection refused") }
	calls := numbered(3)
	calls[2].Output = quoted(strings.Repeat("x", smallestBulkLimit))
	if err := keys.Write(t.Context(), calls); outcome(err) != "retry from 2" {
		t.Errorf("got %s (%v)", outcome(err), err)
	}
}

func TestBucketRetriesAnObjectALimitedNumberOfTimes(t *testing.T) {
	isolateAWS(t)
	var attempts atomic.Int32
	url := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		attempts.Add(1)
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	err := open(t, strings.Replace(url, "http://", "s3://KEY@", 1)+"/results?tls=false").Write(t.Context(), numbered(1))
	if outcome(err) != "retry from 0" || attempts.Load() != maxPutAttempts {
		t.Errorf("got %s (%v) after %d attempts", outcome(err), err, attempts.Load())
	}
}

func TestColumnOfAPostgresErrorMattersOnlyForNotNull(t *testing.T) {
	for e, want := range map[*pgconn.PgError]bool{
		{Code: "23502"}:                        true, // a domain's constraint has no column
		{Code: "23514", ColumnName: "tenant"}:  true,
		{Code: "42501", ColumnName: "message"}: false,
	} {
		if rejectsRow(e) != want {
			t.Errorf("code %s in column %q: want %t", e.Code, e.ColumnName, want)
		}
	}
}

// postgresWithoutCreate is a server on which CREATE TABLE fails with a code. If exists is true,
// every other query returns a row.
func postgresWithoutCreate(t *testing.T, exists bool, code string) string {
	return listen(t, func(c net.Conn) {
		server, ready := pgproto3.NewBackend(c, c), &pgproto3.ReadyForQuery{TxStatus: 'I'}
		if _, err := server.ReceiveStartupMessage(); err != nil {
			return
		}
		server.Send(&pgproto3.AuthenticationOk{})
		server.Send(ready)
		for server.Flush() == nil {
			m, err := server.Receive()
			if err != nil {
				return
			}
			switch m.(type) {
			case *pgproto3.Query:
				server.Send(&pgproto3.ErrorResponse{Code: code})
				server.Send(ready)
			case *pgproto3.Sync:
				server.Send(&pgproto3.RowDescription{Fields: make([]pgproto3.FieldDescription, 1)})
				if exists {
					server.Send(&pgproto3.DataRow{Values: [][]byte{[]byte("1")}})
				}
				server.Send(&pgproto3.CommandComplete{})
				server.Send(ready)
			}
		}
	})
}

func TestPostgresSinkOpensIfAnotherClientCreatesItsTable(t *testing.T) {
	clearenv(t, "PG")
	const denied, duplicate = "42501", "23505"
	for name, test := range map[string]struct {
		exists bool
		code   string
		opens  bool
	}{
		"created by an administrator": {true, denied, true},
		"created concurrently":        {false, duplicate, true},
		"missing":                     {false, denied, false},
	} {
		to := "postgres://flow@" + postgresWithoutCreate(t, test.exists, test.code) + "/db?sslmode=disable"
		target, err := Open(t.Context(), &messages.Sink{To: to, Secret: "s"}, func(string) (string, error) { return "secret", nil })
		if err == nil {
			target.Close()
		}
		if (err == nil) != test.opens {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
