package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/client/credentials"
	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/netinfo"
	"github.com/elasticcode/flow/messages"
)

// newLogin returns the command that exchanges a name and password for a token, and saves it.
func newLogin(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "login [ADDRESS]",
		Short: "Log in to a network that requires authentication",
		Long: `Log in to a closed network (one that requires authentication) with a user name and
password, or with a token.

Only a token is saved, in $XDG_CONFIG_HOME/elasticflow/credentials. flowcli and the Go
client read it from there. Piped input is read as the password, or as the token with
--with-token.

You do not need to log in if you are on a node's machine and are the operating system
user that runs the node.

The address that "flowcli add user" prints ends with # and a fingerprint of the network's
certificate authority. With that address, you do not need --authority.`,
		Example: "flowcli login\nflowcli login https://flow.example.com:7460 -u joe\nflowcli login --with-token < token.txt",
		Args:    atMostOne,
	}
	cmd.Flags().String("user", "", "name of the user")
	argv.Short(cmd.Flags(), "user", "u")
	authority := cmd.Flags().String("authority", "", "file with the CA certificate that signed the nodes' certificates (authority.pem in a node's data directory)")
	withToken := cmd.Flags().Bool("with-token", false, "read a token from stdin instead of a password")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			if err := c.loginAt(cmd.Context(), args[0]); err != nil {
				return err
			}
		}
		if *authority != "" {
			text, err := os.ReadFile(*authority)
			if err != nil {
				return messages.Errorf(messages.Invalid, cmd.CommandPath(), "--authority", "%v", err)
			}
			c.authority = string(text)
		}
		name := cmp.Or(cmd.Flag("user").Value.String(), c.asUser)
		return c.login(cmd.Context(), name, *withToken)
	}
	return cmd
}

// loginAt sets the address to log in at. A fragment after # pins the hash of the network's CA certificate.
func (c *cli) loginAt(ctx context.Context, text string) (err error) {
	address, hash, pinned := strings.Cut(text, "#")
	if c.api = address; !pinned {
		return nil
	}
	c.api = "https://" + credentials.Host(address)
	if c.authority, err = credentials.FetchAuthority(ctx, address, hash); err != nil {
		if errors.As(err, new(*net.OpError)) {
			return messages.Errorf(messages.Unavailable, "log in at", address, "%v", err).WithHint("check that the node is running and that this machine can reach its port")
		}
		return messages.Errorf(messages.Denied, "log in at", address, "%v", err).WithHint("ask an admin for the address that flowcli whoami prints")
	}
	return nil
}

// noteLogin prints the command that a new user runs on another machine, if the network is reachable from
// one.
func (c *cli) noteLogin(ctx context.Context, user string) {
	if who, err := c.network.WhoAmI(ctx); err == nil && who.LoginAt != "" {
		c.notef("%s can log in with: flowcli login '%s' -u %[1]s", user, who.LoginAt)
	}
}

func (c *cli) login(ctx context.Context, name string, withToken bool) error {
	addresses, err := c.whereToCall()
	if err != nil {
		return err
	}
	net, err := c.clientWithToken("")
	if err != nil {
		return err
	}
	defer net.Close()
	who, err := net.WhoAmI(ctx)
	switch {
	case name != "" || withToken:
	case err == nil && who.Local:
		return c.notNeeded("login", "you are already authenticated as "+who.User+", the user that runs the node")
	case err == nil, !errors.Is(err, messages.Denied) && !errors.Is(err, messages.Unavailable):
		return c.notNeeded("login", "this network has no authentication and uses your operating system user name (see flowcli whoami)")
	case !errors.Is(err, messages.Denied):
		return err
	}
	made := &messages.Credential{User: name}
	if withToken {
		if made.Token, err = c.secret(ctx, "Token: "); err != nil {
			return err
		}
	} else {
		if name == "" {
			if name, err = c.askName(ctx); err != nil {
				return err
			}
		}
		password, err := c.secret(ctx, "Password: ")
		if err != nil {
			return err
		}
		host, _ := os.Hostname()
		if made, err = net.Login(ctx, &messages.LoginRequest{User: name, Password: password, Description: "flowcli login on " + host}); err != nil {
			return err
		}
	}
	return c.keepLogin(ctx, addresses, made)
}

// keepLogin verifies a token, and saves it for all nodes of the network.
func (c *cli) keepLogin(ctx context.Context, addresses []string, made *messages.Credential) error {
	net, err := c.clientWithToken(made.Token)
	if err != nil {
		return err
	}
	defer net.Close()
	who, err := net.WhoAmI(ctx)
	if err != nil {
		return err
	}
	kept := credentials.Login{Addresses: addresses, Given: strings.Join(addresses, ","), User: who.User, Token: made.Token, Authority: c.authority,
		Listeners: credentials.Listeners(addresses)}
	if info, err := net.Network(ctx); err == nil {
		for _, o := range netinfo.Servers(info) {
			kept.Addresses = append(kept.Addresses, o.GetNode().GetApiAddress())
		}
	}
	if err := credentials.Keep(c.getenv, kept); err != nil {
		return err
	}
	c.notef("logged in as %s; token expires: %s", who.User, ends(who.Ends))
	if c.api != "" && c.getenv("FLOW_API") != kept.Given { // later commands would not use this address
		c.notef("to use this network for all commands, run: export FLOW_API=%s", kept.Given)
	}
	return nil
}

// clientWithToken returns a client that sends token, or no token if it is empty.
func (c *cli) clientWithToken(token string) (*client.Client, error) {
	addresses, err := c.whereToCall()
	if err != nil {
		return nil, err
	}
	if c.authority == "" { // use the CA of the login that is being revoked or renewed
		if kept, _, err := credentials.Find(c.getenv, addresses); err == nil {
			c.authority = kept.Authority
		}
	}
	return client.New(client.Options{Addresses: addresses, User: c.owner(), Token: cmp.Or(token, client.NoToken), Authority: c.authority, Connections: 1, Patience: c.patience, Reach: reach})
}

// askName prompts for a user name.
func (c *cli) askName(ctx context.Context) (string, error) {
	if !isTerminal(c.in) {
		return "", messages.Errorf(messages.Invalid, "log in", "", "missing user name").WithHint("flowcli login -u NAME")
	}
	fmt.Fprint(c.err, "Name: ")
	var text string
	_, err := fmt.Fscanln(interruptible{ctx, c.in}, &text)
	return text, err
}

// secret prompts for a value without echo, or reads it from piped stdin.
func (c *cli) secret(ctx context.Context, prompt string) (string, error) {
	if file, ok := c.in.(*os.File); ok && isTerminal(c.in) {
		fmt.Fprint(c.err, prompt)
		text, err := term.ReadPassword(int(file.Fd()))
		fmt.Fprintln(c.err)
		return string(text), err
	}
	text, given, err := c.stdin(ctx)
	if err == nil && !given {
		err = messages.Errorf(messages.Invalid, "read "+strings.ToLower(strings.TrimSuffix(prompt, ": ")), "", "stdin is empty and is not a terminal; pipe the value in, or run the command in a terminal")
	}
	return strings.TrimSpace(text), err
}

// newLogout returns the command that revokes and deletes the saved token.
func newLogout(c *cli) *cobra.Command {
	return &cobra.Command{
		Use: "logout", Short: "Revoke and delete the saved login token", Example: "flowcli logout",
		DisableFlagParsing: true, // any flags are ignored
		RunE: func(cmd *cobra.Command, _ []string) error {
			addresses, err := c.whereToCall()
			if err != nil {
				return err
			}
			kept, found, err := credentials.Find(func(name string) string {
				if strings.HasPrefix(name, "FLOW_TOKEN") {
					return "" // tokens from the environment are not revoked
				}
				return c.getenv(name)
			}, addresses)
			if err != nil {
				return err
			}
			if !found {
				return c.notNeeded("logout", "you are not logged in")
			}
			net, err := c.clientWithToken(kept.Token)
			if err != nil {
				return err
			}
			defer net.Close()
			id, _, _ := strings.Cut(strings.TrimPrefix(kept.Token, "flow_"), "_")
			if _, err := net.RevokeTokens(cmd.Context(), &messages.RevokeTokensRequest{Ids: []string{id}}); err != nil && !errors.Is(err, messages.Denied) {
				return err // Denied means that the token is already invalid
			}
			return credentials.Forget(c.getenv, addresses)
		},
	}
}
