package node

import (
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"testing"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/internal/archive/export"
	"github.com/elasticcode/flow/internal/archive/restore"
	"github.com/elasticcode/flow/internal/fault/failtest"
	"github.com/elasticcode/flow/internal/node/replica/replicatest"
	"github.com/elasticcode/flow/messages"
)

// routerFailingIn returns another router for a single node. The node's own tasks do not use it.
func routerFailingIn(r *failtest.Run, n *Node) *cluster.Router {
	return replicatest.FailingRouter(r, cluster.RouterConfig{Self: n.self.Node, Local: n.replicas, Query: n.query, Placements: n.model.Placements})
}

func TestSnapshotsReportEachFailedRead(t *testing.T) {
	t.Parallel()
	n := readyWorld(t, 1).nodes[0]
	failtest.Each(t, func(r *failtest.Run) error {
		s := *n.snapshots
		s.Router = routerFailingIn(r, n)
		if err := s.Hold(t.Context(), []messages.GroupID{1}, func(export.Source) error { return r.Check("export") }); err != nil {
			return r.Reported(err)
		}
		return r.Reported(s.Backup(t.Context(), nil, io.Discard))
	})
}

func TestRestoreFromAFailingBucketIsCompleteOrFails(t *testing.T) {
	t.Parallel()
	b := newBackedUp(t, 1)
	b.add("in-base")
	handle, data := b.upload("b")
	b.add("first", "second")
	intact := b.remote()
	var want restore.Restored
	failtest.Each(t, func(r *failtest.Run) error {
		// Even with this option, a failed request must not count as a lost blob.
		o := restore.Options{Dir: t.TempDir(), AllowLostBlobs: true}
		got, err := restore.Remote{Store: failtest.Archive(r, intact.Store), Keys: intact.Keys}.Restore(t.Context(), o)
		if err != nil && r.Failed() {
			if who, _ := identity.Read(o.Dir); who.Node != "" || !errors.Is(err, messages.Unavailable) {
				return fmt.Errorf("the directory has the identity %+v after the error %w", who, err)
			}
			got, err = intact.Restore(t.Context(), o)
		}
		if err != nil {
			return err
		}
		if r.Clean() {
			want = got
			wantBlob(startOn(t, o.Dir, "in-base", "first", "second"), handle, data)
			return nil
		}
		defer os.RemoveAll(o.Dir)
		if !got.As.Equal(want.As) || !got.Known.Equal(want.Known) || !reflect.DeepEqual(got.LostBlobs, want.LostBlobs) {
			return fmt.Errorf("restored %+v, want %+v", got, want)
		}
		return nil
	})
}
