package messages

import (
	"crypto/sha256"
	"encoding/binary"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
)

// Limits of delayed calls, keyed mailboxes, actors, durable calls and generators.
const (
	MaxCallDelay      = 10 * 365 * 24 * time.Hour // of a delayed call, a reminder or a requested retry
	MaxMailboxKey     = 256                       // bytes of a mailbox key or an actor's ID
	MaxBusyLimit      = 64                        // concurrency of a key whose new calls join or replace
	MaxState          = 256 << 10                 // bytes of an actor's state, a checkpoint or an item
	MaxRequests       = 256                       // requests of a turn, or reminders of a method
	MaxPatches        = 64                        // names that one round gives to patched
	MaxRepairs        = 256                       // calls in one request for a repair
	MaxRepairCodes    = 16                        // releases that one repair selects
	MaxAccepted       = 1024                      // accepted answers that a turn records
	MaxWaits          = 32                        // awaited requests that a turn reports
	MaxTurnInputs     = 256                       // inputs of a turn
	MaxJournalEntries = 50_000                    // turns, requests and inputs of a round
	MaxJournalBytes   = 64 << 20                  // bytes of a round, without large values
	MaxUnreadEvents   = 1024                      // answers that a call or workflow has not asked for yet
	MaxAppendItems    = 256                       // items of one AppendItems
	MaxItemBytes      = 64 << 20                  // bytes of the items that a call retains
)

// Types of the failures that the system creates for these calls.
const (
	FailureBadKey    = "bad_key"    // the mailbox key is missing, too long, or not a string or an integer
	FailureBadResult = "bad_result" // a result, state, item or request is invalid or too large
	FailureReadOnly  = "read_only"  // a read-only method changed state or submitted a call
	FailureDeadlock  = "deadlock"   // a call needs a key whose holder waits for it
	FailureNoSocket  = "no_socket"  // the target of a request does not exist
	FailureDenied    = "denied"     // the processor lacks the permission for a request
	FailureInvalid   = "invalid"    // the target does not accept a request's arguments
)

// Values of Socket.Busy.
const (
	BusyWait    = "wait"
	BusyJoin    = "join"
	BusyReplace = "replace"
)

// ActorIDArgument is the name of the first parameter of every method of an actor.
const ActorIDArgument = "actor_id"

// ReplayVersion identifies the first scheduling and digest rules of the runners, which every round
// accepts. Journals depend on these rules, so a later version needs a feature level, such as
// LevelReplay2. TurnStart.Version has the version of a round.
const ReplayVersion = 1

// Durable reports whether calls of this kind have a journal.
func (k FunctionKind) Durable() bool {
	return k == FunctionKind_FUNCTION_DURABLE || k == FunctionKind_FUNCTION_DURABLE_METHOD
}

// Method reports whether functions of this kind are methods of an actor.
func (k FunctionKind) Method() bool {
	return k == FunctionKind_FUNCTION_METHOD || k == FunctionKind_FUNCTION_READONLY_METHOD || k == FunctionKind_FUNCTION_DURABLE_METHOD
}

// Word returns the name that source readers and workers use for the kind, such as "durable_method".
func (k FunctionKind) Word() string {
	return strings.ToLower(strings.TrimPrefix(k.String(), "FUNCTION_"))
}

// Word returns the value of CallInfo.Held: "delayed", "follower", "suspended" or "".
func (h Hold) Word() string {
	if h == Hold_HOLD_NONE {
		return ""
	}
	return strings.ToLower(strings.TrimPrefix(h.String(), "HOLD_"))
}

// SplitMethod splits the function name of an actor's method, such as "Cart.add". The name of an app's
// class starts with its module, as in "shop.tasks.Cart.add".
func SplitMethod(function string) (class, method string) {
	if at := strings.LastIndexByte(function, '.'); at >= 0 {
		return function[:at], function[at+1:]
	}
	return function, ""
}

// SplitMethodAt is SplitMethod for state machines. Below LevelManifests, it splits at the first dot.
func SplitMethodAt(level uint32, function string) (class, method string) {
	if level >= LevelManifests {
		return SplitMethod(function)
	}
	class, method, _ = strings.Cut(function, ".")
	return class, method
}

// SplitClass splits the name of an actor class, such as "shop.Cart". A processor's name can contain
// dots. If the name has no dot, processor is empty.
func SplitClass(name string) (processor, class string) {
	at := strings.LastIndexByte(name, '.')
	return name[:max(at, 0)], name[at+1:]
}

// ClassName returns the name by which users know the class of a method's socket. That is
// PROCESSOR.CLASS, or for an app the start of the socket's name.
func ClassName(processor string, socket *Object) string {
	function := socket.GetSocket().GetFunction()
	class, method := SplitMethod(function)
	if strings.Contains(class, ".") && strings.HasSuffix(socket.GetName(), function) {
		return strings.TrimSuffix(socket.GetName(), "."+method)
	}
	return processor + "." + class
}

// StateTag returns the tag of the state that an attempt commits. A counter would not be safe: a
// worker that lost its lease may have cached another state under the same number.
func StateTag(call CallID, attempt uint32) string {
	return string(strconv.AppendUint(append(call.Append(make([]byte, 0, 48)), '/'), uint64(attempt), 10))
}

// Inline returns the bytes of the values that a lease carries, without large values.
func (s *Start) Inline() int {
	n := s.Arguments.Inline() + len(s.State) + len(s.Checkpoint)
	if s.Turn != nil {
		n += proto.Size(s.Turn)
	}
	for _, o := range s.Code.GetOverrides() {
		n += len(o.Code)
	}
	return n
}

// Seed returns the 16 bytes from which a round of a durable call derives its random values.
func Seed(call CallID, round uint32) []byte {
	sum := sha256.Sum256(binary.BigEndian.AppendUint32(append([]byte("seed"), call[:]...), round))
	return sum[:16]
}

// ChildID returns the ID of the call that a request creates. Unlike StepID, it does not keep the
// parent's timestamp: the remaining 46 bits are too few for all descendants of a long-lived call.
func ChildID(parent CallID, seed, digest []byte, ordinal uint32, partition GroupID) CallID {
	b := append(append(append(make([]byte, 0, 64), parent[:]...), seed...), digest...)
	sum := sha256.Sum256(binary.BigEndian.AppendUint32(b, ordinal))
	id := CallID(sum[:16])
	id[6] = 8<<4 | byte(partition>>8)&0x0f
	id[7] = byte(partition)
	id[8] = id[8]&0x3f | 0x80
	return id.At(0)
}
