package raftstore

import (
	"os"
	"testing"
)

// kindHook calls a function whenever the store asks for the log's format.
type kindHook struct {
	Logs
	call func()
}

func (k kindHook) Kind() string { k.call(); return k.Logs.Kind() }

func TestReplicaOpensAfterACrashWhileItsFormatIsRecorded(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f, crashed := newFixture(t), newFixture(t)
		f.parts.Logs = kindHook{f.disk, func() { must(t, os.CopyFS(crashed.config.Dir, os.DirFS(f.config.Dir))) }}
		f.open()
		replicas, err := crashed.openStore().Groups()
		must(t, err)
		equal(t, "replicas after the crash", replicas, []Replica{{1, 1}})
		must(t, errorOf(crashed.tryOpen()))
	})
}
