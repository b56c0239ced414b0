package gitrepo

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/messages"
)

func TestCredentialsAreNeverShown(t *testing.T) {
	for text, want := range map[string]string{
		"https://name:pass%20word@host/x.git": "https://host/x.git",
		"https://token@host/x.git":            "https://host/x.git",
		"ssh://git:secret@host:22/x.git":      "ssh://git@host:22/x.git",
		"git@host:x/y.git":                    "git@host:x/y.git",
		"https://host/x.git#egg=x":            "https://host/x.git",
	} {
		a, err := parseAddress(text)
		if err != nil || a.shown != want {
			t.Errorf("%s is shown as %s, %v, want %s", text, a.shown, err, want)
		}
		hidden := a.hide("cannot get " + a.url + " as name with pass word, pass%20word, pass+word, token or secret")
		for _, secret := range a.secrets {
			if strings.Contains(hidden, secret) {
				t.Errorf("%s: %s shows %s", text, hidden, secret)
			}
		}
	}
	_, err := parseAddress("https://name:secret@ho st/x")
	codetest.WantError(t, err, messages.Invalid)
	if strings.Contains(err.Error(), "secret") {
		t.Errorf("%v shows a credential", err)
	}
	a, _ := parseAddress("https://one:two@host/x")
	b, _ := parseAddress("https://host/x")
	if a.key() == b.key() {
		t.Error("who has no credentials reads the mirror of who has")
	}
}

// An address must never be read as that of another repository.
func TestAddressIsReadAsGitReadsIt(t *testing.T) {
	for text, want := range map[string]string{ // the URL passed to go-git; empty if rejected
		"file:///home/C#/app":               "file:///home/C%23/app",
		"file:///home/a?b":                  "file:///home/a%3Fb",
		"file:///home/a%20b/":               "file:///home/a%20b",
		"/home/C#/app/":                     "file:///home/C%23/app",
		"FILE://localhost/home":             "file:///home",
		"ssh://git@Host/a#b?c":              "ssh://git@host/a%23b%3Fc",
		"ssh://git@host/a/":                 "ssh://git@host/a",
		"ssh://git@host:2222/~ann/a":        "git@host:2222:~ann/a",
		"ssh://git@host/~/a":                "git@host:22:~/a",
		"git@Host:Ann/a#b/":                 "git@host:Ann/a#b",
		"git@host:2222:a":                   "git@host:./2222:a",
		"https://HOST/Ann/a.git/":           "https://host/Ann/a.git",
		"https://host/%61.git":              "https://host/a.git",
		"git+https://host/a.git#egg=a":      "https://host/a.git",
		"https://host/a.git#main":           "",
		"https://host/a.git?":               "",
		"https://host/a.git?ref=main":       "",
		"https://host/C%23/a.git":           "",
		"https://host/ann%2fa.git":          "",
		"https://host/a.git#egg=a&subdir=b": "",
		"https://host/a.git#subdirectory=b": "",
		"https://host/100%25.git":           "",
	} {
		a, err := parseAddress(text)
		if a.url != want {
			t.Errorf("%s is read as %q, %v; want %q", text, a.url, err, want)
		}
		if want == "" {
			codetest.WantError(t, err, messages.Invalid, "read repository")
		}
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
