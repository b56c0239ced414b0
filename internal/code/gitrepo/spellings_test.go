package gitrepo

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/messages"
)

func passes(t *testing.T, r rules, text string) bool {
	t.Helper()
	a, err := parseAddress(text)
	if err != nil {
		t.Fatal(err)
	}
	return r.admit(a) == nil
}

// checkDenied checks that each pattern denies each of the addresses, and none of the others.
func checkDenied(t *testing.T, patterns, addresses, others []string) {
	t.Helper()
	for _, pattern := range patterns {
		r := rules{deny: []string{pattern}}
		for _, text := range addresses {
			if passes(t, r, text) {
				t.Errorf("%s does not deny %s", pattern, text)
			}
		}
		for _, text := range others {
			if !passes(t, r, text) {
				t.Errorf("%s denies %s", pattern, text)
			}
		}
	}
}

func TestDenyRuleMatchesEveryRemoteSpelling(t *testing.T) {
	checkDenied(t, []string{
		"git.example/team/pay", "git.example/team/pay/", "git.example/team/pay.git", "git.example:443/team/pay", "git.example:team/pay",
		"https://git.example/team/pay/.git", "https://git.example/team/pay#main", "https://git.example/team/pay?ref=main", "http://git.example/team/pay",
		"git+ssh://git@git.example/team/pay", "ssh://git.example/~/team/pay", "git@git.example:~/team/pay", "git@*.example:team/pay",
		"*@git.example:team/pay", "*/team/pay", "*/team/pay.git", "*/team/pay/", "*/team/pay/.git",
	}, []string{
		"https://git.example/team/pay", "https://git.example/team/pay/.git", "https://git.example/team/pay.git/.git/", "https://git.example/team/pay.GIT",
		"https://git.example/team/./pay//", "https://git.example/team/pay/%2Egit", "https://git.example:/team/pay", "https://git.example:0443/team/pay",
		"https://git.example:8443/team/pay", "https://git.example.:443/team/pay", "https://ｇit。example/team/pay", "git+https://git.example/team/pay#egg=pay",
		"git.example:team/pay", "ann@GIT.example.:/team/pay", "git@git.example:team/pay/.git", "git@git.example:team/pay/.git/worktrees/w",
		"git@git.example:~/team/pay", "ann@git.example:~git/team/pay", "git+ssh://git@git.example/team/pay", "ssh://git@git.example:2222/team/pay",
		"ssh://git@git.example:022/team/pay", "ssh://git@git.example:0/team/pay", "ssh://git@git.example/~/team/pay", "ssh://git.example/~git/team/pay",
		"ssh://git@git.example/~/%25zz/../team/%2570ay",
	}, []string{
		"https://git.example/team/payroll", "https://git.example/team/pay.github", "https://git.example/team/pay/docs", "git@git.example:team/shop/.git",
	})
	for _, row := range []struct{ patterns, addresses, others []string }{
		{
			[]string{"ssh://git@git.example:2222/team/*"},
			[]string{"ssh://git.example:02222/team/pay", "https://git.example/team/pay"},
			[]string{"git@git.example:team/pay", "ssh://other.example:2222/team/pay"},
		},
		{
			[]string{"https://git.example:8443/*", "git.example:8443/*"},
			[]string{"https://git.example.:08443/pay"},
			[]string{"https://git.example/pay"},
		},
		{
			[]string{"ssh://[2001:db8::1]/pay", "[2001:DB8:0::1]/pay"},
			[]string{"ssh://git@[2001:db8::1]/pay", "ssh://[2001:db8:0:0::1]:2222/pay", "https://[2001:0db8::1]/pay"},
			[]string{"ssh://[2001:db8::2]/pay"},
		},
		{[]string{"192.0.2.1/pay"}, []string{"https://[::ffff:192.0.2.1]/pay"}, nil},
		{[]string{"bücher.example/pay", "xn--bcher-kva.example/pay"}, []string{"https://bücher.example/pay", "https://xn--bcher-kva.example/pay"}, nil},
		{
			[]string{"git@git.example:~ann/pay"},
			[]string{"ann@git.example:pay", "ann@git.example:~/pay", "https://git.example/~ann/pay"},
			[]string{"git@git.example:~bob/pay", "bob@git.example:pay"},
		},
		{[]string{"cluster:pay", "cluster:p*"}, []string{"cluster:pay"}, []string{"cluster:shop"}},
	} {
		checkDenied(t, row.patterns, row.addresses, row.others)
	}
}

// newLayout creates files below a new directory. An empty text creates a directory.
func newLayout(t *testing.T, files, links map[string]string) string {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir, err := filepath.EvalSymlinks(t.TempDir())
	must(err)
	for name, text := range files {
		name = filepath.Join(dir, name)
		must(os.MkdirAll(filepath.Dir(name), 0o700))
		if text == "" {
			must(os.MkdirAll(name, 0o700))
		} else {
			must(os.WriteFile(name, []byte(text), 0o600))
		}
	}
	for name, target := range links {
		must(os.Symlink(target, filepath.Join(dir, name)))
	}
	return dir
}

func TestDenyRuleMatchesEveryLocalSpelling(t *testing.T) {
	d := newLayout(t, map[string]string{
		"git/pay roll/.git/worktrees/w/commondir": "../..\n",
		"worktree/.git": "gitdir: ../git/pay roll/.git/worktrees/w\n",
		"pointer/.git":  "gitdir: ../deep/../pay roll/.git\n",
		"git/shop/.git": "", "git/bare.git": "", "borrower": "", "suffix": "", "moved/.git": "gitdir: ../store\n", "store": "",
	}, map[string]string{
		"link": "git/pay roll", "parent": "git", "deep": "git/shop", "borrower/.git": "../git/pay roll/.git", "suffix.git": "git/pay roll", "git/out": "../moved",
	})
	checkDenied(t, []string{
		d + "/git/pay roll", d + "/git/pay roll/", d + "/git/pay roll/.git", d + "/git/pay*", d + "/link", d + "/parent/pay*", d + "/worktree",
		"file://" + d + "/git/pay%20roll", "file://localhost" + d + "/git/pay roll", "*/pay roll",
	}, []string{
		d + "/git/pay roll", d + "/git/pay roll/.git", d + "//git/./shop/../pay roll/.git/", "file://localhost" + d + "/git/pay%20roll/%2Egit",
		d + "/link/.git", d + "/parent/pay roll", d + "/borrower", d + "/suffix", d + "/pointer",
		d + "/worktree", d + "/worktree/.git", d + "/git/pay roll/.git/worktrees/w",
	}, []string{d + "/git/shop", d + "/git/shop/.git", d + "/git/bare.git"})
	checkDenied(t, []string{d + "/git/bare", d + "/git/bare.git", d + "/git/*.git"}, []string{d + "/git/bare", d + "/git/bare.git"}, []string{d + "/moved"})
	checkDenied(t, []string{d + "/git/*.git"}, nil, []string{d + "/git/shop"})
	checkDenied(t, []string{d + "/moved"}, []string{d + "/store"}, nil)
	checkDenied(t, []string{d + "/git/*"}, []string{d + "/git/out"}, nil)
}

func TestAllowRuleMatchesOnlyItsRepositories(t *testing.T) {
	d := newLayout(t, map[string]string{"git/a b/.git": "", "git/bare.git": "", "private/.git": ""}, map[string]string{"git/link": "../private"})
	for _, row := range []struct {
		pattern, address string
		allowed          bool
	}{
		{d + "/git/a b", d + "/git/a b/.git", true},
		{"file://" + d + "/git/a%20b", d + "/git/a b", true},
		{"file://localhost" + d + "/git/*", d + "/git/a b", true},
		{"file://" + d + "/%2A", d + "/private", false},
		{d + "/git/*", d + "/git/link", false},
		{d + "/git/*", d + "/git/link/.git", false},
		{d + "/git/link", d + "/private", false},
		{d + "/git/bare", d + "/git/bare.git", false},
		{d + "/git/*/.git", d + "/git/bare.git", false},
		{"https://git.example/team/pay", "https://git.example/team/pay/.git", true},
		{"https://git.example/team/*", "https://git.example:8443/team/pay", false},
		{"git@git.example:team/*", "ssh://git@git.example:2222/team/pay", false},
		{"git@git.example:team/*", "git@git.example:~ann/team/pay", false},
		{"git@git.example:team/*", "git@git.example:../team/pay", false},
		{"git@git.example:team/*", "git@git.example:~ann/../team/pay", false},
		{"git@git.example:*", "git@git.example:../team/pay", true},
	} {
		if got := passes(t, rules{allow: []string{row.pattern}}, row.address); got != row.allowed {
			t.Errorf("%s allows %s: %v, want %v", row.pattern, row.address, got, row.allowed)
		}
	}
}

// In these addresses, git or go-git finds another host than the rules do, or a local path.
func TestSSHAddressWithAnAmbiguousHostIsRejected(t *testing.T) {
	for _, text := range []string{
		"allowed.example:team/x@denied.example:pay",
		"ssh://allowed.example%3Ateam%2Fx@denied.example/~/pay",
		"ssh://git%40denied.example%2Fx@allowed.example/../pay",
		"ssh://%5Bdenied.example%5D@allowed.example/pay",
		"ssh://allowed.example/team/x@[denied.example]/pay",
		`git@allowed.example:\/../../../srv/pay`,
	} {
		_, err := parseAddress(text)
		codetest.WantError(t, err, messages.Invalid, "ambiguous")
	}
	for text, want := range map[string]string{ // the address that git gets
		"ssh://denied.example:22%2Fx@allowed.example/../pay": "ssh://denied.example@allowed.example/../pay",
		"ssh://ann%40corp@git.example/pay":                   "ssh://ann%40corp@git.example/pay",
		"ssh://git@[2001:db8::1]/pay":                        "ssh://git@[2001:db8::1]/pay",
		"git@git.example:team/pay@2":                         "git@git.example:team/pay@2",
	} {
		if a, err := parseAddress(text); err != nil || a.gitURL() != want {
			t.Errorf("%s is passed to git as %s (%v), want %s", text, a.gitURL(), err, want)
		}
	}
}

func TestDeniedRepositoryIsNotFetchedUnderAnotherName(t *testing.T) {
	r, h, s := codetest.NewRepository(t, map[string]string{"m.py": ""}), newSSHHost(t), newMirrors(t)
	for pattern, text := range map[string]string{
		r.Dir:               r.Dir + "/.git",
		"127.0.0.1" + r.Dir: "ssh://git@" + h.address + r.Dir + "/.git",
	} {
		p := &messages.Processor{Gitrepo: text, Module: "m"}
		s.Listed = codetest.FixedList{}
		if _, err := s.Resolve(t.Context(), p); err != nil {
			t.Fatal(err)
		}
		s.Listed = codetest.FixedList{{Pattern: pattern, Deny: true}}
		_, err := s.Resolve(t.Context(), p)
		codetest.WantError(t, err, messages.Denied, "denied on this network")
		_, err = s.Checkout(t.Context(), p, noModule, func(string) {})
		codetest.WantError(t, err, messages.Denied, "denied on this network")
	}
}

func TestDeniedRepositoryIsNotFetchedAsASubmodule(t *testing.T) {
	denied, s := codetest.NewRepository(t, map[string]string{"n.py": ""}), newMirrors(t)
	r := codetest.NewRepository(t, map[string]string{"m.py": ""})
	r.Submodule("lib", denied.Commit("second", nil))
	r.Commit("add lib", map[string]string{".gitmodules": "[submodule \"lib\"]\npath = lib\nurl = " + denied.Dir + "/.git\n"})
	s.Listed = codetest.FixedList{{Pattern: denied.Dir, Deny: true}}
	c, err := s.Checkout(t.Context(), r.Processor("m"), noModule, func(string) {})
	if err != nil || len(c.Notes) != 1 || !strings.Contains(c.Notes[0], "denied on this network") {
		t.Errorf("the checkout has the notes %q (%v)", c.Notes, err)
	}
}
