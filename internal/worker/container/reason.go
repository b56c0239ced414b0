package container

import (
	"regexp"
	"slices"
	"strings"
)

// Limits of a reason.
const (
	maxReasonLines = 3
	maxReasonBytes = 700
)

// helpLine matches the advice that docker prints after an error. Its wording changed in version 28.
var helpLine = regexp.MustCompile(`^(See|Run) '(docker|podman)[a-z ]* --help'`)

// IsHelp reports whether a line of output only refers to the engine's help.
func IsHelp(line string) bool { return helpLine.MatchString(line) }

// Reason returns the error in an engine's output as one line, or "" if there is no output. It joins the
// last lines, because podman logs a cause before its error.
func Reason(output string) string {
	var lines []string
	for line := range strings.Lines(output) {
		lines = append(lines, strings.TrimPrefix(strings.TrimSpace(line), "Error: "))
	}
	lines = slices.DeleteFunc(lines, func(line string) bool { return line == "" || IsHelp(line) })
	reason := strings.Join(lines[max(0, len(lines)-maxReasonLines):], "; ")
	return strings.ToValidUTF8(reason[max(0, len(reason)-maxReasonBytes):], "")
}
