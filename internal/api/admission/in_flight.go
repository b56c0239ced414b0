// Package admission limits the load that clients put on a node: concurrent requests, the memory of
// large requests, and how long a slow client can hold that memory. A request over a limit is rejected
// immediately, with a retry delay.
package admission

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

const (
	// MaxInFlight limits the in-flight requests that start calls, including those in streams. The same
	// limit applies separately to requests that wait for results. Excess requests are rejected instead
	// of queued, so that clients can react. Each request holds about 20 KiB: a goroutine, the request,
	// and its state at the partition leader.
	MaxInFlight = 8192

	retryAfter = 500 * time.Millisecond
)

// InFlight counts the requests that a node has accepted and not yet responded to.
type InFlight struct{ Count, Refused atomic.Int64 }

// Enter admits a request until Leave is called, or returns an error at the limit.
func (u *InFlight) Enter(op string) error {
	if u.Count.Add(1) <= MaxInFlight {
		return nil
	}
	u.Leave()
	return u.tooMany(op)
}

func (u *InFlight) full() bool { return u.Count.Load() >= MaxInFlight }

func (u *InFlight) tooMany(op string) *messages.Error {
	u.Refused.Add(1)
	return &messages.Error{Kind: messages.ErrorKind_EXHAUSTED, Op: op, Reason: tooManyReason, Hint: "retry later, or use another node", RetryAfter: retryAfter}
}

// tooManyReason is formatted once, because an overloaded node can reject 100,000 requests a second.
var tooManyReason = fmt.Sprintf("node is overloaded: too many requests in flight (limit %d)", MaxInFlight)

// Leave marks a request as complete.
func (u *InFlight) Leave() { u.Count.Add(-1) }

// RefuseOverload rejects a request that starts calls if the node is at its limit. It does so before
// reading the body, because rejections must be cheap under overload.
func RefuseOverload(running *InFlight) connect.RequestGateFunc {
	return func(ctx context.Context, spec connect.Spec, _ connect.Peer, _ http.Header) (context.Context, error) {
		if !running.full() {
			return ctx, nil
		}
		switch spec.Procedure {
		case messagesconnect.TasksRunProcedure, messagesconnect.TasksSubmitProcedure, messagesconnect.TasksSubmitBatchProcedure, messagesconnect.TasksPublishProcedure,
			messagesconnect.TasksSendProcedure, messagesconnect.ActorsReadProcedure:
			return nil, rpc.ConnectError(spec.Procedure, running.tooMany("run").Info())
		}
		return ctx, nil
	}
}
