package model

import (
	"encoding/binary"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// Access modes of a network.
const (
	Open   = "open"   // no authentication
	Closed = "closed" // users have only their permissions
)

// Access is the model's access control data.
type Access struct {
	Founded bool // false until the network is bootstrapped
	Closed  bool
	Issuer  string // of the OpenID Connect provider; empty if there is none
	Users   []*messages.Object
	Roles   []*messages.Object
	Tokens  []*messages.Object
}

// AccessVersion returns the log index of the last change to what ReadAccess returns, or 0.
func AccessVersion(view kv.View) uint64 {
	if value, ok := view.Get([]byte(accessChanged)); ok {
		return binary.BigEndian.Uint64(value)
	}
	return 0
}

// ReadAccess reads all access control data.
func ReadAccess(view kv.View) Access {
	o := network(view)
	return Access{
		Founded: o != nil, Closed: o.GetNetwork().GetAccess() == Closed, Issuer: o.GetNetwork().GetOidc().GetIssuer(),
		Users:  all(view, messages.Kind_KIND_USER),
		Roles:  all(view, messages.Kind_KIND_ROLE),
		Tokens: all(view, messages.Kind_KIND_TOKEN),
	}
}

// recordAccessChange records a change to an object that affects permissions. nil means that the object was
// created or deleted.
func (c *change) recordAccessChange(old, fresh *messages.Object) {
	of := fresh
	if of == nil {
		of = old
	}
	switch of.Kind {
	case messages.Kind_KIND_USER, messages.Kind_KIND_ROLE, messages.Kind_KIND_TOKEN:
	case messages.Kind_KIND_NETWORK:
		if was, now := old.GetNetwork(), fresh.GetNetwork(); was.GetAccess() == now.GetAccess() && was.GetOidc().GetIssuer() == now.GetOidc().GetIssuer() {
			return
		}
	case messages.Kind_KIND_PROCESSOR:
		moved := old != nil && fresh != nil && schedulerName(old) != schedulerName(fresh) && FeatureLevel(c) >= messages.LevelRestrictedPools
		if sameAccounts(old.GetProcessor(), fresh.GetProcessor()) && !moved || FeatureLevel(c) < messages.LevelAccounts {
			return
		}
	case messages.Kind_KIND_SCHEDULER:
		if old.GetScheduler().GetRestricted() == fresh.GetScheduler().GetRestricted() || FeatureLevel(c) < messages.LevelRestrictedPools {
			return
		}
	default:
		return
	}
	c.Set([]byte(accessChanged), binary.BigEndian.AppendUint64(nil, c.index))
}

// knowsAccess rejects changes that nodes of an earlier release would ignore.
func (c *change) knowsAccess(op, name string) *messages.Error {
	level := FeatureLevel(c)
	if level >= messages.LevelAccess {
		return nil
	}
	return messages.Errorf(LowLevelKind(level), op, name, "upgrade required: the network is at feature level %d, but user accounts need level %d", level, messages.LevelAccess).
		WithHint("install a newer version of Flow on all nodes, then run `flowcli upgrade finish`")
}

func (c *change) checkUser(op string, o *messages.Object) *messages.Error {
	if refusal := c.knowsAccess(op, o.Name); refusal != nil {
		return refusal
	}
	u := o.GetUser()
	u.Password = ""                                                                        // passwords must not be logged; nodes send a hash
	if u.Oidc != nil && len(u.PasswordHash) > 0 && FeatureLevel(c) >= messages.LevelOIDC { // it would still work after the provider has removed the user
		return messages.Errorf(messages.Invalid, op, o.Name, "a user who logs in with OpenID Connect cannot have a password")
	}
	for _, role := range u.Roles {
		if named(c, messages.Kind_KIND_ROLE, role) == nil && !slices.Contains(messages.BuiltinRoles, role) {
			return missing(c, op, o.Name, messages.Kind_KIND_ROLE, role)
		}
	}
	return nil
}

func (c *change) checkRole(op string, o *messages.Object) *messages.Error {
	if slices.Contains(messages.BuiltinRoles, o.Name) {
		return messages.Errorf(messages.Conflict, op, o.Name, "the role is built in and cannot be modified")
	}
	return c.knowsAccess(op, o.Name)
}

func (c *change) checkToken(op string, o *messages.Object) *messages.Error {
	if refusal := c.knowsAccess(op, o.Name); refusal != nil {
		return refusal
	}
	user := load(c, messages.Kind_KIND_USER, o.GetToken().User)
	if user == nil {
		return messages.Errorf(messages.NotFound, op, o.Name, "the token's user does not exist")
	}
	tokens := referring(c, reference{user.Kind, user.Id}, messages.Kind_KIND_TOKEN)
	ended := slices.DeleteFunc(slices.Clone(tokens), func(t *messages.Object) bool { return t.GetToken().Ends == 0 || t.GetToken().Ends > c.wall() })
	switch {
	case len(o.GetToken().Hash) != 32:
		return messages.Errorf(messages.Invalid, op, o.Name, "the token's hash has an invalid length of %d bytes", len(o.GetToken().Hash))
	case len(tokens)-len(ended) >= messages.MaxTokens:
		return messages.Errorf(messages.Exhausted, op, o.Name, "user %s has reached the limit of %d tokens", user.Name, messages.MaxTokens).
			WithHint("list them with flowcli ls tokens and remove some with flowcli token revoke")
	}
	for _, token := range ended { // otherwise frequent logins would reach the token limit
		if c.age(token.Created) >= token.GetToken().Ends-token.Created { // the clock may be wrong
			c.remove(token)
		}
	}
	o.Owner = user.Name
	return nil
}

// deleteRole deletes a role. With force, it also removes the role from its users.
func (c *change) deleteRole(op string, o *messages.Object, force bool) *messages.Error {
	var have []*messages.Object
	for _, user := range all(c, messages.Kind_KIND_USER) {
		if slices.Contains(user.GetUser().Roles, o.Name) {
			have = append(have, user)
		}
	}
	if len(have) > 0 && !force {
		return messages.Errorf(messages.Conflict, op, o.Name, "the role is assigned to users: %s", listed(namesOf(have))).
			WithHint("use --force to remove it from those users")
	}
	for _, user := range have {
		user.GetUser().Roles = slices.DeleteFunc(user.GetUser().Roles, func(role string) bool { return role == o.Name })
		c.save(user)
	}
	c.remove(o)
	return nil
}

// checkAccess rejects a change of the access mode that nodes of an earlier release would ignore.
func (c *change) checkAccess(op string, o *messages.Object, m *messages.Update) *messages.Error {
	if slices.Contains(m.Fields, apartField) {
		if refusal := KnowsApart(c, op, o.Name); refusal != nil {
			return refusal
		}
	}
	if !slices.Contains(m.Fields, accessField) {
		return nil
	}
	if access := o.GetNetwork().Access; access != Open && access != Closed {
		return messages.Errorf(messages.Invalid, op, o.Name, "invalid access mode %q: must be open or closed", access)
	}
	return c.knowsAccess(op, o.Name)
}
