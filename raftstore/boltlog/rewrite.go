package boltlog

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
)

// store is a log that can be rewritten, because bbolt leaves deleted data in its free pages.
type store struct {
	*database
	path string
}

// rewriteBatch is the number of entries copied per transaction.
const rewriteBatch = 64

// Rewrite copies the entries into a new file, which then replaces the old one. A crash leaves one
// of the two intact.
func (s *store) Rewrite() error {
	first, err := s.FirstIndex()
	if err != nil {
		return err
	}
	return s.RewriteFrom(first)
}

// RewriteFrom implements raftstore.Salvager.
func (s *store) RewriteFrom(first uint64) error {
	next := s.path + ".next"
	if err := os.RemoveAll(next); err != nil {
		return err
	}
	fresh, err := open(next, true)
	if err != nil {
		return err
	}
	if err = s.copyTo(fresh, first); err == nil {
		err = os.Rename(next, s.path)
	}
	if err != nil {
		return errors.Join(err, fresh.Close(), os.Remove(next))
	}
	old := s.database
	s.database = fresh
	return errors.Join(old.Close(), syncDir(filepath.Dir(s.path)))
}

func (s *store) copyTo(to *database, first uint64) error {
	last, err := s.LastIndex()
	if err != nil {
		return err
	}
	for first <= last && errors.Is(s.GetLog(first, new(raft.Log)), raft.ErrLogNotFound) {
		first++ // a snapshot has truncated the log since the caller chose the index
	}
	for from := first; from <= last; from += rewriteBatch {
		batch := make([]*raft.Log, min(rewriteBatch, last-from+1))
		for i := range batch {
			batch[i] = new(raft.Log)
			if err := s.GetLog(from+uint64(i), batch[i]); err != nil {
				return err
			}
		}
		if err := to.StoreLogs(batch); err != nil {
			return err
		}
	}
	return nil
}

func syncDir(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
