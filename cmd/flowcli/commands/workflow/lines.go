package workflow

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/messages"
)

// linesOf returns a file's lines as a JSON list of strings. It removes blank lines and all kinds of line
// endings, so that invisible characters cannot break a function.
func linesOf(ctx context.Context, c *cli.CLI, file string) (string, error) {
	text, err := c.ReadText(ctx, file)
	if err != nil {
		return "", err
	}
	lines := []string{}
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '\r' || r == '\n' }) {
		line = strings.TrimPrefix(line, "\ufeff") // concatenated files can each have a byte order mark
		if strings.TrimSpace(line) != "" {
			lines = append(lines, line)
		}
	}
	if strings.Contains(text, "\x00") {
		return "", messages.Errorf(messages.Invalid, "read", file, "the file cannot be read as text: it is binary, or is UTF-16 without a byte order mark").WithHint("decompress the file, or save it as UTF-8")
	}
	if i := slices.IndexFunc(lines, func(line string) bool { return !utf8.ValidString(line) }); i >= 0 {
		return "", messages.Errorf(messages.Invalid, "read", file, "line %.60q is not valid UTF-8", lines[i]).
			WithHint("if the file is Latin-1, use: iconv -f latin1 -t utf-8 FILE | flowcli workflow run … --lines -")
	}
	list, err := json.Marshal(lines)
	return string(list), err
}
