package tunnel

import (
	"context"
	"errors"
	"net"
	"net/http"
	"strings"

	"github.com/coder/websocket"

	"github.com/elasticcode/flow/messages"
)

const (
	// Path is where a server's API accepts tunnels. Endpoints cannot use paths with its prefix.
	Path = "/flow.v1.Tunnel"
	// serverParameter names the server that a tunnel leads to. Without it, any server will do.
	serverParameter = "server"
	// reasonHeader is set on a server's own error responses, as opposed to those of a proxy.
	reasonHeader = "Flow-Tunnel-Error"
)

const upgradeHint = `the proxy must forward WebSocket requests; for nginx, add these lines to the location: ` +
	`proxy_http_version 1.1; proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection "upgrade";`

// Handler accepts tunnels. It is called with the server that a tunnel leads to, which may be empty. It
// either returns an error without calling accept, or takes over the connection that accept returns.
type Handler func(ctx context.Context, server messages.NodeID, accept func() (net.Conn, error)) error

func (h Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !strings.EqualFold(r.Header.Get("Upgrade"), "websocket") || !strings.Contains(strings.ToLower(r.Header.Get("Connection")), "upgrade") || !r.ProtoAtLeast(1, 1) {
		refuse(w, http.StatusUpgradeRequired, "the request reached the server without its Upgrade header; "+upgradeHint)
		return
	}
	responded := false
	err := h(r.Context(), messages.NodeID(r.URL.Query().Get(serverParameter)), func() (net.Conn, error) {
		responded = true
		ws, err := websocket.Accept(w, r, nil)
		if err != nil {
			return nil, err
		}
		return newConn(ws, r.Host, r.RemoteAddr), nil
	})
	switch {
	case err == nil || responded:
	case errors.Is(err, messages.Denied):
		refuse(w, http.StatusForbidden, messages.InfoOf(err).Reason)
	default:
		// With a status of 502 to 504, some proxies would stop using this server for a while.
		refuse(w, http.StatusConflict, messages.InfoOf(err).Reason)
	}
}

func refuse(w http.ResponseWriter, status int, reason string) {
	w.Header().Set(reasonHeader, reason)
	http.Error(w, reason, status)
}
