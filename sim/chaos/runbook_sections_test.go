//go:build e2e

package chaos

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	// markdownToken matches a fenced block, a heading, a list's second step, or a command in the text.
	markdownToken = regexp.MustCompile("(?ms)^ *```(\\w*)\n(.*?)^ *```$|^#+ ([^\n]+)|^2\\. |`((?:flowcli|flow-node)\\s[^`]+)`")
	flowCommand   = regexp.MustCompile(`\b(flowcli|flow-node) `)
)

// section is the part of a page from one heading to the next.
type section struct {
	heading  string
	commands []string // from shell blocks and from the text, in order
	inBlocks int      // how many commands in shell blocks run one of Flow's programs
	numbered bool     // it has numbered steps
	console  bool     // it has a console block, which the test of its page runs
}

func sectionsOf(page string) []*section {
	all := []*section{{}}
	for _, token := range markdownToken.FindAllStringSubmatch(page, -1) {
		s, language, block, heading, inline := all[len(all)-1], token[1], token[2], token[3], token[4]
		switch {
		case heading != "":
			all = append(all, &section{heading: heading})
		case inline != "":
			s.commands = append(s.commands, strings.Join(strings.Fields(inline), " "))
		case block == "":
			s.numbered = true
		case language == "console":
			s.console = true
		case language == "bash" || language == "sh":
			s.inBlocks += len(flowCommand.FindAllString(block, -1))
			for line := range strings.Lines(strings.ReplaceAll(block, "\\\n", "")) {
				s.commands = append(s.commands, strings.TrimSpace(line))
			}
		}
	}
	return all
}

// procedures returns the commands of each procedure, by "PAGE#HEADING". Every section of trouble.md with
// a command is a procedure. A guide's section needs several commands in blocks, or numbered steps, or
// must describe a repair.
func procedures(t *testing.T) map[string][]string {
	const trouble = "../../docs/operations/trouble.md"
	guides, err := filepath.Glob("../../docs/guides/*.md")
	succeeds(t, err)
	all := map[string][]string{}
	for _, file := range append(guides, trouble) {
		page, err := os.ReadFile(file)
		succeeds(t, err)
		for _, s := range sectionsOf(string(page)) {
			steps := s.inBlocks > 1 || s.numbered && !s.console || strings.HasPrefix(s.heading, "Repair")
			if len(s.commands) > 0 && (file == trouble || steps) {
				all[filepath.Base(file)+"#"+s.heading] = s.commands
			}
		}
	}
	return all
}

func TestSectionsHaveTheirCommandsInOrder(t *testing.T) {
	page := "# One\n1. Run `flowcli a\n   b`, not `other`.\n2. Then:\n   ```sh\n   flowcli c \\\n-d\n   ```\n```python\n# no heading\n```\n## Two\n`flow-node e`\n"
	all := sectionsOf(page)
	if len(all) != 3 || !slices.Equal(all[1].commands, []string{"flowcli a b", "flowcli c -d"}) || !all[1].numbered || all[2].numbered {
		t.Errorf("got %d sections, and the first is %+v", len(all)-1, all[1])
	}
}
