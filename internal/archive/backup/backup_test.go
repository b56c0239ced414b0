package backup

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"testing"

	"github.com/elasticcode/flow/internal/archive"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// busyGroup is a group that makes other groups commit an entry for each entry that it writes.
type busyGroup struct {
	*fakeSnapshot
	others []*busyGroup
}

func (b *busyGroup) Entries(ctx context.Context, take func(raftstore.Entry) error) error {
	return b.fakeSnapshot.Entries(ctx, func(e raftstore.Entry) error {
		for _, o := range b.others {
			o.log = append(o.log, raftstore.Entry{Index: uint64(len(o.log)) + 1})
		}
		return take(e)
	})
}

// With a busy network and a slow disk, entries committed during the backup would make it too large
// to restore.
func TestBackupExcludesLaterEntries(t *testing.T) {
	one, two := &busyGroup{fakeSnapshot: &fakeSnapshot{}}, &busyGroup{fakeSnapshot: &fakeSnapshot{}}
	one.log = []raftstore.Entry{{Index: 1}, {Index: 2}, {Index: 3}}
	two.log = []raftstore.Entry{{Index: 1}}
	one.others = []*busyGroup{two}
	var file bytes.Buffer
	if err := Write(t.Context(), sourceOf(one, two), nil, &file); err != nil {
		t.Fatal(err)
	}
	r, err := archive.NewReader(&file)
	if err != nil {
		t.Fatal(err)
	}
	entries := map[messages.GroupID]int{}
	for {
		record, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		if record.Entry != nil {
			entries[record.Group]++
		}
	}
	if len(two.log) != 4 || entries[0] != 3 || entries[1] != 1 {
		t.Errorf("of %d and %d entries it has %v", len(one.log), len(two.log), entries)
	}
}

// Close lets a test back up the same group several times.
func (*busyGroup) Close() {}

func sourceOf(groups ...*busyGroup) Source {
	return Source{
		Header:    archive.Header{Network: "n", Groups: len(groups), Level: messages.FeatureLevel},
		Keys:      func() string { return "" },
		ReadIndex: func(_ context.Context, id messages.GroupID) (uint64, error) { return uint64(len(groups[id].log)), nil },
		Groups:    func(context.Context) (int, error) { return len(groups), nil },
		Snapshot:  func(_ context.Context, id messages.GroupID, _ []uint64) (Snapshot, error) { return groups[id], nil },
	}
}

func TestBackupNeverLacksAnAddedPartition(t *testing.T) {
	idle := func() *busyGroup { return &busyGroup{fakeSnapshot: &fakeSnapshot{}} }
	var file bytes.Buffer
	source := sourceOf(idle(), idle(), idle())
	if err := Write(t.Context(), source, []*messages.Position{{Group: 0}, {Group: 1}}, &file); !errors.Is(err, messages.Gone) {
		t.Errorf("continuing a backup of fewer partitions returned %v", err)
	}
	source.Groups = func(context.Context) (int, error) { return 4, nil }
	if err := Write(t.Context(), source, nil, &file); !errors.Is(err, ErrGrown) || file.Len() > 0 {
		t.Errorf("with a partition added meanwhile, the backup wrote %d bytes and returned %v", file.Len(), err)
	}
}

func TestSnapshotErrorFailsTheBackup(t *testing.T) {
	lost := errors.New("connection lost")
	for name, held := range map[string]Snapshot{"entries": &fakeSnapshot{broken: lost}, "state": unreadableState{&fakeSnapshot{}, lost}} {
		w, err := archive.NewWriter(io.Discard, archive.Header{Network: "n", Groups: 1})
		if err != nil {
			t.Fatal(err)
		}
		if err := writeSnapshots(t.Context(), w, []Snapshot{held}, []uint64{1}, true); !errors.Is(err, lost) {
			t.Errorf("without a group's %s, the backup returned %v", name, err)
		}
	}
}

type unreadableState struct {
	*fakeSnapshot
	err error
}

func (u unreadableState) State(context.Context, io.Writer) error { return u.err }

// A deployment follows its upload. Any state or position that has it must be older than that of the uploads.
func TestBackupReadsTheGroupOfUploadsLast(t *testing.T) {
	source := sourceOf(&busyGroup{fakeSnapshot: &fakeSnapshot{}}, &busyGroup{fakeSnapshot: &fakeSnapshot{}}, &busyGroup{fakeSnapshot: &fakeSnapshot{}})
	var snapshots, ends []messages.GroupID
	snapshot := source.Snapshot
	source.Snapshot = func(ctx context.Context, id messages.GroupID, after []uint64) (Snapshot, error) {
		snapshots = append(snapshots, id)
		return snapshot(ctx, id, after)
	}
	source.ReadIndex = func(_ context.Context, id messages.GroupID) (uint64, error) { ends = append(ends, id); return 0, nil }
	want := []messages.GroupID{messages.Meta, 2, messages.UploadsGroup}
	if err := Write(t.Context(), source, nil, io.Discard); err != nil || !slices.Equal(snapshots, want) || !slices.Equal(ends, want) {
		t.Errorf("got the snapshots %v, the ends %v and the error %v", snapshots, ends, err)
	}
}
