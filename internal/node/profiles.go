package node

import (
	"context"
	"errors"
	"net"
	"net/http"
	"time"

	"github.com/elasticcode/flow/internal/node/shutdown"
)

// profiles serves Go's profiles below /debug/pprof/ on an address of their own,
// until the closers end them.
func (n *Node) profiles(c *shutdown.Closers) error {
	if n.config.Pprof == "" {
		return nil
	}
	listener, err := net.Listen("tcp", n.config.Pprof)
	if err != nil {
		return err
	}
	server := &http.Server{Handler: n.api.Guard().ForAdmins(n.config.Profiles), ConnContext: n.api.Guard().Within, ReadHeaderTimeout: 10 * time.Second}
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	c.Add("profiles", func(context.Context) error {
		err := server.Close()
		if e := <-served; !errors.Is(e, http.ErrServerClosed) {
			err = errors.Join(err, e)
		}
		return err
	})
	return nil
}
