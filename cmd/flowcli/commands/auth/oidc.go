package auth

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// NewOIDC returns the commands that configure logins with OpenID Connect.
func NewOIDC(c *cli.CLI) *cobra.Command {
	show := &cobra.Command{
		Use: "show", Short: "Show the OpenID Connect settings", Example: "flowcli oidc show", Args: command.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			o, err := objects.Network(cmd.Context(), c, c.ConnectToRead)
			if err != nil {
				return err
			}
			return showOIDC(c, o.GetNetwork().GetOidc())
		},
	}
	remove := &cobra.Command{
		Use: "delete", Short: "Turn off logins with OpenID Connect",
		Long: `Turn off logins with OpenID Connect. Users who logged in that way keep their accounts, but their
tokens stop working. The tokens work again if you later configure the same issuer.`,
		Example: "flowcli oidc delete", Args: command.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := setOIDC(cmd.Context(), c, nil)
			if err == nil {
				c.Notef("logins with OpenID Connect are turned off")
			}
			return err
		},
	}
	return command.Group("oidc", "Configure single sign-on to the web UI with OpenID Connect", "", newSetOIDC(c), show, remove)
}

func newSetOIDC(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set", Short: "Set the OpenID Connect provider",
		Long: `Let users log in to the web UI with an OpenID Connect provider. The command replaces all
earlier settings, and needs the permission ALL.

At each login, a user gets the roles of their groups. A user whose groups have no role
cannot log in. If you take a role from a group, its members lose the role immediately.
Logins with a password continue to work.`,
		Example: `flowcli oidc set --issuer https://login.example --client-id flow --secret oidc-client \
    --redirect-url https://flow.example/ui/ --role platform=admin --role engineers=author`,
		Args: command.NoArguments,
	}
	s, flags := &messages.OIDCSettings{}, cmd.Flags()
	flags.StringVar(&s.Issuer, "issuer", "", "the provider's issuer URL, exactly as it appears in ID tokens")
	flags.StringVar(&s.ClientId, "client-id", "", "the client ID that the provider assigned to this network")
	flags.StringVar(&s.Secret, "secret", "", "name of the secret that contains the OAuth client secret (see \"flowcli add secret\"); omit this flag if the client has no secret")
	flags.StringVar(&s.RedirectUrl, "redirect-url", "", "address of the web UI, ending in /ui/; register the same address with the provider")
	flags.StringArrayVar(&s.Roles, "role", nil, "assign a role to the members of one of the provider's groups, as GROUP=ROLE; can be repeated")
	flags.StringVar(&s.GroupsClaim, "groups-claim", "", `name of the claim (field) in the provider's ID token that lists the user's groups (default "groups")`)
	flags.StringSliceVar(&s.Scopes, "scope", nil, "OAuth scope to request in addition to openid, profile and email; can be repeated")
	flags.BoolVar(&s.Userinfo, "userinfo", false, "if the ID token lacks the groups, name or email address, read them from the provider's userinfo endpoint")
	c.CompleteFlag(cmd, "secret", c.CompleteNames(messages.Kind_KIND_SECRET))
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		for _, required := range []string{"issuer", "client-id", "redirect-url", "role"} {
			if !flags.Changed(required) {
				return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "--%s is required", required).WithHint("see %s --help", cmd.CommandPath())
			}
		}
		network, err := setOIDC(cmd.Context(), c, s)
		if err != nil {
			return err
		}
		if _, err := rpc.GetOIDC(cmd.Context(), c.Client, &messages.GetOIDCRequest{}); err != nil {
			c.Notef("the settings are saved, but the node cannot read the provider's configuration; check --issuer, and see the node's log for the cause")
		}
		if network.GetAccess() != "closed" {
			c.Notef("this network does not require authentication, so the web UI does not ask anyone to log in")
		}
		return showOIDC(c, network.GetOidc())
	}
	return cmd
}

func setOIDC(ctx context.Context, c *cli.CLI, s *messages.OIDCSettings) (*messages.Network, error) {
	o, err := objects.Network(ctx, c, c.Connect)
	if err != nil {
		return nil, err
	}
	before := oidcUsers(ctx, c, s.GetIssuer())
	changed, err := c.Client.Update(ctx, &messages.UpdateRequest{Kind: o.Kind, Name: o.Name, Fields: []string{"network.oidc"},
		Object: &messages.Object{Kind: o.Kind, Spec: &messages.Object_Network{Network: &messages.Network{Oidc: s}}}})
	if err == nil && len(before) > 0 {
		for _, note := range roleNotes(o.GetNetwork().GetOidc(), s, before, oidcUsers(ctx, c, s.Issuer)) {
			c.Notef("%s", note)
		}
	}
	return changed.GetObject().GetNetwork(), err
}

func showOIDC(c *cli.CLI, s *messages.OIDCSettings) error {
	switch {
	case s == nil:
		return messages.Errorf(messages.NotFound, "show OpenID Connect settings", "", "no OpenID Connect provider is configured").WithHint("set one with flowcli oidc set")
	case c.Structured():
		return c.WriteDocument(view.MessageDocument(s.ProtoReflect()))
	}
	return c.WriteTable([]string{"Setting", "Value"}, [][]string{
		{"issuer", s.Issuer}, {"client-id", s.ClientId}, {"secret", s.Secret}, {"redirect-url", s.RedirectUrl},
		{"role", strings.Join(s.Roles, ", ")}, {"groups-claim", cmp.Or(s.GroupsClaim, "groups")}, {"scope", strings.Join(s.Scopes, ", ")},
		{"userinfo", strconv.FormatBool(s.Userinfo)},
	})
}
