package dev

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/messages"
)

// The network stores its refusal of an app's functions as text without a kind, so these patterns must
// match that text. They only select a hint or a question.
var (
	needsForce = regexp.MustCompile(`[;,]? (or )?(use|add) --force.*`)
	needsReset = regexp.MustCompile(`still used by plugs|cannot be changed to run an app`)
	socketUsed = regexp.MustCompile(`is already used by processor ([^\s;:]+)`)
	keepsState = regexp.MustCompile(`@actor\(name="[^"]*"\)`)
)

// command returns this run's command line without --reset, and with more arguments.
func (d *development) command(more ...string) string {
	return commandLine(slices.Concat(d.arguments, d.flags, more))
}

// commandIn returns the command line that develops the project in dir.
func (d *development) commandIn(dir string) string {
	if current, _ := os.Getwd(); current == dir { // the long form works everywhere
		return commandLine(d.flags)
	}
	return commandLine(append([]string{dir}, d.flags...))
}

func commandLine(arguments []string) string {
	line := "flowcli dev"
	for _, word := range arguments {
		line += " " + view.ShellWord(word)
	}
	return line
}

// flowcli returns the start of another command for the same network.
func (d *development) flowcli() string {
	if at := slices.IndexFunc(d.flags, func(flag string) bool { return strings.HasPrefix(flag, "--api=") }); at >= 0 {
		return "flowcli " + view.ShellWord(d.flags[at])
	}
	return "flowcli"
}

func (d *development) deleteCommand(processor string) string {
	return d.flowcli() + " delete processor " + view.ShellWord(processor) + " --force"
}

// besideOrDelete returns the hint for a processor that is in the way, and that dev must not delete.
func (d *development) besideOrDelete(processor string) string {
	return fmt.Sprintf("to run your files with other socket names, or to delete processor %s with its calls and state, run one of:\n  %s\n  %s && %s",
		processor, d.command("--prefix", d.prefix+"dev"), d.deleteCommand(processor), d.command())
}

// withRemedy rewrites the error of a save for the user of dev. If a reset would fix the error, it also
// returns the processors to delete.
func (d *development) withRemedy(ctx context.Context, err error) (obstacles []*messages.Object, _ error) {
	reason, hint := cli.SplitError(err)
	other, isOther := errors.AsType[OtherCode](err)
	text, obstacle := reason+"; "+hint, d.processor
	clash := socketUsed.FindStringSubmatch(text)
	if clash != nil {
		obstacle = clash[1]
	}
	switch {
	case other.Replaceable:
		hint = fmt.Sprintf("to run your files instead of the deployed code until the next flowcli spawn, or with other socket names, run one of:\n  %s\n  %s",
			d.command("--replace"), d.command("--prefix", d.prefix+"dev"))
	case isOther || clash != nil || needsForce.MatchString(text) || needsReset.MatchString(text):
		reason, hint = needsForce.ReplaceAllString(reason, ""), d.besideOrDelete(obstacle)
		own, _ := d.resettable(ctx) // the first hint needs no reset
		if slices.ContainsFunc(own, func(o *messages.Object) bool { return o.Name == obstacle }) {
			obstacles, hint = own, "to delete this project's calls and state, start again with:\n  "+d.command("--reset")
		}
		if rename := keepsState.FindString(text); rename != "" && d.isPython() {
			hint = "a renamed class keeps its state with " + rename + "; " + hint
		}
	case errors.Is(err, messages.NotFound) && d.served && (d.module != "" || d.isApp):
		hint = strings.TrimPrefix(hint+"; if you moved the code, start again with its new name, or with:\n  "+commandLine([]string{d.dir}), "; ")
	case hint == "" && lacksFile(reason):
		hint = ignoredFiles
	case hint == "" && d.debugger != nil && lacksPackage(reason):
		hint = "with --debug, Node.js uses the packages in your directory; install them, for example with npm install, and save again"
	}
	return obstacles, command.WithHint(reworded{err, d.localPaths(reason)}, strings.TrimSuffix(hint, worktree.CommitHint))
}

// reworded is an error with another text, and the same exit code.
type reworded struct {
	cause error
	text  string
}

func (r reworded) Error() string { return r.text }
func (r reworded) Unwrap() error { return r.cause }

func (d *development) isPython() bool {
	return strings.HasSuffix(projectFile(d.dir), ".toml") || projectFile(d.dir) == ""
}

// noteLeftBehind names a processor that no longer gets the saves, because the code was renamed.
func (d *development) noteLeftBehind(processor string) {
	d.c.Notef("Processor %s still runs your earlier code. To delete it with its calls and state, run:\n  %s", processor, d.deleteCommand(processor))
}
