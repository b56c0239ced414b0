package cli

import (
	"context"
	"strings"
	"time"

	"github.com/elasticcode/flow/messages"
)

// whoPatience is how long whoami waits for the network: who is asked for mostly is the one on this machine.
const whoPatience = time.Second

// Identity asks a closed network who this is. nil: none answers, or it does not want to know.
func (c *CLI) Identity(ctx context.Context) (*messages.Identity, error) {
	if _, err := c.Addresses(); err != nil {
		return nil, nil
	}
	c.RetryTimeout = whoPatience
	net, err := c.Connect()
	if err != nil {
		return nil, err
	}
	who, err := net.WhoAmI(ctx)
	switch kind := messages.InfoOf(err); {
	case err != nil && kind.Kind == messages.ErrorKind_DENIED:
		return nil, err
	case err != nil && strings.Contains(err.Error(), "tls: "): // a node is there, and not trusted; the client keeps only the text
		return nil, err
	case err != nil || who.Access != "closed" && who.User == "":
		return nil, nil
	}
	return who, nil
}
