//go:build e2e

package features

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/internal/testsupport/testports"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

// TestPagesWorkAsShown follows each page from top to bottom in one bash process.
//
// A code block that starts with a comment such as "# shop.py" or "// shop.ts" is saved as that file.
// In a console block, a line that starts with "$ " is a command, and the lines below it must appear
// in its output, in order. In those lines, "..." matches any text. A command must succeed, unless its
// shown output starts with "Error". Other blocks are ignored. readme_test.go follows the README, and
// covers the sh blocks of the README and the tutorial.
func TestPagesWorkAsShown(t *testing.T) {
	for _, page := range []string{"docs/start.md", "docs/guides/durable-repair.md", "docs/guides/generators.md",
		"docs/guides/expressions.md", "docs/guides/connections.md", "docs/guides/batching.md", "docs/guides/conversations.md", "docs/guides/deploying.md", "docs/guides/data-flow.md"} {
		t.Run(filepath.Base(page), func(t *testing.T) {
			if page == "docs/start.md" {
				chaos.Long(t) // TestReadmeAndThenTutorialWorkAsShown also follows it
			}
			t.Parallel()
			newPageShell(t).followPage(page)
		})
	}
}

func TestWebhooksGuideWorksAsShown(t *testing.T) {
	t.Parallel()
	for _, program := range []string{"curl", "openssl"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip("SKIPPED: there is no " + program)
		}
	}
	shell := newPageShell(t)
	shell.check("export no_proxy=127.0.0.1", "")
	shell.followPage("docs/guides/webhooks.md")
}

// The guide continues with a project that is already deployed.
func TestCIGuideWorksAsShown(t *testing.T) {
	t.Parallel()
	shell := newPageShell(t)
	shell.follow("flow-node &", "")
	shell.check("flowcli init shop && cd shop && git init -q && git add . && git commit -qm Shop && flowcli spawn", "")
	shell.followPage("docs/guides/ci.md")
}

func (s *pageShell) followPage(page string) {
	text, err := os.ReadFile("../../" + page)
	chaos.Succeeds(s.t, err)
	s.followText(text)
}

func (s *pageShell) followText(text []byte) {
	t := s.t
	s.check(`flowcli() { command flowcli -o table "$@"; }`, "") // as on the reader's terminal
	if _, err := exec.LookPath("node"); err != nil {
		if before, _, found := bytes.Cut(text, []byte("\n## Node.js\n")); found {
			text = before
			t.Log("SKIPPED the last section: there is no Node.js")
		}
	}
	commands := 0
	for _, block := range fencedBlock.FindAllStringSubmatch(string(text), -1) {
		indent, language := block[1], block[2]
		body := strings.ReplaceAll("\n"+block[3], "\n"+indent, "\n")
		if name := fileComment.FindStringSubmatch(body); name != nil {
			s.check(fmt.Sprintf("cat > %s <<'END_OF_FILE'%sEND_OF_FILE", name[1], body), "")
		} else if language == "console" {
			for _, step := range strings.Split(body, "\n$ ")[1:] {
				command, shown, _ := strings.Cut(step, "\n")
				s.follow(command, shown)
				commands++
			}
		}
	}
	if commands == 0 || len(s.ports) == 0 {
		t.Errorf("the page ran %d commands and started %d nodes", commands, len(s.ports))
	}
}

var (
	fencedBlock = regexp.MustCompile("(?ms)^( *)```(\\w*)\n(.*?)^ *```$")
	fileComment = regexp.MustCompile(`^\n(?:#|//) ((?:src/)?\w+\.\w+)\n`)
)

// pageShell is a bash process with its own home directory and runtime directory, so that its nodes
// find only each other.
type pageShell struct {
	t      *testing.T
	home   string
	input  io.Writer
	output *bufio.Scanner
	ports  map[int]bool // the base ports of its nodes
	api    string       // the address of its first node
}

func newPageShell(t *testing.T) *pageShell {
	t.Helper()
	home := t.TempDir()
	clone := filepath.Dir(chaos.Bin(t))
	for _, dir := range []string{"bin", "run", "work"} {
		chaos.Succeeds(t, os.Mkdir(filepath.Join(home, dir), 0o700))
	}
	for link, target := range map[string]string{"flow": ".", "bin/flow-node": "bin/node", "bin/flowcli": "bin/flowcli"} {
		chaos.Succeeds(t, os.Symlink(filepath.Join(clone, target), filepath.Join(home, link)))
	}

	// The timeout only stops a command that hangs.
	ctx, cancel := context.WithTimeout(context.Background(), 5*soon)
	bash := exec.CommandContext(ctx, "bash")
	bash.Dir = filepath.Join(home, "work")
	for _, variable := range os.Environ() {
		if !strings.HasPrefix(variable, "FLOW_") && !strings.HasPrefix(variable, "XDG_") && !strings.HasPrefix(variable, "GIT_") {
			bash.Env = append(bash.Env, variable)
		}
	}
	// A version manager's shim may need the real home directory, so use the interpreter itself.
	python, err := exec.CommandContext(ctx, "python3", "-c", "import sys; print(sys.executable, end='')").Output()
	chaos.Succeeds(t, err)
	chaos.Succeeds(t, os.Symlink(string(python), filepath.Join(home, "bin/python3")))
	bash.Env = append(bash.Env,
		"HOME="+home, "XDG_RUNTIME_DIR="+home+"/run", "PATH="+home+"/bin:"+os.Getenv("PATH"),
		"PYTHONPATH="+clone+"/sdk/python",
		"GIT_AUTHOR_NAME=you", "GIT_AUTHOR_EMAIL=you@example.invalid",
		"GIT_COMMITTER_NAME=you", "GIT_COMMITTER_EMAIL=you@example.invalid")
	// The nodes are background jobs in the shell's process group.
	bash.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	bash.Cancel = func() error { return syscall.Kill(-bash.Process.Pid, syscall.SIGKILL) }
	input, err := bash.StdinPipe()
	chaos.Succeeds(t, err)
	output, err := bash.StdoutPipe()
	chaos.Succeeds(t, err)
	chaos.Succeeds(t, bash.Start())
	t.Cleanup(func() {
		cancel()
		_ = bash.Wait() // it was killed
		ctx, cancel := context.WithTimeout(context.Background(), soon)
		defer cancel()
		if err := chaos.Poll(ctx, "the nodes and workers to exit", func() bool { return len(chaos.Below(home)) == 0 }); err != nil {
			t.Error(err)
		}
		if log, err := os.ReadFile(filepath.Join(home, "nodes.log")); err == nil && t.Failed() {
			t.Logf("log of the nodes:\n%s", log)
		}
	})
	return &pageShell{t: t, home: home, input: input, output: bufio.NewScanner(output), ports: map[int]bool{}}
}

// follow runs a page's command, and waits wherever a reader would.
func (s *pageShell) follow(command, shown string) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), soon)
	defer cancel()
	switch {
	case command == "flow-node &":
		port, err := testports.Reserve(loopback)
		chaos.Succeeds(s.t, err)
		s.ports[port] = true
		s.api = cmp.Or(s.api, fmt.Sprintf("%s:%d", loopback, port))
		s.check(fmt.Sprintf("FLOW_PORT=%d >>~/nodes.log 2>&1 %s", port, command), shown)
		node := &chaos.Node{Host: loopback, Port: port}
		chaos.Succeeds(s.t, chaos.Poll(ctx, "the node to be ready", func() bool { _, ready := node.Ready(); return ready }))
		network, err := client.New(client.Options{Addresses: []string{node.Address()}, Patience: soon, Getenv: func(name string) string { return map[string]string{"HOME": s.home}[name] }})
		chaos.Succeeds(s.t, err)
		defer network.Close()
		// A new network is ready just before it gets its feature level.
		chaos.Succeeds(s.t, chaos.Poll(ctx, "the feature level to rise", func() bool {
			info, err := network.Network(ctx)
			chaos.Succeeds(s.t, err)
			return info.FeatureLevel == messages.FeatureLevel
		}))
	case strings.HasPrefix(command, "flow-node worker"):
		port, err := testports.Reserve(loopback)
		chaos.Succeeds(s.t, err)
		if !strings.Contains(command, " &") {
			s.check(fmt.Sprintf("FLOW_PORT=%d %s", port, command), shown)
			return
		}
		s.check(fmt.Sprintf("FLOW_PORT=%[1]d >~/%[1]d.log 2>&1 %s", port, command), shown)
		var output string
		if err := chaos.Poll(ctx, "its version to be current", func() bool {
			output, _ = s.run(fmt.Sprintf("cat ~/%d.log", port))
			return strings.Contains(output, "is current")
		}); err != nil {
			s.t.Fatalf("%s: %v\n%s", command, err, output)
		}
	case strings.HasPrefix(command, "flowcli dev"):
		if !strings.HasSuffix(command, "&") { // it starts a node, and the reader opens another terminal
			port, err := testports.Reserve(loopback)
			chaos.Succeeds(s.t, err)
			s.ports[port] = true
			command = fmt.Sprintf("env FLOW_PORT=%d %s &", port, command)
		}
		s.check(": >~/dev.log; >~/dev.log 2>&1 command "+command, shown) // not the shell function, so that $! is flowcli
		var output string
		if err := chaos.Poll(ctx, "the first deployment", func() bool { output, _ = s.run("cat ~/dev.log"); return strings.Contains(output, "Watching") }); err != nil {
			s.t.Fatalf("%s: %v\n%s", command, err, output)
		}
	case command == "flowcli status", command == "flowcli explain processor orders", strings.HasPrefix(command, `flowcli sql "select result`): // The pages tell the reader to wait.
		var output string
		if err := chaos.Poll(ctx, "the shown output", func() bool { output, _ = s.run(command); return containsShown(output, shown) }); err != nil {
			s.t.Fatalf("%s: %v\n%s", command, err, output)
		}
	default:
		s.check(strings.ReplaceAll(command, "127.0.0.1:7460", s.api), shown)
	}
}

// check runs a command and compares its output and exit status with what the page shows.
func (s *pageShell) check(command, shown string) {
	s.t.Helper()
	output, ok := s.run(command)
	s.t.Logf("$ %s\n%s", command, output)
	if ok == strings.HasPrefix(shown, "Error") || !containsShown(output, shown) {
		s.t.Fatalf("the command (success: %t) does not match the page, which shows:\n%s", ok, shown)
	}
}

// run returns a command's combined output, and reports whether it succeeded.
func (s *pageShell) run(command string) (output string, ok bool) {
	s.t.Helper()
	const marker = "command exited with "
	_, err := fmt.Fprintf(s.input, "{ %s\n} </dev/null 2>&1; printf '\\n%s%%d\\n' $?\n", command, marker)
	chaos.Succeeds(s.t, err)
	for s.output.Scan() {
		if status, done := strings.CutPrefix(s.output.Text(), marker); done {
			return output, status == "0"
		}
		output += s.output.Text() + "\n"
	}
	s.t.Fatalf("the shell exited during %q (%v):\n%s", command, s.output.Err(), output)
	return "", false
}

// containsShown reports whether the shown lines are whole lines of output, in the same order. It
// ignores differences in spacing.
func containsShown(output, shown string) bool {
	pattern := "(?m)"
	for line := range strings.Lines(shown) {
		words := strings.Fields(regexp.QuoteMeta(line))
		if len(words) > 0 && strings.TrimSpace(line) != "..." {
			pattern += `^ *` + strings.ReplaceAll(strings.Join(words, " +"), `\.\.\.`, ".*") + ` *\n(?s:.*)`
		}
	}
	return regexp.MustCompile(pattern).MatchString(output)
}

func TestShownOutputMatchesWholeLinesInOrder(t *testing.T) {
	const output = "call 7f failed\n12\n15\n"
	for shown, want := range map[string]bool{
		"call  ... failed\n...\n15\n": true,
		"12\n15":                      true,
		"15\n12":                      false,
		"5":                           false,
		"call ... finished":           false,
	} {
		if got := containsShown(output, shown); got != want {
			t.Errorf("containsShown(%q) = %t, want %t", shown, got, want)
		}
	}
}
