// Package display formats times, sizes and lists for flowcli's output.
package display

import (
	"fmt"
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
