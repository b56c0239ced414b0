package webhooks

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/admission"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/tasks"
	"github.com/elasticcode/flow/internal/connectors/signature"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
	"github.com/elasticcode/flow/messages/stable"
)

// rejection is the reason why a request creates no call.
type rejection struct {
	status  int
	reason  string // the metric's label, and the response's code
	message string // for the sender, who may be anyone
	detail  error  // for the log only; may be nil
}

// ServeHTTP verifies a request and calls the webhook's function.
func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h, _ := r.Context().Value(hookKey{}).(*hook)
	delivery := tasks.Delivery{Socket: h.socket.Id, Header: r.Header}
	body, rejected := s.accept(w, r, h, &delivery)
	if rejected != nil {
		s.reject(w, h, rejected)
		return
	}
	if isSlackCertificateCheck(h, body) {
		return // Slack expects an empty response with status 200.
	}
	if challenge := slackChallenge(h, body); challenge != "" {
		writeJSON(w, http.StatusOK, map[string]string{"challenge": challenge})
		return
	}
	delivery.Value = encodeRequest(r, body, signature.Named(h.Verify))
	call, err := s.tasks.Deliver(r.Context(), delivery)
	if err != nil {
		s.reject(w, h, notStored(err))
		return
	}
	admission.ReservationOf(r.Context()).Accept()
	s.respond(w, r, h, call)
}

// accept returns the body of a valid request, and sets the delivery's owner and key.
func (s *Service) accept(w http.ResponseWriter, r *http.Request, h *hook, d *tasks.Delivery) ([]byte, *rejection) {
	methods := h.Methods
	if len(methods) == 0 {
		methods = []string{http.MethodPost}
	}
	if !slices.Contains(methods, r.Method) {
		w.Header().Set("Allow", strings.Join(methods, ", "))
		return nil, &rejection{status: http.StatusMethodNotAllowed, reason: "method", message: "this webhook accepts only " + strings.Join(methods, ", ")}
	}
	var rejected *rejection
	if d.Owner, rejected = s.sender(w, r, h); rejected != nil {
		return nil, rejected
	}
	body, rejected := readBody(w, r)
	if rejected != nil || isSlackCertificateCheck(h, body) { // That check has no signature, and creates no call.
		return body, rejected
	}
	if h.Signed() {
		d.Key, rejected = s.verify(r, h, body)
	} else if key := r.Header.Get("Idempotency-Key"); key != "" {
		// Nothing vouches for this key. It must not suppress a different request, or reveal its response.
		d.Key = hashedKey(stable.Sprintf("%q %q %s %q %x", d.Owner, key, r.Method, r.URL.RequestURI(), sha256.Sum256(body)))
	}
	return body, rejected
}

// sender authorizes a request to a webhook that has no signatures, and returns the call's owner. The
// names of user accounts contain no space, so no user owns the calls of the other webhooks.
func (s *Service) sender(w http.ResponseWriter, r *http.Request, h *hook) (owner string, rejected *rejection) {
	switch {
	case h.Signed():
		return h.Verify + " webhook", nil
	case h.Verify == messages.VerifyNone && h.processor.GetProcessor().PublicHooks:
		return "public webhook", nil
	case h.Verify == messages.VerifyNone:
		return "", &rejection{status: http.StatusForbidden, reason: "not_public",
			message: `this webhook has verify="none", so an admin must first approve it with: flowcli update processor NAME --public-hooks`}
	}
	err := s.guard.Allow(r.Context(), messagesconnect.TasksRunProcedure, &messages.RunRequest{Socket: h.socket.Id})
	if errors.As(err, new(rpc.Unauthenticated)) {
		w.Header().Set("WWW-Authenticate", "Bearer")
		return "", &rejection{status: http.StatusUnauthorized, reason: "permission", message: err.Error()}
	}
	if err == nil {
		owner, err = rpc.Owner("", r.Header)
	}
	if err != nil {
		return "", &rejection{status: http.StatusForbidden, reason: "permission", message: err.Error()}
	}
	return owner, nil
}

func readBody(w http.ResponseWriter, r *http.Request) ([]byte, *rejection) {
	tooLarge := &rejection{status: http.StatusRequestEntityTooLarge, reason: "size", message: fmt.Sprintf("the request body is larger than %d MiB", messages.MaxWebhookBody>>20)}
	if r.ContentLength > messages.MaxWebhookBody {
		return nil, tooLarge
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, messages.MaxWebhookBody))
	switch {
	case err == nil:
		return body, nil
	case errors.As(err, new(*http.MaxBytesError)):
		return nil, tooLarge
	case connect.CodeOf(err) == connect.CodeResourceExhausted:
		return nil, notStored(err)
	}
	return nil, &rejection{status: http.StatusBadRequest, reason: "body", message: "the request body is incomplete or malformed", detail: err}
}

// verify checks a request's signature, and returns its idempotency key.
func (s *Service) verify(r *http.Request, h *hook, body []byte) (key string, rejected *rejection) {
	scheme := signature.Named(h.Verify)
	keys, unusable := s.keys(r.Context(), h, scheme)
	if len(keys) == 0 {
		return "", &rejection{status: http.StatusServiceUnavailable, reason: "secret", detail: unusable,
			message: "the webhook's signing secret is missing or unusable; the node's log has the details"}
	}
	id, err := scheme.Verify(r.Header, body, keys, time.Now())
	switch {
	case errors.Is(err, signature.ErrTimestamp):
		return "", &rejection{status: http.StatusUnauthorized, reason: "timestamp", message: err.Error()}
	case err != nil:
		return "", &rejection{status: http.StatusUnauthorized, reason: "signature", message: err.Error(), detail: unusable}
	}
	if key = keyPrefix + id; len(key) > messages.MaxKey || strings.Contains(key, "\x00") {
		key = hashedKey(id)
	}
	return key, nil
}

// keys returns the keys in those of a webhook's secrets that are usable, and the reasons why the others
// are not. During a rotation, one of two secrets may not exist.
func (s *Service) keys(ctx context.Context, h *hook, scheme *signature.Scheme) (keys [][]byte, unusable error) {
	if scheme == nil {
		return nil, fmt.Errorf("this node does not support the signature scheme %q", h.Verify)
	}
	for _, name := range h.Secrets {
		key, err := s.key(ctx, h, scheme, name)
		if err != nil {
			unusable = errors.Join(unusable, fmt.Errorf("secret %s: %w", name, err))
			continue
		}
		keys = append(keys, key)
	}
	return keys, unusable
}

func (s *Service) key(ctx context.Context, h *hook, scheme *signature.Scheme, name string) ([]byte, error) {
	if err := s.guard.AllowSigningSecret(ctx, h.processor, name); err != nil {
		return nil, err
	}
	secret, err := s.secrets(ctx, name)
	if err != nil {
		return nil, err
	}
	return scheme.Key(secret)
}

// keyPrefix keeps a delivery ID from being read as a UUID, which is rejected if its time is old.
const keyPrefix = "webhook:"

func hashedKey(text string) string {
	return fmt.Sprintf("%s%x", keyPrefix, sha256.Sum256([]byte(text)))
}

// notStored converts the error of a valid request that the network did not take.
func notStored(err error) *rejection {
	if errors.Is(err, messages.Invalid) {
		return &rejection{status: http.StatusInternalServerError, reason: "function", detail: err,
			message: "the webhook's function cannot be called with this request; the node's log has the details"}
	}
	return &rejection{status: http.StatusServiceUnavailable, reason: "unavailable", message: unavailable, detail: err}
}

// reject responds to a rejected request and counts it. It logs at most one rejection a second, because
// anyone can cause them.
func (s *Service) reject(w http.ResponseWriter, h *hook, r *rejection) {
	s.Rejected.WithLabelValues(h.socket.Name, r.reason).Inc()
	if now := time.Now().Unix(); s.logged.Swap(now) != now {
		s.logger.Warn("webhook request rejected", "socket", h.socket.Name, "reason", r.message, "error", r.detail)
	}
	if r.status == http.StatusServiceUnavailable {
		w.Header().Set("Retry-After", "1")
	}
	writeError(w, r.status, r.reason, r.message)
}
