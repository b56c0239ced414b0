package gitrepo

import (
	"io"
	"net/netip"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"golang.org/x/net/idna"
)

// A deny rule applies if any reading of its pattern matches any spelling of an address. Some of these
// are only likely to name the same repository, so allow rules do not use them.

var (
	// gitSuffix matches the end of a path that leads into a repository's own files.
	gitSuffix = regexp.MustCompile(`(?i)(/?\.git)+(/.*)?$`)
	// hostAndPath matches git's short form of ssh in a pattern.
	hostAndPath = regexp.MustCompile(`^([^/:\[]+):(.+)$`)
	// portAndPath matches what follows the host in a pattern such as git.example:8443/team.
	portAndPath = regexp.MustCompile(`^[0-9*]+/`)
)

// spellings returns the names under which a repository can be reached, in addition to its origin.
func spellings(a Address) (all []origin) {
	switch {
	case a.stored != "":
		return nil
	case a.path != "":
		return localSpellings(a.path)
	}
	at := originOf(a)
	host, port, in := splitRemote(at.name)
	paths := []string{in}
	if a.isSSH() { // a relative path starts in the user's home directory
		home, rest := cutHome(in)
		paths = append(paths, rest)
		if login, _, _ := a.ssh(); len(home) <= len("~") && strings.Contains(login, "@") {
			paths = append(paths, "/~"+login[:strings.LastIndexByte(login, '@')]+rest)
		}
	}
	for _, in := range paths {
		for _, in := range []string{in, gitSuffix.ReplaceAllString(in, "")} {
			all = append(all, origin{at.scheme, host + in}, origin{at.scheme, host + port + in})
		}
	}
	return all
}

// readings returns the ways to read the pattern of a deny rule.
func readings(pattern string) []origin {
	pattern = strings.TrimPrefix(pattern, "git+")
	p := originOfPattern(pattern)
	if p.scheme == "file" {
		return localReadings(p, pattern)
	}
	all := []origin{p}
	if strings.HasPrefix(p.name, "*") || !strings.Contains(p.name, "/") { // it has no separate host
		if bare := trimGit(strings.TrimRight(p.name, "/")); strings.Trim(bare, "*/") != "" {
			all = append(all, origin{"", bare})
		}
	} else {
		all = append(all, remoteReadings(p)...)
	}
	if strings.HasPrefix(p.scheme, "http") {
		all = append(all, remoteReadings(originOfPattern(plainAddress(pattern)))...)
	}
	if m := hostAndPath.FindStringSubmatch(pattern); m != nil && !strings.Contains(pattern, "://") && (strings.Contains(m[1], "@") || !portAndPath.MatchString(m[2])) {
		all = append(all, remoteReadings(remoteOrigin("ssh", m[1], m[2]))...)
	}
	return all
}

func remoteReadings(p origin) []origin {
	host, port, in := splitRemote(p.name)
	if home, rest := cutHome(in); home == "~" {
		in = rest
	}
	all := []origin{{p.scheme, host + port + in}}
	// A port belongs to one protocol, and the host can serve the other on any port.
	if other := map[string]string{"https": "ssh", "ssh": "https"}[p.scheme]; other != "" && port != "" {
		all = append(all, origin{"", other + "://" + host + in})
	}
	return all
}

// splitRemote splits the name of a remote origin, and normalizes each part. port includes the colon,
// and is empty for a default port.
func splitRemote(name string) (host, port, in string) {
	host, in, _ = strings.Cut(name, "/")
	if at := strings.LastIndexByte(host, ':'); at > strings.LastIndexByte(host, ']') {
		host, port = host[:at], host[at:]
		if n, err := strconv.Atoi(port[1:]); err == nil {
			port = ":" + strconv.Itoa(n)
		}
		if port == ":" || port == usualPort["https"] || port == usualPort["ssh"] {
			port = ""
		}
	}
	if ip, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil {
		if host = ip.Unmap().String(); ip.Unmap().Is6() {
			host = "[" + host + "]"
		}
	} else if ascii, err := idna.Lookup.ToASCII(unescape(host)); err == nil { // as net/http does before it connects
		host = ascii
	}
	return strings.TrimRight(host, "."), port, path.Clean("/" + in)
}

// cutHome splits an ssh path after a leading ~ or ~USER. rest starts with a slash.
func cutHome(in string) (home, rest string) {
	in = strings.TrimLeft(in, "/")
	if strings.HasPrefix(in, "~") {
		home, in, _ = strings.Cut(in, "/")
	}
	return home, "/" + in
}

func localReadings(p origin, pattern string) []origin {
	name := strings.TrimSuffix(p.name, "/.git")
	all := []origin{p, {"file", name}}
	if _, rest, isURL := strings.Cut(pattern, "://"); isURL { // a % or "localhost" can be part of a file name
		all = append(all, origin{"file", filepath.Clean("/" + rest)})
	}
	literal, _, hasWildcard := strings.Cut(name, "*")
	if !hasWildcard {
		return append(all, localSpellings(p.name)...)
	}
	dir := literal[:strings.LastIndexByte(literal, '/')+1]
	if resolved, err := filepath.EvalSymlinks(dir); err == nil {
		all = append(all, origin{"file", filepath.Join(resolved, name[len(dir):])})
	}
	return all
}

// localSpellings returns a path, and the repositories that git can open for it. git tries these
// suffixes (enter_repo in its path.c), and follows the files that point from a linked worktree to its
// repository.
func localSpellings(name string) []origin {
	all := []origin{{"file", name}}
	for _, suffix := range []string{"/.git", "", ".git/.git", ".git"} {
		dir := name + suffix
		if target, ok := readPathFile(dir, "gitdir: "); ok {
			dir = target
		}
		common, _ := readPathFile(dir+"/commondir", "")
		for _, dir := range []string{dir, common} {
			if resolved, err := filepath.EvalSymlinks(dir); err == nil && dir != "" {
				all = append(all, origin{"file", strings.TrimSuffix(resolved, "/.git")}, origin{"file", trimGit(resolved)})
			}
		}
	}
	return all
}

// maxPathFile is the size in bytes up to which git reads a .git file.
const maxPathFile = 1 << 20

// readPathFile returns the path that follows a prefix in a file. The result is not cleaned, because
// ".." can follow a symbolic link.
func readPathFile(name, prefix string) (target string, ok bool) {
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() {
		return "", false
	}
	f, err := os.Open(name)
	if err != nil {
		return "", false
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxPathFile))
	if target, ok = strings.CutPrefix(strings.TrimRight(string(text), "\r\n"), prefix); err != nil || !ok {
		return "", false
	}
	if dir, _ := filepath.Split(name); !filepath.IsAbs(target) {
		target = dir + target
	}
	return target, true
}
