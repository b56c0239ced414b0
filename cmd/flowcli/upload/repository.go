package upload

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/internal/code/gitrepo"
	"github.com/elasticcode/flow/messages"
)

const (
	hashLength   = 40
	maxAncestors = 8 // that are offered as bases
	maxLargest   = 5 // files that a refusal names

	useGitHost = "deploy the commit from a git host: flowcli spawn -g URL"
)

// repository is the directory of a local git repository.
type repository string

// git ignores replacements, because they change the objects that belong to a hash.
func (r repository) git(ctx context.Context, args ...string) (string, error) {
	return worktree.Git(ctx, string(r), append([]string{"--no-replace-objects"}, args...)...)
}

// exists reports whether the directory is the root of a repository.
func (r repository) exists(ctx context.Context) bool {
	below, err := r.git(ctx, "rev-parse", "--show-prefix")
	return err == nil && below == ""
}

func (r repository) hasWorkingDirectory(ctx context.Context) bool {
	top, _ := worktree.Git(ctx, ".", "rev-parse", "--show-toplevel") // empty outside a repository
	current, _ := os.Stat(top)
	own, err := os.Stat(string(r))
	return err == nil && os.SameFile(current, own)
}

// resolve returns the commit that a processor names, in the order in which a node tries its settings.
func (r repository) resolve(ctx context.Context, p *messages.Processor) (string, error) {
	revision, missing := "HEAD", "commits"
	switch {
	case p.Commit != "" && !gitrepo.IsHash(p.Commit):
		return "", messages.Errorf(messages.Invalid, "read repository", p.Gitrepo, "%q is not a commit", p.Commit).
			WithHint("a commit is 7 to 40 hexadecimal digits; use --branch or --tag for a branch or tag")
	case p.Commit != "":
		revision, missing = p.Commit, "commit "+p.Commit
	case p.Gittag != "":
		revision, missing = "refs/tags/"+p.Gittag, "tag "+p.Gittag
	case p.Branch != "":
		revision, missing = "refs/heads/"+p.Branch, "branch "+p.Branch
	}
	commit, err := r.git(ctx, "rev-parse", "--verify", "--quiet", revision+"^{commit}")
	switch {
	case err != nil:
		return "", messages.Errorf(messages.NotFound, "read repository", p.Gitrepo, "the repository has no %s", missing)
	case len(commit) != hashLength:
		return "", messages.Errorf(messages.Invalid, "read repository", p.Gitrepo, "the repository uses SHA-256 hashes, but only SHA-1 is supported")
	}
	return commit, nil
}

// bases returns the local commits that the network is likely to have. deployed can be empty.
func (r repository) bases(ctx context.Context, commit, deployed string) (bases []string) {
	if len(deployed) == hashLength && gitrepo.IsHash(deployed) && deployed != commit {
		if _, err := r.git(ctx, "cat-file", "-e", deployed+"^{tree}"); err == nil {
			bases = append(bases, deployed)
		}
	}
	ancestors, _ := r.git(ctx, "rev-list", "--first-parent", "--skip=1", "--max-count="+strconv.Itoa(maxAncestors), commit, "--") // they only save time
	return append(bases, strings.Fields(ancestors)...)
}

// entry is a file, link, folder or submodule of a commit.
type entry struct {
	kind, hash, path string
	size             int64
}

func (r repository) entries(ctx context.Context, commit string) (all []entry, err error) {
	listing, err := r.git(ctx, "ls-tree", "-r", "-t", "-l", "-z", "--full-tree", commit)
	for line := range strings.SplitSeq(listing, "\x00") {
		details, path, _ := strings.Cut(line, "\t")
		if fields := strings.Fields(details); len(fields) == 4 { // mode, type, hash and size
			size, _ := strconv.ParseInt(fields[3], 10, 64) // only a blob has one
			all = append(all, entry{kind: fields[1], hash: fields[2], path: path, size: size})
		}
	}
	return all, err
}

// changeSet is what a commit has and its base lacks.
type changeSet struct {
	objects      []string
	files, bytes int64
}

// changes returns the objects to send, or an error if the commit cannot be stored. base can be empty.
func (r repository) changes(ctx context.Context, commit, base string) (c changeSet, err error) {
	entries, err := r.entries(ctx, commit)
	if err == nil {
		err = checkEntries(commit, entries)
	}
	if err != nil {
		return c, err
	}
	known := map[string]bool{}
	if base != "" {
		earlier, err := r.entries(ctx, base)
		if err != nil {
			return c, err
		}
		for _, e := range earlier {
			known[e.hash] = true
		}
	}
	root, err := r.git(ctx, "rev-parse", commit+"^{tree}")
	c.objects = []string{commit, root}
	for _, e := range entries {
		if known[e.hash] {
			continue
		}
		if c.objects = append(c.objects, e.hash); e.kind == "blob" {
			c.files, c.bytes = c.files+1, c.bytes+e.size
		}
	}
	return c, err
}

// checkEntries refuses what the network would refuse after the transfer.
func checkEntries(commit string, entries []entry) error {
	refuse := func(format string, args ...any) *messages.Error {
		return messages.Errorf(messages.Invalid, op, view.ShortHash(commit), format, args...)
	}
	total := int64(0)
	for _, e := range entries {
		if total += e.size; e.kind == "commit" {
			return refuse("%s is a submodule, which only a git host can provide", e.path).WithHint(useGitHost)
		}
	}
	if len(entries) > messages.MaxPackedEntries {
		return refuse("the commit has too many files and folders: %d (limit %d)", len(entries), messages.MaxPackedEntries).WithHint(useGitHost)
	}
	if total <= messages.MaxPackedFiles {
		return nil
	}
	var largest []string
	for _, e := range slices.SortedStableFunc(slices.Values(entries), func(a, b entry) int { return cmp.Compare(b.size, a.size) }) {
		if len(largest) < maxLargest && e.size > 0 {
			largest = append(largest, e.path+" ("+view.Bytes(e.size)+")")
		}
	}
	return refuse("the commit is too large: %.1f MiB (limit %d MiB); its largest files are %s", float64(total)/(1<<20), messages.MaxPackedFiles>>20, strings.Join(largest, ", ")).
		WithHint("remove them from git, or %s", useGitHost)
}

// writePack writes a pack without deltas. Its settings keep git from mapping or reading large data at once.
func (r repository) writePack(ctx context.Context, objects []string, to io.Writer) error {
	var problem bytes.Buffer
	git := exec.CommandContext(ctx, "git", "--no-replace-objects", "-c", "core.bigFileThreshold=1m", "-c", "core.packedGitWindowSize=1m", "-c", "core.packedGitLimit=8m",
		"-c", "core.deltaBaseCacheLimit=8m", "pack-objects", "--stdout", "--quiet", "--window=0", "--no-reuse-delta")
	git.Dir, git.Stdin, git.Stdout, git.Stderr = string(r), strings.NewReader(strings.Join(objects, "\n")+"\n"), to, &problem
	if err := git.Run(); err != nil {
		return cmp.Or[error](ctx.Err(), messages.Errorf(messages.Invalid, "run git in", string(r), "%s", cmp.Or(view.FirstLine(problem.String()), err.Error())))
	}
	return nil
}

// versionTools matches a line that makes a Python build derive its version from git tags.
const versionTools = `^[^#]*(setuptools[-_]scm|use_scm_version|hatch-vcs|versioneer|versioningit|dunamai|(poetry|uv)-dynamic-versioning|setuptools-git-versioning|flit[-_]scm|source *= *.scm.)`

// checkVersioning refuses a commit whose package would get another version without its tags and history.
func (r repository) checkVersioning(ctx context.Context, commit string, p *messages.Processor) error {
	if p.App == messages.AppGo || p.App == messages.AppNodeJS {
		return nil
	}
	tag, untagged := r.git(ctx, "describe", "--tags", "--abbrev=0", commit)
	if untagged != nil {
		return nil //nolint:nilerr // git fails if no tag precedes the commit
	}
	files, _ := r.git(ctx, "-c", "core.quotePath=false", "grep", "-l", "-E", "-e", versionTools, commit, "--", ":(glob)**/pyproject.toml", ":(glob)**/setup.py", ":(glob)**/setup.cfg") // it fails without a match
	if files == "" {
		return nil
	}
	file, _, _ := strings.Cut(strings.TrimPrefix(files, commit+":"), "\n")
	return messages.Errorf(messages.Invalid, op, view.ShortHash(commit), "%s derives a version from git tags, such as %s, but an upload has no tags", file, tag).
		WithHint("set a static version, or %s", useGitHost)
}
