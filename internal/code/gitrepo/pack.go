package gitrepo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/filemode"
	"github.com/go-git/go-git/v5/plumbing/object"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/diskcache"
	"github.com/elasticcode/flow/internal/code/gitpack"
	"github.com/elasticcode/flow/messages"
)

// listTimeout limits how long a git host may take to list its references before a build tries the pack.
const listTimeout = time.Minute

// packSuffix follows the commit in the name of a repository that was created from a pack.
const packSuffix = "-pack"

// storedLimits accepts every pack that the network has stored.
var storedLimits = gitpack.Limits{Objects: math.MaxUint32, Bytes: math.MaxInt64}

// Pack writes a git pack with a commit and its files, but no history. It writes nothing if the commit
// cannot be stored or needs no pack. Unless fetch is set, it also writes nothing if this node lacks the commit.
func (s *Mirrors) Pack(ctx context.Context, repository, commit string, fetch bool, to io.Writer) error {
	if _, builtin := messages.BuiltinOf(repository); builtin || messages.StoredName(repository) != "" || IsDevelopment(repository) {
		return nil
	}
	err := s.WithMirror(ctx, repository, func(m *Mirror) error {
		if !fetch && !m.has(commit) {
			return nil
		}
		m.listTimeout = listTimeout
		if _, err := m.resolveCommit(ctx, commit); err != nil {
			return err
		}
		objects, obstacle, err := m.objectsOf(commit)
		if err != nil || obstacle != "" {
			return err
		}
		return gitpack.Encode(to, m.store, objects)
	})
	if errors.Is(err, messages.Denied) && !fetch { // another server's rules may allow the repository
		return nil
	}
	return err
}

func (m *Mirror) has(commit string) bool {
	_, err := m.repo.CommitObject(plumbing.NewHash(commit))
	return err == nil
}

// objectsOf returns the objects of a commit's pack, or the reason why it has no pack.
func (m *Mirror) objectsOf(commit string) (objects []plumbing.Hash, obstacle string, err error) {
	tree, err := m.Tree(commit)
	if err != nil {
		return nil, "", err
	}
	objects = []plumbing.Hash{plumbing.NewHash(commit), tree.Hash}
	walker := object.NewTreeWalker(tree, true, nil)
	defer walker.Close()
	for total := int64(0); total <= messages.MaxPackedFiles; {
		_, entry, err := walker.Next()
		switch {
		case errors.Is(err, io.EOF):
			plumbing.HashesSort(objects)
			return slices.Compact(objects), "", nil
		case err != nil:
			return nil, "", err
		case entry.Mode == filemode.Submodule:
			return nil, "it has submodules", nil
		}
		if objects = append(objects, entry.Hash); entry.Mode == filemode.Dir {
			continue
		}
		file, err := tree.TreeEntryFile(&entry)
		if err != nil {
			return nil, "", err
		}
		if total += file.Size; isPointer(file) {
			return nil, "it uses Git LFS", nil
		}
	}
	return nil, fmt.Sprintf("its files are larger than %d MiB", messages.MaxPackedFiles>>20), nil
}

func isPointer(file *object.File) bool {
	if file.Size > maxPointer {
		return false
	}
	text, err := file.Contents()
	return err == nil && pointerText.MatchString(text)
}

// withCommit is like WithMirror. If git cannot provide the deployed commit, f gets a repository that was
// created from its pack. That is separate from the mirror, whose commits must have their history.
func (s *Mirrors) withCommit(ctx context.Context, repository string, f func(*Mirror) error) error {
	d := s.deployment
	return s.WithMirror(ctx, repository, func(m *Mirror) error {
		if d == nil || m.address.stored != "" || m.address.uploaded {
			return f(m)
		}
		unpacked := s.unpacked(m, d.Commit)
		if m.has(d.Commit) || !diskcache.IsReady(unpacked.dir) {
			m.listTimeout = listTimeout
			d.Progress("reading " + m.address.shown)
			_, failure := m.resolveCommit(ctx, d.Commit)
			if failure == nil {
				s.warnWithoutPack(m)
				return f(m)
			}
			if err := unpack(ctx, d, unpacked, failure); err != nil {
				return err
			}
		}
		if err := errors.Join(unpacked.open(), s.cache.MarkUsed(unpacked.dir)); err != nil {
			return err
		}
		return f(unpacked)
	})
}

// unpacked returns the unopened repository for the pack of a mirror's commit. Retire removes it like a checkout.
func (s *Mirrors) unpacked(m *Mirror, commit string) *Mirror {
	dir := filepath.Join(s.cache.Dir, "checkouts", m.address.key(), commit+packSuffix)
	return &Mirror{address: m.address, dir: dir, commit: commit, git: m.git, lock: m.lock, logger: m.logger}
}

func (s *Mirrors) warnWithoutPack(m *Mirror) {
	obstacle, _ := s.obstacles.Get(diskcache.Key("pack", s.deployment.Commit), func() ([]byte, int, error) { // the checkout reports any error
		_, obstacle, err := m.objectsOf(s.deployment.Commit)
		return []byte(obstacle), len(obstacle), err
	})
	if len(obstacle) > 0 {
		s.deployment.Warn("is not stored in the network, because %s; new nodes need the git host", obstacle)
	}
}

// unpack creates a repository from the commit's pack. It returns git's failure if there is no pack.
func unpack(ctx context.Context, d *build.Deployment, to *Mirror, failure error) error {
	found, err := to.download(ctx, d)
	if err == nil && !found || ctx.Err() != nil {
		return failure
	}
	if err != nil {
		return fmt.Errorf("%w; cannot read the network's copy of the commit: %v", failure, err)
	}
	to.logger.Warn("using the stored copy of a commit", "repository", to.address.shown, "commit", d.Commit, "error", failure)
	return nil
}

// download creates the repository from the network's pack, and reports whether there is one. d can be nil.
func (m *Mirror) download(ctx context.Context, d *build.Deployment) (found bool, err error) {
	if d == nil {
		return false, nil
	}
	work, err := temporaryFolder(filepath.Dir(m.dir))
	if err != nil {
		return false, err
	}
	defer os.RemoveAll(work)
	pack, err := os.Create(filepath.Join(work, "received"))
	if err != nil {
		return false, err
	}
	defer pack.Close()
	if found, err = d.CopyPack(ctx, pack); err != nil || !found {
		return false, err
	}
	objects := gitpack.Objects{}
	if err := objects.Add(pack, storedLimits); err != nil {
		return true, err
	}
	hashes, err := objects.Walk(plumbing.NewHash(m.commit), func(gitpack.Entry) error { return nil })
	if err != nil {
		return true, err
	}
	return true, m.install(objects, hashes)
}

// install replaces the repository with a shallow one that has the objects of its commit.
func (m *Mirror) install(objects gitpack.Objects, hashes []plumbing.Hash) error {
	if err := m.remake(); err != nil {
		return err
	}
	dir := filepath.Join(m.dir, "objects", "pack")
	pack, err := os.Create(filepath.Join(dir, "new-pack"))
	if err != nil {
		return err
	}
	var index bytes.Buffer
	checksum, err := objects.Write(pack, &index, hashes)
	if err := errors.Join(err, pack.Close()); err != nil {
		return err
	}
	name := filepath.Join(dir, "pack-"+checksum.String())
	if err := errors.Join(os.Rename(pack.Name(), name+".pack"), os.WriteFile(name+".idx", index.Bytes(), 0o644)); err != nil {
		return err
	}
	if err := errors.Join(m.store.SetShallow([]plumbing.Hash{plumbing.NewHash(m.commit)}), diskcache.SyncTree(m.dir)); err != nil {
		return err
	}
	return diskcache.WriteIn(m.dir, diskcache.ReadyMark, "")
}
