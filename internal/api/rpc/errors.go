// Package rpc has what all methods of the API do: read the fields that many requests have, bound the
// time that they take, and tell errors in words and codes that survive the wire.
package rpc

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"runtime/debug"
	"strconv"
	"strings"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// ErrStopping is why the waits of a node that shuts down end.
var ErrStopping = messages.Errorf(messages.Unavailable, "", "", "this node is stopping").
	WithHint("retry on another node with the same key")

// ErrorMapper is the one place where errors get the codes of the wire. The
// whole error goes along as a detail, for clients that read it.
type ErrorMapper struct {
	logger *slog.Logger
}

// NewErrorMapper makes the mapper, which logs errors that are defects.
func NewErrorMapper(logger *slog.Logger) *ErrorMapper { return &ErrorMapper{logger: logger} }

func (m *ErrorMapper) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, request connect.AnyRequest) (connect.AnyResponse, error) {
		response, err := next(ctx, request)
		if err != nil {
			return nil, m.Wire(ctx, request.Spec().Procedure, err)
		}
		return response, nil
	}
}

func (m *ErrorMapper) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	return next
}

func (m *ErrorMapper) WrapStreamingHandler(next connect.StreamingHandlerFunc) connect.StreamingHandlerFunc {
	return func(ctx context.Context, conn connect.StreamingHandlerConn) error {
		if err := next(ctx, conn); err != nil {
			return m.Wire(ctx, conn.Spec().Procedure, err)
		}
		return nil
	}
}

// Wire gives an error the form in which a client gets it.
func (m *ErrorMapper) Wire(ctx context.Context, procedure string, err error) error {
	var already *connect.Error
	if errors.As(err, &already) && !errors.Is(context.Cause(ctx), ErrStopping) { // else it says that a read was broken off
		return err
	}
	info := InfoOf(ctx, err)
	if info.Kind == messages.ErrorKind_INTERNAL {
		m.logger.Error("request failed", "procedure", procedure, "error", err)
	}
	refusal := ConnectError(procedure, info)
	if errors.As(err, new(Unauthenticated)) {
		return challenge(refusal)
	}
	return refusal
}

// Unauthenticated is the refusal of somebody of whom nobody knows who they are.
type Unauthenticated struct{ Refusal *messages.Error }

func (u Unauthenticated) Error() string { return u.Refusal.Error() }
func (u Unauthenticated) Unwrap() error { return u.Refusal }

// challenge asks whoever was refused to say who they are.
func challenge(refusal *connect.Error) *connect.Error {
	e := connect.NewError(connect.CodeUnauthenticated, refusal.Unwrap())
	for _, detail := range refusal.Details() {
		e.AddDetail(detail)
	}
	e.Meta().Set("WWW-Authenticate", "Bearer")
	return e
}

// InfoOf is messages.InfoOf, for an error under a context: that of a node that
// stops says so, rather than that something was cancelled.
func InfoOf(ctx context.Context, err error) *messages.ErrorInfo {
	if cause := context.Cause(ctx); errors.Is(cause, ErrStopping) {
		return ErrStopping.Info()
	}
	info := messages.InfoOf(err)
	if info != nil {
		// A message may quote part of a character. The response could then not be encoded, which
		// would also fail the other calls in it.
		for _, text := range []*string{&info.Subject, &info.Reason, &info.Hint} {
			*text = strings.ToValidUTF8(*text, "\uFFFD")
		}
	}
	return info
}

// ConnectError puts an error into its wire form: a code, the full sentence, and
// the ErrorInfo as a detail.
func ConnectError(procedure string, info *messages.ErrorInfo) *connect.Error {
	e := connect.NewError(codeOf(procedure, info.Kind), errors.New(info.Err().Error()))
	if detail, err := connect.NewErrorDetail(info); err == nil {
		e.AddDetail(detail)
	}
	if info.RetryAfter > 0 { // for clients that know HTTP alone, which counts whole seconds
		e.Meta().Set("Retry-After", strconv.FormatInt((info.RetryAfter+999)/1000, 10))
	}
	return e
}

// codeOf maps a kind of error to a code. What conflicts, or was there and is gone,
// is "already exists" where something was to be made.
func codeOf(procedure string, kind messages.ErrorKind) connect.Code {
	switch kind {
	case messages.ErrorKind_INVALID:
		return connect.CodeInvalidArgument
	case messages.ErrorKind_NOT_FOUND:
		return connect.CodeNotFound
	case messages.ErrorKind_GONE:
		if makes(procedure) {
			return connect.CodeAlreadyExists
		}
		return connect.CodeNotFound
	case messages.ErrorKind_CONFLICT:
		if makes(procedure) {
			return connect.CodeAlreadyExists
		}
		return connect.CodeFailedPrecondition
	case messages.ErrorKind_NOT_LEADER, messages.ErrorKind_UNAVAILABLE:
		return connect.CodeUnavailable
	case messages.ErrorKind_DENIED:
		return connect.CodePermissionDenied
	case messages.ErrorKind_EXHAUSTED:
		return connect.CodeResourceExhausted
	case messages.ErrorKind_DEADLINE:
		return connect.CodeDeadlineExceeded
	default:
		return connect.CodeInternal
	}
}

func makes(procedure string) bool {
	switch procedure {
	case messagesconnect.ObjectsCreateProcedure, messagesconnect.TasksRunProcedure,
		messagesconnect.TasksSubmitProcedure, messagesconnect.TasksSubmitBatchProcedure, messagesconnect.TasksPublishProcedure:
		return true
	}
	return false
}

// Recovered answers a handler that panicked: its request fails, the node lives.
func Recovered(logger *slog.Logger) func(context.Context, connect.Spec, http.Header, any) error {
	return func(_ context.Context, spec connect.Spec, _ http.Header, p any) error {
		logger.Error("request panicked", "procedure", spec.Procedure, "panic", p, "stack", string(debug.Stack()))
		return ConnectError(spec.Procedure, Defect(spec.Procedure))
	}
}

// Defect is what a client is told of a panic.
func Defect(procedure string) *messages.ErrorInfo {
	return &messages.ErrorInfo{Kind: messages.ErrorKind_INTERNAL, Op: "serve " + procedure, Reason: "internal server error; see the node's log for details"}
}

// Annotate gives an error from the cluster its operation and subject, if
// whoever made it did not. A deadline of ours, with the caller still there,
// says that the network did not answer.
func Annotate(ctx context.Context, err error, op, subject string) error {
	var e *messages.Error
	switch {
	case err == nil:
		return nil
	case errors.As(err, &e):
		if e.Op != "" {
			return err
		}
		named := *e
		named.Op, named.Subject = op, subject
		if names, _ := SplitSuggestion(err); names != nil {
			named.Hint = ""
			return WithSuggestion(&named, names)
		}
		return &named
	case ctx.Err() != nil:
		return fmt.Errorf("%s %s: %w", op, subject, err)
	case errors.Is(err, context.DeadlineExceeded):
		return messages.Errorf(messages.Unavailable, op, subject, "the network did not respond in time (default limit %v)", Patience).
			WithHint("run `flowcli network` to check for nodes that are down; it is safe to retry with the same idempotency key")
	default:
		return fmt.Errorf("%s %s: %w", op, subject, err)
	}
}

// Refusal is what stands in a reply in place of a result.
func Refusal(reply *messages.Reply, err error) error {
	if err != nil {
		return err
	}
	return reply.GetError().Err()
}

// Respond is the last step of a method.
func Respond[M any](m *M, err error) (*connect.Response[M], error) {
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(m), nil
}

// Count writes a number of things: 1 call, 2 calls.
func Count[N int | int64](n N, what string) string {
	if n == 1 {
		return fmt.Sprintf("1 %s", what)
	}
	return fmt.Sprintf("%d %ss", n, what)
}
