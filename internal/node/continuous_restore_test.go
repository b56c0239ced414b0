package node

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/internal/archive/backup"
	"github.com/elasticcode/flow/internal/archive/bucket"
	"github.com/elasticcode/flow/internal/archive/continuous"
	"github.com/elasticcode/flow/internal/archive/restore"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/internal/blob/s3store"
	"github.com/elasticcode/flow/internal/blob/s3store/s3test"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// backedUp is a network with a bucket, and a writer that the test steps.
type backedUp struct {
	*world
	store  *s3test.Server
	prefix string
	key    *age.X25519Identity
	writer *continuous.Writer

	recorded *messages.BackupStatus
	ahead    atomic.Int64 // how far the writer's clock is ahead
	logsCut  atomic.Bool  // the nodes no longer have the entries for the next segment
}

func newBackedUp(t *testing.T, nodes int) *backedUp {
	b := &backedUp{store: s3test.Start(), prefix: "flow", recorded: &messages.BackupStatus{}}
	t.Cleanup(b.store.Close)
	b.world = readyWorld(t, nodes)
	var err error
	b.key, err = age.GenerateX25519Identity() //nolint:staticcheck // age-keygen creates such keys
	b.must(err)
	b.writer = b.newWriter()
	return b
}

func (b *backedUp) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func (b *backedUp) open(prefix string) blob.Archive {
	store, err := s3store.OpenArchive(b.t.Context(), b.store.Address(prefix), new(s3test.SecretKey))
	b.must(err)
	return store
}

func (b *backedUp) remote() restore.Remote {
	return restore.Remote{Store: b.open(b.prefix), Keys: bucket.Identities{b.key}}
}

func (b *backedUp) now() time.Time { return time.Now().Add(time.Duration(b.ahead.Load())) }

// newWriter returns the writer of a new leader.
func (b *backedUp) newWriter() *continuous.Writer {
	n := b.nodes[0]
	recipients, err := bucket.ParseRecipients([]string{b.key.Recipient().String()})
	b.must(err)
	to := continuous.Destination{Folder: bucket.FolderOf(b.open(b.prefix), n.self.Network()), Recipients: recipients, Keep: 30 * time.Hour}
	return continuous.New(continuous.Config{Now: b.now, Logger: n.log,
		Destination: func(context.Context) (continuous.Destination, error) { return to, nil },
		Record:      func(_ context.Context, s *messages.BackupStatus) error { b.recorded = s; return nil },
		Source: func(ctx context.Context) (backup.Source, error) {
			source, err := n.snapshots.BackupSource(ctx)
			source.Header.Began = b.now().UnixMicro()
			source.Snapshot = func(ctx context.Context, id messages.GroupID, after []uint64) (backup.Snapshot, error) {
				if len(after) > 0 && b.logsCut.Swap(false) {
					return nil, messages.Errorf(messages.Gone, "test", "", "the log was cut")
				}
				return n.snapshots.Snapshot(ctx, id, after)
			}
			return source, err
		}}, b.recorded)
}

func (b *backedUp) step() *messages.BackupStatus {
	b.writer.Step(b.t.Context())
	b.writer.Wait()
	return b.writer.Status()
}

// add creates queues, and backs each up. It returns the last segment's key.
func (b *backedUp) add(queues ...string) string {
	b.t.Helper()
	for _, name := range queues {
		createQueue(b.t, b.nodes[0], name)
		if s := b.step(); s.Problem != "" {
			b.t.Fatal(s.Problem)
		}
	}
	log := b.store.Keys("/log/")
	return log[len(log)-1]
}

func (b *backedUp) upload(text string) (client.Blob, []byte) {
	data := bytes.Repeat([]byte(text), 100_000)
	uploaded, err := b.client.Upload(b.t.Context(), bytes.NewReader(data))
	b.must(err)
	return uploaded, data
}

func (b *backedUp) promote(r restore.Remote, o restore.Options) (restore.Restored, error) {
	standby, err := r.OpenStandby(b.t.Context(), o)
	if err != nil {
		return restore.Restored{}, err
	}
	restored, err := standby.Promote(b.t.Context())
	return restored, errors.Join(err, standby.Close())
}

// restores checks that a restore has exactly the given queues.
func (b *backedUp) restores(at time.Time, queues ...string) (restore.Restored, *world) {
	b.t.Helper()
	dir := b.t.TempDir()
	r, err := b.remote().Restore(b.t.Context(), restore.Options{Dir: dir, At: at})
	b.must(err)
	return r, startOn(b.t, dir, queues...)
}

// startOn starts a node on a restored directory, and checks that it has exactly the given queues.
func startOn(t *testing.T, dir string, queues ...string) *world {
	t.Helper()
	w := readyWorld(t, 1, func(c *config.Config) { c.Data = dir })
	have, err := replica.Read(w.nodes[0].model, func(view kv.View) (names []string) {
		all, _ := model.List(view, messages.Kind_KIND_QUEUE, model.Filter{}, "", 0)
		for _, o := range all {
			names = append(names, o.Name)
		}
		return names
	})
	if slices.Sort(queues); !slices.Equal(have, queues) {
		t.Errorf("the restored network has the queues %v, want %v: %v", have, queues, err)
	}
	return w
}

func wantBlob(w *world, handle client.Blob, want []byte) {
	w.t.Helper()
	r, err := w.client.Open(w.t.Context(), handle)
	if err != nil {
		w.t.Fatal(err)
	}
	defer r.Close()
	if got, err := io.ReadAll(r); !bytes.Equal(got, want) {
		w.t.Errorf("the blob has %d bytes, want %d: %v", len(got), len(want), err)
	}
}

func wantError(t *testing.T, err error, kind messages.KindError, text string) {
	t.Helper()
	if !errors.Is(err, kind) || !strings.Contains(fmt.Sprint(err), text) {
		t.Errorf("got %v, want an error of kind %v with %q", err, kind, text)
	}
}

func TestBucketRestoresToAnyTimeAcrossLeaders(t *testing.T) {
	t.Parallel()
	b := newBackedUp(t, 1)
	before := time.Now()
	b.add("in-base", "first")
	between := time.Now()
	deposed := b.writer
	b.writer = b.newWriter()
	b.add("second")
	b.writer = deposed // it finds its next number taken
	b.add("third")
	b.until("an idle network to write nothing", func() bool {
		changes, position := b.store.Changes(), b.writer.Status().Position
		return b.step().Position > position && b.store.Changes() == changes
	})
	if bases := b.store.Keys("/base/"); len(bases) != 1 {
		t.Errorf("the bucket has the bases %v, want one", bases)
	}
	for _, key := range b.store.Keys("") {
		if object := b.store.Object(key); bytes.Contains(object, []byte("flowbak")) || bytes.Contains(object, []byte(b.key.Recipient().String())) {
			t.Errorf("%s has a backup or the whole public key in plaintext", key)
		}
	}
	changes := b.store.Changes()
	b.restores(between, "in-base", "first")
	b.restores(time.Time{}, "in-base", "first", "second", "third")
	if b.store.Changes() != changes {
		t.Error("a restore changed the bucket")
	}
	_, err := b.remote().Restore(t.Context(), restore.Options{Dir: t.TempDir(), At: before})
	wantError(t, err, messages.NotFound, "the oldest base backup")
}

func TestMissingAndDamagedObjectsAreReported(t *testing.T) {
	t.Parallel()
	b, ctx := newBackedUp(t, 1), t.Context()
	b.upload("in the base")
	b.add("in-base")
	first, middle := b.add("first"), b.add("second")
	b.add("third")
	base, file := b.store.Keys("/base/")[0], b.store.Keys("/blobs/")[0]
	flip := func(at func(size int) int) func([]byte) []byte {
		return func(data []byte) []byte { data[at(len(data))] ^= 1; return data }
	}
	for _, key := range []string{base, middle, file} {
		intact := b.store.Object(key)
		for name, change := range map[string]func([]byte) []byte{
			"header":     flip(func(int) int { return 30 }),
			"age header": flip(func(int) int { return bytes.Index(intact, []byte("-> X25519")) + 20 }),
			"content":    flip(func(size int) int { return size - 30 }),
			"truncated":  func(data []byte) []byte { return data[:len(data)-20] },
			"copy":       func([]byte) []byte { return b.store.Object(first) },
			"missing":    func([]byte) []byte { return nil },
		} {
			b.store.SetObject(key, change(bytes.Clone(intact)))
			want := strings.TrimPrefix(key, "flow/") + ": the object is damaged"
			if name == "missing" {
				want = map[string]string{base: "no base backup", middle: filepath.Base(middle) + ": the object is missing", file: ".*: the object is missing"}[key]
			}
			dir := filepath.Join(t.TempDir(), "data")
			_, verifying := b.remote().Verify(ctx, nil)
			_, restoring := b.remote().Restore(ctx, restore.Options{Dir: dir})
			if !strings.Contains(fmt.Sprint(verifying), want) || !strings.Contains(fmt.Sprint(restoring), want) {
				t.Errorf("%s, %s: want %q, got\n%v\n%v", key, name, want, verifying, restoring)
			}
			if strings.Contains(fmt.Sprint(verifying), "passed a test restore") {
				t.Errorf("%s, %s: the restore failed, but verification reports: %v", key, name, verifying)
			}
			if _, err := os.Stat(dir); err == nil {
				t.Errorf("%s, %s: the restore left its directory", key, name)
			}
		}
		b.store.SetObject(key, intact)
	}
	if v, err := b.remote().Verify(ctx, slog.New(slog.DiscardHandler)); err != nil || len(v.Gaps) > 0 {
		t.Errorf("the intact backup: %+v, %v", v, err)
	}

	// The error's hint restores everything before the object. A failed promotion claims nothing.
	b.store.SetObject(middle, nil)
	changes := b.store.Changes()
	_, err := b.promote(b.remote(), restore.Options{Dir: t.TempDir()})
	_, hint, _ := strings.Cut(fmt.Sprint(err), "--at ")
	at, err := time.Parse(time.RFC3339, hint)
	if err != nil || b.store.Changes() != changes {
		t.Fatalf("the promotion made %d changes: %v", b.store.Changes()-changes, err)
	}
	b.restores(at, "in-base", "first")

	// The network notices the hole, and writes a new base.
	b.ahead.Store(int64(2 * time.Hour))
	b.add("fourth", "fifth", "sixth")
	b.restores(time.Time{}, "in-base", "first", "second", "third", "fourth", "fifth", "sixth")
	_, err = b.remote().Verify(ctx, nil)
	wantError(t, err, messages.Invalid, filepath.Base(middle))
	wantError(t, err, messages.Invalid, "passed a test restore")
}

func TestGapIsReportedAndClosedByANewBase(t *testing.T) {
	t.Parallel()
	b, ctx := newBackedUp(t, 1), t.Context()
	b.add("in-base", "first")
	position := b.writer.Status().Position
	b.store.SetOverride(s3test.Down)
	createQueue(t, b.nodes[0], "during")
	if s := b.step(); s.State != messages.BackupFailing || s.Position != position || s.Problem == "" {
		t.Errorf("with the bucket down, the status is %v", s)
	}
	b.store.SetOverride(nil)
	b.logsCut.Store(true)
	if s := b.step(); s.State != messages.BackupStarting || s.GapFrom != position || s.GapUntil != 0 {
		t.Errorf("after the outage, the status is %v", s)
	}
	second := b.store.Keys("/base/")[1]
	intact := b.store.Object(second)
	b.store.SetObject(second, nil) // as if the base were not finished
	if r, _ := b.restores(time.Time{}, "in-base", "first"); len(r.Warnings) != 1 || !strings.Contains(r.Warnings[0], "gap") {
		t.Errorf("the restore warns: %v", r.Warnings)
	}
	b.store.SetObject(second, intact)

	b.add("after")
	if s := b.writer.Status(); s.State != messages.BackupCurrent || s.GapFrom != position || s.GapUntil != s.BaseAt {
		t.Errorf("with a new base, the status is %v", s)
	}
	if v, err := b.remote().Verify(ctx, nil); err != nil || len(v.Gaps) != 1 || v.Gaps[0].Until.IsZero() {
		t.Errorf("verification found the gaps %v: %v", v.Gaps, err)
	}
	b.restores(time.Time{}, "in-base", "first", "during", "after")
	b.store.SetObject(second, nil)
	_, err := b.remote().Restore(ctx, restore.Options{Dir: t.TempDir()})
	wantError(t, err, messages.NotFound, filepath.Base(second))
}

func TestPruningKeepsWhatTheRetainedTimesNeed(t *testing.T) {
	t.Parallel()
	b := newBackedUp(t, 1)
	kept, data := b.upload("kept")
	first := b.add("day-0")
	// An upload of the first day, which no later base lists.
	unused := strings.Replace(first, "/log/000000000001", "/blobs/"+strings.Repeat("ab", 32)+".000000000002.00000000", 1)
	b.store.SetObject(unused, []byte("unused"))
	oldest := b.store.Keys("/base/")[0]
	nextDay := func(day int) {
		b.ahead.Add(int64(25 * time.Hour))
		b.add(fmt.Sprint("day-", day))
		b.step() // prunes
	}
	nextDay(1)
	nextDay(2)
	if b.store.Object(oldest) == nil || b.store.Object(unused) == nil {
		t.Error("pruning deleted what a restore to 30 hours ago needs")
	}
	late, lateData := b.upload("late")
	nextDay(3)
	if b.store.Object(oldest) != nil || b.store.Object(first) != nil || b.store.Object(unused) != nil {
		t.Errorf("pruning left %v", b.store.Keys(""))
	}
	if bases, blobs := b.store.Keys("/base/"), b.store.Keys("/blobs/"); len(bases) != 3 || len(blobs) != 2 {
		t.Errorf("want three bases, and one copy of each blob: %v, %v", bases, blobs)
	}
	_, err := b.remote().Verify(t.Context(), nil)
	b.must(err)

	// A daily base is only a shortcut.
	b.add("last")
	b.store.SetObject(b.store.Keys("/base/")[2], nil)
	r, restored := b.restores(time.Time{}, "day-0", "day-1", "day-2", "day-3", "last")
	if len(r.Warnings) != 1 || !strings.Contains(r.Warnings[0], "missing") {
		t.Errorf("the restore warns: %v", r.Warnings)
	}
	wantBlob(restored, kept, data)
	wantBlob(restored, late, lateData)
}

func TestStandbySurvivesRestartsAndAddedPartitions(t *testing.T) {
	t.Parallel()
	b, ctx, o := newBackedUp(t, 1), t.Context(), restore.Options{Dir: t.TempDir()}
	follow := func(during func()) {
		t.Helper()
		standby, err := b.remote().OpenStandby(ctx, o)
		b.must(err)
		_, err = standby.Update(ctx)
		b.must(err)
		during()
		status, err := standby.Update(ctx)
		if err = errors.Join(err, standby.Close()); err != nil || status.Waiting || len(status.Warnings) > 0 {
			t.Fatalf("the standby reports %+v: %v", status, err)
		}
	}
	b.add("in-base")
	follow(func() { b.add("first") })
	handle, data := b.upload("blob")
	follow(func() {
		_, err := b.client.Update(ctx, &messages.UpdateRequest{Kind: messages.Kind_KIND_NETWORK, Name: "flow", Fields: []string{"network.requested_partitions"},
			Object: &messages.Object{Spec: &messages.Object_Network{Network: &messages.Network{RequestedPartitions: 5}}}})
		b.must(err)
		b.until("the partitions to be backed up", func() bool {
			h, err := b.nodes[0].snapshots.LatestHeader(ctx)
			return err == nil && h.Groups == 6 && b.step().State == messages.BackupCurrent
		})
		b.add("second")
	})
	late, lateData := b.upload("late")
	follow(func() { b.add("third") })
	_, err := b.remote().Restore(ctx, o)
	wantError(t, err, messages.Conflict, "holds a standby")

	// The standby needs nothing from the bucket that it has already applied.
	r, err := b.promote(restore.Remote{}, o)
	if err != nil || r.Header.Groups != 6 {
		t.Fatalf("promoted %d groups: %v", r.Header.Groups, err)
	}
	promoted := startOn(t, o.Dir, "in-base", "first", "second", "third")
	wantBlob(promoted, handle, data)
	wantBlob(promoted, late, lateData)
}

func TestOnlyOneStandbyIsPromoted(t *testing.T) {
	t.Parallel()
	b, ctx := newBackedUp(t, 1), t.Context()
	b.add("in-base", "first")

	// The primary takes the number that the promotion was about to claim.
	var raced atomic.Bool
	b.store.SetOverride(func(r *http.Request) int {
		if r.Method == http.MethodPut && !raced.Swap(true) {
			b.add("last")
		}
		return 0
	})
	dir := t.TempDir()
	r, err := b.promote(b.remote(), restore.Options{Dir: dir})
	b.must(err)
	changes := b.store.Changes()
	createQueue(t, b.nodes[0], "too-late")
	if s := b.step(); s.SupersededBy != r.Network || b.store.Changes() != changes {
		t.Errorf("after the claim, the primary made %d changes, and reports %v", b.store.Changes()-changes, s)
	}
	_, err = b.promote(b.remote(), restore.Options{Dir: t.TempDir()})
	wantError(t, err, messages.Conflict, r.Network)

	// The address now selects the successor, but not a copy that was restored without a claim.
	backUp := func(w *world, queue string) {
		successor := &backedUp{world: w, store: b.store, prefix: b.prefix, key: b.key, recorded: &messages.BackupStatus{}}
		successor.writer = successor.newWriter()
		successor.add(queue)
	}
	backUp(startOn(t, dir, "in-base", "first", "last"), "successor")
	_, drill := b.restores(time.Time{}, "in-base", "first", "last", "successor")
	backUp(drill, "drill")
	_, err = b.remote().Verify(ctx, nil)
	wantError(t, err, messages.Conflict, "2 networks")
	v, err := restore.Remote{Store: b.open("flow/" + r.Network), Keys: bucket.Identities{b.key}}.Verify(ctx, nil)
	if v.Header.Network != r.Network {
		t.Errorf("the address with an ID selects %q: %v", v.Header.Network, err)
	}
}
