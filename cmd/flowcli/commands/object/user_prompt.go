package object

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
)

// promptForUser asks for the name and email of a new user, and stores them in the flags.
func promptForUser(ctx context.Context, c *cli.CLI, flags *pflag.FlagSet) error {
	for _, field := range []struct{ flag, prompt string }{{"name", "Name: "}, {"email", "Email (optional): "}} {
		if flags.Changed(field.flag) {
			continue
		}
		fmt.Fprint(c.Err, field.prompt)
		text, err := readLine(cli.Interruptible{Ctx: ctx, From: c.In})
		if err != nil {
			return err
		}
		if text == "" && field.flag == "name" {
			return nil // the command reports the missing name
		}
		if text != "" {
			if err := flags.Set(field.flag, text); err != nil {
				return err
			}
		}
	}
	return nil
}

// readLine reads one line without buffering, so that later prompts receive the remaining input.
func readLine(in io.Reader) (string, error) {
	var line []byte
	for next := make([]byte, 1); ; line = append(line, next[0]) {
		_, err := io.ReadFull(in, next)
		if errors.Is(err, io.EOF) || err == nil && next[0] == '\n' {
			return strings.TrimSpace(string(line)), nil
		}
		if err != nil {
			return "", err
		}
	}
}
