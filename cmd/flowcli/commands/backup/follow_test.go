package backup

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/elasticcode/flow/internal/archive"
	"github.com/elasticcode/flow/messages"
)

// Entries from another network would corrupt the log.
func TestFollowRejectsAnotherNetwork(t *testing.T) {
	f := &follower{network: "a"}
	if err := f.checkNetwork(archive.Header{Network: "a"}); err != nil {
		t.Error(err)
	}
	if err := f.checkNetwork(archive.Header{Network: "b"}); !errors.Is(err, messages.Gone) {
		t.Errorf("the one that was restored: %v", err)
	}
}

// The log must become consistent even if nothing is committed after its last entries.
func TestFollowedLogEndsConsistent(t *testing.T) {
	f := &follower{next: map[uint32]uint64{0: 5, 1: 5}}
	for i, piece := range []struct {
		whole   []uint64
		last    map[uint32]uint64
		advance bool
	}{
		{[]uint64{5, 5}, nil, false},
		{[]uint64{6, 5}, map[uint32]uint64{0: 6, 1: 7}, true},
		{[]uint64{6, 7}, nil, true},
		{[]uint64{6, 7}, nil, false},
	} {
		if got := f.advance(archive.Header{Whole: piece.whole}, piece.last); got != piece.advance {
			t.Errorf("piece %d counts: %v", i, got)
		}
	}
	if f.next[0] != 6 || f.next[1] != 7 {
		t.Errorf("it goes on behind %v", f.next)
	}
}

func TestFollowNoticesDeletedFiles(t *testing.T) {
	backup := filepath.Join(t.TempDir(), "flow"+backupSuffix)
	for _, deleted := range []string{backup, archive.LogOf(backup)} {
		log, err := os.Create(archive.LogOf(backup))
		if err = errors.Join(err, os.WriteFile(backup, nil, 0o600), checkFiles(backup, log), os.Remove(deleted)); err != nil {
			t.Fatal(err)
		}
		if err := checkFiles(backup, log); !errors.Is(err, messages.Gone) {
			t.Errorf("without %s: %v", deleted, err)
		}
		log.Close()
	}
}
