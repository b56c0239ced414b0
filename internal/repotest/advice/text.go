package advice

import (
	"regexp"
	"slices"
	"strings"
)

// Placeholder replaces the parts of a message that are computed.
const Placeholder = "VALUE"

var placeholder = regexp.MustCompile(`[A-Z]{2}|^[A-Z]$|[…$]|\.\.\.`)

// IsPlaceholder reports whether a word stands for a value, as NAME and … do.
func IsPlaceholder(word string) bool { return placeholder.MatchString(word) }

var (
	// start matches a program's name or a flag, and the character before it.
	start = regexp.MustCompile("(^|[\\s\"'`(>])(flowcli |flow-node |--[a-z][a-z0-9_-]*)")
	// otherProgram matches a text that ends within the command line of another program.
	otherProgram = regexp.MustCompile("\\b(git|npm|npx|pip|uv|poetry|curl|docker|podman|kubectl|helm|celery|pytest|tsc|systemctl)( [^,;`\n]*)?$")
	word         = regexp.MustCompile(`^ *((?:"(?:[^"\\]|\\.)*"|'[^']*'|\$\([^)]*\)|[^ ])+)`)
)

// prose lists the words that end a command line without quotation marks. If a test mistakes a
// sentence for a command, put the command in backticks.
var prose = strings.Fields(`a again also and are as at before but by can cannot does for from has if in instead is may must
	of on once only or that the then to until was when which will with without would
	closed command discover examines exited exits program refer
	accepts asks cancels checks connects creates deploys explains lists names needs printed prints reads reruns resumes runs sends
	shows starts stores uses waits warns`)

// Read returns the advice in a message.
func Read(text string) (found []Advice) {
	for done := 0; ; {
		at := start.FindStringSubmatchIndex(text[done:])
		if at == nil {
			return found
		}
		before, name := text[:done+at[4]], text[done+at[4]:done+at[5]]
		done += at[5]
		if strings.HasPrefix(name, "--") {
			if !otherProgram.MatchString(before) && !strings.HasSuffix(before, "var(") && !strings.HasPrefix(text[done:], Placeholder) {
				found = append(found, Advice{Words: []string{strings.TrimRight(name, "-")}})
			}
			continue
		}
		a := Advice{Program: strings.TrimSpace(name)}
		line, _, _ := strings.Cut(text[done:], "\n")
		if end := closing(before); end != "" {
			line, _, a.Quoted = strings.Cut(line, end)
		}
		done += a.split(line)
		if len(a.Words) > 0 {
			found = append(found, a)
		}
	}
}

// closing returns the mark that closes a quotation which opens at the end of a text, or "".
func closing(text string) string {
	for _, marks := range [][2]string{{"`", "`"}, {`"`, `"`}, {"'", "'"}, {"$(", ")"}, {"<code>", "</"}, {"<Command>", "</"}} {
		if strings.HasSuffix(text, marks[0]) {
			return marks[1]
		}
	}
	return ""
}

// split sets the words of the command at the start of a line, and returns the number of bytes used.
func (a *Advice) split(line string) (used int) {
	for {
		at := word.FindStringSubmatchIndex(line[used:])
		if at == nil || at[2] > 2 && !a.Quoted && line[used+at[2]] != '-' { // a gap precedes a comment
			return used
		}
		text := line[used+at[2] : used+at[3]]
		bare := text
		if !a.Quoted && text != "." && !strings.HasSuffix(text, "..") {
			bare = strings.TrimRight(text, ".,;:)?`")
		}
		if bare == "" || strings.ContainsAny(bare[:1], "|&<>#([;\\") || strings.HasPrefix(bare, "2>") || !a.Quoted && slices.Contains(prose, bare) {
			return used
		}
		used += at[3]
		a.Words = append(a.Words, strings.Trim(bare, `"'`))
		if bare != text {
			return used
		}
	}
}
