package archive

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

// backupAt returns an empty backup that started at a Unix time.
func backupAt(t *testing.T, second int64) []byte {
	h := header
	h.Began = time.Unix(second, 0).UnixMicro()
	return written(t, h, func(*Writer) error { return nil })
}

func directoryWith(t *testing.T, files map[string][]byte) string {
	t.Helper()
	dir := t.TempDir()
	for name, data := range files {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestLatestIgnoresBackupsThatAreInProgress(t *testing.T) {
	dir := directoryWith(t, map[string][]byte{
		"done" + Suffix:                  backupAt(t, 1),
		"running" + Suffix + ".partial":  backupAt(t, 2),
		"incomplete-first-line" + Suffix: backupAt(t, 3)[:20],
	})
	if got, err := Latest(dir, time.Time{}); err != nil || filepath.Base(got) != "done"+Suffix {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestLatestNeedsABackupThatHadStarted(t *testing.T) {
	dir := directoryWith(t, map[string][]byte{"only" + Suffix: backupAt(t, 2)})
	if _, err := Latest(dir, time.Unix(2, 0)); err != nil {
		t.Errorf("at the start of the backup: %v", err)
	}
	for _, dir := range []string{dir, t.TempDir()} {
		if got, err := Latest(dir, time.Unix(1, 0)); !errors.Is(err, messages.NotFound) {
			t.Errorf("got %q and %v, want NotFound", got, err)
		}
	}
}

// A restore from the copy would lose all changes that are in the log.
func TestLatestPrefersTheCopyOfABackupThatHasTheLongestLog(t *testing.T) {
	backup := backupAt(t, 1)
	log, ends := segmentedLog(t, 1, 2)
	dir := directoryWith(t, map[string][]byte{
		"a" + Suffix: backup,
		"b" + Suffix: backup, "b" + LogSuffix: log,
		"c" + Suffix: backup, "c" + LogSuffix: log[:ends[0]],
	})
	for range 20 { // the choice must not depend on the order of a map
		if got, err := Latest(dir, time.Time{}); err != nil || filepath.Base(got) != "b"+Suffix {
			t.Fatalf("got %s, %v", got, err)
		}
	}
}

// Skipping such a file would silently restore an older backup.
func TestLatestReportsWhatItCannotOpen(t *testing.T) {
	dir := directoryWith(t, map[string][]byte{"old" + Suffix: backupAt(t, 1)})
	missing := filepath.Join(dir, "missing")
	if err := os.Symlink(missing, filepath.Join(dir, "new"+Suffix)); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{dir, missing} {
		if got, err := Latest(dir, time.Time{}); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("%s: got %q, %v", dir, got, err)
		}
	}
}

func TestLatestIgnoresTheOrderOfNames(t *testing.T) {
	dir := directoryWith(t, map[string][]byte{"a" + Suffix: backupAt(t, 2), "b" + Suffix: backupAt(t, 1)})
	if got, err := Latest(dir, time.Time{}); err != nil || filepath.Base(got) != "a"+Suffix {
		t.Errorf("got %s, %v", got, err)
	}
}
