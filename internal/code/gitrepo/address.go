package gitrepo

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/go-git/go-git/v5/plumbing/transport"

	"github.com/elasticcode/flow/messages"
)

// Address is where a repository is.
type Address struct {
	url     string // with credentials: never shown, logged or written
	shown   string // without
	path    string // of a repository on this machine; empty otherwise
	stored  string // the name of a repository that the network stores; empty otherwise
	secrets []string

	uploaded bool                // the path is on a user's machine
	lent     bool                // the credentials in url are the list's, and are for this repository alone
	deploy   *deployKey          // nil: over ssh, the keys of the node's user are offered
	redirect func(Address) error // says whether a fetch may go on to another address; nil: to any
}

// scpLike is git's short form of an ssh address: user@host:path.
var scpLike = regexp.MustCompile(`^([\w.+-]+@)?[\w.-]+:[^/\\].*$|^([\w.+-]+@)[\w.-]+:.*$`)

// eggName is what pip's addresses end in. It says nothing of the repository.
var eggName = regexp.MustCompile(`#egg=[\w.\-]+$`)

// parseAddress reads a repository's address: https, ssh, file, user@host:path
// or an absolute path. Paths are taken as git takes them (connect.c,
// parse_connect_url): # and ? are characters like others, but over https, where
// a server would see a part of the address alone, or another repository.
func parseAddress(text string) (Address, error) {
	if name := messages.StoredName(text); name != "" {
		return storedAddress(name), nil
	}
	text = eggName.ReplaceAllString(strings.TrimPrefix(strings.TrimSpace(text), "git+"), "")
	refuse := func(format string, args ...any) (Address, error) {
		return Address{}, messages.Errorf(messages.Invalid, "read repository", redact(text), format, args...).
			WithHint("use an https://, ssh:// or file:// address, user@host:path, or an absolute path")
	}
	unambiguous := func(a Address) (Address, error) {
		if a.isSSH() && a.hasAmbiguousHost() {
			return refuse("the ssh address is ambiguous; write it as ssh://USER@HOST/PATH, without /, : or [ in USER, and without @[ in PATH")
		}
		return a, nil
	}
	if text == "" {
		return refuse("no repository was given")
	}
	if strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r == 0x7f }) {
		return refuse("the address contains control characters")
	}
	if filepath.IsAbs(text) {
		return local(text), nil
	}
	scheme, rest, isURL := strings.Cut(text, "://")
	if !isURL {
		if scpLike.MatchString(text) {
			return unambiguous(short(text))
		}
		return refuse("not a repository address or an absolute path")
	}
	scheme = strings.ToLower(scheme)
	if scheme != "https" {
		rest = strings.NewReplacer("#", "%23", "?", "%3F").Replace(rest)
	}
	u, err := url.Parse(scheme + "://" + rest)
	if err != nil {
		return refuse("invalid repository address")
	}
	u.Host = strings.ToLower(u.Host)
	switch scheme {
	case "file":
		if u.Host != "" && u.Host != "localhost" {
			return refuse("a file:// address must be a local path: file:///path")
		}
		return local(u.Path), nil
	case "https", "ssh":
		if u.Host == "" {
			return refuse("the address has no host")
		}
		if scheme == "https" && (u.RawQuery != "" || u.ForceQuery || u.Fragment != "" || strings.ContainsAny(u.Path, "#?%") || strings.Contains(strings.ToLower(u.RawPath), "%2f")) {
			return Address{}, messages.Errorf(messages.Invalid, "read repository", redact(text), "an https:// address must end with the repository path, and cannot contain #, ? or %%2F").
				WithHint("set the branch, tag or commit with its own option, not in the address")
		}
		return unambiguous(remote(u))
	}
	return refuse("unsupported URL scheme %s", scheme)
}

// plainAddress is an address up to its # or ?, which was once all that was read
// of it. It equals the address when there is neither.
func plainAddress(text string) string {
	if at := strings.IndexAny(text, "#?"); at >= 0 {
		return text[:at]
	}
	return text
}

// short is an address in git's short form of ssh, whose path begins in the
// user's home. go-git reads digits before another colon as a port, git does not.
func short(text string) Address {
	host, path, _ := strings.Cut(text, ":")
	if digits, _, ok := strings.Cut(path, ":"); ok && strings.Trim(digits, "0123456789") == "" {
		path = "./" + path
	}
	text = strings.ToLower(host[strings.LastIndex(host, "@")+1:])
	text = host[:len(host)-len(text)] + text + ":" + withoutSlashes(path)
	return Address{url: text, shown: text}
}

// withoutSlashes takes away what ends a path and names nothing.
func withoutSlashes(path string) string {
	if bare := strings.TrimRight(path, "/"); bare != "" {
		return bare
	}
	return path
}

func local(path string) Address {
	path = filepath.Clean(path)
	a := Address{url: (&url.URL{Scheme: "file", Path: path}).String(), path: path}
	a.shown = a.url
	return a
}

func remote(u *url.URL) Address {
	u.Path, u.RawPath = withoutSlashes(u.Path), "" // one spelling for each path
	a := Address{url: u.String()}
	if home, ok := strings.CutPrefix(u.Path, "/~"); ok && u.Scheme == "ssh" && u.User != nil && !strings.Contains(u.Host, "[") {
		if _, secret := u.User.Password(); !secret { // git sends ~name/path without the slash, and go-git only in this form
			a.url = u.User.Username() + "@" + u.Hostname() + ":" + cmp.Or(u.Port(), "22") + ":~" + home
		}
	}
	if u.User != nil {
		name, secret := u.User.Username(), ""
		if s, ok := u.User.Password(); ok {
			secret = s
			a.secrets = append(a.secrets, secret, url.QueryEscape(secret), url.PathEscape(secret))
		}
		if u.Scheme == "https" { // a token may stand in place of the name
			a.secrets = append(a.secrets, name, url.QueryEscape(name), url.PathEscape(name))
		}
	}
	shown := *u
	if shown.User = nil; u.Scheme == "ssh" && u.User != nil {
		shown.User = url.User(u.User.Username())
	}
	a.shown = shown.String()
	return a
}

func (a Address) isSSH() bool {
	return a.path == "" && a.stored == "" && !strings.HasPrefix(a.url, "https://")
}

// hasAmbiguousHost reports whether git or go-git could connect to another host than the one that the
// rules see. git decodes the whole address before it splits it, and takes any "@[" for the start of the
// host (host_end in its connect.c). go-git reads everything before the first @ as the user, and
// reads the whole address as a local path if a backslash follows the colon.
func (a Address) hasAmbiguousHost() bool {
	endpoint, err := transport.NewEndpoint(a.url)
	return err != nil || endpoint.Protocol != "ssh" || strings.ContainsAny(endpoint.User, "/:[") || strings.Contains(endpoint.Path, "@[")
}

// gitURL is the address as the git program takes it, which knows no port in the
// short form of ssh.
func (a Address) gitURL() string {
	if a.isSSH() && len(a.secrets) > 0 { // git would read a password as part of the user or the host
		return a.shown
	}
	if host, port, path := a.ssh(); a.isSSH() && port != "" && !strings.Contains(a.url, "://") {
		return "ssh://" + host + ":" + port + "/" + path
	}
	return a.url
}

// ssh gives user and host, port and path of an address of ssh.
func (a Address) ssh() (host, port, path string) {
	if u, err := url.Parse(a.url); err == nil && u.Scheme == "ssh" {
		host = u.Hostname()
		if u.User != nil {
			host = u.User.Username() + "@" + host
		}
		return host, u.Port(), u.Path
	}
	host, path, _ = strings.Cut(a.url, ":")
	if digits, rest, ok := strings.Cut(path, ":"); ok && strings.Trim(digits, "0123456789") == "" {
		return host, digits, rest
	}
	return host, "", path
}

// key names the address's mirror. Credentials are part of it: who has none
// must not read, from this node's mirror, what another's let it fetch.
func (a Address) key() string {
	text := a.url
	if a.uploaded {
		text += " uploaded"
	}
	if a.deploy != nil {
		text += " " + a.deploy.String()
	}
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:12])
}

var userinfo = regexp.MustCompile(`://[^/@\s]*@`)

// redact takes whatever looks like credentials out of a text.
func redact(text string) string { return userinfo.ReplaceAllString(text, "://") }

// hide takes the address's credentials out of a text.
func (a Address) hide(text string) string {
	text = redact(text)
	for _, s := range a.secrets {
		if len(s) > 2 { // less would tear words apart and is no secret
			text = strings.ReplaceAll(text, s, "…")
		}
	}
	return text
}

// IsDevelopment reports whether a repository is one that `flowcli dev` maintains.
func IsDevelopment(repository string) bool {
	return strings.HasPrefix(repository, "file://") && strings.Contains(repository, "/elasticflow/dev/")
}
