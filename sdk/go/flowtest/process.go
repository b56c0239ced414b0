package flowtest

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// portTries is how often a node is started, because another program may have one of its ports.
const portTries = 8

func findNode() (string, error) {
	dir := os.Getenv("FLOW_BIN")
	program, err := exec.LookPath(filepath.Join(dir, "flow-node"))
	if err != nil && dir != "" {
		program, err = exec.LookPath(filepath.Join(dir, "node")) // its name in a build of Flow's repository
	}
	if err != nil {
		return "", fmt.Errorf("install flow-node in PATH, or set FLOW_BIN to its directory: %w", err)
	}
	return program, nil
}

// startNode starts a node until the end of the test, and returns the address of its API.
func startNode(t testing.TB, dir, relay string) (string, error) {
	program, err := findNode()
	if err != nil {
		return "", err
	}
	for try := 1; ; try++ {
		port, log := randomPort(), new(bytes.Buffer)
		node := exec.Command(program, "--test-clock", "--test-relay="+relay, fmt.Sprint("--data=", dir, "/data", try), "--runtime="+dir+"/run",
			fmt.Sprint("--port=", port), fmt.Sprint("--cpus=", workers), "--partitions=1", "--isolation=none", "--stop-grace=1ms", "--log-level=warn")
		node.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "FLOW_") || strings.HasPrefix(v, "OTEL_") })
		node.Stderr = log
		announced, err := node.StdoutPipe()
		if err != nil {
			return "", err
		}
		lifeline, err := node.StdinPipe() // the node stops at its end, even if this process is killed
		if err != nil {
			return "", err
		}
		if err := node.Start(); err != nil {
			return "", err
		}
		kill := time.AfterFunc(timeout, func() { _ = node.Process.Kill() })
		for lines := bufio.NewScanner(announced); lines.Scan(); {
			if strings.Contains(lines.Text(), "API on ") && kill.Stop() {
				t.Cleanup(func() {
					transport.CloseIdleConnections()
					lifeline.Close()
					kill.Reset(timeout)
					defer kill.Stop()
					if _ = node.Wait(); t.Failed() && log.Len() > 0 {
						t.Logf("flowtest: the node's log:\n%s", log)
					}
				})
				return fmt.Sprint("127.0.0.1:", port), nil
			}
		}
		if err := node.Wait(); !kill.Stop() {
			return "", fmt.Errorf("%s did not start within %v\n%s", program, timeout, log)
		} else if try == portTries {
			return "", fmt.Errorf("%s did not start: %v\n%s", program, err, log)
		}
	}
}
