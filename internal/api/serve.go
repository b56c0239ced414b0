package api

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/api/connections"
	"github.com/elasticcode/flow/internal/api/rpc"
)

// Limits of HTTP/2 and of headers. Those of connections stand in package connections.
const (
	pingAfter   = 15 * time.Second
	pingTimeout = 10 * time.Second
	maxHeader   = 64 << 10
	maxStreams  = 4096 // requests in flight on one HTTP/2 connection
)

// Serve serves the API on a listener, HTTP/1.1 and HTTP/2 without TLS on the
// same port, until ctx ends. Then requests that wait for calls are told at once
// to go to another node, answers under way are finished, and Serve returns. A
// client that takes no answer meanwhile loses its connection.
func (a *API) Serve(ctx context.Context, listener net.Listener, logger *slog.Logger) error {
	requests, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	connected := connections.Listen(requests, listener, a.connections)
	defer connected.Wait()
	defer stop(nil)
	server := &http.Server{
		Handler:           a.Handler,
		Protocols:         new(http.Protocols),
		ReadHeaderTimeout: connections.HeaderTimeout,
		IdleTimeout:       connections.IdleTimeout,
		MaxHeaderBytes:    maxHeader,
		HTTP2:             &http.HTTP2Config{MaxConcurrentStreams: maxStreams, SendPingTimeout: pingAfter, PingTimeout: pingTimeout},
		BaseContext:       func(net.Listener) context.Context { return requests },
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			return a.guard.Within(connections.Context(ctx, c), c)
		},
		ConnState: connections.StateChanged,
		ErrorLog:  slog.NewLogLogger(logger.Handler(), slog.LevelDebug),
	}
	var following sync.WaitGroup
	following.Go(func() { a.guard.Follow(requests) })
	defer following.Wait()
	if a.direct != nil {
		defer a.direct.open(requests)()
	}
	if a.hub != nil {
		defer a.hub.Close()
		defer a.endUsers.Close() // after the listener, so that pages reconnect to another node
	}
	defer stop(nil)
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetUnencryptedHTTP2(true)

	served := make(chan error, 1)
	go func() { served <- server.Serve(connected) }()
	select {
	case err := <-served:
		return fmt.Errorf("cannot serve API on %s: %w", listener.Addr(), err)
	case <-ctx.Done():
	}
	stop(rpc.ErrStopping)
	grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), connections.StopTimeout)
	defer cancel()
	err := server.Shutdown(grace)
	if grace.Err() != nil {
		logger.Warn("closing connections whose clients did not read their responses before shutdown", "waited", connections.StopTimeout)
		err = server.Close()
	}
	if failed := <-served; !errors.Is(failed, http.ErrServerClosed) {
		err = errors.Join(err, failed)
	}
	if err != nil {
		return fmt.Errorf("cannot stop API on %s: %w", listener.Addr(), err)
	}
	return nil
}
