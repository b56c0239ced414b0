package restore

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/elasticcode/flow/internal/archive"
	"github.com/elasticcode/flow/internal/archive/blobdir"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/value"
	"github.com/elasticcode/flow/messages"
)

// LostBlobs lists the blobs that have references but no intact copy, and the calls that name them.
type LostBlobs struct {
	Blobs []messages.Reference
	Calls []messages.CallID
}

// blobFiles collects the data of blobs. The new node needs only the files: repair then makes it their
// holder.
type blobFiles struct {
	store     *blob.Store // nil if the data is only verified
	backupDir string      // a directory with shared blobs, or ""
	survivors []string    // the data directories of a recovery
	found     map[blob.Hash]bool
	listed    map[blob.Hash]bool // by the backup or its log
	held      bool               // the found blobs are already synced
}

// attach makes f receive the blobs of a backup, or of a part of its log.
func (f *blobFiles) attach(file *archive.Reader) {
	file.OnBlob = f.receive
	if f.listed == nil {
		f.listed = map[blob.Hash]bool{}
	}
	for _, r := range file.Blobs {
		f.listed[r.Hash] = true
	}
}

// storeIn configures f to add its blobs to a data directory.
func (f *blobFiles) storeIn(dir string) (err error) {
	f.store, err = blob.Open(blob.Config{Dir: filepath.Join(dir, blob.Dir)})
	return err
}

// receive verifies and stores one blob.
func (f *blobFiles) receive(r messages.Reference, data io.Reader) (err error) {
	if f.store == nil {
		err = blob.CopyVerified(io.Discard, data, r)
	} else {
		err = f.store.Receive(r, data)
	}
	f.found[r.Hash] = f.found[r.Hash] || err == nil
	return err
}

// find looks for an intact file unless the blob was already received, and reports whether f has it.
func (f *blobFiles) find(r messages.Reference) (bool, error) {
	var paths []string
	if f.backupDir != "" {
		paths = append(paths, blobdir.Path(f.backupDir, r.Hash))
	}
	for _, dir := range f.survivors {
		paths = append(paths, blob.Paths(filepath.Join(dir, blob.Dir), r.Hash)...)
	}
	for _, path := range paths {
		// A recovery links files to save space. A backup must stay an independent copy.
		if f.found[r.Hash] || f.store != nil && f.survivors != nil && f.store.Adopt(r, path) {
			f.found[r.Hash] = true
			break
		}
		file, err := os.Open(path)
		if err == nil {
			err = f.receive(r, file)
			file.Close()
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, blob.ErrMismatch) && !errors.Is(err, io.ErrUnexpectedEOF) {
			return false, err
		}
	}
	return f.found[r.Hash], nil
}

// hold finds and syncs a partition's blobs, and adds the missing ones to lost.
func (f *blobFiles) hold(group messages.GroupID, view kv.View, lost *LostBlobs) error {
	var present []messages.Reference
	missing := map[blob.Hash]bool{}
	for b := range value.Blobs(view, nil) {
		r := b.Reference()
		switch found, err := f.find(r); {
		case err != nil:
			return err
		case found:
			present = append(present, r)
		case f.survivors != nil && b.Sealed.GetStore() != "": // a recovered network copies its predecessor's S3 objects
		case b.Names > 0:
			lost.Blobs, missing[r.Hash] = append(lost.Blobs, r), true
		}
	}
	if len(missing) > 0 {
		lost.Calls = append(lost.Calls, callsNaming(view, missing)...)
	}
	if f.store == nil || f.held {
		return nil
	}
	return errors.Join(f.store.Hold(group, present)...)
}

func callsNaming(view kv.View, blobs map[blob.Hash]bool) (ids []messages.CallID) {
	for places := range call.Ascend(view, 0) {
		for seq := places.First; seq <= places.Last; seq++ {
			id := call.At(view, call.Place{Seq: seq, Block: places.Block}).ID()
			named, _ := partition.CallBlobs(view, id, nil, 0) // a dropped call names nothing
			if slices.ContainsFunc(messages.UnpackBlobs(named.GetBlobs()), func(r messages.Reference) bool { return blobs[r.Hash] }) {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// holdBlobs finds the blobs of all partitions in their current states.
func (b *workspace) holdBlobs() (lost LostBlobs, err error) {
	for _, g := range b.groups[1:] {
		if err := g.View(func(view kv.View) error { return b.blobs.hold(g.id, view, &lost) }); err != nil {
			return lost, err
		}
	}
	lost.Blobs = messages.Distinct(lost.Blobs)
	return lost, nil
}

// requireBlobs is like holdBlobs, but returns an error if a blob is lost or one in listed is missing. It
// accepts the blobs that the network had lost before the backup.
func (b *workspace) requireBlobs(listed []messages.Reference) (LostBlobs, error) {
	lost, err := b.holdBlobs()
	if err != nil {
		return lost, err
	}
	missing := slices.Clone(lost.Blobs)
	if b.header.LostBlobs > 0 {
		missing = slices.DeleteFunc(missing, func(r messages.Reference) bool { return !b.blobs.listed[r.Hash] })
	}
	for _, r := range listed {
		if found, err := b.blobs.find(r); err != nil {
			return lost, err
		} else if !found {
			missing = append(missing, r)
		}
	}
	if missing = messages.Distinct(missing); len(missing) == 0 {
		return lost, nil
	}
	return lost, messages.Errorf(messages.NotFound, "read backup", "", "the file %s is missing or damaged (stored files and binary values affected: %d)", blobdir.Path(b.blobs.backupDir, missing[0].Hash), len(missing)).
		WithHint("check that the blobs folder is next to the backup file. To replace a damaged file in that folder, delete the damaged file and back up to the same directory again. To restore without the affected data, use --allow-lost-blobs")
}
