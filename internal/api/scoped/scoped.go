// Package scoped serves the routes and the WebSocket that accept scoped tokens. Their clients are end users, so it
// builds each request from the token and the JSON arguments alone, and never forwards an error's text.
package scoped

import (
	"context"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/live"
	"github.com/elasticcode/flow/messages"
)

// Method is the handler of an API method, without authorization.
type Method[In, Out any] func(context.Context, *connect.Request[In]) (*connect.Response[Out], error)

func (m Method[In, Out]) call(ctx context.Context, request *In) (*Out, error) {
	response, err := m(ctx, connect.NewRequest(request))
	if err != nil {
		return nil, err
	}
	return response.Msg, nil
}

// Backend has the parts of the API that the routes use.
type Backend struct {
	Submit  Method[messages.RunRequest, messages.SubmitResponse]
	Result  Method[messages.ResultRequest, messages.CallInfo]
	GetCall Method[messages.GetCallRequest, messages.CallInfo]
	Items   Method[messages.ItemsRequest, messages.ItemsResponse]
	Watch   Method[messages.WatchActorRequest, messages.WatchActorResponse]
	// TryRead runs a read-only method without storing a call. It returns nil if the read needs the log.
	TryRead func(context.Context, *messages.RunRequest) (*messages.CallInfo, error)
	// TypedRequest returns the request for a call, if its arguments have the declared types.
	TypedRequest func(ctx context.Context, socket string, arguments *messages.Arguments) (*messages.RunRequest, error)

	Hub     *live.Hub
	Metrics Method[messages.QueryMetricsRequest, messages.MetricsReport]
	// CheckLive returns an error if the cluster's feature level is too low for the WebSocket.
	CheckLive func(context.Context) error
	// Probe returns an error unless this node reaches a quorum of the meta group.
	Probe func(context.Context) error
	// MaxWebSockets limits the open WebSockets. If it is 0, the limit is 1,024.
	MaxWebSockets int
}

// Service is the handler of the routes.
type Service struct {
	guard   *guard.Guard
	backend Backend
	logger  *slog.Logger
	limiter limiter
	pages   pages
}

// New returns the handler of the routes.
func New(guard *guard.Guard, backend Backend, logger *slog.Logger) *Service {
	return &Service{guard: guard, backend: backend, logger: logger}
}

// Route sends the requests for the scoped routes to scoped. It sends the rest to other, unless they
// have a scoped token.
//
// A processor's endpoint can share the routes' path, and then gets the requests without a scoped token.
// A preflight has no token, so scoped allows it for both. other still checks the origin of the request
// that follows.
func Route(scoped, other http.Handler, hasEndpoint func(*http.Request) bool) http.Handler {
	forEndpoint := func(r *http.Request) bool {
		return r.Method != http.MethodOptions && !isWebSocket(r) && !guard.HasScopedToken(r.Header) && !guard.HasScopedTokenInURL(r) && hasEndpoint(r)
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasPrefix(r.URL.Path, guard.ScopedPath) && !forEndpoint(r):
			scoped.ServeHTTP(w, r)
		case guard.HasScopedToken(r.Header):
			refuseRoute(w, r)
		default:
			other.ServeHTTP(w, r)
		}
	})
}

func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	// Any page may send requests, because a browser adds no credential that these routes accept.
	header := w.Header()
	header.Set("Access-Control-Allow-Origin", "*")
	if r.Method == http.MethodOptions {
		header.Set("Access-Control-Allow-Methods", "GET, POST")
		header.Set("Access-Control-Allow-Headers", "Authorization, *") // the wildcard excludes Authorization
		header.Set("Access-Control-Max-Age", "7200")
		w.WriteHeader(http.StatusNoContent)
		return
	}
	header.Set("Access-Control-Expose-Headers", callHeader+", Preference-Applied, Retry-After")
	header.Set("Cache-Control", "no-store")
	header.Set("X-Content-Type-Options", "nosniff")
	events := &stream{w: w}
	err := s.serve(w, r, events)
	if err == nil {
		return
	}
	refusal := s.refuse(err)
	if header.Get(appliedHeader) == acknowledge {
		return // the body has no outcome, so the client repeats its request, and gets the refusal then
	}
	// EventSource never reconnects after an HTTP error, and cannot read it.
	if events.begun || r.Method == http.MethodGet && r.Header.Get(lastEventHeader) != "" && refusal.temporary() {
		events.fail(refusal)
	} else {
		refusal.write(w)
	}
}

// refuse returns the refusal for an error, and logs an unexpected one.
func (s *Service) refuse(err error) *refusal {
	refusal := refusalOf(err)
	if refusal == errInternal {
		s.logger.Error("request failed", "procedure", guard.ScopedPath, "error", err)
	}
	return refusal
}

func (s *Service) serve(w http.ResponseWriter, r *http.Request, events *stream) error {
	if r.URL.Path == guard.ScopedPath && isWebSocket(r) {
		return s.accept(w, r)
	}
	holder, err := s.guard.Holder(r)
	if err != nil {
		return err
	}
	quota, ok := s.limiter.admit(quotaKeyOf(holder), time.Now())
	if !ok {
		return errRate
	}
	switch method, ok := strings.CutPrefix(r.URL.Path, guard.ScopedPath+"/"); {
	case r.URL.Query().Has(messages.ActorIDArgument):
		return errActorID
	case r.Method == http.MethodGet && r.URL.Path == guard.ScopedPath:
		return holder.Serve(r.Context(), guard.StreamAccess, func(ctx context.Context) error { return s.follow(events, r.WithContext(ctx), holder, quota) })
	case r.Method == http.MethodPost && ok && strings.HasPrefix(method, "."): // it would name another access
		return errScope
	case r.Method == http.MethodPost && ok && method != "":
		return holder.Serve(r.Context(), method, func(ctx context.Context) error { return s.call(w, r.WithContext(ctx), holder, method, quota) })
	}
	return errRoute
}
