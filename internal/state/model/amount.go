package model

import (
	"strings"
	"time"
	"unicode"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/rate"
)

// Bounds of numbers that people set.
const (
	maxMillis = int64(10 * 365 * 24 * time.Hour / time.Millisecond) // of a time in milliseconds: ten years
	maxAmount = int64(1) << 50                                      // of calls and bytes
)

// amount is a named number, and the most that it may be. None may be below zero.
type amount struct {
	name  string
	value int64
	most  int64
}

func within(op, subject string, amounts []amount, more ...amount) *messages.Error {
	for _, a := range append(amounts, more...) {
		if a.value < 0 {
			return messages.Errorf(messages.Invalid, op, subject, "%s must not be negative, got %d", a.name, a.value).
				WithHint("0 means none")
		}
		if a.value > a.most {
			return messages.Errorf(messages.Invalid, op, subject, "%s is too large: %d (limit %d)", a.name, a.value, a.most)
		}
	}
	return nil
}

// checkRate refuses a rate limit that is not understood. 0 takes it away, as an empty
// text does.
func checkRate(op, subject string, limit *string) *messages.Error {
	if *limit == "0" {
		*limit = ""
	}
	if _, err := rate.Parse(*limit); err != nil {
		return messages.Errorf(messages.Invalid, op, subject, "%v", err).WithHint("use N/s, N/m or N/h, such as 100/s")
	}
	return nil
}

// checkRetries refuses a retry policy that makes no sense.
func checkRetries(op, subject string, retries, delay int64, final []string) *messages.Error {
	if refusal := within(op, subject, []amount{
		{"retries", retries, messages.MaxRetries}, {"retrydelay", delay, messages.MaxRetryDelay.Milliseconds()},
	}); refusal != nil {
		return refusal
	}
	if len(final) > messages.MaxNoRetry {
		return messages.Errorf(messages.Invalid, op, subject, "no_retry has too many error types: %d (limit %d)", len(final), messages.MaxNoRetry)
	}
	for _, kind := range final {
		if !isErrorType(kind) {
			return messages.Errorf(messages.Invalid, op, subject, "no_retry: %q is not a valid error type", kind).
				WithHint("use the type as it appears in the error, such as ValueError, requests.exceptions.HTTPError or timeout")
		}
	}
	return nil
}

// checkDelay refuses to set a delay where no retries are that it is for. It asks
// nothing of who changes the retries: a delay that is there stays, for when there
// are some again.
func checkDelay(op, subject string, retries int32, delay int64) *messages.Error {
	if delay > 0 && retries == 0 {
		return messages.Errorf(messages.Invalid, op, subject, "retrydelay is %d ms, but has no effect because retries is 0", delay).
			WithHint("set retries, or set retrydelay to 0")
	}
	return nil
}

// isErrorType says whether a text is words of letters, digits and underscores,
// separated by dots.
func isErrorType(kind string) bool {
	if len(kind) > messages.MaxName {
		return false
	}
	for word := range strings.SplitSeq(kind, ".") {
		odd := func(r rune) bool { return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r) }
		if word == "" || strings.ContainsFunc(word, odd) {
			return false
		}
	}
	return true
}
