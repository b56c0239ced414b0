package cli

import (
	"context"
	"time"

	"github.com/elasticcode/flow/client/credentials"
	"github.com/elasticcode/flow/messages"
)

// browserLogin is the lifetime of a browser session, the same as for the UI's own login.
const browserLogin = 12 * time.Hour

// LoginCode returns a one-time code that logs a browser in as the current user. It returns nil if
// flowcli has no credentials for the address. Only the node that issues a code accepts it.
func (c *CLI) LoginCode(ctx context.Context, address string) (*messages.Credential, error) {
	if _, found, err := credentials.Find(c.Getenv, []string{address}); !found {
		return nil, err
	}
	return c.LoginCodeFor(ctx, "")
}

// LoginCodeFor returns a code for a named user. The node's own user then gets one that also works on
// other machines.
func (c *CLI) LoginCodeFor(ctx context.Context, user string) (*messages.Credential, error) {
	net, err := c.Connect()
	if err != nil {
		return nil, err
	}
	return net.AddToken(ctx, &messages.AddTokenRequest{Code: true, User: user, Description: "web UI", Lifetime: browserLogin.Milliseconds()})
}
