package config

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/cluster/tunnel"
	"github.com/elasticcode/flow/messages"
)

// workerGrace is the default of --stop-grace on a worker node. It fits the 30 s that Kubernetes and
// some clouds allow between the notice and the end of a machine.
const workerGrace = 25 * time.Second

// IsWorker reports whether the node is a worker node.
func (c Config) IsWorker() bool { return c.Role == messages.RoleWorker }

// validateRole rejects an unknown role, and flags that the role cannot use.
func (c Config) validateRole() error {
	if c.JoinsByURL() {
		if err := c.validateJoinURLs(); err != nil {
			return err
		}
	}
	switch c.Role {
	case "", messages.RoleAll, messages.RoleServer:
		if c.JoinToken != "" {
			return errors.New("--join-token: requires --role worker; to add this node as a server instead, use an invitation from `flowcli node invite`")
		}
		if c.Role == messages.RoleServer && c.CPUs != 0 {
			return errors.New("--cpus cannot be used with --role server, because a server does not run functions; to run functions on this node, use --role all")
		}
		return nil
	case messages.RoleWorker:
	default:
		return fmt.Errorf("--role %s: must be all, server or worker", c.Role)
	}
	if len(c.Join) == 0 {
		return errors.New("--role worker: requires --join with the URL of the API, or with the host:port of at least one server; the port is that server's --port plus 2")
	}
	for _, flag := range []struct {
		name string
		set  bool
		why  string
	}{
		{"--join", c.Invite() != "", "an invitation would give it the network secret; use the servers' addresses and --join-token"},
		{"--network-secret", c.Secret != "", "it must not have the network secret; use --join-token"},
		{"--expect", c.Expect != 0, "it cannot bootstrap a network"},
		{"--access", c.Access != "", "it cannot change the network's access mode"},
		{"--tls-cert", c.TLSCert != "" || c.TLSKey != "", "its API port serves only its own functions"},
		{"--pprof", c.Pprof != "", "it cannot check who may read profiles"},
	} {
		if flag.set {
			return fmt.Errorf("%s: not allowed on a worker node, because %s", flag.name, flag.why)
		}
	}
	if !c.hasJoinToken() && !c.Insecure && !IsLoopback(c.Bind) {
		return fmt.Errorf("--bind %s: a worker node on a non-loopback address requires --join-token; create one with `flowcli add join-token NAME`. If the network has no authentication and only trusted machines can reach it, use --insecure instead", c.Bind)
	}
	for _, address := range c.Join {
		if _, err := PeerAddressOf(address); err != nil && !c.JoinsByURL() {
			return err
		}
	}
	return nil
}

// PeerAddressOf returns the peer address of the server with a gossip address.
func PeerAddressOf(gossip string) (string, error) {
	host, text, _ := net.SplitHostPort(gossip) // on error, the port is empty
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil || host == "" || port < 2 {
		return "", fmt.Errorf("--join %s: must be the host:port of a server; the port is that server's --port plus 2", gossip)
	}
	return Address(host, int(port)-1), nil
}

func (c Config) hasJoinToken() bool { return c.JoinToken != "" || c.TokenValue != "" }

func isJoinToken(text string) bool {
	return len(text) >= messages.MinJoinToken && len(text) <= messages.MaxJoinToken && len(strings.Fields(text)) == 1
}

// ReadJoinToken reads the file that --join-token names.
func (c Config) ReadJoinToken() (trust.JoinToken, error) {
	const op = "read join token"
	data, err := os.ReadFile(c.JoinToken)
	if err != nil && len(c.JoinToken) >= messages.MinJoinToken && !strings.ContainsRune(c.JoinToken, filepath.Separator) {
		// The value is probably the token, so the error must not repeat it.
		return trust.JoinToken{}, messages.Errorf(messages.Invalid, op, "", "--join-token must be the path of a file, not the token itself").
			WithHint("write the token to a file: flowcli add join-token NAME > FILE")
	} else if err != nil {
		return trust.JoinToken{}, fmt.Errorf("%s: %w", op, err)
	}
	text := strings.TrimSpace(string(data))
	if !isJoinToken(text) {
		return trust.JoinToken{}, messages.Errorf(messages.Invalid, op, c.JoinToken, "the file must contain one token of %d to %d bytes", messages.MinJoinToken, messages.MaxJoinToken).
			WithHint("create one with: flowcli add join-token NAME > FILE")
	}
	return trust.NewJoinToken(text), nil
}

// KeyFiles returns the files outside the data directory that functions must not read.
func (c Config) KeyFiles() []string {
	file := cmp.Or(c.JoinToken, c.LocalSecret)
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() {
		return nil // a pipe cannot be read again
	}
	path, err := filepath.Abs(file)
	if err != nil {
		path = file
	}
	return []string{path}
}

// CheckDirectoryRole returns an error if a data directory was used by the other kind of node.
func (c Config) CheckDirectoryRole(path string) error {
	exists := func(name string) bool { _, err := os.Stat(filepath.Join(path, name)); return err == nil }
	who, _ := identity.Read(path) // opening the directory reports a damaged file
	switch {
	case !c.IsWorker() && exists(trust.WorkerKeyFile):
		return messages.Errorf(messages.Invalid, "open data directory", path, "the directory belongs to a worker node").
			WithHint("add --role worker, or use an empty directory for a server")
	case c.IsWorker() && (who.Network != "" || exists(trust.SecretFile)):
		return messages.Errorf(messages.Invalid, "open data directory", path, "the directory belongs to a server, and cannot be used with --role worker").
			WithHint("use an empty directory")
	}
	return nil
}

// JoinsByURL reports whether the node reaches the servers through tunnels.
func (c Config) JoinsByURL() bool { return slices.ContainsFunc(c.Join, tunnel.IsURL) }

// validateJoinURLs checks the flags of a node that joins by URL.
func (c Config) validateJoinURLs() error {
	if !c.IsWorker() {
		return errors.New("--join: only a node with --role worker can join by URL; a server needs the host:port of another server, or an invitation")
	}
	for _, address := range c.Join {
		if !tunnel.IsURL(address) {
			return errors.New("--join: use either URLs or host:port addresses, not both")
		}
		if _, err := tunnel.ParseURL(address); err != nil {
			return fmt.Errorf("--join: %w", err) // the URL may contain a password
		}
	}
	if !c.hasJoinToken() {
		return errors.New("--join: a URL requires --join-token; create one with `flowcli add join-token NAME`. A network without authentication does not accept worker nodes by URL")
	}
	return nil
}
