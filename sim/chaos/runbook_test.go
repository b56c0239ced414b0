//go:build e2e

package chaos

import (
	"context"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"
)

// typedCommand is a command at the start of a table's last cell, or a line of a block.
var typedCommand = regexp.MustCompile("(?m)^\\|.+\\| `([^`]+)`[^|\n]*\\|$|^(flow(?:cli|-node) .*)$")

// runbook gives the commands of "PAGE#HEADING" in docs/operations, or those above the page's first section, with pairs of words
// replaced. What `make install` puts into the PATH as flow-node is bin/node.
func runbook(t *testing.T, page string, words ...string) (commands []string) {
	t.Helper()
	file, heading, below := strings.Cut(page, "#")
	whole, err := os.ReadFile("../../docs/operations/" + file)
	succeeds(t, err)
	text := string(whole)
	if below {
		_, text, _ = strings.Cut(text, "\n## "+heading+"\n")
	}
	text, _, _ = strings.Cut(text, "\n## ")
	here := strings.NewReplacer(append([]string{"flow-node", "node"}, words...)...)
	for _, found := range typedCommand.FindAllStringSubmatch(text, -1) {
		commands = append(commands, here.Replace(found[1]+found[2]))
	}
	if len(commands) == 0 {
		t.Fatalf("%s has no commands", page)
	}
	return commands
}

// typeIn lets a shell carry out a command as an operator at a network's first node would.
func typeIn(t *testing.T, w *Network, command string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	out, err := shellAt(ctx, w, command).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", command, err, out)
	}
	t.Logf("$ %s\n%s", command, strings.TrimSpace(string(out)))
	return string(out)
}

func shellAt(ctx context.Context, w *Network, command string) *exec.Cmd {
	shell := exec.CommandContext(ctx, "sh", "-c", command)
	shell.Env = append(os.Environ(), "PATH="+w.Bin+":"+os.Getenv("PATH"), "FLOW_API="+w.Nodes[0].Address())
	return shell
}

// typeAll gives all that some commands print.
func typeAll(t *testing.T, w *Network, commands []string) (out string) {
	t.Helper()
	for _, command := range commands {
		out += typeIn(t, w, command)
	}
	return out
}

// launch starts nodes of a network for the length of a test.
func launch(t *testing.T, w *Network, nodes ...*Node) {
	t.Helper()
	t.Cleanup(func() {
		if w.Close(); t.Failed() {
			showLogs(t, w)
		}
	})
	start(t, nodes...)
}

func execute(t *testing.T, dir, program string, args ...string) {
	t.Helper()
	c := exec.CommandContext(t.Context(), program, args...)
	c.Dir = dir
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", c, err, out)
	}
}

func succeeds(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func hasWords(t *testing.T, text, words string) {
	t.Helper()
	if !strings.Contains(text, words) {
		t.Errorf("%q is not in:\n%s", words, text)
	}
}
