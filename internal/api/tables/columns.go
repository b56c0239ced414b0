package tables

import (
	"encoding/json"
	"time"

	"github.com/elasticcode/flow/messages"
)

// column makes a column of rows of one type. No text and no time are null, as a value that is not there.
func column[R any](name, kind, about string, of func(R) any, takes ...Takes) Column {
	c := Column{Name: name, Type: kind, About: about, of: func(row any) any { return plain(of(row.(R))) }}
	for _, t := range takes {
		c.Takes |= t
	}
	return c
}

// moment is a time in microseconds since 1970, UTC.
type moment int64

// timeLayout is how flowcli writes times, and SQLite's functions read them. Text in this form is in order.
const timeLayout = "2006-01-02 15:04:05.000000Z07:00"

// plain gives a value as engines take it.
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
		return time.UnixMicro(int64(v)).UTC().Format(timeLayout)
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
		b, _ := json.Marshal(v) // texts can be written
		return string(b)
	case *string:
		if v == nil {
			return nil
		}
		return *v
	}
	return v
}

// seconds is a time that something took; nothing while it has not both ends.
func seconds(from, to int64) any {
	if from == 0 || to == 0 {
		return nil
	}
	return float64(to-from) / 1e6
}

// since reads the moment that a time column is compared with. ok is false for what only compares as text.
func since(value any) (micros int64, ok bool, err error) {
	text, _ := value.(string)
	for _, layout := range []string{"2006-01-02 15:04:05Z07:00", "2006-01-02 15:04:05", "2006-01-02 15:04", "2006-01-02"} {
		if t, err := time.Parse(layout, text); err == nil {
			if _, offset := t.Zone(); offset != 0 { // the engine compares texts, and would leave out hours
				return 0, false, messages.Errorf(messages.Invalid, Op, Subject, "times are in UTC, and %q is in another zone", text).
					WithHint("write datetime('%s')", text)
			}
			return t.UnixMicro(), true, nil
		}
	}
	if len(text) > len("2006-01-02") && text[len("2006-01-02")] == 'T' { // which would come behind all times of its day
		return 0, false, messages.Errorf(messages.Invalid, Op, Subject, "times have a space between day and hour, and %q has a T", text).
			WithHint("write datetime('%s')", text)
	}
	return 0, false, nil
}
