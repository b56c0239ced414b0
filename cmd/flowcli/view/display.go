// Package view converts calls, objects, networks and values to the text, table rows and documents that
// several command families print. It sends no requests and prints nothing.
package view

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/elasticcode/flow/messages"
)

// The escape sequences of terminal colours.
const (
	Red    = "\x1b[31m"
	Green  = "\x1b[32m"
	Yellow = "\x1b[33m"
	Bold   = "\x1b[1m"
)

// TimeLayout is the format of all timestamps, which are in UTC.
const TimeLayout = "2006-01-02 15:04:05.000000Z07:00"

// Clock formats a time in Unix microseconds. It returns "" for 0.
func Clock(micros int64) string {
	if micros == 0 {
		return ""
	}
	return time.UnixMicro(micros).UTC().Format(TimeLayout)
}

// Counted returns a number with a noun, such as "1 call" or "2 calls".
func Counted(n int64, what string) string {
	if n != 1 {
		what += "s"
	}
	return fmt.Sprintf("%d %s", n, what)
}

// Bytes formats a size for display.
func Bytes(n int64) string {
	const units = "kMGT"
	size, unit := float64(n), -1
	for ; size >= 1000 && unit+1 < len(units); unit++ {
		size /= 1000
	}
	if unit < 0 {
		return fmt.Sprintf("%d bytes", n)
	}
	return fmt.Sprintf("%.1f %cB", size, units[unit])
}

// ShortHash abbreviates a commit's hash. It returns a version unchanged.
func ShortHash(hash string) string {
	if len(hash) > 12 && !messages.IsVersion(hash) {
		return hash[:12]
	}
	return hash
}

// List joins the first few names, and counts the rest.
func List(names []string) string {
	const most = 10
	if more := len(names) - most; more > 0 {
		return strings.Join(names[:most], ", ") + fmt.Sprintf(" and %d more", more)
	}
	return strings.Join(names, ", ")
}

// FirstLine returns the text before the first newline.
func FirstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return line
}

// AgeText formats a duration with a single unit.
func AgeText(age time.Duration) string {
	switch {
	case age >= 48*time.Hour:
		return fmt.Sprintf("%d d", age/(24*time.Hour))
	case age >= 2*time.Hour:
		return fmt.Sprintf("%d h", age/time.Hour)
	case age >= 2*time.Minute:
		return fmt.Sprintf("%d min", age/time.Minute)
	}
	return fmt.Sprintf("%d s", max(age, 0)/time.Second)
}

// MillisText formats a setting in milliseconds as it is typed, such as 90d or 1h30m. It returns "" for 0.
func MillisText(millis int64) string {
	const day = 24 * time.Hour
	d := time.Duration(millis) * time.Millisecond
	switch {
	case d == 0:
		return ""
	case d%day == 0:
		return fmt.Sprintf("%dd", d/day)
	case d%time.Hour == 0:
		return strings.TrimSuffix(d.String(), "0m0s")
	case d%time.Minute == 0:
		return strings.TrimSuffix(d.String(), "0s")
	}
	return d.String()
}

// PageLine says which part of a list was shown.
func PageLine(say Wording, page, rows int, total int64) string {
	pages := max(1, (total+int64(rows)-1)/int64(rows))
	if int64(page) > pages {
		return fmt.Sprintf(say("Page %d does not exist (last page: %d, total records: %d)", "There is no page %d: the last one is %d, of %d total records"), page, pages, total)
	}
	return fmt.Sprintf(say("Page %d of %d (%d total)", "Page %d of %d of %d total records"), page, pages, total)
}

func YesNo(yes bool) string {
	if yes {
		return "yes"
	}
	return "no"
}

func DecimalText(n float64) string { return strconv.FormatFloat(n, 'f', -1, 64) }

// BriefDuration formats a duration with one unit.
func BriefDuration(d time.Duration) string {
	return strings.NewReplacer(" min", "m", " ", "").Replace(AgeText(d))
}

// OneLine is a text of several lines in one: the first, and the last, where
// what went wrong stands.
func OneLine(text string) string {
	first, rest, _ := strings.Cut(strings.TrimSpace(text), "\n")
	if last := rest[strings.LastIndex(rest, "\n")+1:]; last != "" {
		return strings.TrimSuffix(first, ":") + ": " + last
	}
	return first
}
