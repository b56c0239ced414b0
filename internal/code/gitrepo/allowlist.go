package gitrepo

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"path"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// Listed provides the network's repository rules, which apply in addition to the node's.
type Listed interface {
	// Repositories returns the network's list.
	Repositories(ctx context.Context) ([]*messages.Repository, error)
	// Secret returns the value of a named secret.
	Secret(ctx context.Context, name string) (string, error)
}

// tokenUser is the user name for a token that has none. GitHub documents it for installation
// tokens, and GitLab accepts any name with a personal access token.
const tokenUser = "x-access-token"

// Admit parses an address, checks that it is allowed, and adds its credentials from the list.
func (s *Mirrors) Admit(ctx context.Context, repository string) (a Address, err error) {
	if a, err = parseAddress(repository); err != nil {
		return a, err
	}
	var list []*messages.Repository
	if s.Listed != nil {
		if list, err = s.Listed.Repositories(ctx); err != nil {
			return a, err
		}
	}
	network := rulesOf(list)
	admit := func(a Address) error { return cmp.Or(s.rules.admit(a), network.admit(a)) }
	if err := admit(a); err != nil {
		return a, err
	}
	if s.upload != "" {
		return s.admitUpload(a, admit)
	}
	if a.stored != "" && s.limited {
		return a, messages.Errorf(messages.Denied, "read repository", a.shown, "the repository does not exist, or you do not have permission to view its code").
			WithHint("to deploy from this repository, you need the permission VIEW_PROCESSOR_CODE on %s", a.stored)
	}
	allowed := longestAllow(list, a)
	if s.limited && (a.path != "" || a.isSSH()) && allowed == nil && len(s.rules.allow) == 0 {
		return a, messages.Errorf(messages.Denied, "read repository", a.shown, "only admins can use a repository that is on the node's disk or that needs the node's SSH keys").
			WithCode(messages.ErrorCode_UNREADABLE_PATH).
			WithHint("use an https:// address, or ask an admin to allow it: flowcli add repository '%s'", a.shown)
	}
	if allowed.GetSecret() != "" && len(a.secrets) == 0 {
		if a, err = s.withCredentials(ctx, a, allowed); err != nil {
			return a, err
		}
	}
	if len(list)+len(s.rules.allow)+len(s.rules.deny) > 0 {
		a.redirect = admit
	}
	return a, nil
}

// AdmitBuiltin returns an error if the rules do not allow the address of a built-in module.
func (s *Mirrors) AdmitBuiltin(ctx context.Context, repository string) (err error) {
	var list []*messages.Repository
	if s.Listed != nil {
		if list, err = s.Listed.Repositories(ctx); err != nil {
			return err
		}
	}
	at := origin{name: repository}
	return cmp.Or(s.rules.admitOrigin(at, repository), rulesOf(list).admitOrigin(at, repository))
}

// Limited returns a copy of s with the permissions of a non-admin user.
func (s *Mirrors) Limited() *Mirrors {
	other := *s
	other.limited = true
	return &other
}

// ForSubmodules returns the mirrors for building a processor. Its address was authorized when it was
// set, but anyone who can push to it chooses the submodules. They are therefore limited to
// addresses that any user could set.
func (s *Mirrors) ForSubmodules(ctx context.Context, p *messages.Processor) *Mirrors {
	if p.GetApart() {
		if _, err := s.Limited().Admit(ctx, p.Gitrepo); !errors.Is(err, messages.Denied) {
			return s.Limited()
		}
	}
	return s
}

func rulesOf(list []*messages.Repository) rules {
	r := rules{of: "network"}
	for _, one := range list {
		if one.Deny {
			r.deny = append(r.deny, one.Pattern)
		} else {
			r.allow = append(r.allow, one.Pattern)
		}
	}
	return r
}

// longestAllow returns the most specific entry that allows an address, or nil.
func longestAllow(list []*messages.Repository, a Address) (found *messages.Repository) {
	at, longest := originOf(a), -1
	for _, one := range list {
		if p := originOfPattern(one.Pattern); !one.Deny && p.allows(at) && len(p.name) > longest {
			found, longest = one, len(p.name)
		}
	}
	return found
}

func (s *Mirrors) withCredentials(ctx context.Context, a Address, entry *messages.Repository) (Address, error) {
	value, err := s.Listed.Secret(ctx, entry.Secret)
	if err != nil {
		return a, err
	}
	if a.isSSH() {
		if a.deploy, err = newDeployKey(value, entry.HostKey); err != nil {
			return a, messages.Errorf(messages.Invalid, "read repository", a.shown, "%v", err).
				WithHint("the secret %s must be a private key without a passphrase, and --host-key must be the output of ssh-keyscan", entry.Secret)
		}
		return a, nil
	}
	u, err := url.Parse(a.url)
	if err != nil {
		return a, err
	}
	name, token, both := strings.Cut(strings.TrimSpace(value), ":")
	if !both {
		name, token = tokenUser, name
	}
	u.User, u.Path = url.UserPassword(name, token), path.Clean(u.Path) // the path that the pattern was matched against
	a = remote(u)
	a.lent = true
	return a, nil
}

// SecretFor returns the name of the secret with which a list reads a repository, or "".
func SecretFor(list []*messages.Repository, repository string) string {
	a, err := parseAddress(repository)
	if err != nil || len(a.secrets) > 0 || rulesOf(list).admit(a) != nil {
		return ""
	}
	return longestAllow(list, a).GetSecret()
}
