package pebblekv

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/raftstore"
)

// Inspect passes check the state that Open would find, without locking or changing a file. That state is
// empty if the store or the marker of its manifest is missing.
func Inspect(dir string, check func(kv.View) error) error { return inspect(dir, vfs.Default, check) }

func inspect(dir string, on vfs.FS, check func(kv.View) error) error {
	_, manifest, err := formatToOpen(dir, on)
	if err != nil { // for example, the format is from a later release
		return fmt.Errorf("cannot open state store %s: %w", dir, failure(err))
	}
	if manifest == "" {
		empty := raftstore.NewMemory().Snapshot()
		defer empty.Close()
		if err = check(empty); errors.Is(err, raftstore.ErrLostState) {
			err = fmt.Errorf("%s is missing: %w", on.PathJoin(dir, "marker.manifest.*"), err)
		}
		return err
	}
	s, err := openUnlocked(dir, on)
	if err != nil {
		return err
	}
	defer s.Close()
	snapshot := s.Snapshot()
	defer snapshot.Close()
	return check(snapshot)
}

// openUnlocked treats every failure as damage, except that of a system call. Many of Pebble's errors have no type.
func openUnlocked(dir string, on vfs.FS) (s *Store, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("cannot open state store %s: %v", dir, p)
		}
		if errors.Is(err, pebble.ErrDBNotPristine) {
			err = fmt.Errorf("%s is missing", on.PathJoin(dir, "marker.format-version.*"))
		}
		if err != nil && !errors.Is(err, raftstore.ErrCorrupt) && !errors.As(err, new(syscall.Errno)) {
			text, _, _ := strings.Cut(err.Error(), "\n")
			err = fmt.Errorf("%s: %w", text, raftstore.ErrCorrupt)
		}
	}()
	return openWith(dir, unlocked{on}, nil, nil, func(o *pebble.Options) { o.ReadOnly = true })
}

// unlocked is a disk on which Pebble does not create or take its lock.
type unlocked struct{ vfs.FS }

func (unlocked) Lock(string) (io.Closer, error) { return io.NopCloser(nil), nil }

// maxInspections is how often an open store is inspected before a failure counts. One attempt can fail
// because Pebble replaces its manifest at the same time.
const maxInspections = 4

// Inspect implements raftstore.Inspectable.
func (s *Store) Inspect(check func(kv.View) error) (err error) {
	if err := s.enter(); err != nil {
		return err
	}
	defer s.inside.Done()
	for range maxInspections {
		var pin *pebble.Iterator // keeps compactions from deleting the current files
		if pin, err = s.db.NewIter(nil); err != nil {
			return err
		}
		if err = errors.Join(inspect(s.dir, s.plainDisk, check), pin.Close()); err == nil {
			break
		}
	}
	return err
}
