//go:build !wasip1

package config

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/client/credentials"
	"github.com/elasticcode/flow/cluster/tunnel"
	"github.com/elasticcode/flow/internal/code"
	"github.com/elasticcode/flow/internal/discovery"
	"github.com/elasticcode/flow/internal/state/model/pools"
	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
)

// ExternalOptions are the settings that only an external node has.
type ExternalOptions struct {
	API   string // the value of FLOW_API
	Token string // the value of FLOW_WORKER_TOKEN

	App        string   // the kind of app; if empty, the working directory's table names the app
	Target     string   // its modules, files or program
	Arguments  []string // of a Go program
	AppOptions []string // of a Celery app, as KEY=VALUE

	Processor  string // its name, if no token determines it
	Release    string
	PinnedOnly bool

	Concurrency int    // if it is 0, the project's setting applies
	MaxCalls    int    // if it is 0, the processor's setting applies
	CeleryFlag  string // a flag that is valid only for a Celery app, or ""
}

// AsExternal returns the configuration of an external node for the app in the working directory. If it
// succeeds, the caller must call cleanup after the node has stopped.
func (c Config) AsExternal(ctx context.Context, o ExternalOptions) (_ Config, cleanup func(), err error) {
	dir, cleanup, err := temporaryDirectory()
	if err != nil {
		return c, nil, fmt.Errorf("TMPDIR: %w; set TMPDIR to a writable directory, or mount a volume at %s", err, os.TempDir())
	}
	c.Role, c.Isolation, c.Data = messages.RoleWorker, pools.IsolationNone, cmp.Or(c.Data, filepath.Join(dir, "data"))
	if err := worker.HideProcess(); err != nil {
		c.Logger.Warn("cannot hide the node's token from its functions", "error", err)
	}
	if err = c.findServers(o); err == nil {
		err = c.findApp(ctx, o)
	}
	if err != nil {
		cleanup()
		return c, nil, err
	}
	if c.hasJoinToken() && os.Getenv("XDG_RUNTIME_DIR") != "" { // that directory may be read-only
		c.Runtime = cmp.Or(c.Runtime, filepath.Join(dir, "run"))
	}
	if c.JoinsByURL() && net.ParseIP(strings.Trim(c.Bind, "[]")).IsUnspecified() { // only functions use this address
		c.Advertise = cmp.Or(c.Advertise, "127.0.0.1")
	}
	return c, cleanup, nil
}

// findServers sets the token and the addresses to join.
func (c *Config) findServers(o ExternalOptions) error {
	const createToken = "create one with: flowcli add join-token NAME --processor NAME"
	if c.TokenValue = strings.TrimSpace(o.Token); c.TokenValue != "" && !isJoinToken(c.TokenValue) {
		return fmt.Errorf("FLOW_WORKER_TOKEN must contain one token of %d to %d bytes; %s", messages.MinJoinToken, messages.MaxJoinToken, createToken)
	}
	addresses := strings.Fields(strings.ReplaceAll(o.API, ",", " "))
	switch {
	case c.hasJoinToken() && o.Processor != "":
		return errors.New("--processor cannot be used with a token, because the token determines the processor")
	case len(c.Join) > 0:
	case c.hasJoinToken() && len(addresses) > 0:
		for _, address := range addresses {
			c.Join = append(c.Join, apiURL(address))
			if _, err := tunnel.ParseURL(apiURL(address)); err != nil {
				return fmt.Errorf("FLOW_API: %w", err)
			}
		}
	default:
		servers := c.localServers(addresses)
		joined := slices.DeleteFunc(slices.Clone(servers), func(e discovery.Entry) bool { return e.Network == "" })
		switch {
		case len(servers) == 0 && len(addresses) > 0:
			return errors.New("FLOW_WORKER_TOKEN is not set; " + createToken)
		case len(servers) == 0:
			return errors.New("FLOW_API is not set, and no node is running on this machine; set it to the URL of the API, such as https://flow.example.com")
		case slices.ContainsFunc(joined, func(e discovery.Entry) bool { return e.Network != joined[0].Network }):
			return fmt.Errorf("several networks are running on this machine; select one with FLOW_API, such as FLOW_API=%s", joined[0].API)
		}
		for _, e := range servers {
			c.Join = append(c.Join, e.Gossip)
		}
	}
	return nil
}

// apiURL adds the scheme that a server uses to an address without one.
func apiURL(address string) string {
	if strings.Contains(address, "://") {
		return address
	}
	if host, _, _ := net.SplitHostPort(address); IsLoopback(host) {
		return "http://" + address
	}
	return "https://" + address
}

// localServers returns this user's servers on this machine. If there are API addresses, it returns only their servers.
func (c Config) localServers(addresses []string) []discovery.Entry {
	var selected Config
	for _, address := range addresses {
		selected.Join = append(selected.Join, credentials.Host(address))
	}
	return slices.DeleteFunc(c.neighbourServers(), func(e discovery.Entry) bool { return len(addresses) > 0 && !selected.JoinsNeighbour(e.API) })
}

// findApp sets the installed app and its version.
func (c *Config) findApp(ctx context.Context, o ExternalOptions) error {
	dir, err := os.Getwd()
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir) // a link such as "current" may move to the next release
	}
	if err != nil {
		return fmt.Errorf("cannot read the working directory: %w", err)
	}
	app, err := code.Installed(ctx, dir, o.App, o.Target, c.Python)
	if err != nil {
		return err
	}
	if len(o.AppOptions) > 0 && app.App != messages.AppCelery {
		return errors.New("--queues and --beat require a Celery application")
	}
	if o.CeleryFlag != "" && app.App != messages.AppCelery {
		return errors.New(o.CeleryFlag + " requires a Celery application")
	}
	name, chosen := app.Name()
	// The table's key concurrency is part of the version, but the flag is not.
	e := &messages.ExternalCode{Processor: cmp.Or(o.Processor, name), App: app.App, Module: app.Module, AppOptions: o.AppOptions, PinnedOnly: o.PinnedOnly,
		Source:  &messages.VersionSource{Hash: app.Hash, Edition: app.Edition, Concurrency: int32(app.Concurrency)},
		Project: app.Project(), DefaultName: o.Processor == "" && !chosen, UnnamedEdition: app.InEdition != nil}
	if e.Version, err = e.VersionWith(o.Release, o.AppOptions); err != nil {
		return fmt.Errorf("--release: %w", err)
	}
	app.Commit, app.AppOptions, app.Concurrency = e.Version, o.AppOptions, cmp.Or(o.Concurrency, app.Concurrency)
	c.External, c.Installed = e, &Installation{Environment: app.Environment, InEdition: app.InEdition, Arguments: o.Arguments, MaxCalls: int64(o.MaxCalls)}
	return nil
}
