package restore

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/archive"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/messages"
)

// receiveUnsent makes partition 1 apply three messages that the meta group has no record of sending.
func (w *world) receiveUnsent() {
	for seq := range uint64(3) {
		w.do(1, &messages.Deliver{From: 0, Seq: seq + 1, Type: uint32(messages.CommandTick)})
	}
}

// Such a network would drop its next three messages as duplicates.
func TestBackupWhoseGroupsDisagreeIsRejected(t *testing.T) {
	w := busyWorld(t)
	w.receiveUnsent()
	var file bytes.Buffer
	w.write(&file, unchanged)
	_, verifyErr := Verify(bytes.NewReader(file.Bytes()), t.TempDir(), nil)
	_, restoreErr := Restore(&file, Options{Dir: filepath.Join(t.TempDir(), "new")})
	for _, err := range []error{verifyErr, restoreErr} {
		if !errors.Is(err, archive.ErrDamaged) || !strings.Contains(err.Error(), "applied 3 messages") {
			t.Errorf("got %v, want a damaged backup with the cause", err)
		}
	}
}

func TestRecoveryAlignsMessageNumbersInBothDirections(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "node")
	self := member(t, dir)
	w := open(t, dir, self, true)
	w.do(0, &messages.Found{NetworkId: "net", Name: "shop", Partitions: 2, Founder: &messages.NodeInfo{Id: string(self), Name: "node", Boot: 1, Cpus: 2}})
	w.receiveUnsent()
	// The meta group sends the feature level to both partitions. Partition 2 has lost its message.
	w.do(0, &messages.NodeUp{Node: &messages.NodeInfo{Id: string(self), Name: "node", Boot: 2, Cpus: 2, FeatureLevel: 1}})
	w.do(0, &messages.RaiseFeatureLevel{Level: 1})
	w.do(0, &messages.Delivered{To: 2, Seq: 1})
	if err := w.store.Close(context.Background()); err != nil {
		t.Fatal(err)
	}

	var sent, applied [3]uint64
	r, err := Recover(Survivors{Dir: dir, See: func(group messages.GroupID, view kv.View) error {
		applied[group] = outbox.AppliedFrom(view, messages.Meta)
		if group == messages.Meta {
			sent[1], sent[2] = outbox.Last(view, 1), outbox.Last(view, 2)
		}
		return nil
	}})
	if err != nil || len(r.Streams) != 2 {
		t.Fatalf("recovery reports %v, %v; want both streams", r.Streams, err)
	}
	if want := [3]uint64{0, 3, 1}; sent != want || applied != want {
		t.Errorf("the meta group has sent %v and the partitions have applied %v, want %v", sent, applied, want)
	}
}

// A copy of another node's replica must not count toward the quorum that proves a group complete.
func TestRecoveryCountsOnlyVoters(t *testing.T) {
	voter, other := filepath.Join(t.TempDir(), "voter"), filepath.Join(t.TempDir(), "other")
	self := member(t, voter)
	w := open(t, voter, self, true)
	w.do(0, &messages.Found{NetworkId: "net", Name: "shop", Partitions: 2, Founder: &messages.NodeInfo{Id: string(self), Name: "voter", Boot: 1, Cpus: 2}})
	if err := w.store.Close(context.Background()); err != nil {
		t.Fatal(err)
	}
	member(t, other)
	for _, part := range []string{"state", "groups"} {
		if err := os.CopyFS(filepath.Join(other, part), os.DirFS(filepath.Join(voter, part))); err != nil {
			t.Fatal(err)
		}
	}
	r, err := Recover(Survivors{Dir: other})
	if err != nil || r.Groups[0].Here != 0 || r.Groups[0].Whole() {
		t.Errorf("recovery reports %+v, %v; want no voter", r.Groups, err)
	}
}
