package guard

import (
	"time"

	"github.com/elasticcode/flow/messages"
)

// A token is restricted if it has a fixed expiry or a list of permissions. The credentials that such
// a token creates must not outlast it. They expire no later than it does, and tokens also name it as
// their parent, so that revoking it revokes them.

// expires reports whether a token has a fixed expiry. The expiry of a login moves with each use.
func expires(token *messages.Object) bool {
	return token.GetToken().GetEnds() > 0 && !token.GetToken().GetSliding()
}

func isRestricted(token *messages.Object) bool {
	return expires(token) || len(token.GetToken().GetPrivileges()) > 0
}

func expiryText(token *messages.Object) string {
	return time.UnixMicro(token.GetToken().GetEnds()).UTC().Format(time.DateTime)
}

func expired(token *messages.Object) error {
	return badToken("the token %s expired at %s", token.Name, expiryText(token))
}

// checkLineage returns an error unless a token and all of its ancestors are valid.
func (p *policy) checkLineage(token *messages.Object, now int64) error {
	if err := p.checkToken(token, now); err != nil {
		return err
	}
	for name := token.GetToken().Parent; name != ""; name = p.tokens[name].GetToken().Parent {
		if parent := p.tokens[name]; parent == nil || p.checkToken(parent, now) != nil {
			return badToken("the token %s is no longer valid: it was created with the token %s, which was revoked or has expired", token.Name, name)
		}
	}
	return nil
}

// checkToken returns an error if a token has expired or was revoked, or its user is disabled.
func (p *policy) checkToken(token *messages.Object, now int64) error {
	switch of := p.ids[token.GetToken().User]; {
	case of == nil || !of.object.Enabled:
		return badToken("the token %s belongs to a user who is disabled or deleted", token.Name)
	case ended(token, now):
		return expired(token)
	case token.Created <= of.object.GetUser().NotBefore:
		return badToken("the token %s was revoked along with all other tokens of %s", token.Name, of.Name)
	default:
		return p.checkOIDCAccount(of, now)
	}
}

// descendants returns the names of the tokens that the named ones created, directly or indirectly.
func (p *policy) descendants(names []string) (found []string) {
	children := map[string][]string{}
	for name, o := range p.tokens {
		if parent := o.GetToken().Parent; parent != "" {
			children[parent] = append(children[parent], name)
		}
	}
	for len(names) > 0 {
		var next []string
		for _, name := range names {
			next = append(next, children[name]...)
			delete(children, name)
		}
		found, names = append(found, next...), next
	}
	return found
}

// limitExpiry returns the expiry of a credential that a token creates. ends is the wanted expiry,
// with 0 for never. An expiry after the token's own is an error if the caller chose it, and is
// shortened otherwise.
func limitExpiry(op string, by *messages.Object, ends int64, chosen bool) (int64, error) {
	limit := by.GetToken().GetEnds()
	switch {
	case !expires(by) || ends != 0 && ends <= limit:
		return ends, nil
	case chosen:
		return 0, messages.Errorf(messages.Denied, op, "", "the requested lifetime is too long: it cannot exceed that of your own token, which expires at %s UTC", expiryText(by)).
			WithHint("choose a shorter time with --for, or log in with `flowcli login`")
	}
	return limit, nil
}
