package workernode

import (
	"context"
	"encoding/json"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"time"

	"github.com/elasticcode/flow/cluster"
	clients "github.com/elasticcode/flow/internal/api/connections"
	"github.com/elasticcode/flow/internal/node/metrics"
	"github.com/elasticcode/flow/internal/node/shutdown"
	"github.com/elasticcode/flow/messages"
)

// forwardPing is how long a server may be silent, and then take to respond to a ping, before the
// requests that were forwarded to it fail.
const forwardPing = 3 * time.Second

// serveAPI serves a worker node's API port. It responds to health checks and scrapes itself, and
// forwards the requests of its functions to a server.
func (w *workerNode) serveAPI(c *shutdown.Closers, listener net.Listener) {
	proxy, transport := w.newProxy()
	scrapes := metrics.WorkerHandler(metrics.WorkerParts{Ready: func() bool { return w.notReady() == "" }, CPUs: w.config.CPUs, View: w.view.Load,
		Workers: w.code.Workers.Alive, System: w.system, Agent: w.agent, Disk: w.world.Disk})
	server := &http.Server{Protocols: new(http.Protocols), ReadHeaderTimeout: clients.HeaderTimeout, IdleTimeout: clients.IdleTimeout,
		HTTP2: &http.HTTP2Config{MaxConcurrentStreams: 4096}, ErrorLog: slog.NewLogLogger(w.log.Handler(), slog.LevelDebug)}
	server.Handler = http.HandlerFunc(func(to http.ResponseWriter, r *http.Request) {
		near := w.config.Insecure || isFromThisMachine(r)
		switch {
		case r.URL.Path == "/healthz":
			to.Header().Set("Flow-Protocol", r.Proto)
			respondJSON(to, http.StatusOK, map[string]bool{"alive": true})
		case r.URL.Path == "/readyz":
			w.serveReadiness(to, near)
		case r.URL.Path == "/metrics":
			scrapes.ServeHTTP(to, r)
		case !near: // the request is in plaintext, and this node must not see other users' tokens
			respondError(to, http.StatusForbidden, "permission_denied", "this is a worker node, which serves the API only to its own functions; connect to a server")
		default:
			proxy.ServeHTTP(to, r)
		}
	})
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	served := make(chan struct{})
	go func() {
		defer close(served)
		_ = server.Serve(listener) // it returns when the server is closed
	}()
	c.Add("API", func(context.Context) error {
		err := server.Close()
		<-served
		transport.CloseIdleConnections()
		return err
	})
}

// newProxy returns the handler that forwards requests over the peer transport, so that the server
// knows which worker node they come from.
func (w *workerNode) newProxy() (http.Handler, *http.Transport) {
	transport := &http.Transport{Protocols: new(http.Protocols), DisableCompression: true, IdleConnTimeout: clients.IdleTimeout / 2,
		HTTP2: &http.HTTP2Config{SendPingTimeout: w.timeout(forwardPing), PingTimeout: w.timeout(forwardPing)},
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return remoteCluster{w}.openStream(ctx, cluster.StreamAPI)
		}}
	transport.Protocols.SetUnencryptedHTTP2(true)
	return &httputil.ReverseProxy{Transport: transport, FlushInterval: -1, ErrorLog: slog.NewLogLogger(w.log.Handler(), slog.LevelDebug),
		Rewrite: func(r *httputil.ProxyRequest) {
			// Connections are pooled by host, so requests follow when the node turns to another server.
			r.Out.URL.Scheme, r.Out.URL.Host = "http", "server"
			if servers := w.serversInOrder(); len(servers) > 0 {
				r.Out.URL.Host = servers[0].Node
			}
			// The server rejects host names that a web page could control, but does not know this node's.
			if r.Out.Host = r.In.Host; r.In.Host == w.info.ApiAddress {
				r.Out.Host = "localhost"
			}
			w.guard.Vouch(r.Out.Header)
		},
		ErrorHandler: func(to http.ResponseWriter, _ *http.Request, err error) {
			respondError(to, http.StatusServiceUnavailable, "unavailable", "this worker node cannot reach a server: "+err.Error())
		},
	}, transport
}

func isFromThisMachine(r *http.Request) bool {
	host, _, _ := net.SplitHostPort(r.RemoteAddr) // on error, the address matches nothing
	local, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	remote := net.ParseIP(host)
	return ok && remote != nil && (remote.IsLoopback() || remote.Equal(local.IP))
}

// notReady returns why the node is not ready, or "".
func (w *workerNode) notReady() string {
	if w.leaving.Load() {
		return "the node is stopping"
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.problem
}

// serveReadiness includes the cause only if details is set, because it can name servers.
func (w *workerNode) serveReadiness(to http.ResponseWriter, details bool) {
	why := w.notReady()
	status, report := http.StatusOK, map[string]any{"ready": why == ""}
	if why != "" {
		status = http.StatusServiceUnavailable
	}
	if details {
		if report["node"], report["role"] = w.name(), messages.RoleWorker; why != "" {
			report["missing"] = []string{why}
		}
	}
	respondJSON(to, status, report)
}

// respondError responds in the error format of the Connect protocol.
func respondError(to http.ResponseWriter, status int, code, message string) {
	respondJSON(to, status, map[string]string{"code": code, "message": message})
}

func respondJSON(to http.ResponseWriter, status int, body any) {
	to.Header().Set("Content-Type", "application/json")
	to.WriteHeader(status)
	_ = json.NewEncoder(to).Encode(body) // a client that went away has no use for the error
}
