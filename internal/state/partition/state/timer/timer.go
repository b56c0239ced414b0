// Package timer keeps what is to happen at a time as a range of keys in the
// order of that time.
package timer

import (
	"encoding/binary"
	"iter"
	"math"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
)

// Range is the key prefix of a set of timers: prefix at(8) kind(1) target. Each range has its own
// share of a Tick, so that many timers in one do not postpone those in the other.
type Range string

// The ranges of timers.
const (
	Main      Range = "t/"
	Deferred  Range = "T/" // the kinds from CallDue on
	Deadlines Range = "Z/" // these fire before any call is leased
)

// Never is later than every timer.
const Never = math.MaxInt64

// Kind says what happens when a timer fires.
type Kind byte

const (
	Retry       Kind = 1  // a call has waited for its retry; target: its place
	Expire      Kind = 2  // a call has not started in time; target: its place
	ExpireBlock Kind = 3  // the calls of a block that have not started; target: the block
	Drain       Kind = 4  // a socket removed by force goes on cancelling; target: its number, value: from which place
	Dispatch    Kind = 5  // a processor goes on leasing; target: its id
	Leave       Kind = 6  // an arrival has waited at its gate for too long; target: its place
	Tend        Kind = 7  // a gate goes on after its socket was configured; target: the socket's number
	Pace        Kind = 8  // a socket has rested as its rate limit asks; target: its number
	AllPace     Kind = 9  // a processor has; target: its id
	Retime      Kind = 10 // a gate's time-out has changed; target: the socket's number, and from which arrival on it is to be told

	Workflow  Kind = 20 // a workflow goes on with what one command had no room for; target: its place
	Alarm     Kind = 21 // the time of a workflow's part is over; target: the workflow's place, and the part
	DropValue Kind = 19 // nothing has named a large value for long enough; target: its hash
	Sweep     Kind = 15 // a socket looks for ended calls to drop; target: its number
	Forget    Kind = 16 // ids of calls that were dropped are forgotten
	CutLine   Kind = 22 // what has arrived in all sinks of a socket leaves its line; target: its number
	Clear     Kind = 17 // arrivals that have died are dropped

	Withdrawn Kind = 27 // attempts of a withdrawn commit may be overdue; target: the processor's ID, a space and the commit

	CompactMetrics Kind = 28 // old rows of metrics are merged or deleted; target: empty, or the pressure and the next key of a running pass
)

// The kinds in the Deferred range.
const (
	CallDue     Kind = 32 // a delayed call is due; target: its position
	Key         Kind = 33 // a key's rest, debounce period or cached result ends; target: its ID
	Rekey       Kind = 34 // new rules continue to be applied to keys; target: their scope
	Followers   Kind = 35 // followers continue to end; target: their group, value: from which position
	ActorExpiry Kind = 36 // an actor's state may have expired; target: its ID
	PurgeClass  Kind = 37 // a removed class continues to be deleted; target: its scope, value: from which store key
	DropItems   Kind = 38 // a dropped call's items continue to be deleted; target: its position
	Deadline    Kind = 48 // a timer of a durable function fires; target: the call's position

	StopChildren Kind = 49 // a durable call continues to cancel its children; target: its position, value: from which request
	SweepJournal Kind = 50 // a durable call's earlier rounds continue to be deleted; target: its position
	ForceSteps   Kind = 51 // a supervised call continues to force its steps; target: its position, value: from which step
	CancelCut    Kind = 53 // a rewind continues to cancel children; target and value: as for StopChildren
	FailAsks     Kind = 54 // the asks to an ended call continue to fail; target: its position
	Broadcast    Kind = 55 // answers to a socket continue to be delivered; target: its number

	StartExpiry Kind = 39 // a new expiry continues to be applied to a class; target: its scope, and a slash and after which actor

	DropSchedules Kind = 44 // a deleted socket's named schedules continue to be deleted; target: its number, value: from which name

	PurgeMaps       Kind = 41 // a deleted actor's entries continue to be deleted; target: their generation, value: from which store key
	DropActorStream Kind = 42 // an actor's notifications or undo log continue to be deleted; target: the stream's number
	ForgetDeletion  Kind = 43 // the deletion of an actor's notifications is forgotten; target: the deletion's number and the actor's ID

	BuildIndex Kind = 45 // an index continues to be built; target: its class's scope(4) and its number(4), value: after which actor
	DropIndex  Kind = 46 // a dropped index continues to be deleted; target: its number, value: from which entry
	LoadIndex  Kind = 47 // an index starts a call that loads actors; target: as for BuildIndex

	ResumeStalled Kind = 63 // stalled calls resume if their code has changed; target: from which position, and the processor's ID
	MissingMethod Kind = 85 // the calls of a missing method stall or resume; target: their socket's number, and from which position

	Limit      Kind = 70 // the pause or rest of a shared limit or key ends; target: the limit's ID, and a slash and the key
	LimitKeys  Kind = 71 // a new declaration continues to be applied to a limit's keys; target: its ID
	LimitCalls Kind = 72 // calls continue to leave their former limit or key; target: their socket's number, and from which position

	Replace Kind = 75 // a call continues to replace others; target: its position, value: from and through which position

	DeliverMatch    Kind = 90 // stored answers continue to be delivered; target: their topic
	BackfillAnswers Kind = 91 // stored answers continue to be sent to a new shard; target: see match.Backfill
	ProbeAgain      Kind = 92 // a durable call repeats its probe; target: its position

	MoveActors Kind = 100 // a former owner continues to send actors; target: their class's name
	AdmitHeld  Kind = 101 // held calls continue to enter an actor's mailbox; target: its class's name and its ID

	RelayHeldReads Kind = 102 // held reads continue to follow a busy actor; target: as before, with a position before the ID

	FindCycle Kind = 103 // a search for a deadlock across partitions starts; target: a call's ID

	Loans Kind = 110 // a shard reviews the slots that it wants or has lent; target: the processor's ID

	Places Kind = 117 // a shared limit reviews its grants between shards; target: the limit's ID

	DropBlob       Kind = 56 // a blob has had no reference for long enough; target: its hash
	DropChunkBlobs Kind = 57 // a chunk of a dropped value releases its blobs; target: the value's hash and the chunk's index
	DropUpload     Kind = 58 // an upload expires; target: its ID
)

// The kinds in the Deadlines range.
const (
	CallDeadline  Kind = 29 // target: the call's position
	BlockDeadline Kind = 30 // target: the block
)

// Range returns the range that stores timers of this kind.
func (k Kind) Range() Range {
	if k >= CallDue {
		return Deferred
	}
	if k == CallDeadline || k == BlockDeadline {
		return Deadlines
	}
	return Main
}

// Timer is one entry.
type Timer struct {
	At     int64 // microseconds
	Kind   Kind
	Target string
	Value  []byte
}

// Seq is the target of a timer that is set for a place in the order of arrival.
func Seq(seq uint64) string { return string(binary.BigEndian.AppendUint64(nil, seq)) }

// Number reads a target that Seq made.
func (t Timer) Number() uint64 { return binary.BigEndian.Uint64([]byte(t.Target)) }

// DrainFrom is the timer of a socket that goes on cancelling its calls from a
// place on.
func DrainFrom(at int64, socket uint32, from uint64) Timer {
	return Timer{At: at, Kind: Drain, Target: Seq(uint64(socket)), Value: []byte(Seq(from))}
}

// From is the place from which DrainFrom said to go on.
func (t Timer) From() uint64 { return binary.BigEndian.Uint64(t.Value) }

// RetimeFrom is the timer of a gate that goes on telling arrivals its time-out from
// a place on. Changes that follow each other have one each.
func RetimeFrom(at int64, socket uint32, from uint64) Timer {
	return Timer{At: at, Kind: Retime, Target: Seq(uint64(socket)) + Seq(from)}
}

// AlarmOf is the timer of a workflow's part.
func AlarmOf(at int64, place uint64, part uint32) Timer {
	return Timer{At: at, Kind: Alarm, Target: string(binary.BigEndian.AppendUint32([]byte(Seq(place)), part))}
}

// Part is the part that AlarmOf was for.
func (t Timer) Part() uint32 { return binary.BigEndian.Uint32([]byte(t.Target[8:])) }

// Arrival is the place from which RetimeFrom said to go on.
func (t Timer) Arrival() uint64 { return binary.BigEndian.Uint64([]byte(t.Target[8:])) }

// Set adds a timer. The same timer set twice is one.
func Set(tx kv.Tx, t Timer) { tx.Set(key(t), t.Value) }

// Drop takes a timer away.
func Drop(tx kv.Tx, t Timer) { tx.Delete(key(t)) }

// IsSet says whether a timer is there.
func IsSet(view kv.View, t Timer) bool {
	_, ok := view.Get(key(t))
	return ok
}

func key(t Timer) []byte {
	return append(append(t.Kind.Range().at(t.At), byte(t.Kind)), t.Target...)
}

func (r Range) at(micros int64) []byte {
	return binary.BigEndian.AppendUint64([]byte(r), uint64(micros))
}

// Due gives up to limit timers that are set for from to now, in order, and the
// time of the first that is left; Never if there is none.
func (r Range) Due(view kv.View, from, now int64, limit int) (due []Timer, next int64) {
	for k, v := range view.Scan(r.at(from), kv.PrefixEnd([]byte(r))) {
		t := read(k, v)
		if t.At > now || len(due) == limit {
			return due, t.At
		}
		due = append(due, t)
	}
	return due, Never
}

// All gives every timer.
func All(view kv.View) []Timer {
	main, _ := Main.Due(view, 0, Never, math.MaxInt)
	deferred, _ := Deferred.Due(view, 0, Never, math.MaxInt)
	deadlines, _ := Deadlines.Due(view, 0, Never, math.MaxInt)
	return slices.Concat(main, deferred, deadlines)
}

// OfKinds yields the timers of some kinds, which must belong to one range. It reads that whole range.
func OfKinds(view kv.View, kinds ...Kind) iter.Seq[Timer] {
	return func(yield func(Timer) bool) {
		if len(kinds) == 0 {
			return
		}
		prefix := []byte(kinds[0].Range())
		for k, v := range view.Scan(prefix, kv.PrefixEnd(prefix)) {
			if slices.Contains(kinds, Kind(k[len(prefix)+8])) && !yield(read(k, v)) {
				return
			}
		}
	}
}

func read(k, v []byte) Timer {
	k = k[len(Main):]
	return Timer{int64(binary.BigEndian.Uint64(k)), Kind(k[8]), string(k[9:]), append([]byte(nil), v...)}
}
