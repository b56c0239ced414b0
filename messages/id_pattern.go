package messages

import (
	"encoding/hex"
	"strings"
)

// Short returns the first and last group of the ID, such as 01a2b13d-a5b670bd0001. A prefix would not
// do, because the steps of a workflow and the calls of a batch share theirs.
func (id CallID) Short() string {
	text := id.String()
	return text[:9] + text[24:]
}

// IDPattern is an abbreviated call ID: the hexadecimal digits that the ID starts and ends with.
type IDPattern struct{ prefix, suffix string }

// minPrefix is the fewest digits that select a time window small enough to scan completely.
const minPrefix = 8

// ParseIDPattern parses the result of CallID.Short, a prefix of eight or more digits, or the first
// four and last eight digits with an ellipsis between them.
func ParseIDPattern(text string) (IDPattern, error) {
	typed := strings.ReplaceAll(strings.ToLower(text), "...", "…")
	digits := strings.ReplaceAll(typed, "-", "")
	var p IDPattern
	if first, last, ok := strings.Cut(typed, "…"); ok && len(first) == 4 && len(last) == 8 {
		p = IDPattern{first, last}
	} else if first, last, _ := strings.Cut(typed, "-"); len(first) == 8 && len(last) == 12 && !strings.Contains(last, "-") {
		p = IDPattern{first, last}
	} else if len(digits) >= minPrefix && len(digits) <= 2*len(CallID{}) {
		p = IDPattern{prefix: digits}
	}
	if p.prefix == "" || strings.Trim(p.prefix+p.suffix, "0123456789abcdef") != "" {
		return IDPattern{}, Errorf(Invalid, "resolve call ID", text, "not a valid call ID, in either full or short form").
			WithHint("use the ID's first and last groups of digits, such as 01a2b13d-a5b670bd0001, or a prefix of at least %d digits", minPrefix)
	}
	return p, nil
}

// IsNarrow reports whether the prefix selects at most 65 seconds of time-based IDs.
func (p IDPattern) IsNarrow() bool { return len(p.prefix) >= minPrefix }

// Range returns the lowest and highest IDs with the pattern's prefix.
func (p IDPattern) Range() (low, high CallID) {
	padding := 2*len(low) - len(p.prefix)
	_, _ = hex.Decode(low[:], []byte(p.prefix+strings.Repeat("0", padding))) // ParseIDPattern checked the digits
	_, _ = hex.Decode(high[:], []byte(p.prefix+strings.Repeat("f", padding)))
	return low, high
}

// Matches reports whether id matches the pattern.
func (p IDPattern) Matches(id CallID) bool { return p.matches(id, 2*len(id)) }

// MatchesBatch reports whether some ID in the same batch as id could match the pattern.
func (p IDPattern) MatchesBatch(id CallID) bool { return p.matches(id, 2*len(id)-4) }

// matches compares only the first n digits of id.
func (p IDPattern) matches(id CallID, n int) bool {
	var digits [2 * len(id)]byte
	hex.Encode(digits[:], id[:])
	end, start := min(len(p.prefix), n), min(len(digits)-len(p.suffix), n)
	return string(digits[:end]) == p.prefix[:end] && string(digits[start:n]) == p.suffix[:n-start]
}
