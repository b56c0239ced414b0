package boltlog

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"syscall"

	"github.com/hashicorp/raft"
	berrors "go.etcd.io/bbolt/errors"

	"github.com/elasticcode/flow/raftstore"
)

// Classify wraps an error from reading stored data in raftstore.ErrCorrupt, unless the error has
// another known cause, such as a failed system call. The decoders in the log libraries have no
// error types, so damage can be recognized only by exclusion.
func Classify(err error) error {
	known := []error{raftstore.ErrCorrupt, raft.ErrLogNotFound, fs.ErrClosed, berrors.ErrTimeout, berrors.ErrDatabaseNotOpen}
	if err == nil || errors.As(err, new(syscall.Errno)) || slices.ContainsFunc(known, func(k error) bool { return errors.Is(err, k) }) {
		return err
	}
	return fmt.Errorf("%w: %w", err, raftstore.ErrCorrupt)
}

// Prepare checks a file of the replica in dir before bbolt opens it. If one of the two meta pages is
// invalid, bbolt silently uses the other, which may be the older one. A meta page fits into one sector,
// so a power loss does not tear it, and Prepare puts the replica in doubt.
func Prepare(path, dir string) error { return prepare(path, dir, nil) }

func prepare(path, dir string, visit func(key []byte, isBucket bool) error) error {
	found, err := inspect(path, visit)
	if err != nil || found.metas == 2 {
		return err
	}
	return raftstore.RecordDoubt(dir, "a meta page of "+path+" is damaged")
}

// CheckFile returns raftstore.ErrCorrupt if a bbolt file has damage that could crash bbolt.
func CheckFile(path string) error { return check(path) }
