package cli

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"

	"github.com/elasticcode/flow/messages"
)

// runNode replaces this process with a node, so that the node receives signals and sets the exit code.
func runNode(ctx context.Context, flags []string) error {
	path, err := NodeProgram(ctx)
	if err != nil {
		return err
	}
	return syscall.Exec(path, append([]string{path}, flags...), os.Environ())
}

// NodeProgram returns the path of flow-node.
func NodeProgram(ctx context.Context) (string, error) {
	if runtime.GOOS == "windows" {
		return "", messages.Errorf(messages.Unavailable, "start a node", "", "nodes do not run on Windows").WithHint("install Flow in WSL")
	}
	self, _ := os.Executable() // on failure, only PATH is searched
	beside := filepath.Dir(self)
	for _, program := range []string{filepath.Join(beside, "flow-node"), "flow-node", filepath.Join(beside, "node")} {
		// A program called node may be Node.js.
		if help, _ := exec.CommandContext(ctx, program, "--help").CombinedOutput(); !strings.Contains(string(help), "--join") {
			continue
		}
		return exec.LookPath(program)
	}
	return "", messages.Errorf(messages.Unavailable, "start a node", "", "flow-node was not found in flowcli's directory or in PATH").WithHint("install it with: make install")
}

// openURL starts a browser, and does not wait for it to exit.
func openURL(url string) error {
	command := strings.Fields(os.Getenv("BROWSER"))
	switch {
	case len(command) > 0:
	case runtime.GOOS == "darwin":
		command = []string{"open"}
	case runtime.GOOS == "windows":
		command = []string{"rundll32", "url.dll,FileProtocolHandler"}
	case os.Getenv("DISPLAY")+os.Getenv("WAYLAND_DISPLAY") == "":
		return errors.New("this session has no graphical display")
	default:
		command = []string{"xdg-open"}
	}
	return exec.Command(command[0], append(command[1:], url)...).Start()
}
