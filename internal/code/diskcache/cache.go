package diskcache

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"time"
)

// Cache is the directory in which a node stores code and everything that it builds for that code.
type Cache struct {
	Dir    string // absolute
	Logger *slog.Logger
	Now    func() time.Time

	retention Retention
	locks     *locks
}

// New returns the cache in a directory, and creates its folders if they are missing.
func New(dir string, retention Retention, logger *slog.Logger, now func() time.Time) (*Cache, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	for _, part := range []string{"mirrors", "checkouts", "environments", "locks"} {
		if err := os.MkdirAll(filepath.Join(dir, part), 0o700); err != nil {
			return nil, err
		}
	}
	retention = Retention{Unused: cmp.Or(retention.Unused, MaxUnused), Bytes: cmp.Or(retention.Bytes, MaxUnusedBytes)}
	return &Cache{Dir: dir, Logger: logger, Now: now, retention: retention, locks: newLocks(filepath.Join(dir, "locks"))}, nil
}

// Lock waits for a named lock, which excludes other goroutines and processes.
func (c *Cache) Lock(ctx context.Context, name string) (*Lock, error) { return c.locks.lock(ctx, name) }

// ReadyMark is the name of the file that says that an environment is complete. A
// virtual environment cannot be moved, so it is built in its place, and the
// file is what publishes it.
const ReadyMark = ".ready"

// IsReady reports whether a directory has a ReadyMark.
func IsReady(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, ReadyMark))
	return err == nil
}

// NotesMark is a file beside a checkout, with a line for each thing that it lacks.
const NotesMark = ".notes"

// Key returns a short hash of everything that a result depends on.
func Key(parts ...any) string {
	text, err := json.Marshal(parts)
	if err != nil {
		panic(err) // only strings and numbers
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:12])
}
