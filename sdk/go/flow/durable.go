package flow

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"io"
	"log/slog"
	"math/bits"
	"math/rand/v2"
	"sync/atomic"
	"time"
)

// A Durable is a running durable function, which can wait for months and survives crashes. Flow
// records what the function has received in a journal, and replays the function from its start
// whenever a worker lacks it. So the function must be deterministic:
//
//   - Do I/O only in a [Step] or another call. A Durable is not a context for that reason.
//   - Use [Durable.Now], [Durable.Sleep] and [Durable.Rand] instead of the packages time and rand.
//   - Sort the keys of a map before a loop that waits.
//   - Use the Durable only on the function's own goroutine.
//
// If a replay differs from the journal, the call stalls until a user repairs it, and loses nothing.
//
// Deferred functions run when the function returns or panics, and may submit calls and wait. They also
// start when a worker evicts a waiting call from memory. Each then stops at its first use of the
// Durable, and nothing is sent.
//
// When the call is cancelled, one wait cancels the children that it is waiting for, and returns
// [ErrCancelled] after they have ended. Later waits work, so the function can compensate. If [Future.Wait]
// finds that its child has finished, it returns the result, and the next wait is cancelled instead.
type Durable struct {
	coroutine
	id, seed string
	rewinds  int
	version  int  // of the replay rules
	defers   bool // a child's result takes precedence over the call's cancellation
	function *function
	actor    *actor                  // nil unless it is a method
	instance *instance               // nil unless its class has HandleActor
	live     atomic.Pointer[attempt] // runs the current turn; nil during a replay

	// The function's goroutine and the runner take turns with the remaining fields.
	turn     turn // without its inputs and history
	ranBy    int  // the attempt that ran that turn, which may not have committed; 0 if it was replayed
	partlyBy int  // the attempt that needs more history to finish a replay
	strict   bool // as in blobStore
	stepRan  bool // a step may have changed the variables that it has captured

	ordinals    map[string]int  // by digest
	unsent      []*future       // oldest first
	open        map[int]*future // the sent requests without an outcome, by number
	failed      []*future
	lastRequest int
	openSteps   int
	timers      int64
	randoms     uint64

	answers      map[string][]input // those that no wait has selected, by topic
	checks       answerChecks
	owed         []string // the selected asks without a reply
	cancellation *input   // until a wait has reported it
	cancelled    bool
	shields      int

	blocked   []*future // what the function is waiting for
	line      string    // where it is waiting
	postponed bool      // the node may have an older answer than what the wait could return
	items     []raw     // of this turn
	itemBytes int
	replies   []reply  // of this turn
	misfits   []misfit // of this turn

	branches map[string]bool // the results of Patched
	patches  []string        // the names that this turn records

	tags         callTags
	continuation []raw
	end          *ending
}

// CallID returns the call's ID. A rerun has another ID, so pass [Durable.Key] to other services instead.
// Its replay sees the original's ID only if it would otherwise differ from the journal.
func (d *Durable) CallID() CallID { return CallID(cmp.Or(d.turn.CallID, d.id)) }

// Key returns a text that is unique to this call and the same in every replay, for use in idempotency
// keys. It changes when the function continues as new.
func (d *Durable) Key() string { return d.seed }

// Now returns the time in UTC at which the function last resumed. It is the same in every replay.
func (d *Durable) Now() time.Time {
	d.enter()
	return time.UnixMicro(d.turn.Time).UTC()
}

// Rand returns a generator whose values are the same in every replay. All generators of one call draw
// from the same sequence. Do not use it for secrets.
func (d *Durable) Rand() *rand.Rand { return rand.New(seededSource{d}) }

type seededSource struct{ d *Durable }

func (s seededSource) Uint64() uint64 {
	s.d.enter()
	seed, _ := hex.DecodeString(s.d.seed)
	sum := sha256.Sum256(binary.BigEndian.AppendUint64(append(seed, "random"...), s.d.randoms))
	s.d.randoms++
	return bits.RotateLeft64(binary.BigEndian.Uint64(sum[:]), -11) // Float64 then agrees with the other languages
}

// Logger returns a logger that writes to the call's log, and is silent during replays.
func (d *Durable) Logger() *slog.Logger {
	return slog.New(logHandler{fallback: slog.NewTextHandler(io.Discard, nil), find: func(context.Context) *attempt { return d.live.Load() }})
}

// Emit appends an item to the call's items, exactly once. Between two waits, a function can emit 4,096
// items with 256 KiB of JSON.
func (d *Durable) Emit(item any) error {
	d.enter()
	text, err := encode(d.blobs(), "the item", item, maxStored)
	if err != nil {
		return err
	}
	if len(d.items) == maxItems || d.itemBytes+len(text) > maxStored {
		return rejectf(ErrBadResult, "the function emitted too much between two waits (limit %d items with %d bytes); emit them from a step", maxItems, maxStored)
	}
	d.items, d.itemBytes = append(d.items, text), d.itemBytes+len(text)
	return nil
}

// Shield calls f, and postpones a cancellation until the next wait outside any Shield.
func (d *Durable) Shield(f func()) {
	d.enter()
	d.shields++
	defer func() { d.shields-- }()
	f()
}

// ShouldContinueAsNew reports whether the journal is nearly full, so that the function should return
// [Socket.ContinueAsNew].
func (d *Durable) ShouldContinueAsNew() bool {
	d.enter()
	return d.turn.ShouldContinue
}

func (d *Durable) continueAsNew(t target) error {
	if d.enter(); t.socket != d.function.name {
		return rejectf(ErrBadResult, "%s cannot continue as %s, but only as itself", d.function.name, t.socket)
	}
	arguments, err := t.arguments(d.blobs())
	if err == nil {
		d.continuation = arguments
	}
	return err
}

// ActorID is like [Tx.ActorID]. It panics outside a durable method.
func (d *Durable) ActorID() string { return d.ownActor().id }

// Remind is like [Tx.Remind]. It panics outside a durable method.
func (d *Durable) Remind(m Method[None, None], after time.Duration) {
	d.ownActor().remind(m, once(after))
}

// RemindEvery is like [Tx.RemindEvery]. It panics outside a durable method.
func (d *Durable) RemindEvery(m Method[None, None], interval time.Duration) {
	d.ownActor().remind(m, repeated(interval))
}

// CancelReminder is like [Tx.CancelReminder]. It panics outside a durable method.
func (d *Durable) CancelReminder(m Method[None, None]) {
	d.ownActor().remind(m, reminder{Cancel: true})
}

// DeleteState is like [Tx.DeleteState]. It panics outside a durable method.
func (d *Durable) DeleteState() { d.ownActor().deleteState() }

// Notify is like [Tx.Notify]. It panics outside a durable method.
func (d *Durable) Notify(v any) { d.ownActor().notify(d.live.Load(), v) }

func (d *Durable) ownActor() *actor {
	if d.enter(); d.actor == nil {
		panic("flow: " + d.function.name + " is not a method of an actor")
	}
	return d.actor
}
