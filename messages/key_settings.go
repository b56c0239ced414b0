package messages

import (
	"slices"
	"strings"
)

// Keyed reports whether a socket has a setting that gives it keyed mailboxes.
func (s *Socket) Keyed() bool { return s.GetMaxWaiting() != 0 || s.schedulesKeys() }

// schedulesKeys reports whether a socket has a setting per key other than max_waiting.
func (s *Socket) schedulesKeys() bool {
	return s.GetPer() != "" || s.GetKeyConcurrency() != 0 || s.GetKeyRate() != "" ||
		s.mergesWhenBusy() || s.GetDebounce() != 0 || s.GetCache() != 0
}

func (s *Socket) mergesWhenBusy() bool { return s.GetBusy() == BusyJoin || s.GetBusy() == BusyReplace }

// CheckKeySettings returns an error if a socket's key settings conflict with each other or with the
// kind of its function.
func (s *Socket) CheckKeySettings(op, subject string) *Error {
	invalid := func(format string, args ...any) *Error { return Errorf(Invalid, op, subject, format, args...) }
	switch {
	case s.Busy != "" && s.Busy != BusyWait && !s.mergesWhenBusy():
		return invalid("invalid busy policy %q", s.Busy).WithHint("use %s, %s or %s", BusyWait, BusyJoin, BusyReplace)
	case s.Per != "" && (len(s.Per) > MaxName || slices.Contains(strings.Split(s.Per, "."), "")):
		return invalid("invalid per setting %.60q", s.Per).WithHint("use an argument's name, or a path such as order.customer")
	case s.Kind.Method() && (s.schedulesKeys() || s.Ordered):
		return invalid("an actor's method cannot be ordered or have settings per key").WithHint("each actor already runs its calls one at a time, in order")
	case !s.Kind.Method() && s.Expire != 0:
		return invalid("expire applies only to the methods of an actor")
	case s.Ordered && s.Keyed():
		return invalid("ordered cannot be combined with settings per key").WithHint("a concurrency of 1 per key runs each key's calls in order")
	case s.Cache != 0 && (s.Per != "" || s.mergesWhenBusy() || s.Debounce != 0):
		return invalid("cache cannot be combined with per, busy or debounce").WithHint("a cache uses all arguments as its key, and joins identical calls")
	case s.Debounce != 0 && s.mergesWhenBusy():
		return invalid("debounce cannot be combined with busy=%s", s.Busy)
	case s.Batch != 0 && s.batchConflict() != "":
		return invalid("batch cannot be combined with %s", s.batchConflict())
	case s.MaxWait != 0 && s.Debounce == 0 && s.Batch == 0:
		return invalid("max_wait has no effect without debounce").WithHint("set debounce, or use max_waiting to limit the number of waiting calls")
	case (s.mergesWhenBusy() || s.Cache != 0) && s.KeyConcurrency > MaxBusyLimit:
		return invalid("the concurrency per key is too large for calls that join or replace: %d (limit %d)", s.KeyConcurrency, MaxBusyLimit)
	}
	return nil
}
