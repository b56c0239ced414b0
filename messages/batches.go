package messages

import (
	"strconv"
	"strings"
	"time"
)

// Limits and defaults of the batches that a function with the setting batch receives.
const (
	MaxBatchMembers  = 1000
	FullBatchBytes   = 4 << 20 // of arguments, at which a batch takes no more members
	DefaultBatchWait = 100 * time.Millisecond
)

// BatchSetting is the name of the setting that makes a function take batches.
const BatchSetting = "batch"

// BatchMarker is the named argument that tells a runner that each positional one is a member's value.
const BatchMarker = "@batch"

const batchesSuffix = "/batches"

// BatchSocket returns the ID or name of the internal socket that has the batches of a socket.
func BatchSocket(socket string) string { return socket + batchesSuffix }

// BatchedSocket reverses BatchSocket, and returns any other ID or name unchanged.
func BatchedSocket(socket string) string { return strings.TrimSuffix(socket, batchesSuffix) }

// IsBatch reports whether calls of this kind are batches.
func (k FunctionKind) IsBatch() bool { return k == FunctionKind_FUNCTION_BATCH }

// IsBatchMember reports whether calls of this kind run in batches.
func (k FunctionKind) IsBatchMember() bool { return k == FunctionKind_FUNCTION_BATCH_MEMBER }

// BatchSize returns the value of a function's setting batch, or 0 if it has no valid one.
func BatchSize(settings []*Setting) uint32 {
	for _, s := range settings {
		if s.GetName() != BatchSetting {
			continue
		}
		if n, err := strconv.ParseUint(s.Value, 10, 32); err == nil && n <= MaxBatchMembers {
			return uint32(n)
		}
	}
	return 0
}

// Batches reports whether a socket's calls run in batches.
func (s *Socket) Batches() bool { return s.GetBatch() > 0 && s.batchConflict() == "" }

// batchConflict returns a setting of the socket that cannot be combined with batch, or "".
func (s *Socket) batchConflict() string {
	switch {
	case s.Debounce != 0:
		return "debounce"
	case s.mergesWhenBusy():
		return "busy=" + s.Busy
	case s.Cache != 0:
		return "cache"
	case s.Wait:
		return "a gate"
	}
	return ""
}

// A batch has one positional argument for each member. If a member has passed the fields of its value by
// name, that argument is an empty object, and each field is a named argument.

// MemberField returns the name of the argument for a field of a batch's member.
func MemberField(member int, field string) string { return strconv.Itoa(member) + "/" + field }

// SplitMemberField reverses MemberField.
func SplitMemberField(name string) (member int, field string) {
	number, field, _ := strings.Cut(name, "/")
	member, _ = strconv.Atoi(number)
	return member, field
}

// MemberValue returns the value of a call that passes it as one argument to a subscriber, or to a socket with
// batches. It returns nil for any other call or socket.
func (r *KeyRules) MemberValue(args *Arguments) []byte {
	switch positional, named := args.GetPositional(), args.GetNamed(); {
	case r.GetOfMessage() && len(positional) > 0: // its other parameters have defaults
		return positional[0]
	case r.GetBatch() == 0 && !r.GetOfMessage() || len(positional)+len(named) != 1:
		return nil
	case len(positional) == 1:
		return positional[0]
	case r.Parameter != "" && named[0].Name == r.Parameter:
		return named[0].Value
	}
	return nil
}

// OnlyGroupsBatches reports whether a socket has mailbox keys only to fill its batches. Each shard can then have its own.
func (r *KeyRules) OnlyGroupsBatches() bool {
	return r.GetBatch() > 0 && r.Per == "" && r.Concurrency == 0 && r.Rate == "" && r.MaxWaiting == 0
}
