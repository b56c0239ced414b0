package backup

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/internal/archive"
)

// backupOf writes a backup without states.
func backupOf(t *testing.T, dir, network string, began int64) string {
	t.Helper()
	h := archive.Header{Network: network, Name: "shop", Version: "1.0", Began: began, Groups: 1}
	var file bytes.Buffer
	w, err := archive.NewWriter(&file, h)
	if err == nil {
		err = w.Close()
	}
	name := filepath.Join(dir, fileNameOf(h))
	if err == nil {
		err = os.WriteFile(name, file.Bytes(), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return name
}

// Pruning must leave other networks' backups and unreadable files.
func TestKeepDeletesOldBackups(t *testing.T) {
	dir := t.TempDir()
	oldest, other := backupOf(t, dir, "a", 1e15), backupOf(t, dir, "b", 1e15+5e6)
	kept := []string{other, backupOf(t, dir, "a", 1e15+1e6), backupOf(t, dir, "a", 1e15+2e6), filepath.Join(dir, "x"+backupSuffix), filepath.Join(dir, "notes")}
	for _, name := range kept[3:] {
		if err := os.WriteFile(name, []byte("something else"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var told strings.Builder
	c := cli.New(cli.System{Err: &told})
	if err := keepLatest(c, dir, "a", 2); err != nil {
		t.Fatal(err)
	}
	for _, name := range kept {
		if _, err := os.Stat(name); err != nil {
			t.Error(err)
		}
	}
	if _, err := os.Stat(oldest); err == nil || !strings.Contains(told.String(), oldest) {
		t.Errorf("the oldest is there, or nobody was told: %s", told.String())
	}
	found, err := backupsIn(dir)
	if err != nil || len(found) != 4 || found[0].name != other || found[3].err == nil {
		t.Errorf("it holds %v, %v", found, err)
	}
}

// Restarting --follow must not shorten the retention.
func TestFollowedBackupsAreRetainedForDays(t *testing.T) {
	day := 24 * time.Hour
	now := time.Date(2026, 12, 20, 3, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		ago  []time.Duration
		kept int
	}{
		{nil, 0}, {[]time.Duration{0}, 1}, {[]time.Duration{0, day, 2 * day, 3 * day}, 3}, {[]time.Duration{0, time.Minute, 2 * time.Minute, 3 * time.Minute, day, 5 * day, 6 * day}, 6},
	} {
		var found []backupFile
		for _, ago := range c.ago {
			found = append(found, backupFile{header: archive.Header{Began: now.Add(-ago).UnixMicro()}})
		}
		if kept := len(found) - len(superseded(found, now.Add(-2*day))); kept != c.kept {
			t.Errorf("of backups %v old, %d stay for two days; want %d", c.ago, kept, c.kept)
		}
	}
}

// If the disk fails, the previous backup must remain.
func TestFailedBackupKeepsPreviousFile(t *testing.T) {
	name := filepath.Join(t.TempDir(), "flow.flowbak")
	if err := os.WriteFile(name, []byte("before"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := writeAtomically(name, func(to io.Writer) error { return to.(io.Closer).Close() }, nil) // make the sync fail
	if kept, _ := os.ReadFile(name); err == nil || string(kept) != "before" {
		t.Errorf("it is %q now, and the error %v", kept, err)
	}
	pipe := filepath.Join(filepath.Dir(name), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := writeAtomically(pipe, func(io.Writer) error { return nil }, nil); err == nil {
		t.Error("a file has taken the place of a pipe")
	}
}
