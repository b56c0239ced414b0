package view

import (
	"regexp"
	"strings"
)

var plainShellWord = regexp.MustCompile(`^[\w./:=,-]+$`)

// ShellWord quotes a word if a shell would otherwise change it.
func ShellWord(word string) string {
	if plainShellWord.MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
