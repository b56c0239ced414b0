package code

import (
	"context"
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// fixedList is a repository list in which each secret's value is its name.
type fixedList []*messages.Repository

func (l fixedList) Repositories(context.Context) ([]*messages.Repository, error) { return l, nil }
func (l fixedList) Secret(_ context.Context, name string) (string, error)        { return name, nil }

func TestMostSpecificRuleSuppliesCredentials(t *testing.T) {
	s := newSource(t)
	s.config.Listed = fixedList{{Pattern: "https://git.example/team/*", Secret: "ann:p@ss"}, {Pattern: "https://git.example/*"},
		{Pattern: "https://git.example/team/pay*", Secret: "token"}, {Pattern: "git.example/team/payroll", Deny: true}}
	for text, want := range map[string]string{
		"https://git.example/team/x":         "https://ann:p%40ss@git.example/team/x",
		"https://git.example/team/pay":       "https://x-access-token:token@git.example/team/pay",
		"https://git.example/team/../x":      "https://git.example/team/../x",
		"https://own:key@git.example/team/x": "https://own:key@git.example/team/x",
	} {
		if a, err := s.admitted(t.Context(), text); err != nil || a.url != want {
			t.Errorf("%s: %s %v, want %s", text, a.url, err, want)
		}
	}
	for _, text := range []string{"https://GIT.example:443/team/payroll.git", "https://other.example/team/x"} {
		_, err := s.admitted(t.Context(), text)
		refused(t, err, messages.Denied, "this network")
	}
	a, _ := s.admitted(t.Context(), "https://git.example/team/x")
	for _, text := range []string{"../../y", "https://git.example/y"} {
		if got, _ := a.relative(text); got != "https://git.example/y" {
			t.Errorf("the submodule %s is read as %s", text, got)
		}
	}
}

func TestTheNodesFilesAndKeysAreForAdmins(t *testing.T) {
	r, s := newRepository(t, map[string]string{"m.py": ""}), newSource(t)
	p := r.processor("m")
	p.Apart = true
	_, _, err := s.Inspect(t.Context(), p)
	refused(t, err, messages.Denied, "flowcli add repository")
	_, err = s.forSubmodules(t.Context(), &messages.Processor{Apart: true, Gitrepo: "https://git.example/x"}).admitted(t.Context(), "git@git.example:y")
	refused(t, err, messages.Denied, "admins")
	s.config.Listed = fixedList{{Pattern: r.dir}}
	if _, _, err := s.Inspect(t.Context(), p); err != nil {
		t.Error(err)
	}
}

func TestDeployKeyNeedsNoUserSSHConfig(t *testing.T) {
	r, other, h, s := newRepository(t, map[string]string{"m.py": ""}), newSSHHost(t), newSSHHost(t), newSource(t)
	t.Setenv("HOME", t.TempDir())
	read := func(of *sshHost, name string) string {
		text, _ := os.ReadFile(filepath.Join(of.home, ".ssh", name))
		return string(text)
	}
	resolve := func(key, host *sshHost) error {
		s.config.Listed = fixedList{{Pattern: "ssh://git@" + h.address + "/*", Secret: strings.TrimSpace(read(key, "id_ed25519")), HostKey: "# a comment\n" + read(host, "known_hosts")}}
		_, err := s.Resolve(t.Context(), &messages.Processor{Gitrepo: "ssh://git@" + h.address + r.dir})
		return err
	}
	if err := resolve(h, h); err != nil {
		t.Error(err)
	}
	lfsServer := func() (lfsAction, error) {
		a, err := s.admitted(t.Context(), "ssh://git@"+h.address+"/team/x")
		if err != nil {
			t.Fatal(err)
		}
		return lfs{address: a}.server(t.Context())
	}
	if told, err := lfsServer(); err != nil || told.Header["Asked"] != "git-lfs-authenticate '/team/x' download" {
		t.Errorf("the server of LFS: %v, %v", told, err)
	}
	refused(t, resolve(h, other), messages.Unavailable, "--host-key")
	if _, err := lfsServer(); err == nil || !strings.Contains(err.Error(), "--host-key") {
		t.Errorf("a host with another key names the server of LFS: %v", err)
	}
	refused(t, resolve(other, h), messages.Unavailable, "authenticate")
}

func TestRedirectIsCheckedAgainstTheList(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, token, _ := r.BasicAuth(); token != "hunter2" || !strings.HasPrefix(r.URL.Path, "/team/") {
			t.Errorf("%s is asked for with %q", r.URL, token)
		}
		http.Redirect(w, r, "/other/x/info/refs?service=git-upload-pack", http.StatusFound)
	}))
	defer server.Close()
	shared := http.DefaultTransport.(*http.Transport)
	defer func(before *tls.Config) { shared.TLSClientConfig = before }(shared.TLSClientConfig)
	shared.TLSClientConfig = server.Client().Transport.(*http.Transport).TLSClientConfig
	s := newSource(t)
	s.config.Listed = fixedList{{Pattern: server.URL + "/team/*", Secret: "hunter2"}}
	_, err := s.Resolve(t.Context(), &messages.Processor{Gitrepo: server.URL + "/team/x"})
	refused(t, err, messages.Denied, "redirects to "+server.URL+"/other/x")
}
