package flow

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

// maxDelay limits snoozes and deadlines, as messages.MaxCallDelay does.
const maxDelay = 10 * 365 * 24 * time.Hour

// Snooze returns an error that queues the call again after a delay, without using a retry. Return it or
// wrap it in a task, a method or a step. A method then commits nothing. A durable function that returns
// it stalls, and must use [Durable.Sleep] instead.
//
// A snooze lasts at least 100 ms. A negative delay, or one over ten years, fails the call with
// [ErrBadResult]. The options are [PauseLimit] and [PauseKey].
func Snooze(delay time.Duration, options ...Option) error {
	o, err := readOptions(onSnooze, options)
	if err != nil {
		return rejectf(ErrBadResult, "flow.Snooze: %v", err)
	}
	if delay < 0 || delay > maxDelay {
		return rejectf(ErrBadResult, "flow.Snooze: invalid delay %v: must be from 0 to ten years", delay)
	}
	return snoozeError{delay, o.pause}
}

// PauseLimit keeps all calls of the attempt's [Limit] from starting during a [Snooze], for up to a day.
func PauseLimit() Option { return Option{"PauseLimit", "pause", "limit", onSnooze} }

// PauseKey is like [PauseLimit], but pauses only the calls with the attempt's key.
func PauseKey() Option { return Option{"PauseKey", "pause", "key", onSnooze} }

type snoozeError struct {
	delay time.Duration
	pause string
}

func (e snoozeError) Error() string { return "snoozed for " + e.delay.String() }

// Unwrap returns the type of the failure that carries the snooze.
func (snoozeError) Unwrap() error { return ErrorType("Snooze") }

// delayOf returns the first line of a failure's result, which says when to run the call again.
func delayOf(err error, outcome wire.Outcome) []byte {
	if snooze := (snoozeError{}); outcome == wire.Failed && errors.As(err, &snooze) {
		line := fmt.Appendf(nil, "%d snooze", milliseconds(snooze.delay))
		if snooze.pause != "" {
			line = append(line, " "+snooze.pause...)
		}
		return line
	}
	if delayed := new(delayedError); errors.As(err, &delayed) {
		return fmt.Append(nil, max(milliseconds(delayed.delay), 1))
	}
	return nil
}

// ParseRetryAfter returns how long an HTTP response asks you to wait, for use with [Snooze]. It reads
// retry-after-ms, and otherwise Retry-After as seconds or as an HTTP date. A date in the past is 0. If
// neither header has a valid value, it returns fallback.
func ParseRetryAfter(header http.Header, fallback time.Duration) time.Duration {
	if delay, ok := parseDelay(header.Get("Retry-After-Ms"), time.Millisecond); ok {
		return delay
	}
	value := header.Get("Retry-After")
	if delay, ok := parseDelay(value, time.Second); ok {
		return delay
	}
	if date, err := http.ParseTime(strings.TrimSpace(value)); err == nil {
		return min(max(time.Until(date), 0), maxDelay)
	}
	return fallback
}

// parseDelay reads a decimal number of units.
func parseDelay(text string, unit time.Duration) (delay time.Duration, ok bool) {
	text = strings.TrimSpace(text)
	isDigits := func(s string) bool { return s != "" && strings.Trim(s, "0123456789") == "" }
	if whole, fraction, hasFraction := strings.Cut(text, "."); !isDigits(whole) || hasFraction && !isDigits(fraction) {
		return 0, false
	}
	n, _ := strconv.ParseFloat(text, 64) // a number that is too large becomes infinity
	return time.Duration(min(n*float64(unit), float64(maxDelay))), true
}
