package scoped

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/live"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
)

// A refusal is an error that an end user may read.
type refusal struct {
	status  int
	Code    string `json:"code"`
	Message string `json:"message"`
}

var (
	errToken = &refusal{http.StatusUnauthorized, "unauthenticated", "the scoped token is missing, invalid or expired; a token with methods must be in the Authorization header"}
	errRoute = &refusal{http.StatusUnauthorized, "unauthenticated", "a scoped token works only with POST /flow.v1/scoped/METHOD and GET /flow.v1/scoped"}
	errScope = &refusal{http.StatusForbidden, "permission_denied", "the token does not allow this request"}

	errActorID   = &refusal{http.StatusBadRequest, "invalid_argument", "actor_id is not allowed, because the token names the actor"}
	errNotJSON   = &refusal{http.StatusBadRequest, "invalid_argument", "the body must be JSON; files are not allowed"}
	errReserved  = &refusal{http.StatusBadRequest, "invalid_argument", "keys that start with $flow. are not allowed"}
	errArguments = &refusal{http.StatusBadRequest, "invalid_argument", "the arguments do not match the method's parameters"}
	errRead      = &refusal{http.StatusBadRequest, "invalid_argument", "a read needs a read-only method, arguments that match its parameters, and no idempotency key"}
	errOffset    = &refusal{http.StatusBadRequest, "invalid_argument", "the offset is invalid"}
	errTooLarge  = &refusal{http.StatusRequestEntityTooLarge, "invalid_argument", "the body is larger than 64 KiB"}
	errGone      = &refusal{http.StatusNotFound, "not_found", "the requested data is no longer stored"}
	errHistory   = &refusal{http.StatusNotFound, "not_found", "the token cannot read from this offset; watch without an offset, or create the token with history"}
	errConflict  = &refusal{http.StatusConflict, "already_exists", "the idempotency key was used with other arguments, or the method does not accept calls"}

	errPageToken     = &refusal{http.StatusUnauthorized, "unauthenticated", "the scoped token is invalid, expired or revoked"}
	errOperation     = &refusal{http.StatusBadRequest, "invalid_argument", "the frame has an unknown operation"}
	errLive          = &refusal{http.StatusBadRequest, "invalid_argument", "a live read needs a read-only method, and arguments that match its parameters"}
	errQuery         = &refusal{http.StatusBadRequest, "invalid_argument", "the token's query of metrics is invalid"}
	errLargeResult   = &refusal{http.StatusBadRequest, "invalid_argument", "the result is larger than 256 KiB"}
	errLargePresence = &refusal{http.StatusBadRequest, "invalid_argument", "the presence is larger than 1 KiB"}
	errNoPresence    = &refusal{http.StatusForbidden, "permission_denied", "the token does not allow presence"}
	errErased        = &refusal{http.StatusNotFound, "not_found", "the actor was erased"}

	errSubscribing   = &refusal{http.StatusTooManyRequests, "resource_exhausted", "too many new subscriptions (limit 100 a second)"}
	errSubscriptions = &refusal{http.StatusTooManyRequests, "resource_exhausted", "too many subscriptions (limit 256)"}
	errVisits        = &refusal{http.StatusTooManyRequests, "resource_exhausted", "too many visits (limit 16)"}
	errActorFull     = &refusal{http.StatusTooManyRequests, "resource_exhausted", "the actor has too many visits (limit 1,000)"}
	errWebSockets    = &refusal{http.StatusServiceUnavailable, "unavailable", "the node has too many WebSockets; try again"}

	errRate        = &refusal{http.StatusTooManyRequests, "resource_exhausted", "too many requests (limit 20 a second)"}
	errConcurrency = &refusal{http.StatusTooManyRequests, "resource_exhausted", "too many streams and unfinished calls (limit 16)"}
	errBusy        = &refusal{http.StatusTooManyRequests, "resource_exhausted", "the service is busy; try again"}
	errUnavailable = &refusal{http.StatusServiceUnavailable, "unavailable", "the service is unavailable; try again"}
	errInternal    = &refusal{http.StatusInternalServerError, "internal", "internal server error"}
)

func (r *refusal) Error() string { return r.Message }

func (r *refusal) temporary() bool {
	return r.status == http.StatusTooManyRequests || r.status >= http.StatusInternalServerError
}

// refusalOf returns the fixed text for an error, whose own text can name accounts, sockets and nodes.
func refusalOf(err error) *refusal {
	if r, ok := errors.AsType[*refusal](err); ok {
		return r
	}
	switch known, _ := errors.AsType[*messages.Error](err); {
	case known == live.ErrTooLarge:
		return errLargeResult
	case known == live.ErrErased:
		return errErased
	case known == live.ErrFull:
		return errActorFull
	case errors.As(err, new(rpc.Unauthenticated)):
		return errToken
	case errors.Is(err, context.Canceled), errors.As(err, new(*connect.Error)):
		return errUnavailable
	}
	switch messages.InfoOf(err).Kind {
	case messages.ErrorKind_DENIED:
		return errScope
	case messages.ErrorKind_INVALID:
		return errArguments
	case messages.ErrorKind_NOT_FOUND, messages.ErrorKind_GONE:
		return errGone
	case messages.ErrorKind_CONFLICT:
		return errConflict
	case messages.ErrorKind_EXHAUSTED:
		return errBusy
	case messages.ErrorKind_INTERNAL:
		return errInternal
	}
	return errUnavailable
}

// forPage omits the advice that applies only to HTTP.
func forPage(r *refusal) *refusal {
	if r == errToken {
		return errPageToken
	}
	return r
}

func (r *refusal) write(w http.ResponseWriter) {
	if r.status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", "Bearer")
	} else if r.temporary() {
		w.Header().Set("Retry-After", "1")
	}
	writeJSON(w, r.status, toJSON(r))
}

// refuseRoute rejects a scoped token on another route, in the protocol of the request.
func refuseRoute(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("WWW-Authenticate", "Bearer")
	_ = connect.NewErrorWriter().Write(w, r, connect.NewError(connect.CodeUnauthenticated, errRoute)) // the client has disconnected
}

func writeJSON(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = io.WriteString(w, text+"\n") // the client has disconnected
}

// toJSON encodes a value that consists of strings, integers and valid JSON.
func toJSON(value any) string {
	text, _ := json.Marshal(value)
	return string(text)
}
