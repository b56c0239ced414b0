package api

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// The kinds of errors. Package flow documents them.
var (
	ErrInvalid     = errors.New("flow: invalid request")
	ErrNotFound    = errors.New("flow: not found")
	ErrConflict    = errors.New("flow: conflict")
	ErrDenied      = errors.New("flow: permission denied")
	ErrFull        = errors.New("flow: limit reached")
	ErrGone        = errors.New("flow: no longer stored")
	ErrUnreachable = errors.New("flow: no node completed the request")

	errInternal = errors.New("flow: internal error")
)

var kinds = map[string]error{"NOT_FOUND": ErrNotFound, "CONFLICT": ErrConflict, "DENIED": ErrDenied, "EXHAUSTED": ErrFull, "GONE": ErrGone,
	"INTERNAL": errInternal, "UNAVAILABLE": ErrUnreachable, "NOT_LEADER": ErrUnreachable, "DEADLINE": ErrUnreachable}

// ErrNeedsCall means that a read takes longer than one request.
var ErrNeedsCall = Errorf(ErrInvalid, "the read needs an ordinary call")

// ErrStopped is an ErrUnreachable that is not retried. The client of package flownode has only its own node.
var ErrStopped = Errorf(ErrUnreachable, "this program's node has stopped; calls that it has accepted continue when a node runs again")

type requestError struct {
	kind       error
	message    string
	retryAfter time.Duration
	needsCall  bool // as the response to a read, it means ErrNeedsCall
	failsFast  bool // an actor is full, and the caller does not wait for capacity
	persistent bool // the cause lasts until a user corrects it
	code       string

	notUnderstood   bool // the node does not know the method, or cannot decode the request
	unauthenticated bool // the status was 401
}

func isUnauthenticated(err error) bool {
	var refusal *requestError
	return err != nil && errors.As(err, &refusal) && refusal.unauthenticated
}

func (e *requestError) Error() string { return "flow: " + e.message }
func (e *requestError) Unwrap() error { return e.kind }

// Errorf returns an error of one of the kinds.
func Errorf(kind error, format string, args ...any) error {
	return &requestError{kind: kind, message: fmt.Sprintf(format, args...)}
}

func needsCall(err error) bool {
	var e *requestError
	return errors.As(err, &e) && e.needsCall
}

// The codes of a call whose shard has no quorum. Such an attempt has stored nothing.
const (
	shardLost      = "SHARD_LOST"
	keyInLostShard = "KEY_IN_LOST_SHARD" // another idempotency key can select a shard that works
)

func codeOf(err error) string {
	var e *requestError
	if errors.As(err, &e) {
		return e.code
	}
	return ""
}

func isLostShard(err error) bool { return codeOf(err) == shardLost || codeOf(err) == keyInLostShard }

// storedNothing reports whether the attempt that has failed with an error has certainly had no effect.
func storedNothing(err error) bool {
	op := new(net.OpError)
	return errors.Is(err, ErrFull) || isLostShard(err) || errors.As(err, &op) && op.Op == "dial"
}

// wasRefused is like storedNothing, but includes the errors that a retry would repeat.
func wasRefused(err error) bool {
	var e *requestError
	return storedNothing(err) || errors.As(err, &e) && !errors.Is(e.kind, ErrUnreachable) && !errors.Is(e.kind, errInternal)
}

// allowRetry makes the error of a full actor temporary.
func allowRetry(err error) {
	var e *requestError
	if errors.As(err, &e) && e.failsFast {
		e.failsFast = false
	}
}

// ErrorInfo is a node's description of an error.
type ErrorInfo struct {
	Kind, Code, Op, Subject, Reason, Hint string
	ActorFull, Persistent                 bool
}

// Err returns the error. A retry waits for at least retryAfter.
func (i ErrorInfo) Err(retryAfter time.Duration) error {
	message := strings.TrimPrefix(strings.TrimSpace(i.Op+" "+i.Subject)+": "+i.Reason, ": ")
	if i.ActorFull {
		i.Hint = "retry later, or wait for capacity with the option flow.WaitForRoom"
	}
	if i.Hint != "" {
		message += "; " + i.Hint
	}
	return &requestError{kind: cmp.Or(kinds[i.Kind], ErrInvalid), message: message, retryAfter: retryAfter,
		needsCall: i.Kind == "DEADLINE", failsFast: i.ActorFull, persistent: i.Persistent, code: i.Code}
}

// errorOf returns the error in a response of a node or a proxy.
func errorOf(from string, response *http.Response) error {
	text, _ := io.ReadAll(io.LimitReader(response.Body, 1<<20))
	var body struct {
		Code, Message string
		Details       []struct{ Debug ErrorInfo }
	}
	_ = json.Unmarshal(text, &body) // a proxy's page is not JSON
	seconds, _ := strconv.Atoi(response.Header.Get("Retry-After"))
	e := &requestError{kind: ErrUnreachable, message: fmt.Sprintf("%s: %s: %.500s", from, response.Status, cmp.Or(body.Message, string(text))),
		retryAfter: time.Duration(seconds) * time.Second, needsCall: response.StatusCode == http.StatusGatewayTimeout}
	switch status := response.StatusCode; {
	case body.Code == "unimplemented", body.Code == "invalid_argument" && len(body.Details) == 0:
		e.kind, e.notUnderstood = ErrInvalid, true
	case len(body.Details) > 0 && body.Details[0].Debug.Kind != "":
		return body.Details[0].Debug.Err(e.retryAfter)
	case status == http.StatusTooManyRequests:
		e.kind = ErrFull
	case status == http.StatusUnauthorized, status == http.StatusForbidden, status == http.StatusProxyAuthRequired:
		e.kind = ErrDenied
	case status == http.StatusNotImplemented, status < 499 && status != http.StatusRequestTimeout:
		e.kind = ErrInvalid
	}
	return e
}
