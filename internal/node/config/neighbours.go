package config

import (
	"net"
	"slices"

	"github.com/elasticcode/flow/internal/discovery"
)

// JoinsNeighbour reports whether --join names the local node with the given gossip address. All
// loopback names are treated as equal.
func (c Config) JoinsNeighbour(gossip string) bool {
	host, port, err := net.SplitHostPort(gossip)
	return err == nil && slices.ContainsFunc(c.Join, func(address string) bool {
		h, p, err := net.SplitHostPort(address)
		return err == nil && p == port && (h == host || IsLoopback(h) && IsLoopback(host))
	})
}

// NeighbourServerSecret returns the secret file of a server that this user runs on this machine and
// that --join names, or "".
func (c Config) NeighbourServerSecret() string {
	live := c.neighbourServers()
	if i := slices.IndexFunc(live, func(e discovery.Entry) bool { return e.Secret != "" && c.JoinsNeighbour(e.Gossip) }); i >= 0 {
		return live[i].Secret
	}
	return ""
}

// neighbourServers returns the servers that this user runs on this machine.
func (c Config) neighbourServers() []discovery.Entry {
	dir := c.Runtime
	if dir == "" {
		dir, _ = discovery.Dir() // on error, no server is found
	}
	live, _ := discovery.Live(dir) // likewise
	return live
}
