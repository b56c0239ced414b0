package guard

import (
	"context"
	"errors"
	"strings"

	"connectrpc.com/connect"
	"github.com/google/uuid"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
)

// provenToken is the description of tokens issued for a proof of the network's secret.
const provenToken = "flow-node token"

// provenSuffix follows the caller's own description, so that the next login finds the token.
const provenSuffix = " (" + provenToken + ")"

// loginWithProof issues an admin token to a caller who can read the network's secret, and could therefore
// act as a node. It revokes the previous token issued this way, which may have been lost.
func (s service) loginWithProof(ctx context.Context, m *messages.LoginRequest) (*connect.Response[messages.Credential], error) {
	if s.config.Invites == nil || !s.config.Invites.Proves(s.config.Now(), m.User, m.Proof) {
		return nil, rpc.Unauthenticated{Refusal: messages.Errorf(messages.Denied, "log in", "user "+m.User, "the login request has expired, or belongs to another network").
			WithHint("run `flow-node token --data DIR` on a node's machine")}
	}
	ctx = as(ctx, m.User)
	u, err := s.addAdmin(ctx, m.User)
	if err != nil {
		return nil, err
	}
	if !u.object.Enabled || !u.identity().mayAll() {
		return nil, messages.Errorf(messages.Conflict, "log in", "user "+m.User, "the user is disabled, or is not an admin").WithHint("set --user to an enabled admin, or to an unused name to create a new admin")
	}
	for _, o := range s.now().tokens {
		if t := o.GetToken(); t.User == u.object.Id && (t.Description == provenToken || strings.HasSuffix(t.Description, provenSuffix)) {
			if err := s.propose(ctx, &messages.Delete{Kind: o.Kind, Name: o.Id}); err != nil && !errors.Is(err, messages.NotFound) {
				return nil, err
			}
		}
	}
	description := provenToken
	if m.Description != "" {
		description = m.Description + provenSuffix
	}
	return s.issue(ctx, u, nil, &messages.AddTokenRequest{Description: description, Lifetime: max(m.Lifetime, 0)}, apiToken)
}

// addAdmin returns the named user, creating it as an admin if it does not exist.
func (g *Guard) addAdmin(ctx context.Context, name string) (*user, error) {
	if g.catchUp(ctx); g.now().users[name] == nil {
		if err := g.addUser(ctx, name, &messages.User{Roles: []string{"admin"}}); err != nil {
			return nil, err
		}
		g.catchUp(ctx)
	}
	if u := g.now().users[name]; u != nil {
		return u, nil
	}
	return nil, messages.Errorf(messages.Unavailable, "add user", name, "the new user has not replicated to this node yet").WithHint("try again in a moment")
}

// addUser adds a user without a password, unless one with that name was added concurrently.
func (g *Guard) addUser(ctx context.Context, name string, u *messages.User) error {
	err := g.propose(ctx, &messages.Create{Object: &messages.Object{Id: uuid.NewString(), Name: name, Kind: messages.Kind_KIND_USER, Spec: &messages.Object_User{User: u}}})
	if errors.Is(err, messages.Conflict) {
		return nil
	}
	return err
}
