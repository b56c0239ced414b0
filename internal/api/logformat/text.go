package logformat

import (
	"regexp"
	"strings"
)

var colors = regexp.MustCompile(`\x1b\[[0-9;]*m`)

func withoutColors(line string) string {
	if !strings.Contains(line, "\x1b") {
		return line
	}
	return colors.ReplaceAllString(line, "")
}

// textFormats match the start of a record, and capture its level. A level elsewhere in a line is only a word.
var textFormats = []*regexp.Regexp{
	regexp.MustCompile(`^\d[-+:.,\dTZ ]{7,40}\| ([A-Z]+) *\| `),               // loguru
	regexp.MustCompile(`^(?:\d[-+:.,\dTZ ]{7,40})?\[([a-z]+) *\] `),           // structlog
	regexp.MustCompile(`^\d{4}/\d\d/\d\d [:.\d]{8,15} ([A-Z]+(?:[-+]\d+)?) `), // slog's default logger
	regexp.MustCompile(`^\[\d[-+:.\dTZ ]{7,40}\] ([A-Z]+)(?::| \()`),          // pino-pretty
	regexp.MustCompile(`^\[Nest\] \d+ +- [^\[]{8,40}? ([A-Z]{3,7}) `),         // NestJS
}

// textLevel returns the level of a line that starts a record in a text format, or "".
func textLevel(line string) string {
	for _, format := range textFormats {
		if match := format.FindStringSubmatch(line); match != nil {
			return levelNamed(match[1])
		}
	}
	return ""
}

var (
	tracebackStart = regexp.MustCompile(`^(╭─+ )?Traceback \(most recent call last\)`)
	tracebackFrame = regexp.MustCompile(`^(> File |[│╰])`) // of loguru and rich; other frames are indented
	tracebackLink  = regexp.MustCompile(`^(During handling of the above exception|The above exception was the direct cause)`)
	errorStart     = regexp.MustCompile(`^\w*(Error|Exception)(: |$)`) // of a stack in JavaScript
)

// continuation recognizes the further lines of a record, which are indented details and tracebacks.
type continuation struct{ inTraceback bool }

func (c *continuation) accepts(line string) bool {
	switch {
	case line == "", line[0] == ' ', line[0] == '\t', tracebackLink.MatchString(line):
	case tracebackStart.MatchString(line):
		c.inTraceback = true
	case c.inTraceback:
		c.inTraceback = tracebackFrame.MatchString(line) // the exception is the last line
	default:
		return errorStart.MatchString(line)
	}
	return true
}
