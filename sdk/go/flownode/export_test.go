package flownode

import (
	"net/http"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
)

// NewClient returns a client like n.Client. If onlyHTTP is true, it sends no request directly.
func (n *Node) NewClient(onlyHTTP bool, retryTimeout time.Duration) (*flow.Client, error) {
	c := flow.Config{Addresses: []string{n.Address()}, Token: "unused", Transport: n.transport, RetryTimeout: retryTimeout}
	if onlyHTTP {
		c.Transport = struct{ http.RoundTripper }{n.transport}
	}
	return flow.NewClient(c)
}
