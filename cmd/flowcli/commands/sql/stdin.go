package sql

import (
	"bufio"
	"context"
	"errors"
	"io"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/messages"
)

// Prompts for the first line of a statement and for continuation lines.
const (
	sqlPrompt = "sql> "
	sqlMore   = "...> "
)

// statements runs the semicolon-terminated statements on stdin. A script stops at the first error. An
// interactive session prints the error and continues.
func statements(ctx context.Context, c *cli.CLI, rows int32) error {
	typed := cli.IsTerminal(c.In)
	if c.In == nil {
		return messages.Errorf(messages.Invalid, "select", "", "missing SQL statement").WithHint(`flowcli sql "select state, count(*) from call group by state"`)
	}
	ask := func(prompt string) {
		if typed {
			_, _ = io.WriteString(c.Err, prompt)
		}
	}
	if typed {
		c.Notef("End each statement with a semicolon. Enter .tables to list tables, or .quit to exit.")
	}
	lines, text, run := bufio.NewReader(cli.Interruptible{Ctx: ctx, From: c.In}), "", 0
	for ask(sqlPrompt); ; {
		line, end := lines.ReadString('\n')
		if end != nil && !errors.Is(end, io.EOF) {
			return end
		}
		words := strings.Fields(line)
		if typed && text == "" && len(words) > 0 && strings.HasPrefix(words[0], ".") {
			if words[0] == ".quit" || words[0] == ".exit" {
				return nil
			}
			noteError(c, dotted(ctx, c, words))
			line = ""
		}
		text += line
		for {
			statement, rest, whole := cutStatement(text)
			if !whole && end == nil {
				break
			}
			if text = rest; strings.TrimSpace(statement) != "" {
				run++
				if err := selectRows(ctx, c, statement, rows); err != nil && !typed {
					return err
				} else {
					noteError(c, err)
				}
			}
			if !whole {
				break
			}
		}
		if end != nil {
			if run == 0 && !typed {
				return messages.Errorf(messages.Invalid, "select", "", "no SQL statement on stdin")
			}
			return nil
		}
		if text = strings.TrimLeft(text, " \t\r\n"); text == "" {
			ask(sqlPrompt)
		} else {
			ask(sqlMore)
		}
	}
}

// noteError prints err, if it is not nil.
func noteError(c *cli.CLI, err error) {
	if err != nil {
		c.Notef("%v", err)
	}
}

func dotted(ctx context.Context, c *cli.CLI, words []string) error {
	if words[0] != ".tables" && words[0] != ".schema" {
		return messages.Errorf(messages.Invalid, "run", words[0], "no such command").WithHint("available commands are .tables, .tables NAME and .quit")
	}
	return showTables(ctx, c, words[1:])
}

// cutStatement splits text at the first semicolon outside a string, a quoted name or a comment. whole is
// false if there is none.
func cutStatement(text string) (statement, rest string, whole bool) {
	for i := 0; i < len(text); i++ {
		end := ""
		switch {
		case text[i] == ';':
			return text[:i], text[i+1:], true
		case text[i] == '\'' || text[i] == '"' || text[i] == '`':
			end = text[i : i+1]
		case text[i] == '[':
			end = "]"
		case strings.HasPrefix(text[i:], "--"):
			end = "\n"
		case strings.HasPrefix(text[i:], "/*"):
			end = "*/"
		default:
			continue
		}
		i++
		length := strings.Index(text[i:], end)
		if length < 0 {
			break
		}
		i += length + len(end) - 1
	}
	return text, "", false
}
