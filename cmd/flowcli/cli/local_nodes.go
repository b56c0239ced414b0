package cli

import (
	"strings"

	"github.com/elasticcode/flow/internal/discovery"
)

// here gives the API addresses of this user's nodes on this machine, of one network:
// that which was asked first.
func (c *CLI) here() ([]string, error) {
	live, err := c.LocalNodes()
	if err != nil {
		return nil, err
	}
	first := c.asked == ""
	of, addresses, others := discovery.OfOneNetwork(live, c.asked)
	c.asked = of
	if first && len(others) > 0 {
		c.Notef("this machine has nodes of several networks; using the network at %s; to use another, pass --api %s",
			addresses[0], strings.Join(others, " or --api "))
	}
	return addresses, nil
}

// liveNodes are this user's nodes on this machine.
func liveNodes() ([]discovery.Entry, error) {
	dir, err := discovery.Dir()
	if err != nil {
		return nil, err
	}
	return discovery.Live(dir)
}
