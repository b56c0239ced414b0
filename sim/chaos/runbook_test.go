//go:build e2e

package chaos

import (
	"context"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// shellBlock matches a fenced block of commands, which may be indented in a numbered step.
var shellBlock = regexp.MustCompile("(?s)```bash\n(.*?)```")

// runbook returns the commands in the bash blocks of a section of docs/operations, named as
// "PAGE#HEADING". Words are pairs of old and new strings to replace in each command. The installed
// name flow-node becomes node, its name in bin/.
func runbook(t *testing.T, section string, words ...string) (commands []string) {
	t.Helper()
	file, heading, _ := strings.Cut(section, "#")
	page, err := os.ReadFile("../../docs/operations/" + file)
	succeeds(t, err)
	_, text, _ := strings.Cut(string(page), "\n## "+heading+"\n")
	text, _, _ = strings.Cut(text, "\n## ")
	here := strings.NewReplacer(append([]string{"flow-node", "node"}, words...)...)
	for _, block := range shellBlock.FindAllStringSubmatch(text, -1) {
		for line := range strings.Lines(strings.TrimSpace(block[1])) {
			commands = append(commands, here.Replace(strings.TrimSpace(line)))
		}
	}
	if len(commands) == 0 {
		t.Fatalf("%s has no commands", section)
	}
	return commands
}

// typeIn runs a shell command as an operator on the network's first node would.
func typeIn(t *testing.T, w *Network, command string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), soon)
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

// typeAll runs the commands and returns their combined output.
func typeAll(t *testing.T, w *Network, commands []string) (out string) {
	t.Helper()
	for _, command := range commands {
		out += typeIn(t, w, command)
	}
	return out
}

// launch starts nodes and stops them when the test ends.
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

func hasWords(t *testing.T, text, words string) {
	t.Helper()
	if !strings.Contains(text, words) {
		t.Errorf("%q is not in:\n%s", words, text)
	}
}
