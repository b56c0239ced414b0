package code

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/filemode"
	"github.com/go-git/go-git/v5/plumbing/format/index"

	"github.com/elasticcode/flow/messages"
)

// submodule adds another repository's commit to the next commit.
func (r *repository) submodule(path, commit string) {
	r.t.Helper()
	i, err := r.git.Storer.Index()
	if err != nil {
		r.t.Fatal(err)
	}
	i.Entries = append(i.Entries, &index.Entry{Name: path, Hash: plumbing.NewHash(commit), Mode: filemode.Submodule})
	if err := r.git.Storer.SetIndex(i); err != nil {
		r.t.Fatal(err)
	}
}

func TestSubmodulesAreCheckedOut(t *testing.T) {
	t.Parallel()
	inner := newRepository(t, map[string]string{"deep.py": "x = 'deep'\n"})
	part := newRepository(t, map[string]string{"helper.py": "from vendored.inner import deep\n", "__init__.py": "", ".gitmodules": "[submodule \"inner\"]\n\tpath = inner\n\turl = " + inner.dir + "\n"})
	head, _ := inner.git.Head()
	part.submodule("inner", head.Hash().String())
	commit := part.commit("with a part", nil)
	whole := newRepository(t, map[string]string{"m.py": "from vendored import helper\n"})
	first, _ := whole.git.Head()
	whole.submodule("vendored", commit)
	whole.submodule("itself", first.Hash().String()) // as with documentation on a branch of its own
	whole.submodule("gone", strings.Repeat("1", 40))
	rel, err := filepath.Rel(whole.dir, part.dir)
	if err != nil {
		t.Fatal(err)
	}
	whole.commit("with parts", map[string]string{".gitmodules": fmt.Sprintf("[submodule \"v\"]\n\tpath = vendored\n\turl = %s\n[submodule \"i\"]\n\tpath = itself\n\turl = ./\n[submodule \"g\"]\n\tpath = gone\n\turl = %s\n", rel, part.dir)})
	s := newSource(t)
	e, err := s.Prepare(context.Background(), whole.processor("m"), nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := evaluate(t, e, "m.helper.deep.x"); got != "deep" {
		t.Errorf("got %s", got)
	}
	if _, err := os.Stat(filepath.Join(e.Dir, "itself", "m.py")); err != nil {
		t.Error(err)
	}
	again, err := s.Prepare(context.Background(), whole.processor("m"), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range []messages.Environment{e, again} {
		if len(e.Notes) != 1 || !strings.HasPrefix(e.Notes[0], "submodule gone is left empty") {
			t.Errorf("the one that is not there is not named: %q", e.Notes)
		}
	}
}

// The submodule's repository was unavailable at the first checkout.
func TestUnavailableSubmoduleIsRetried(t *testing.T) {
	t.Parallel()
	part := newRepository(t, map[string]string{"part.py": "x = 42\n"})
	head, err := part.git.Head()
	if err != nil {
		t.Fatal(err)
	}
	whole := newRepository(t, map[string]string{"m.py": "def f():\n    from vendored import part\n    return part.x\n"})
	whole.submodule("vendored", head.Hash().String())
	whole.commit("with a part", map[string]string{".gitmodules": "[submodule \"v\"]\n\tpath = vendored\n\turl = " + part.dir + "\n"})
	if err := os.Rename(part.dir, part.dir+"-away"); err != nil {
		t.Fatal(err)
	}
	s := newSource(t)
	e, err := s.Prepare(context.Background(), whole.processor("m"), nil)
	if err != nil || len(e.Notes) != 1 {
		t.Fatalf("notes %q, %v", e.Notes, err)
	}
	if err := os.Rename(part.dir+"-away", part.dir); err != nil {
		t.Fatal(err)
	}
	again, err := s.Prepare(context.Background(), whole.processor("m"), nil)
	if err != nil || len(again.Notes) != 0 || again.Dir != e.Dir {
		t.Fatalf("%+v, %v", again, err)
	}
	if got := evaluate(t, again, "m.f()"); got != "42" {
		t.Errorf("got %s", got)
	}
}

func TestAddressOfASubmodule(t *testing.T) {
	for _, c := range []struct{ parent, sub, want string }{
		{"https://ann:token@host/ann/a.git", "../b.git", "https://ann:token@host/ann/b.git"},
		{"https://ann:token@host/ann/a.git", "../../eve/b", "https://ann:token@host/eve/b"},
		{"https://ann:token@host/a.git", "https://host/b.git", "https://ann:token@host/b.git"},
		{"https://ann:token@host/a.git", "https://other/b.git", "https://other/b.git"},
		{"git@host:ann/a.git", "../b.git", "git@host:ann/b.git"},
		{"git@host:a.git", "../b.git", "git@host:b.git"},
		{"https://host/a.git", "file:///etc", ""},
		{"https://host/a.git", "/etc", ""},
		{"file:///srv/a", "/srv/b", "/srv/b"},
	} {
		a, err := parseAddress(c.parent)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := a.relative(c.sub); got != c.want || (err != nil) != (c.want == "") {
			t.Errorf("%s of %s is %q, %v; want %q", c.sub, c.parent, got, err, c.want)
		}
	}
}

func pointerTo(content string) (oid, text string) {
	sum := sha256.Sum256([]byte(content))
	oid = hex.EncodeToString(sum[:])
	return oid, fmt.Sprintf("version https://git-lfs.github.com/spec/v1\noid sha256:%s\nsize %d\n", oid, len(content))
}

func TestLFSPointersAreReplaced(t *testing.T) {
	content := strings.Repeat("model", 3000)
	oid, text := pointerTo(content)
	_, lost := pointerTo("lost")
	r := newRepository(t, map[string]string{"m.py": "import os\nsize = os.path.getsize(os.path.join(os.path.dirname(__file__), 'data', 'model.bin'))\n", "data/model.bin": text, "lost.bin": lost})
	object := filepath.Join(r.dir, ".git", "lfs", "objects", oid[:2], oid[2:4], oid)
	if err := os.MkdirAll(filepath.Dir(object), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(object, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	var said []string
	e, err := newSource(t).Prepare(context.Background(), r.processor("m"), func(line string) { said = append(said, line) })
	if err != nil {
		t.Fatal(err)
	}
	if got := evaluate(t, e, "m.size"); got != "15000" {
		t.Errorf("it has %s bytes", got)
	}
	if !slices.ContainsFunc(said, func(line string) bool { return strings.HasPrefix(line, "cannot fetch lost.bin from Git LFS") }) {
		t.Errorf("the one that is not there is not named: %q", said)
	}
}

// Available objects are fetched, and the address's credentials are sent only to its own host.
func TestLFSObjectsAreDownloaded(t *testing.T) {
	content, wrong := "the content", "another content"
	oid, text := pointerTo(content)
	oidWrong, textWrong := pointerTo(wrong)
	_, textLost := pointerTo("lost")
	var server *httptest.Server
	busy := true
	server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if name, secret, _ := r.BasicAuth(); name != "ann" || secret != "token" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		switch r.URL.Path {
		case "/ann/a.git/info/lfs/objects/batch":
			if busy {
				w.WriteHeader(http.StatusBadGateway)
				return
			}
			var ask struct{ Objects []lfsObject }
			if err := json.NewDecoder(r.Body).Decode(&ask); err != nil || len(ask.Objects) != 3 {
				t.Errorf("asked for %v, %v", ask, err)
			}
			for i := range ask.Objects {
				switch o := &ask.Objects[i]; o.OID {
				case oid, oidWrong:
					o.Actions.Download = lfsAction{Href: server.URL + "/content", Header: map[string]string{"X-Told": "yes"}}
				default:
					o.Error.Message = "it was never pushed"
				}
			}
			_ = json.NewEncoder(w).Encode(ask)
		case "/content":
			if r.Header.Get("X-Told") != "yes" {
				t.Error("what the server told to say was not said")
			}
			fmt.Fprint(w, content)
		}
	}))
	defer server.Close()
	dir := t.TempDir()
	for name, text := range map[string]string{"a": text, "again": text, "wrong": textWrong, "lost": textLost, "small.txt": "version"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	a, err := parseAddress(strings.Replace(server.URL, "https://", "https://ann:token@", 1) + "/ann/a")
	if err != nil {
		t.Fatal(err)
	}
	var said []string
	fill := func() error {
		pointers, err := pointersBelow(dir)
		if err != nil || len(pointers) != 4 {
			t.Fatalf("pointers %v, %v", pointers, err)
		}
		return lfs{a, server.Client()}.fill(context.Background(), dir, pointers, func(line string) { said = append(said, line) })
	}
	if err := fill(); err != nil || len(said) != 4 || !strings.Contains(said[0], "502") {
		t.Errorf("while the server is busy: %v, %q", err, said)
	}
	said, busy = nil, false
	if err := fill(); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"a": content, "again": content, "wrong": textWrong, "lost": textLost} {
		if got, err := os.ReadFile(filepath.Join(dir, name)); err != nil || string(got) != want {
			t.Errorf("%s is %q, %v", name, got, err)
		}
	}
	slices.Sort(said)
	if len(said) != 2 || !strings.Contains(said[0], "cannot fetch lost from Git LFS, so the file is only a pointer: it was never pushed") || !strings.Contains(said[1], "does not match its hash") {
		t.Errorf("it is said: %q", said)
	}
}
