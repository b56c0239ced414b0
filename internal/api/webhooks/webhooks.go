// Package webhooks serves the functions that are marked as webhooks, at /_hooks/SOCKET. It verifies
// each request before it stores anything, and then calls the socket with the request as the argument.
package webhooks

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"sync/atomic"

	"connectrpc.com/connect"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/tasks"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// Secrets returns the value of a named secret.
type Secrets func(ctx context.Context, name string) (string, error)

// Tasks starts calls. tasks.Service implements it.
type Tasks interface {
	Deliver(context.Context, tasks.Delivery) (*messages.SubmitResponse, error)
}

// Calls waits for results. calls.Service implements it.
type Calls interface {
	Result(context.Context, *connect.Request[messages.ResultRequest]) (*connect.Response[messages.CallInfo], error)
}

// Service handles the requests that Route has matched with a webhook.
type Service struct {
	// Rejected counts the requests that stored nothing because of a fault in the request or the webhook.
	Rejected *prometheus.CounterVec

	reads   *backend.Reader
	guard   *guard.Guard
	tasks   Tasks
	calls   Calls
	secrets Secrets
	logger  *slog.Logger
	logged  atomic.Int64 // when a rejection was last logged, in Unix seconds
}

// New creates the service. secrets is nil if the node cannot read secrets.
func New(reads *backend.Reader, guard *guard.Guard, tasks Tasks, calls Calls, secrets Secrets, logger *slog.Logger) *Service {
	if secrets == nil {
		secrets = func(context.Context, string) (string, error) {
			return "", errors.New("internal error: this node cannot read secrets")
		}
	}
	rejected := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "flow_webhook_rejected_total", Help: "Webhook requests that were rejected before a call was stored."}, []string{"socket", "reason"})
	return &Service{Rejected: rejected, reads: reads, guard: guard, tasks: tasks, calls: calls, secrets: secrets, logger: logger}
}

// hook is a socket whose function is a webhook.
type hook struct {
	*messages.Webhook
	socket, processor *messages.Object
}

type hookKey struct{}

// Routes are the handlers among which Route chooses.
type Routes struct {
	// Public leads to the Service without authentication. It gets the webhooks that have a verify setting.
	Public http.Handler
	// Authenticated leads to the Service through the API's usual checks. It gets the other webhooks.
	Authenticated http.Handler
	// Other gets the requests that are not for a webhook.
	Other http.Handler
	// Taken reports whether a processor's endpoint serves a request, which then goes to Other.
	Taken func(*http.Request) bool
}

// Route returns a handler that finds the webhook for each request below /_hooks/.
func (s *Service) Route(routes Routes) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, messages.WebhookPath) && !routes.Taken(r) {
			s.route(w, r, routes)
		} else {
			routes.Other.ServeHTTP(w, r)
		}
	})
}

func (s *Service) route(w http.ResponseWriter, r *http.Request, routes Routes) {
	protectOrigin(w.Header())
	name, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, messages.WebhookPath), "/")
	h, err := s.find(r.Context(), name)
	switch {
	case err != nil:
		writeUnavailable(w)
	case h == nil:
		writeError(w, http.StatusNotFound, "not_found", "no webhook exists at this path; the path must be /_hooks/SOCKET, and the socket's function must be marked with @webhook")
	case h.Verify == "":
		routes.Authenticated.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), hookKey{}, h)))
	default:
		routes.Public.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), hookKey{}, h)))
	}
}

// find returns a socket's webhook, or nil.
func (s *Service) find(ctx context.Context, name string) (h *hook, err error) {
	if err := s.guard.AwaitStartup(ctx); err != nil {
		return nil, err
	}
	read := func(view kv.View, _ uint64) error {
		socket, ok := model.Get(view, messages.Kind_KIND_SOCKET, name)
		if !ok || socket.Status == model.Deleting {
			return nil
		}
		task, _ := model.TaskOf(view, socket)
		processor, _ := model.Get(view, messages.Kind_KIND_PROCESSOR, socket.GetSocket().Processor)
		if settings := task.GetTask().GetWebhook(); settings != nil && processor != nil {
			h = &hook{settings, socket, processor}
		}
		return nil
	}
	if err := s.reads.View(ctx, read); err != nil || h != nil {
		return h, err
	}
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience) // it may have just been deployed through another node
	defer cancel()
	err = s.reads.Latest(bounded, nil, read)
	return h, err
}
