package boltlog

import (
	"fmt"
	"os"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

// database is an open bbolt file that checks its meta pages before each transaction. Without them, bbolt
// panics while it holds a lock, and every later call hangs, including Close.
type database struct {
	*raftboltdb.BoltStore
	file *os.File // bbolt closes it
}

func (d *database) checkMeta() error {
	c := checker{file: d.file, size: os.Getpagesize()}
	if _, err := c.meta(); err != nil {
		return fmt.Errorf("%s: %w", d.file.Name(), err)
	}
	return nil
}

func (d *database) FirstIndex() (uint64, error) {
	if err := d.checkMeta(); err != nil {
		return 0, err
	}
	return d.BoltStore.FirstIndex()
}

func (d *database) LastIndex() (uint64, error) {
	if err := d.checkMeta(); err != nil {
		return 0, err
	}
	return d.BoltStore.LastIndex()
}

// GetLog reads an entry. It returns raftstore.ErrCorrupt if the entry cannot be decoded.
func (d *database) GetLog(index uint64, l *raft.Log) error {
	if err := d.checkMeta(); err != nil {
		return err
	}
	return Classify(d.BoltStore.GetLog(index, l))
}

func (d *database) StoreLogs(logs []*raft.Log) error {
	if err := d.checkMeta(); err != nil {
		return err
	}
	return d.BoltStore.StoreLogs(logs)
}

func (d *database) DeleteRange(from, to uint64) error {
	if err := d.checkMeta(); err != nil {
		return err
	}
	return d.BoltStore.DeleteRange(from, to)
}

func (d *database) Get(key []byte) ([]byte, error) {
	if err := d.checkMeta(); err != nil {
		return nil, err
	}
	return d.BoltStore.Get(key)
}

func (d *database) Set(key, value []byte) error {
	if err := d.checkMeta(); err != nil {
		return err
	}
	return d.BoltStore.Set(key, value)
}
