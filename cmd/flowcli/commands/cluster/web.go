package cluster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client/credentials"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

func NewUI(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "ui",
		Short: "Open the web UI in a browser",
		Long: `Print the address of the web UI. When run in a terminal, the command also opens the UI in
your default browser, or in the program that the environment variable BROWSER names.

The address contains a one-time login code. For the user that runs the node, that code
works only in a browser of the same user and machine. If you have logged in, the address
is printed but not opened, because other users of the machine could read the code from
the browser's command line.

If the node listens on an address other than loopback, its user gets an https:// address
that works on any machine. That creates an admin account, as "flowcli token" does.`,
		Example: "flowcli ui\nflowcli ui --no-browser",
		Args:    command.NoArguments,
	}
	noBrowser := cmd.Flags().Bool("no-browser", false, "only print the address")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		address, page, err := servedURL(c, cmd, true)
		if err != nil {
			return err
		}
		url, local, err := loginLinks(cmd.Context(), c, address, page)
		if err != nil {
			return err
		}
		if c.Structured() {
			return c.WriteDocument(document.Object{{Name: "url", Value: url}})
		}
		if _, err := fmt.Fprintln(c.Out, url); err != nil {
			return err
		}
		if !*noBrowser && cli.IsTerminal(c.Out) && local != "" {
			if err := c.OpenURL(local); err != nil {
				c.Notef("could not open a browser: %v", err)
			}
		}
		return nil
	}
	return cmd
}

// pagesClient returns an HTTP client that trusts the CA saved by login.
func pagesClient(c *cli.CLI, address string) *http.Client {
	kept, _, _ := credentials.Find(c.Getenv, []string{address}) // loginLinks reports any error
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM([]byte(kept.Authority)) {
		return http.DefaultClient
	}
	return &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}, DisableKeepAlives: true}}
}

// loginLinks adds the fragment that logs a browser in as the current user, if there is one. It returns a
// link to print, and a link to open on this machine. The latter is empty if other users could use it.
func loginLinks(ctx context.Context, c *cli.CLI, address, page string) (printed, opened string, err error) {
	c.API = address
	code, err := c.LoginCode(ctx, address)
	if err != nil {
		return "", "", err
	}
	life := "one minute"
	if isLocalTrust := code.GetId() == ""; isLocalTrust { // it has no stored token, and may need no code
		if opened = page; code != nil {
			opened += "#code=" + code.Token
		}
		switch remote := remoteCode(ctx, c, address); {
		case remote != nil:
			code, page = remote, "https://"+credentials.Host(address)+"/ui/"
		case code == nil:
			return page, page, nil
		default:
			life = "one hour"
		}
	}
	c.Notef("this link logs a browser in as %s; it works once and expires in %s", code.User, life)
	return page + "#code=" + code.Token, opened, nil
}

// remoteCodeTime limits the wait for a stored token, which needs a quorum.
const remoteCodeTime = 5 * time.Second

// remoteCode returns a code with which the node's user logs in from another machine, or from the host of
// the node's container. It returns nil on loopback, for other users, and if no token can be stored.
func remoteCode(ctx context.Context, c *cli.CLI, address string) *messages.Credential {
	host, _, _ := net.SplitHostPort(credentials.Host(address))
	if ip := net.ParseIP(host); !ip.IsGlobalUnicast() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, remoteCodeTime)
	defer cancel()
	who, _ := c.Identity(ctx) // on error, the console asks for a login
	if !who.GetLocal() || who.Access != "closed" {
		return nil
	}
	code, err := c.LoginCodeFor(ctx, who.User)
	if err != nil {
		c.Notef("the link works only on this machine: %v", err)
		return nil
	}
	return code
}

// servedTime bounds how long a node may take to say what it serves.
const servedTime = 2 * time.Second

// NewServed prints the address of what each node serves, where others start a server.
func NewServed(c *cli.CLI, name, short string) *cobra.Command {
	return &cobra.Command{
		Use: name, Short: short, Hidden: true, DisableFlagParsing: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			if slices.Contains(args, "--help") || slices.Contains(args, "-h") {
				return cmd.Help()
			}
			address, url, err := servedURL(c, cmd, name == "web")
			if err == nil && name == "web" {
				url, _, err = loginLinks(cmd.Context(), c, address, url)
			}
			if err == nil {
				_, err = fmt.Fprintln(c.Out, url)
			}
			return err
		},
	}
}

// servedURL returns the address of the first node that responds, and the URL of its web UI or its API.
func servedURL(c *cli.CLI, cmd *cobra.Command, web bool) (node, link string, err error) {
	addresses, err := c.Addresses()
	if err != nil {
		return "", "", err
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), servedTime)
	defer cancel()
	for _, address := range addresses {
		url, path := address, "/healthz"
		if !strings.Contains(url, "://") {
			url = "http://" + url
		}
		if web {
			path = "/ui/"
		}
		r, err := http.NewRequestWithContext(ctx, http.MethodGet, url+path, nil)
		if err != nil {
			return "", "", err
		}
		response, err := pagesClient(c, address).Do(r)
		if err != nil {
			continue
		}
		_ = response.Body.Close()
		if web && (response.StatusCode != http.StatusOK || !strings.HasPrefix(response.Header.Get("Content-Type"), "text/html")) {
			return "", "", messages.Errorf(messages.Invalid, cmd.CommandPath(), url, "this node does not serve the web UI").WithHint("to check the node's status, run: flowcli network")
		}
		if web {
			return address, url + path, nil
		}
		return address, url, nil
	}
	return "", "", messages.Errorf(messages.Unavailable, cmd.CommandPath(), strings.Join(addresses, ", "), "no node responded").WithHint("start a node with `flow-node`")
}
