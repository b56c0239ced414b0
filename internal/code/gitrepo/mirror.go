package gitrepo

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/go-git/go-billy/v5/osfs"
	"github.com/go-git/go-git/v5"
	"github.com/go-git/go-git/v5/config"
	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/cache"
	"github.com/go-git/go-git/v5/plumbing/object"
	"github.com/go-git/go-git/v5/plumbing/transport"
	"github.com/go-git/go-git/v5/storage/filesystem"

	"github.com/elasticcode/flow/internal/code/storedrepo"
	"github.com/elasticcode/flow/messages"
)

// Mirror is a bare copy of a repository, its branches and tags. It is used
// under its lock.
type Mirror struct {
	address Address
	dir     string
	store   *filesystem.Storage
	repo    *git.Repository
	fresh   bool     // it was brought up to date while this lock was held
	git     string   // the git program; empty: there is none
	lock    *os.File // the mirror's
	logger  *slog.Logger
	read    storedrepo.Reader

	listTimeout time.Duration // 0 if there is no limit
	commit      string        // the only commit of a repository that was created from a pack; empty otherwise
}

// defaultReference is where a mirror keeps what the repository's HEAD points to.
const defaultReference = plumbing.ReferenceName("refs/flow/default")

// WithMirror calls f with a repository's mirror, locked.
func (s *Mirrors) WithMirror(ctx context.Context, repository string, f func(*Mirror) error) error {
	a, err := s.Admit(ctx, repository)
	if err != nil {
		return err
	}
	hold, err := s.cache.Lock(ctx, "mirror-"+a.key())
	if err != nil {
		return messages.Errorf(messages.Unavailable, "read repository", a.shown, "%v", err)
	}
	defer hold.Unlock()
	m := &Mirror{address: a, dir: filepath.Join(s.cache.Dir, "mirrors", a.key()+".git"), git: s.Git, lock: hold.File, logger: s.cache.Logger, read: s.Stored}
	if a.uploaded {
		return s.withUpload(ctx, m, f)
	}
	if err := m.open(); err != nil {
		return m.failure(err)
	}
	err = f(m)
	if !errors.Is(err, errBroken) {
		return err
	}
	// A power cut may leave objects that are not whole: the repository has them all.
	s.cache.Logger.Warn("recreating a corrupt mirror", "repository", a.shown)
	if err := m.remake(); err != nil {
		return m.failure(err)
	}
	return f(m)
}

// Key identifies the repository and the credentials with which it is read.
func (m *Mirror) Key() string { return m.address.key() }

// errBroken says that a mirror lacks what it should hold.
var errBroken = errors.New("this node's copy of the repository is corrupt")

func (m *Mirror) open() (err error) {
	options, cached := filesystem.Options{LargeObjectThreshold: largeFile}, cache.DefaultMaxSize
	if m.commit != "" { // without deltas, a larger cache would only keep the commit in memory
		options.LargeObjectThreshold, cached = int64(cache.MiByte), 2*cache.MiByte
	}
	m.store = filesystem.NewStorageWithOptions(osfs.New(m.dir, osfs.WithBoundOS()), cache.NewObjectLRU(cached), options)
	m.repo, err = git.Open(m.store, nil)
	if errors.Is(err, git.ErrRepositoryNotExists) {
		m.repo, err = git.Init(m.store, nil)
	}
	return err
}

func (m *Mirror) remake() error {
	if err := os.RemoveAll(m.dir); err != nil {
		return err
	}
	m.fresh = false
	return m.open()
}

// update fetches all branches and tags, when any has changed.
func (m *Mirror) update(ctx context.Context) error {
	if m.fresh {
		return nil
	}
	if m.address.stored != "" {
		return m.fill(ctx)
	}
	if err := m.reachable(); err != nil {
		return err
	}
	auth, err := m.address.auth()
	if err != nil {
		return m.failure(err)
	}
	ctx = context.WithValue(ctx, redirectKey{}, m.address.redirect)
	// The remote is never written to the mirror's configuration: it holds credentials.
	r := git.NewRemote(m.store, &config.RemoteConfig{Name: "origin", URLs: []string{m.address.url}})
	refs, err := m.list(ctx, r, auth)
	if err != nil {
		return m.failure(err)
	}
	if !m.holds(refs) {
		if err := m.fetch(ctx, r, auth, refs); err != nil {
			return m.failure(err)
		}
	}
	m.fresh = true
	return m.setDefault(refs)
}

// holds says whether the mirror has these references and no other branches and tags.
func (m *Mirror) holds(refs []*plumbing.Reference) bool {
	there := 0
	for _, r := range refs {
		if !r.Name().IsBranch() && !r.Name().IsTag() || r.Type() != plumbing.HashReference {
			continue
		}
		there++
		if mine, err := m.repo.Reference(r.Name(), false); err != nil || mine.Hash() != r.Hash() {
			return false
		}
	}
	return there == len(m.names(plumbing.ReferenceName.IsBranch))+len(m.names(plumbing.ReferenceName.IsTag))
}

// setDefault records what the repository's HEAD points to.
func (m *Mirror) setDefault(refs []*plumbing.Reference) error {
	byName := map[plumbing.ReferenceName]*plumbing.Reference{}
	for _, r := range refs {
		byName[r.Name()] = r
	}
	head := byName[plumbing.HEAD]
	if head != nil && head.Type() == plumbing.SymbolicReference {
		head = byName[head.Target()]
	}
	if head == nil {
		return nil // HEAD names a branch that is not there: a branch must be named
	}
	if err := m.store.SetReference(plumbing.NewHashReference(defaultReference, head.Hash())); err != nil {
		return m.failure(err)
	}
	return nil
}

// reachable says early, and better than the transport, why a repository on this machine is none.
func (m *Mirror) reachable() error {
	if m.address.path == "" {
		return nil
	}
	if _, err := os.Stat(m.address.path); err != nil {
		var path *os.PathError
		if errors.As(err, &path) {
			err = path.Err
		}
		return messages.Errorf(messages.NotFound, "read repository", m.address.shown, "%v", err).WithCode(messages.ErrorCode_UNREADABLE_PATH).WithHint("%s", pathHint(err))
	}
	if _, err := git.PlainOpenWithOptions(m.address.path, &git.PlainOpenOptions{EnableDotGitCommonDir: true}); errors.Is(err, git.ErrRepositoryNotExists) {
		return messages.Errorf(messages.NotFound, "read repository", m.address.shown, "not a git repository").WithCode(messages.ErrorCode_UNREADABLE_PATH).
			WithHint("create one with git init, git add and git commit")
	}
	return nil
}

// pathHint says what to do about a path of this machine that cannot be read.
func pathHint(err error) string {
	if errors.Is(err, fs.ErrPermission) {
		return "grant read permission to the user who runs the nodes"
	}
	return "check that the path exists on every node, or run flowcli spawn in the repository to upload its commit; for a remote repository, use an https:// or ssh:// address"
}

// failure is an error of the repository as people may see it.
func (m *Mirror) failure(err error) error {
	kind, hint := messages.Unavailable, ""
	var odd *plumbing.UnexpectedError
	var refusal *messages.Error
	switch {
	case errors.As(err, &refusal) && errors.Is(err, messages.Denied):
		kind, hint = messages.Denied, refusal.Hint
		err = fmt.Errorf("the git server redirects to %s, which is not allowed: %s", refusal.Subject, refusal.Reason)
	case errors.As(err, &odd) && errors.Is(odd.Err, plumbing.ErrReferenceNotFound):
		kind, hint = messages.Invalid, "check out a branch in the repository"
		err = errors.New("the repository's HEAD is detached, and no branch points to that commit")
	case errors.Is(err, transport.ErrRepositoryNotFound):
		kind, hint = messages.NotFound, "check the address; a private repository needs credentials: https://NAME:TOKEN@HOST/PATH"
	case errors.Is(err, transport.ErrEmptyRemoteRepository):
		kind, hint = messages.Invalid, "add a commit to the repository first"
	case errors.Is(err, transport.ErrAuthenticationRequired), errors.Is(err, transport.ErrAuthorizationFailed):
		kind, hint = messages.Denied, "put credentials in the address, https://NAME:TOKEN@HOST/PATH, or register them with flowcli add repository --secret; they are never shown"
		if m.address.lent {
			hint = "the server rejected the repository's secret; find its name with flowcli ls repositories, then run flowcli update secret NAME"
		} else if len(m.address.secrets) > 0 {
			hint = "the server rejected the credentials; check the user name, and that the token is valid and can read the repository"
		}
	}
	// What git-upload-pack calls a folder of somebody else: it names the one that it would have to trust.
	if _, folder, odd := strings.Cut(err.Error(), "dubious ownership in repository at '"); odd {
		folder, _, _ = strings.Cut(folder, "'")
		kind, hint = messages.Denied, "mark it as trusted, as the user who runs the nodes: git config --global --add safe.directory '"+folder+"'"
		err = errors.New("the repository belongs to another user of this machine, so git does not let the node read it")
	}
	var program *gitError
	if errors.As(err, &program) {
		kind, hint = program.kind()
	}
	reason := strings.TrimSuffix(strings.TrimSpace(m.address.hide(err.Error())), ":") // the answer behind it may be empty
	if len(reason) > 500 {
		reason = reason[:500] + "…"
	}
	return messages.Errorf(kind, "read repository", m.address.shown, "%s", reason).WithHint("%s", hint)
}

// names gives the short names of the mirror's references of one kind.
func (m *Mirror) names(kind func(plumbing.ReferenceName) bool) (names []string) {
	for _, name := range m.references(kind) {
		names = append(names, name.Short())
	}
	return names
}

func (m *Mirror) references(kind func(plumbing.ReferenceName) bool) []plumbing.ReferenceName {
	iter, err := m.repo.References()
	if err != nil {
		return nil
	}
	defer iter.Close()
	var names []plumbing.ReferenceName
	_ = iter.ForEach(func(r *plumbing.Reference) error { // the function never fails
		if kind(r.Name()) {
			names = append(names, r.Name())
		}
		return nil
	})
	return names
}

// Tree gives the files of a commit.
func (m *Mirror) Tree(commit string) (*object.Tree, error) {
	c, err := m.repo.CommitObject(plumbing.NewHash(commit))
	if err != nil {
		return nil, fmt.Errorf("%w: commit %s: %v", errBroken, commit, err)
	}
	tree, err := c.Tree()
	if err != nil {
		return nil, fmt.Errorf("%w: tree of commit %s: %v", errBroken, commit, err)
	}
	return tree, nil
}
