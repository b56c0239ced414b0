package gitrepo

import (
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/messages"
)

func TestMostSpecificRuleSuppliesCredentials(t *testing.T) {
	s := newMirrors(t)
	s.Listed = codetest.FixedList{{Pattern: "https://git.example/team/*", Secret: "ann:p@ss"}, {Pattern: "https://git.example/*"},
		{Pattern: "https://git.example/team/pay*", Secret: "token"}, {Pattern: "git.example/team/payroll", Deny: true}}
	for text, want := range map[string]string{
		"https://git.example/team/x":         "https://ann:p%40ss@git.example/team/x",
		"https://git.example/team/pay":       "https://x-access-token:token@git.example/team/pay",
		"https://git.example/team/../x":      "https://git.example/team/../x",
		"https://own:key@git.example/team/x": "https://own:key@git.example/team/x",
	} {
		if a, err := s.Admit(t.Context(), text); err != nil || a.url != want {
			t.Errorf("%s: %s %v, want %s", text, a.url, err, want)
		}
	}
	for _, text := range []string{"https://GIT.example:443/team/payroll.git", "https://other.example/team/x"} {
		_, err := s.Admit(t.Context(), text)
		codetest.WantError(t, err, messages.Denied, "this network")
	}
	a, _ := s.Admit(t.Context(), "https://git.example/team/x")
	for _, text := range []string{"../../y", "https://git.example/y"} {
		if got, _ := a.relative(text); got != "https://git.example/y" {
			t.Errorf("the submodule %s is read as %s", text, got)
		}
	}
}

func TestDeployKeyNeedsNoUserSSHConfig(t *testing.T) {
	r, other, h, s := codetest.NewRepository(t, map[string]string{"m.py": ""}), newSSHHost(t), newSSHHost(t), newMirrors(t)
	t.Setenv("HOME", t.TempDir())
	read := func(of *sshHost, name string) string {
		text, _ := os.ReadFile(filepath.Join(of.home, ".ssh", name))
		return string(text)
	}
	resolve := func(key, host *sshHost) error {
		s.Listed = codetest.FixedList{{Pattern: "ssh://git@" + h.address + "/*", Secret: strings.TrimSpace(read(key, "id_ed25519")), HostKey: "# a comment\n" + read(host, "known_hosts")}}
		_, err := s.Resolve(t.Context(), &messages.Processor{Gitrepo: "ssh://git@" + h.address + r.Dir})
		return err
	}
	if err := resolve(h, h); err != nil {
		t.Error(err)
	}
	lfsServer := func() (lfsAction, error) {
		a, err := s.Admit(t.Context(), "ssh://git@"+h.address+"/team/x")
		if err != nil {
			t.Fatal(err)
		}
		return lfs{address: a}.server(t.Context())
	}
	if told, err := lfsServer(); err != nil || told.Header["Asked"] != "git-lfs-authenticate '/team/x' download" {
		t.Errorf("the server of LFS: %v, %v", told, err)
	}
	codetest.WantError(t, resolve(h, other), messages.Unavailable, "--host-key")
	if _, err := lfsServer(); err == nil || !strings.Contains(err.Error(), "--host-key") {
		t.Errorf("a host with another key names the server of LFS: %v", err)
	}
	codetest.WantError(t, resolve(other, h), messages.Unavailable, "authenticate")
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
	s := newMirrors(t)
	s.Listed = codetest.FixedList{{Pattern: server.URL + "/team/*", Secret: "hunter2"}}
	_, err := s.Resolve(t.Context(), &messages.Processor{Gitrepo: server.URL + "/team/x"})
	codetest.WantError(t, err, messages.Denied, "redirects to "+server.URL+"/other/x")
}

func TestStoredRepositoriesFollowTheRules(t *testing.T) {
	s := newMirrors(t)
	_, err := s.Limited().Admit(t.Context(), "cluster:shop")
	codetest.WantError(t, err, messages.Denied, "permission")
	s.Listed = codetest.FixedList{{Pattern: "https://git.example/*"}}
	_, err = s.Admit(t.Context(), "cluster:shop")
	codetest.WantError(t, err, messages.Denied, "allow list")
	s.Listed = codetest.FixedList{{Pattern: "cluster:*"}}
	if _, err := s.Admit(t.Context(), "cluster:shop"); err != nil {
		t.Error(err)
	}
	for _, text := range []string{"cluster:team/shop", "cluster:shop.git", "git@cluster:shop", "git+cluster:shop"} {
		if a, err := parseAddress(text); err != nil || !a.isSSH() || a.key() == storedAddress("shop").key() {
			t.Errorf("%s is not an SSH address with its own mirror: %+v (%v)", text, a, err)
		}
	}
}
