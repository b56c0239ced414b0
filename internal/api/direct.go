package api

import (
	"context"
	"errors"
	"log/slog"
	"sync"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/admission"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
)

// direct serves the most frequent methods to endpoints and to the node's own process, without HTTP or encoding.
type direct struct {
	methods  map[string]connect.UnaryFunc // by procedure
	guard    *guard.Guard
	errors   *rpc.ErrorMapper
	overload connect.RequestGateFunc
	memory   *admission.Budget
	logger   *slog.Logger

	mu       sync.Mutex
	requests context.Context // the parent of all requests; nil unless the API is being served
	running  sync.WaitGroup
}

// unary erases the types of a method's handler.
func unary[In, Out any](handle func(context.Context, *connect.Request[In]) (*connect.Response[Out], error)) connect.UnaryFunc {
	return func(ctx context.Context, request connect.AnyRequest) (connect.AnyResponse, error) {
		return handle(ctx, request.(*connect.Request[In]))
	}
}

// open admits requests until stop is called, which waits for them.
func (d *direct) open(requests context.Context) (stop func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.requests = requests
	return func() {
		d.mu.Lock()
		d.requests = nil
		d.mu.Unlock()
		d.running.Wait()
	}
}

// enter counts a request, and returns its parent context. It returns nil if the API is not being served.
func (d *direct) enter() context.Context {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.requests == nil || d.requests.Err() != nil {
		return nil
	}
	d.running.Add(1)
	return d.requests
}

// Direct serves a request that has a worker token, with the same permissions, limits and errors as over
// HTTP. It may modify the request. If both results are nil, the caller must use HTTP instead. That applies
// to most methods, to a request that counts toward the memory budget, and while the node starts or stops.
func (a *API) Direct(ctx context.Context, procedure, token string, request connect.AnyRequest) (response any, refusal *messages.ErrorInfo) {
	d := a.direct
	if d.methods[procedure] == nil || proto.Size(request.Any().(proto.Message)) > admission.Uncounted {
		return nil, nil
	}
	parent := d.enter()
	if parent == nil {
		return nil, nil
	}
	defer d.running.Done()
	// As with a connection, the handler gets the caller's cancellation, but not its values or deadline.
	served, cancel := context.WithCancelCause(parent)
	defer cancel(nil)
	if ctx.Done() != nil {
		defer context.AfterFunc(ctx, func() { cancel(nil) })()
	}
	served, user, end := d.guard.IdentifyDirect(served, cancel, token)
	if end == nil {
		return nil, nil
	}
	defer end()
	request.Header().Set(rpc.UserHeader, user)
	held := admission.NewReservation(admission.NewLocalClient(d.memory))
	defer held.Release()
	result, err := d.serve(admission.WithReservation(served, held), procedure, request)
	if err != nil {
		return nil, detailOf(err)
	}
	return result.Any(), nil
}

// serve serves a request whose context has its sender and its reservation of memory.
func (d *direct) serve(ctx context.Context, procedure string, request connect.AnyRequest) (_ connect.AnyResponse, err error) {
	spec := connect.Spec{Procedure: procedure}
	defer func() {
		if p := recover(); p != nil {
			err = rpc.Recovered(d.logger)(ctx, spec, nil, p)
		}
		if err != nil {
			err = d.errors.Wire(ctx, procedure, err)
		}
	}()
	if _, err := d.overload(ctx, spec, connect.Peer{}, request.Header()); err != nil {
		return nil, err
	}
	return d.guard.ServeUnary(ctx, procedure, request, d.methods[procedure])
}

// detailOf returns what a client would read from an error's response.
func detailOf(err error) *messages.ErrorInfo {
	if e, ok := errors.AsType[*connect.Error](err); ok {
		for _, detail := range e.Details() {
			value, _ := detail.Value() // nil for an unknown type
			if info, ok := value.(*messages.ErrorInfo); ok {
				return info
			}
		}
	}
	return messages.InfoOf(err)
}
