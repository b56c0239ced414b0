package node

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/pprof"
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
	mux := http.NewServeMux()
	mux.HandleFunc("/debug/pprof/", pprof.Index)
	mux.HandleFunc("/debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("/debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("/debug/pprof/trace", pprof.Trace)
	server := &http.Server{Handler: n.api.Guard().ForAdmins(mux), ConnContext: n.api.Guard().Within, ReadHeaderTimeout: 10 * time.Second}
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
