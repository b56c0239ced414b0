package upload

import (
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/cmd/flowcli/cli/clitest"
	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// project is a repository, and a node that records its uploads.
type project struct {
	t     *testing.T
	dir   string
	plan  *messages.PrepareUploadResponse
	packs []string
	notes strings.Builder
}

func newProject(t *testing.T) *project {
	p := &project{t: t, dir: t.TempDir(), plan: &messages.PrepareUploadResponse{}}
	p.git("", "init", "--quiet", "--initial-branch=main")
	return p
}

func (p *project) must(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func (p *project) git(input string, args ...string) string {
	p.t.Helper()
	out, err := worktree.GitWith(p.t.Context(), p.dir, input, append([]string{"-c", "user.name=a", "-c", "user.email=a@example.invalid", "-c", "commit.gpgSign=false"}, args...)...)
	p.must(err)
	return out
}

// write takes names and texts in turn.
func (p *project) write(files ...string) {
	for i := 0; i < len(files); i += 2 {
		path := filepath.Join(p.dir, files[i])
		p.must(errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(files[i+1]), 0o600)))
	}
}

func (p *project) commit(files ...string) string {
	p.write(files...)
	p.git("", "add", "--all")
	p.git("", "commit", "--quiet", "--message=change")
	return p.git("", "rev-parse", "HEAD")
}

func (p *project) ensure(r Request) (Outcome, error) {
	node := http.NewServeMux()
	node.Handle(messagesconnect.ObjectsPrepareUploadProcedure, connect.NewUnaryHandlerSimple(messagesconnect.ObjectsPrepareUploadProcedure,
		func(context.Context, *messages.PrepareUploadRequest) (*messages.PrepareUploadResponse, error) {
			return p.plan, nil
		}))
	node.HandleFunc(messages.UploadPath, func(_ http.ResponseWriter, r *http.Request) {
		pack, _ := io.ReadAll(r.Body)
		p.packs = append(p.packs, string(pack))
	})
	c := clitest.Connect(p.t, node, &p.notes)
	net, err := c.Connect()
	p.must(err)
	r.Name, r.Wants.Gitrepo = "shop", worktree.FileURL(p.dir)
	return Ensure(p.t.Context(), c, net, r)
}

// sent returns the types of the objects in the last pack, and the texts of its files.
func (p *project) sent() string {
	to := newProject(p.t)
	to.git(p.packs[len(p.packs)-1], "unpack-objects")
	var objects []string
	for line := range strings.Lines(to.git("", "cat-file", "--batch-all-objects", "--batch-check")) {
		if fields := strings.Fields(line); fields[1] == "blob" {
			objects = append(objects, to.git("", "cat-file", "blob", fields[0]))
		} else {
			objects = append(objects, fields[1])
		}
	}
	slices.Sort(objects)
	return strings.Join(objects, " ")
}

func TestOnlyTheChangesOfTheCommitAreSent(t *testing.T) {
	p := newProject(t)
	p.commit("a.py", "HISTORY")
	base := p.commit("a.py", "A", "lib/b.py", "B", ".gitignore", ".env")
	p.write("a.py", "EDITED", "new.py", "UNTRACKED", ".env", "IGNORED", "staged.py", "STAGED")
	p.git("", "add", "staged.py")
	wants := &messages.Processor{}
	if _, err := p.ensure(Request{Wants: wants}); err != nil || wants.Upload != base || p.sent() != ".env A B commit tree tree" {
		t.Fatalf("sent %q as %s, with the error %v", p.sent(), wants.Upload, err)
	}
	p.git("", "commit", "--quiet", "--message=staged")
	p.plan.Base = base
	if _, err := p.ensure(Request{Wants: wants}); err != nil || p.sent() != "STAGED commit tree" || !strings.Contains(p.notes.String(), "(1 changed file, 6 bytes)") {
		t.Errorf("sent %q, with the error %v and the notes %q", p.sent(), err, &p.notes)
	}
}

func TestAReferenceSelectsTheCommit(t *testing.T) {
	p := newProject(t)
	tagged := p.commit("a", "1")
	p.git("", "tag", "--annotate", "--message=v1", "v1")
	branched := p.commit("a", "2")
	p.git("", "branch", "v1")
	head := p.commit("a", "3")
	p.plan.Stored = true
	for want, wants := range map[string]*messages.Processor{head: {}, branched: {Branch: "v1"}, tagged: {Branch: "v1", Gittag: "v1"}} {
		if _, err := p.ensure(Request{Wants: wants}); err != nil || wants.Upload != want || len(p.packs) > 0 {
			t.Errorf("%v: want %s, got the error %v and %d packs", wants, want, err, len(p.packs))
		}
	}
	outcome, err := p.ensure(Request{Wants: &messages.Processor{Branch: "mian"}})
	other := messages.Errorf(messages.NotFound, "read repository", "", "the node's own list of branches")
	unreadable := messages.Errorf(messages.NotFound, "read repository", "", "no such file").WithCode(messages.ErrorCode_UNREADABLE_PATH)
	if err != nil || !strings.Contains(outcome.Explain(unreadable).Error(), "no branch mian") || !errors.Is(outcome.Explain(other), other) {
		t.Errorf("got the error %v and the outcome %v", err, outcome)
	}
}

func TestOnlyDevUploadsItsSaves(t *testing.T) {
	p := newProject(t)
	p.commit(".npmrc", "a token")
	saves := filepath.Join(t.TempDir(), "elasticflow", "dev", "shop")
	p.must(errors.Join(os.MkdirAll(filepath.Dir(saves), 0o700), os.Rename(p.dir, saves)))
	p.dir = saves
	for packs, isSave := range []bool{false, true} {
		if _, err := p.ensure(Request{Wants: &messages.Processor{}, IsSave: isSave}); err != nil || len(p.packs) != packs {
			t.Errorf("with IsSave %t: got %d packs and the error %v", isSave, len(p.packs), err)
		}
	}
}

func TestNothingIsSentWithoutNeed(t *testing.T) {
	p := newProject(t)
	p.commit("a", "1")
	has := &messages.Processor{Gitrepo: worktree.FileURL(p.dir), Upload: "earlier"}
	wants := &messages.Processor{}
	if _, err := p.ensure(Request{Wants: wants, Has: has, Implied: true}); err != nil || wants.Upload != "earlier" || len(p.packs) > 0 {
		t.Errorf("outside the repository: got %q, %d packs and the error %v", wants.Upload, len(p.packs), err)
	}
	deleted := &messages.Processor{Gitrepo: has.Gitrepo, Branch: "deleted", Upload: "earlier"}
	if _, err := p.ensure(Request{Wants: &messages.Processor{Branch: "deleted"}, Has: deleted}); !errors.Is(err, messages.NotFound) {
		t.Errorf("without the processor's branch: got the error %v", err)
	}
	p.plan.Readable = true
	if _, err := p.ensure(Request{Wants: wants, Has: has}); err != nil || wants.Upload != "" || len(p.packs) > 0 {
		t.Errorf("with a shared disk: got %q, %d packs and the error %v", wants.Upload, len(p.packs), err)
	}
	p.plan.Readable = false
	t.Chdir(p.dir)
	if _, err := p.ensure(Request{Wants: wants, Has: has, Implied: true}); err != nil || len(p.packs) != 1 {
		t.Errorf("in the repository: got %d packs and the error %v", len(p.packs), err)
	}
}

func TestACommitThatCannotBeStoredIsRefusedBeforeTheTransfer(t *testing.T) {
	const versioned = "[build-system]\nrequires = [\"hatchling\", \"hatch-vcs\"]\n"
	for want, prepare := range map[string]func(*project){
		"too large: 258.0 MiB (limit 256 MiB); its largest files are weights (2.1 MB), ": func(p *project) {
			entries := "100644," + p.git(strings.Repeat("0", 2<<20), "hash-object", "-w", "--stdin") + ",weights"
			p.git("", "update-index", "--add", "--cacheinfo", entries)
			entries, blob := "", p.git(strings.Repeat("0", 1<<20), "hash-object", "-w", "--stdin")
			for i := range messages.MaxPackedFiles >> 20 {
				entries += "100644 " + blob + "\tf" + strconv.Itoa(i) + "\n"
			}
			p.git(entries, "update-index", "--index-info")
			p.git("", "commit", "--quiet", "--message=large")
		},
		"lib/vendored is a submodule": func(p *project) {
			p.git("", "update-index", "--add", "--cacheinfo", "160000,"+strings.Repeat("1", 40)+",lib/vendored")
			p.git("", "commit", "--quiet", "--message=submodule")
		},
		"lib/pyproject.toml derives a version from git tags, such as v1": func(p *project) {
			p.commit("lib/pyproject.toml", versioned)
			p.git("", "tag", "v1")
			p.commit("a", "1")
		},
	} {
		p := newProject(t)
		prepare(p)
		if _, err := p.ensure(Request{Wants: &messages.Processor{}}); !errors.Is(err, messages.Invalid) || !strings.Contains(err.Error(), want) || len(p.packs) > 0 {
			t.Errorf("got %d packs and the error %v, want %q", len(p.packs), err, want)
		}
		p.plan.Readable = true
		if _, err := p.ensure(Request{Wants: &messages.Processor{}}); err != nil {
			t.Errorf("with a shared disk: %v", err)
		}
	}
	p := newProject(t)
	p.commit("pyproject.toml", versioned)
	_, untagged := p.ensure(Request{Wants: &messages.Processor{}})
	p.commit("pyproject.toml", "# not hatch-vcs\n")
	p.git("", "tag", "v1")
	if _, static := p.ensure(Request{Wants: &messages.Processor{}}); untagged != nil || static != nil {
		t.Errorf("without tags: %v; with a static version: %v", untagged, static)
	}
}
