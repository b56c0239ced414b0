package tables

import (
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"github.com/elasticcode/flow/messages"
)

// column creates a column for rows of one type. Empty strings and zero times are null.
func column[R any](name, kind, about string, of func(R) any, takes ...Takes) Column {
	c := Column{Name: name, Type: kind, About: about, of: func(row any) any { return plain(of(row.(R))) }}
	for _, t := range takes {
		c.Takes |= t
	}
	return c
}

// moment is a time in Unix microseconds.
type moment int64

// text returns the time in the format of flowcli, such as "2006-01-02 15:04:05.000000Z". SQLite's functions can
// parse it, and it sorts correctly as text. It starts from RFC 3339, which Go formats several times faster than
// other layouts.
func (m moment) text() string {
	t := time.UnixMicro(int64(m)).UTC()
	b := t.AppendFormat(make([]byte, 0, 32), time.RFC3339)
	zone := len(b) - 1
	b = strconv.AppendInt(b[:zone], int64(1e6+t.Nanosecond()/1000), 10) // the 1 preserves leading zeros
	b[zone-len("T15:04:05")], b[zone] = ' ', '.'
	return string(append(b, 'Z'))
}

// plain converts a value to a type that engines accept.
func plain(v any) any {
	switch v := v.(type) {
	case string:
		if v == "" {
			return nil
		}
	case moment:
		if v == 0 {
			return nil
		}
		return v.text()
	case bool:
		if v {
			return int64(1)
		}
		return int64(0)
	case int32:
		return int64(v)
	case uint32:
		return int64(v)
	case uint64:
		return int64(v)
	case int:
		return int64(v)
	case []string:
		if len(v) == 0 {
			return nil
		}
		b, _ := json.Marshal(v) // strings always encode
		return string(b)
	case *string:
		if v == nil {
			return nil
		}
		return *v
	}
	return v
}

// seconds returns the duration between two times, or null unless both are set.
func seconds(from, to int64) any {
	if from == 0 || to == 0 {
		return nil
	}
	return float64(to-from) / 1e6
}

// secondsLayout is the layout of a moment without its zone, the only letter in a time.
const secondsLayout = "2006-01-02 15:04:05.000000"

// lastTime is the first microsecond of the year 10000, where times stop being ordered as texts.
const lastTime = 253402300800e6

// timeBound returns the first microsecond that can meet an AtLeast condition, or the first after
// those that can meet an AtMost condition. SQL compares times as texts, so the bound is searched by
// text: parsing would give 04:03:48Z another meaning than the engine does.
func timeBound(c Condition) (int64, error) {
	if err := checkTime(c.Value); err != nil {
		return 0, err
	}
	text := c.Value[:min(len(c.Value), len(secondsLayout))]
	low, high := int64(1), int64(lastTime)
	for low < high {
		middle := low + (high-low)/2
		if at := time.UnixMicro(middle).UTC().Format(secondsLayout); at > text || at == text && c.Is == AtLeast {
			high = middle
		} else {
			low = middle + 1
		}
	}
	return low, nil
}

// checkTime rejects the common ways to write a time that compare as another time.
func checkTime(text string) error {
	if t, err := time.Parse("2006-01-02 15:04:05Z07:00", text); err == nil {
		if _, offset := t.Zone(); offset != 0 {
			return messages.Errorf(messages.Invalid, Op, Subject, "times must be in UTC, but %q has another time zone", text).
				WithHint("write datetime('%s')", text)
		}
	}
	if day, _, found := strings.Cut(text, "T"); found {
		if _, err := time.Parse(time.DateOnly, day); err == nil { // it would sort after all times of its day
			return messages.Errorf(messages.Invalid, Op, Subject, "invalid timestamp %q: separate the date and the time with a space, not a T", text).
				WithHint("write datetime('%s')", text)
		}
	}
	return nil
}
