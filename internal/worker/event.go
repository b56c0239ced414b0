package worker

import (
	"time"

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

	Tries, Crashes, Lost, MaxRetries uint32 // as in messages.Start

	Kind       messages.FunctionKind
	ActorID    string              // of a method
	Subject    string              // of a method: the end user who called it, or empty
	State      []byte              // of a method: the actor's state as JSON, or empty
	StateTag   string              // identifies State
	Checkpoint []byte              // the last checkpoint as JSON, or empty
	Turn       *messages.TurnStart // of a durable call, without references to large values

	ImmediateAnswers bool // of a method: the network cannot commit its answers yet, so it sends them itself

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

	stays    bool // it is never taken back; Send decides that
	hasLimit bool // its frame includes the time limit; Send sets it
	size     int  // of its frame; Send sets it
}

// Event is what a worker tells: Ready, Begun, Done or Exited. All events of a
// worker come from one goroutine, in order. Ready comes at most once and
// before any Begun or Done; Exited comes exactly once, as the last.
type Event interface{ event() }

// Ready says that the module is imported: calls run from now on.
type Ready struct {
	Manifest string // of an app, as JSON
}

// Begun says that the function is being called. Blame for a crash and the
// time limit are the begun attempt's alone. It comes for a call that begins after
// a wait; that the others have begun is told by the Done before them.
type Begun struct {
	Call    messages.CallID
	Attempt uint32
}

// Lends says that the running attempt waits for the result of another call, and needs no
// CPU meanwhile.
type Lends struct{}

// Wants says that it could go on, and waits for Resume.
type Wants struct{}

// Append carries an item, a checkpoint or both from a running attempt.
type Append struct {
	Call       messages.CallID
	Attempt    uint32
	Item       []byte // JSON, or empty
	Checkpoint []byte // JSON, or empty
	Wait       bool   // the runner waits for Appended

	NewBlobs  map[string]messages.Reference // the staged blobs that the values name, by URL
	Unstage   func()                        // releases NewBlobs before the attempt ends; nil if there are none
	BlobError error                         // as in Done
}

// Stray is an uncaught error that fails no call, such as the rejection of a promise that a
// finished call did not await.
type Stray struct {
	Call  string // the id of the call that caused it; empty if it came from the module's top level
	Error string // with its stack trace
}

// SharedOutput is what a process printed while it ran several calls. It belongs to no call's log.
type SharedOutput struct{ Text []byte }

func (SharedOutput) event() {}

// Warning reports a line of the user's code that may be wrong. It fails no call.
type Warning struct{ Text string }

func (Warning) event() {}

// Done says how an attempt ended. Outcome is OK, EXCEPTION or BAD_RESULT, or RELEASED: with a
// Failure for one that Terminate has interrupted, which tells where it stood, without one for an
// attempt that never began, since Recall came at the same moment. The others (a crash, a time-out)
// are for the owner to conclude.
type Done struct {
	Call    messages.CallID
	Attempt uint32
	Outcome messages.Outcome
	Result  []byte                 // JSON text, with OK
	Tree    []byte                 // JSON text in place of a result: the workflow that the function answered with
	Failure *messages.Failure      // with EXCEPTION and BAD_RESULT, and of an interrupted attempt
	Log     []byte                 // what the function printed, at most messages.MaxLog bytes
	Routed  []*messages.NamedValue // what the function put into its argument plugs, sorted; none: nothing
	Output  []byte                 // JSON object that the function put into its argument output; nil: none
	Started int64                  // microseconds since 1970, UTC, by the worker's clock
	Ended   int64
	Next    bool  // the attempt that was sent behind it has begun
	Process int   // that ran it, if the worker shares processes; otherwise 0
	Number  int64 // with Process: how many calls that has ended, with this one

	Progress *messages.Progress // the last report, if it has a message or data

	Changes *messages.Changes // of a method or a turn, which can also end as SUSPENDED, STALLED or TURN_CANCELLED
	Miss    uint32            // if not 0, the attempt has no outcome yet, and the runner lacks the journal from this turn on

	Artifacts []byte                        // a JSON object of handles, not yet validated
	NewBlobs  map[string]messages.Reference // the staged blobs, by the URLs of their handles
	BlobError error                         // why a blob was not staged; kind Invalid means that a limit was exceeded
}

// Exited says that the worker is gone: no process of it is left, nor any that
// its code had started. Attempts that were sent and not Done will never be.
type Exited struct {
	Reason string // "exited with status 3", "killed by signal 9", "was stopped", …
	Tail   string // the last that was printed outside of finished calls, e.g. why the module could not be imported
	Log    []byte // what the attempt that was begun and is not Done has printed, the latest of it
	Excess string // which bound it broke, if the system ended it for that
	Loaded bool   // the module had been imported: Ready was sent
	Spared bool   // the attempt that was begun is not to blame, as far as is known: it ran beside others

	Unfinished []*Done // the attempts that had sent artifacts, with only Artifacts and NewBlobs as their output
}

func (Ready) event()  {}
func (Begun) event()  {}
func (Lends) event()  {}
func (Wants) event()  {}
func (Append) event() {}
func (Stray) event()  {}
func (*Done) event()  {}
func (Exited) event() {}
