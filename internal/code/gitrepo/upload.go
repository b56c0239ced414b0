package gitrepo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/filemode"

	"github.com/elasticcode/flow/internal/code/diskcache"
	"github.com/elasticcode/flow/internal/code/gitpack"
	"github.com/elasticcode/flow/messages"
)

// An uploaded commit has the address of a path on its user's machine. The same path on a node can belong to
// anyone, so the mirrors of an upload never read it, and share no folder with its mirror.

const opUpload = "upload commit"

// uploadLimits leaves space for the trees of the largest commit.
var uploadLimits = gitpack.Limits{Objects: messages.MaxPackedEntries + 2, Bytes: messages.MaxPackedFiles + 64<<20}

// ForUpload returns a copy of s that has only one uploaded commit. With an empty commit, it returns s.
func (s *Mirrors) ForUpload(commit string) *Mirrors {
	if commit == "" {
		return s
	}
	other := *s
	other.upload = commit
	return &other
}

// admitUpload checks the address of an upload, which the rules have already allowed.
func (s *Mirrors) admitUpload(a Address, admit func(Address) error) (Address, error) {
	switch {
	case a.path == "":
		return a, messages.Errorf(messages.Invalid, "read repository", a.shown, "only a local repository can have an uploaded commit")
	case len(s.upload) != fullHash || !IsHash(s.upload) || s.upload != strings.ToLower(s.upload):
		return a, messages.Errorf(messages.Invalid, "read repository", a.shown, "%.80q is not the full hash of an uploaded commit", s.upload).
			WithHint("to deploy another commit, run this in the repository: flowcli spawn --commit COMMIT")
	}
	if refusal, ok := errors.AsType[*messages.Error](admit(storedAddress("*"))); ok {
		return a, messages.Errorf(messages.Denied, "read repository", a.shown, "the repository rules do not allow uploads, which count as cluster:*: %s", refusal.Reason).
			WithHint("deploy from a git host, or ask an admin to allow uploads: flowcli add repository 'cluster:*'")
	}
	a.uploaded = true
	return a, nil
}

// withUpload calls f with the repository of the uploaded commit. It runs under the lock of a mirror.
func (s *Mirrors) withUpload(ctx context.Context, of *Mirror, f func(*Mirror) error) error {
	m := s.unpacked(of, s.upload)
	if !diskcache.IsReady(m.dir) {
		found, err := m.download(ctx, s.deployment)
		if err != nil {
			return messages.Errorf(messages.Unavailable, "read repository", m.address.shown, "cannot read the uploaded commit %.10s: %v", s.upload, err)
		}
		if !found {
			return NotUploaded(m.address.shown, s.upload)
		}
	}
	if err := errors.Join(m.open(), s.cache.MarkUsed(m.dir)); err != nil {
		return m.failure(err)
	}
	err := f(m)
	if errors.Is(err, errBroken) { // the next attempt downloads it again
		return errors.Join(err, os.RemoveAll(m.dir))
	}
	return err
}

// NotUploaded returns the error for a commit that the network does not store, or not for the caller.
func NotUploaded(repository, commit string) error {
	return messages.Errorf(messages.NotFound, "read repository", redact(repository), "commit %.10s has not been uploaded, or is no longer stored", commit).
		WithHint("to upload it, run this in the repository: flowcli spawn --commit %.40s", commit)
}

// Receive reads the pack of an upload, and verifies it against the commit's hash. The pack can omit the
// objects of base, which is empty or in this node's cache. Receive passes a complete pack to store, and
// caches the commit if that succeeds.
func (s *Mirrors) Receive(ctx context.Context, repository, commit, base string, from io.Reader, store func(pack io.Reader) error) error {
	a, err := s.ForUpload(commit).Admit(ctx, repository)
	if err != nil {
		return err
	}
	work, err := temporaryFolder(filepath.Join(s.cache.Dir, "checkouts", a.key()))
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	received, err := os.Create(filepath.Join(work, "received"))
	if err != nil {
		return err
	}
	defer received.Close()
	refuse := func(err error) error { return messages.Errorf(messages.Invalid, opUpload, commit[:10], "%v", err) }
	if n, err := io.Copy(received, io.LimitReader(from, uploadLimits.Bytes+1)); err != nil {
		return err
	} else if n > uploadLimits.Bytes {
		return refuse(fmt.Errorf("the pack is too large (limit %d MiB of files)", messages.MaxPackedFiles>>20))
	}
	objects := gitpack.Objects{}
	if base != "" {
		known, err := s.openPack(ctx, repository, base)
		if err != nil {
			return err
		}
		defer known.Close()
		if err := objects.Add(known, storedLimits); err != nil {
			return errors.Join(fmt.Errorf("%w: %v", errBroken, err), os.Remove(filepath.Join(s.cache.Dir, "checkouts", a.key(), base+packSuffix, diskcache.ReadyMark)))
		}
	}
	if err := objects.Add(received, uploadLimits); err != nil {
		return refuse(err)
	}
	hashes, err := objects.Walk(plumbing.NewHash(commit), checkUpload(objects))
	if err != nil {
		return refuse(err)
	}
	m := &Mirror{address: a, dir: filepath.Join(work, "repository"), commit: commit}
	if err := m.install(objects, hashes); err != nil {
		return err
	}
	pack, err := m.openPack()
	if err != nil {
		return err
	}
	defer pack.Close()
	if err := store(pack); err != nil {
		return err
	}
	return s.adopt(ctx, m)
}

// temporaryFolder creates a folder among checkouts, so that Retire removes it after a crash.
func temporaryFolder(checkouts string) (string, error) {
	if err := os.MkdirAll(checkouts, 0o700); err != nil {
		return "", err
	}
	return os.MkdirTemp(checkouts, "temporary-")
}

// checkUpload returns a function that rejects the entries that a stored commit cannot have.
func checkUpload(objects gitpack.Objects) func(gitpack.Entry) error {
	entries, bytes := 0, int64(0)
	return func(e gitpack.Entry) error {
		entries, bytes = entries+1, bytes+e.Size
		switch {
		case entries > messages.MaxPackedEntries:
			return fmt.Errorf("the commit has too many files and folders (limit %d)", messages.MaxPackedEntries)
		case bytes > messages.MaxPackedFiles:
			return fmt.Errorf("the files of the commit are too large (limit %d MiB)", messages.MaxPackedFiles>>20)
		case e.Mode == filemode.Submodule:
			return fmt.Errorf("%s is a submodule, which only a git host can provide", e.Path)
		case e.Size == 0 || e.Size > maxPointer:
			return nil
		}
		text, err := objects.Read(e.Hash)
		if err == nil && pointerText.Match(text) {
			return fmt.Errorf("%s is a Git LFS file, which only a git host can provide", e.Path)
		}
		return err
	}
}

// openPack opens the pack of an uploaded commit in the cache.
func (s *Mirrors) openPack(ctx context.Context, repository, commit string) (pack *os.File, err error) {
	err = s.ForUpload(commit).WithMirror(ctx, repository, func(m *Mirror) error {
		pack, err = m.openPack()
		return err
	})
	return pack, err
}

func (m *Mirror) openPack() (*os.File, error) {
	dir := filepath.Join(m.dir, "objects", "pack")
	files, err := os.ReadDir(dir)
	for _, file := range files {
		if filepath.Ext(file.Name()) == ".pack" {
			return os.Open(filepath.Join(dir, file.Name()))
		}
	}
	return nil, fmt.Errorf("%w: %v", errBroken, cmp.Or(err, os.ErrNotExist))
}

// adopt moves the repository of an upload into the cache, unless that has the commit.
func (s *Mirrors) adopt(ctx context.Context, m *Mirror) error {
	hold, err := s.cache.Lock(ctx, "mirror-"+m.Key())
	if err != nil {
		return err
	}
	defer hold.Unlock()
	dir := s.unpacked(m, m.commit).dir
	if diskcache.IsReady(dir) {
		return nil
	}
	return errors.Join(os.RemoveAll(dir), os.Rename(m.dir, dir))
}
