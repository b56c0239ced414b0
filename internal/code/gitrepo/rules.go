package gitrepo

import (
	"cmp"
	"net"
	"net/url"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// rules allow and deny repositories by pattern, where * matches any text.
//
// Patterns and addresses are normalized first, so that another spelling cannot bypass a rule. This
// covers the host's case, default ports, credentials, //, /./ and %73 in the path, and a .git
// suffix. A deny rule also covers both https and ssh, ignores case, as many hosts do, and matches
// the address's other spellings. An allow rule matches only as written.
type rules struct {
	allow, deny []string
	of          string // the rules' owner; empty for the node
}

// origin is a normalized repository address.
type origin struct{ scheme, name string }

func (p origin) String() string { return p.scheme + "://" + p.name }

// allows reports whether a pattern allows a repository.
func (p origin) allows(at origin) bool {
	names, full := []string{at.name}, []string{at.String()}
	if worktree, ok := strings.CutSuffix(at.name, "/.git"); ok && at.scheme == "file" {
		names, full = append(names, worktree), append(full, "file://"+worktree)
	}
	return p.scheme == "" && matches("", p.name, names) || matches("", p.String(), full)
}

// denies reports whether a pattern matches one of a repository's spellings.
func denies(pattern string, spellings []origin) bool {
	var names, full []string
	for _, at := range spellings {
		names, full = append(names, at.name), append(full, at.String())
	}
	return slices.ContainsFunc(slices.Compact(readings(pattern)), func(p origin) bool {
		return matches("(?i)", p.name, names) || matches("(?i)", p.String(), full)
	})
}

// admit returns an error if the rules do not allow an address.
func (r rules) admit(a Address) error { return r.admitOrigin(originOf(a), a.shown, spellings(a)...) }

// admitOrigin is admit for a normalized address. shown is the address in errors. Deny rules also
// apply to the other spellings.
func (r rules) admitOrigin(at origin, shown string, others ...origin) error {
	of, all := cmp.Or(r.of, "node"), append([]origin{at}, others...)
	for _, pattern := range r.deny {
		if denies(pattern, all) {
			return messages.Errorf(messages.Denied, "read repository", shown, "repositories matching %s are denied on this %s", redact(pattern), of).
				WithHint("use another repository; flowcli ls repositories shows the network's rules")
		}
	}
	for _, pattern := range r.allow {
		if originOfPattern(pattern).allows(at) {
			return nil
		}
	}
	if len(r.allow) > 0 {
		return messages.Errorf(messages.Denied, "read repository", shown, "the repository is not on this %s's allow list", of).
			WithHint("allowed: %s", redact(strings.Join(r.allow, ", ")))
	}
	return nil
}

func originOf(a Address) origin {
	if a.stored != "" {
		return origin{"cluster", a.shown}
	}
	if a.path != "" {
		real, err := filepath.EvalSymlinks(a.path) // a link is another spelling of the path
		if err != nil {
			real = a.path
		}
		return origin{"file", real}
	}
	if a.isSSH() {
		host, port, in := a.ssh()
		host = host[strings.LastIndexByte(host, '@')+1:]
		return remoteOrigin("ssh", net.JoinHostPort(host, cmp.Or(port, "22")), in)
	}
	host, in, _ := strings.Cut(strings.TrimPrefix(a.url, "https://"), "/")
	return remoteOrigin("https", host, in)
}

// originOfPattern parses a pattern: an address, a path, or a fragment without a scheme.
func originOfPattern(pattern string) origin {
	scheme, rest, isURL := strings.Cut(pattern, "://")
	switch {
	case filepath.IsAbs(pattern):
		return origin{"file", filepath.Clean(pattern)}
	case isURL && strings.EqualFold(scheme, "file"):
		if host, in, _ := strings.Cut(rest, "/"); strings.EqualFold(host, "localhost") {
			rest = in
		}
		return origin{"file", filepath.Clean("/" + unescape(rest))}
	case isURL:
		host, in, _ := strings.Cut(rest, "/")
		return remoteOrigin(strings.ToLower(scheme), host, in)
	case scpLike.MatchString(pattern) && strings.Contains(pattern, "@"):
		host, in, _ := strings.Cut(pattern, ":")
		return remoteOrigin("ssh", host, in)
	case !strings.HasPrefix(pattern, "*") && strings.Contains(pattern, "/"):
		host, in, _ := strings.Cut(pattern, "/")
		return remoteOrigin("", host, in)
	}
	return origin{"", pattern}
}

var usualPort = map[string]string{"https": ":443", "ssh": ":22"}

func remoteOrigin(scheme, host, in string) origin {
	host = strings.ToLower(host[strings.LastIndexByte(host, '@')+1:])
	host = strings.TrimSuffix(strings.TrimSuffix(host, usualPort[scheme]), ".")
	host = strings.ReplaceAll(host, "*", inHost)
	in = unescape(in)
	if _, rest := cutHome(in); scheme == "ssh" && strings.HasPrefix(path.Clean("."+rest)+"/", "../") {
		host += "/.." // the path leaves the directory in which it starts, which Clean would hide
	}
	return origin{scheme, host + trimGit(path.Clean("/"+in))}
}

// trimGit removes the suffixes that git adds to a repository's path when it looks for the repository.
func trimGit(name string) string {
	return strings.TrimSuffix(strings.TrimSuffix(name, "/.git"), ".git")
}

var percentEscape = regexp.MustCompile(`%[[:xdigit:]]{2}`)

// unescape decodes percent escapes, and like git leaves invalid ones unchanged. It does not decode
// an escaped *, which would become a wildcard.
func unescape(text string) string {
	return percentEscape.ReplaceAllStringFunc(text, func(escape string) string {
		if decoded, err := url.PathUnescape(escape); err == nil && decoded != "*" {
			return decoded
		}
		return escape
	})
}

// inHost replaces a * in a host, which must not match into the path. Otherwise https://*.example/*
// would match any host with .example/ in its path.
const inHost = "\x00"

func matches(how, pattern string, texts []string) bool {
	parts := strings.Split(strings.TrimPrefix(pattern, "://"), "*")
	for i, p := range parts {
		parts[i] = strings.ReplaceAll(regexp.QuoteMeta(p), inHost, "[^/]*")
	}
	compiled, err := regexp.Compile("^(?s:" + how + strings.Join(parts, ".*") + ")$")
	return err == nil && slices.ContainsFunc(texts, compiled.MatchString)
}
