package controller

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/uuid"

	"github.com/elasticcode/flow/cluster/blobs"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/internal/fault/failtest"
	"github.com/elasticcode/flow/internal/node/codestore"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/node/replica/replicatest"
	"github.com/elasticcode/flow/internal/node/snapshots"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/erasures"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore/residue"
)

// erasingServer runs the steps of an erasure that follow the deletion of its records.
type erasingServer struct {
	*replicatest.Server
	files *blob.Store
	log   *slog.Logger
}

func newErasingServer(t *testing.T) erasingServer {
	s := erasingServer{Server: replicatest.Start(t), log: slog.New(slog.DiscardHandler)}
	var err error
	s.files, err = blob.Open(blob.Config{Dir: t.TempDir(), Logger: s.log})
	s.Must(err)
	return s
}

func (s erasingServer) blobService(r *failtest.Run) *blobs.Service {
	return blobs.New(blobs.Config{Store: s.files, Router: s.Router(r), Logger: s.log,
		Topology: func(context.Context, bool) (blobs.Topology, error) { return blobs.Topology{}, r.Check("blobs") }})
}

// erase adds a receipt that waits for its release.
func (s erasingServer) erase() []uint64 {
	id := s.Do(messages.Meta, &messages.BeginErasure{Request: []byte(uuid.NewString()), Reason: "test"}).GetChanged().Version
	s.Do(messages.Meta, &messages.FinishErasure{Id: id})
	return []uint64{id}
}

func (s erasingServer) receipt() messages.ErasureState {
	state, err := replica.Read(s.Model, func(view kv.View) messages.ErasureState { return erasures.Erasures(view, 0, 1)[0].State })
	s.Must(err)
	return state
}

func TestFailedReleaseRequestsNoPurge(t *testing.T) {
	s := newErasingServer(t)
	failtest.Each(t, func(r *failtest.Run) error {
		ids, releaser := s.erase(), &ErasureReleaser{Model: s.Model, Router: s.Router(r), Blobs: s.blobService(r), Log: s.log}
		if err := r.Reported(releaser.requestPurge(t.Context(), ids)); err != nil {
			return err
		}
		if r.Stop(); r.Failed() && !r.FailedAt("propose to "+messages.Meta.Name()) && s.receipt() != messages.ErasureState_ERASURE_RELEASING {
			return fmt.Errorf("the receipt is %v", s.receipt())
		}
		if err := releaser.requestPurge(t.Context(), ids); err != nil || s.receipt() != messages.ErasureState_ERASURE_PURGING {
			return fmt.Errorf("after a retry, the receipt is %v: %v", s.receipt(), err)
		}
		return nil
	})
}

func TestFailedPurgeIsNotRecorded(t *testing.T) {
	const erased, kept = "name-that-was-deleted", "name-that-is-kept"
	s := newErasingServer(t)
	failtest.Each(t, func(r *failtest.Run) error {
		for _, name := range []string{erased, kept} {
			s.Do(1, &messages.ConfigureProcessor{Processor: "P", Name: name, Commit: "c1", Status: "running"})
		}
		// This replica has moved away while the server was down.
		s.Must(os.MkdirAll(filepath.Join(s.Dir, "groups", "1-2"), 0o700))
		s.Do(messages.Meta, &messages.RequestPurge{Erasures: s.erase()})
		purge := func() error {
			p := &Purger{Self: s.Self, Model: s.Model, Replicas: s.Replicas, Router: s.Router(r), Store: s.Store, Blobs: s.blobService(r), Log: s.log,
				Snapshots: &snapshots.Service{Self: s.Self, Model: s.Model, Router: s.Router(r)}, Disk: new(DiskCondition),
				BackupStatus:  func(context.Context) *messages.BackupStatus { return nil },
				HoldsOldFiles: func() bool { return false }, KeptCopies: func() []string { return nil }}
			return p.purgeAndReport(t.Context())
		}
		if err := r.Reported(purge()); err != nil {
			return err
		}
		// If the failed purge was recorded, the retry does nothing and leaves the data.
		r.Stop()
		if err := purge(); err != nil || s.receipt() != messages.ErasureState_ERASURE_PURGED {
			return fmt.Errorf("after a retry, the receipt is %v: %v", s.receipt(), err)
		}
		if stored, err := s.Store.Groups(); err != nil || len(stored) != 2 {
			return fmt.Errorf("the replicas are %v: %v", stored, err)
		}
		if found, err := residue.Scan(s.Dir, erased, kept); err != nil || found[erased] != nil || found[kept] == nil {
			return fmt.Errorf("the files have %v: %v", found, err)
		}
		return nil
	})
}

func TestPackerStoresACommitAfterAnyFailure(t *testing.T) {
	s := replicatest.Start(t)
	const address = "https://user:password@git.invalid/repo"
	id := uuid.NewString()
	s.Do(messages.Meta, &messages.Create{Object: &messages.Object{Id: id, Name: "p", Kind: messages.Kind_KIND_PROCESSOR,
		Spec: &messages.Object_Processor{Processor: &messages.Processor{Gitrepo: address, Module: "m"}}}})
	commits := 0
	failtest.Each(t, func(r *failtest.Run) error {
		commits++
		key := packKey{id, fmt.Sprintf("%040d", commits)}
		s.Do(1, &messages.ConfigureProcessor{Processor: id, Name: "p", Commit: key.commit, Status: "running"})
		p := &Packer{Model: s.Model, CodeStore: &codestore.Store{Model: s.Model, Router: s.Router(r)}, Log: slog.New(slog.DiscardHandler),
			Pack: func(_ context.Context, repository, _ string, _ bool, to io.Writer) error {
				if repository != address {
					t.Errorf("the packer reads %s, want %s", repository, address)
				}
				_, err := io.WriteString(to, "pack")
				return errors.Join(err, r.Check("pack"))
			}}
		storeAndRead := func() error {
			// A partition stores a reference to the processor instead of the credentials.
			if err := p.store(t.Context(), &messages.Object{Id: id, Spec: &messages.Object_Processor{Processor: &messages.Processor{Partition: 1}}}, key,
				&messages.Code{Gitrepo: "https://of-processor:" + id + "@git.invalid/repo"}); err != nil {
				return err
			}
			stored, err := p.CodeStore.StoredCode(t.Context(), &messages.CodeRequest{Packages: []byte("a==1"), Query: &messages.CodeQuery{Processor: id, Commit: key.commit, Pack: true}})
			if err == nil && string(stored.Pack) != "pack" {
				return fmt.Errorf("the stored code is %v", stored)
			}
			return err
		}
		err := r.Reported(storeAndRead())
		r.Stop()
		return errors.Join(err, storeAndRead())
	})
}
