package contract

import "github.com/elasticcode/flow/messages"

// Event is what a worker tells: Ready, Begun, Done or Exited. All events of a
// worker come from one goroutine, in order. Ready comes at most once and
// before any Begun or Done; Exited comes exactly once, as the last.
type Event interface{ WorkerEvent() }

// Ready says that the module is imported: calls run from now on.
type Ready struct {
	Manifest string // of an app, as JSON

	// The node replaces Manifest with these fields before the agent receives the event.
	Parsed *messages.Manifest
	Err    error // why the manifest is invalid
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

// Warning reports a line of the user's code that may be wrong. It fails no call.
type Warning struct{ Text string }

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
	Snooze  *messages.Snooze       // with EXCEPTION, if the function has snoozed
	Log     []byte                 // what the function printed, at most messages.MaxLog bytes
	Routed  []*messages.NamedValue // what the function put into its argument plugs, sorted; none: nothing
	Output  []byte                 // JSON object that the function put into its argument output; nil: none
	Started int64                  // microseconds since 1970, UTC, by the worker's clock
	Ended   int64
	Next    bool  // the attempt that was sent behind it has begun
	Process int   // that ran it, if the worker shares processes; otherwise 0
	Number  int64 // with Process: how many calls that has ended, with this one

	Progress *messages.Progress // the last report, if it has a message or data
	SetTags  []string           // as in messages.Complete
	Cost     *int64             // as in messages.Complete

	Shareable bool // as in messages.Complete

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

	Unfinished []*Done // the attempts that had sent artifacts or tags, with only those as their output
}

func (Ready) WorkerEvent()        {}
func (Begun) WorkerEvent()        {}
func (Lends) WorkerEvent()        {}
func (Wants) WorkerEvent()        {}
func (Append) WorkerEvent()       {}
func (Stray) WorkerEvent()        {}
func (SharedOutput) WorkerEvent() {}
func (Warning) WorkerEvent()      {}
func (*Done) WorkerEvent()        {}
func (Exited) WorkerEvent()       {}
