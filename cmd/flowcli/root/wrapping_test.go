package root

import (
	"strings"
	"testing"
	"unicode/utf8"
)

func TestHelpFitsTheTerminal(t *testing.T) {
	s := newShell(t, &fake{})
	whole := s.run("add", "processor", "--help").out
	s.columns = 80
	for _, line := range []string{"--help", "add processor --help", "ls calls --help", "add socket --help", "dead --help"} {
		r := s.run(strings.Fields(line)...)
		_, listed, _ := strings.Cut(r.out, "\n\nOptions:")
		for l := range strings.Lines(listed) {
			if utf8.RuneCountInString(strings.TrimSuffix(l, "\n")) > 80 {
				t.Errorf("%s: %q", line, l)
			}
		}
	}
	if folded := s.run("add", "processor", "--help").out; strings.Join(strings.Fields(folded), " ") != strings.Join(strings.Fields(whole), " ") {
		t.Error("words were lost")
	}
}
