package node

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/internal/archive/restore"
	"github.com/elasticcode/flow/messages"
)

// follow runs a standby for one update.
func (b *backedUp) follow(r restore.Remote, dir string) (restore.StandbyStatus, error) {
	standby, err := r.OpenStandby(b.t.Context(), restore.Options{Dir: dir, Now: b.now})
	if err != nil {
		return restore.StandbyStatus{}, err
	}
	status, err := standby.Update(b.t.Context())
	return status, errors.Join(err, standby.Close())
}

// resetWriter starts a writer for new settings, or for a new network.
func (b *backedUp) resetWriter() {
	b.recorded = &messages.BackupStatus{}
	b.writer = b.newWriter()
}

// removeGenerations converts a standby, and a bucket without blobs, to the format of release a032240c.
func (b *backedUp) removeGenerations(dir string) {
	b.store.Remove("/alive")
	fields := regexp.MustCompile(`(?i),"(generation|written|until|heartbeats?)":[^,}]*`)
	for _, key := range b.store.Keys("") {
		line, rest, _ := bytes.Cut(b.store.Object(key), []byte("\n"))
		line = append(fields.ReplaceAll(line, nil), '\n')
		sum := sha256.Sum256(line)
		b.store.SetObject(key, slices.Concat(line, sum[:], rest[len(sum):]))
	}
	path := filepath.Join(dir, identity.StandbyDir, "progress")
	saved, err := os.ReadFile(path)
	b.must(errors.Join(err, os.WriteFile(path, fields.ReplaceAll(saved, nil), 0o600)))
}

func TestStandbyWithoutAGenerationContinuesAndNoticesAMove(t *testing.T) {
	t.Parallel()
	b, dir := newBackedUp(t, 1), t.TempDir()
	follow := func(warnings int) {
		t.Helper()
		if status, err := b.follow(b.remote(), dir); err != nil || len(status.Warnings) != warnings {
			t.Fatalf("the standby reports %+v: %v", status, err)
		}
		b.removeGenerations(dir)
	}
	b.add("a", "b")
	follow(0)
	b.writer = b.newWriter()
	b.add("c")
	follow(0)
	if bases := b.store.Keys("/base/"); len(bases) != 1 {
		t.Errorf("the bucket has the bases %v, want one", bases)
	}
	old := b.remote()
	b.prefix = "moved"
	b.resetWriter()
	b.add("d", "e", "f") // the log is as long as the old one
	b.removeGenerations(dir)
	follow(1)
	_, err := b.promote(old, restore.Options{Dir: dir})
	wantError(t, err, messages.NotFound, "does not reach")
	_, err = b.promote(b.remote(), restore.Options{Dir: dir})
	b.must(err)
	startOn(t, dir, "a", "b", "c", "d", "e", "f")
}

func TestAbandonedAddressIsNotUpToDate(t *testing.T) {
	t.Parallel()
	b, dir := newBackedUp(t, 1), t.TempDir()
	b.must(b.configure(b.settings(), "to", "secret", "recipients"))
	b.until("a base backup", func() bool { return len(b.store.Keys("/base/")) > 0 })
	b.must(b.configure(&messages.Network{BackupTo: b.store.Address("moved")}, "to"))
	b.until("the stop", func() bool { return len(b.store.Keys("/stopped")) > 0 })
	if status, err := b.follow(b.remote(), t.TempDir()); !strings.Contains(status.Stopped, "another address") {
		t.Errorf("the standby reports %+v: %v", status, err)
	}
	_, err := b.promote(b.remote(), restore.Options{Dir: dir})
	wantError(t, err, messages.Conflict, "use the new address")
	if r, err := b.remote().Restore(t.Context(), restore.Options{Dir: dir}); err != nil || len(r.Warnings) != 1 {
		t.Errorf("a restore into the same directory warns %v: %v", r.Warnings, err)
	}
}

func TestInterruptedRestoreResumes(t *testing.T) {
	t.Parallel()
	b := newBackedUp(t, 1)
	handle, data := b.upload("blob")
	b.add("in-base")
	early := time.Now()
	middle := b.add("first", "second")
	b.add("third")
	restoreWithout := func(denied string, o restore.Options) error {
		b.store.SetOverride(func(r *http.Request) int {
			if strings.Contains(r.URL.Path, denied) {
				return http.StatusForbidden
			}
			return 0
		})
		_, err := b.remote().Restore(t.Context(), o)
		return err
	}
	o := restore.Options{Dir: t.TempDir()}
	wantError(t, restoreWithout(middle, o), messages.Unavailable, "resume")
	wantError(t, restoreWithout("/blobs/", o), messages.Unavailable, "resume")
	b.must(restoreWithout("/base/", o))
	wantBlob(startOn(t, o.Dir, "in-base", "first", "second", "third"), handle, data)

	// A restore to another time starts again.
	o.Dir = t.TempDir()
	wantError(t, restoreWithout("/blobs/", o), messages.Unavailable, "resume")
	o.At = early
	wantError(t, restoreWithout("/blobs/", o), messages.Unavailable, "resume")
	b.must(restoreWithout("/base/", o))
	startOn(t, o.Dir, "in-base")
}

func TestDeletedBlobIsUploadedAgain(t *testing.T) {
	t.Parallel()
	b := newBackedUp(t, 1)
	handle, data := b.upload("blob")
	b.add("a", "b")
	b.store.Remove("/blobs/")
	b.ahead.Store(int64(2 * time.Hour))
	b.add("c", "d", "e", "f")
	if bases := b.store.Keys("/base/"); len(bases) != 2 {
		t.Errorf("the bucket has the bases %v, want two", bases)
	}
	_, restored := b.restores(time.Time{}, "a", "b", "c", "d", "e", "f")
	wantBlob(restored, handle, data)
}

func TestRollbackReplacesEarlierPromotions(t *testing.T) {
	t.Parallel()
	b := newBackedUp(t, 1)
	b.add("early")
	early := time.Now()
	b.add("late")
	rollBack := func(dir string, at time.Time) string {
		t.Helper()
		r, err := b.promote(b.remote(), restore.Options{Dir: dir, At: at})
		b.must(err)
		return r.Network
	}
	run := func(dir string, queues ...string) {
		b.world = startOn(t, dir, queues...)
		b.resetWriter()
	}
	wantSuccessor := func(network string) {
		t.Helper()
		if s := b.step(); s.SupersededBy != network {
			t.Errorf("the status is %v, want the successor %s", s, network)
		}
	}
	first, second, third := t.TempDir(), t.TempDir(), t.TempDir()
	wantSuccessor(rollBack(first, time.Now()))
	run(first, "early", "late")
	b.add("abandoned")
	_, err := b.follow(b.remote(), second)
	b.must(err)
	wantSuccessor(rollBack(second, early))
	last := rollBack(third, early) // before the second network has written anything
	run(second, "early")
	wantSuccessor(last)
	run(third, "early")
	b.add("kept")
	b.restores(time.Time{}, "early", "kept")
}
