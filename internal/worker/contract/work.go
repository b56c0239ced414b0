package contract

import (
	"context"
	"time"

	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

// Work is one attempt of a call for a worker to run. Works are run in the
// order in which they were sent.
type Work struct {
	Call      messages.CallID
	Attempt   uint32
	Function  string
	Arguments *messages.Arguments
	Socket    string // its name, which the code can read as FLOW_SOCKET
	Tracking  messages.CallID
	Trace     string // its place in a trace, as TRACEPARENT and, after a NUL, an optional TRACESTATE; empty: it is not traced

	Tries, Crashes, Lost, Snoozes, MaxRetries uint32 // as in messages.Start

	Kind       messages.FunctionKind
	ActorID    string              // of a method
	Subject    string              // of a method: the end user who called it, or empty
	Visits     []*messages.Visit   // of a method that is not durable
	State      []byte              // of a method: the actor's state as JSON, or empty
	StateTag   string              // identifies State
	Checkpoint []byte              // the last checkpoint as JSON, or empty
	Turn       *messages.TurnStart // of a durable call, without references to large values

	Tags    []string // this and RunTags are as in messages.Start
	RunTags *messages.RunTags

	TimeLimit  time.Duration // 0 if there is none
	LimitStart int64         // when the limit has started, in Unix microseconds; 0 if it starts with the call

	Maps    []*messages.MapInfo // of a method: the actor's stored maps
	ReadMap messages.MapReader  // nil if the call cannot read them

	RunAhead bool   // the actor's next method may start from the state that this one leaves
	After    string // the attempt whose state the method starts from, instead of State
	SlowLoad bool   // the actor's constructor is known to be slow
	Memory   int64  // the processor's memory limit in bytes, or 0

	Blobs  Blobs                // if nil, the call cannot create blobs
	Inputs []messages.Reference // the blobs that the worker gets as files; they must be pinned in the store

	// Pinned is the agent's record of the commit, if that is not the serving one. Such a call is sent
	// alone. Workers ignore this field.
	Pinned any
}

// Blobs connects attempts to their node's blob store.
type Blobs interface {
	Store() *blob.Store
	// Lifetime returns a context that ends when an attempt's outcome is committed or abandoned.
	// The attempt's new blobs stay staged until then.
	Lifetime(call messages.CallID, attempt uint32) context.Context
}
