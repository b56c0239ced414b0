package view

import (
	"strings"
	"unicode/utf8"
)

// minDescriptionWidth is the narrowest that a description can be next to its name. A narrower one moves
// below the name.
const minDescriptionWidth = 30

// Wrap wraps lines that consist of a name and a description, with a hanging indent. If columns is 0, it
// returns text unchanged.
func Wrap(text string, columns int) string {
	if columns == 0 {
		return text
	}
	var lines []string
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		begin := len(line) - len(strings.TrimLeft(line, " "))
		gap := strings.Index(line[begin:], "  ")
		if utf8.RuneCountInString(line) <= columns || gap < 0 {
			lines = append(lines, line)
			continue
		}
		name := line[:begin+gap]
		words := strings.Fields(line[len(name):])
		indent := strings.Repeat(" ", utf8.RuneCountInString(line)-utf8.RuneCountInString(strings.TrimLeft(line[len(name):], " ")))
		if columns-len(indent) < minDescriptionWidth {
			lines = append(lines, name)
			indent = strings.Repeat(" ", 10)
			name = ""
		}
		lines = append(lines, WrapWords(name+indent[min(len(indent), utf8.RuneCountInString(name)):], indent, words, columns)...)
	}
	return strings.Join(lines, "\n") + "\n"
}

// WrapWords wraps words to the given width. The first line starts with begin, and the others with indent.
func WrapWords(begin, indent string, words []string, columns int) (lines []string) {
	current := begin
	for i, word := range words {
		if i > 0 && utf8.RuneCountInString(current)+1+utf8.RuneCountInString(word) > columns {
			lines, current = append(lines, current), indent+word
			continue
		}
		if i > 0 {
			current += " "
		}
		current += word
	}
	return append(lines, current)
}
