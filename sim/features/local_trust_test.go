//go:build e2e

package features

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

// callWithoutFiles sends a request as the client of a tunnel does, and returns its status and its token.
func callWithoutFiles(t *testing.T, address, method, token, body string) (status int, issued string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+address+"/flow.v1."+method, strings.NewReader(body))
	chaos.Succeeds(t, err)
	request.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + token}}
	response, err := http.DefaultClient.Do(request)
	chaos.Succeeds(t, err)
	defer response.Body.Close()
	var credential struct{ Token string }
	chaos.Succeeds(t, json.NewDecoder(response.Body).Decode(&credential))
	return response.StatusCode, credential.Token
}

const callsItsNode = `
import http.client
import os
from elasticcode import connect

def who():
    return connect(os.environ["FLOW_API"].replace("127.0.0.1", "localhost")).ask("Access/WhoAmI", {})["local"]

def without_an_sdk(sends_token):
    headers = {"Content-Type": "application/json", "Authorization": "Bearer " + os.environ["FLOW_TOKEN"] * sends_token}
    node = http.client.HTTPConnection(os.environ["FLOW_API"].removeprefix("http://"))
    node.request("POST", "/flow.v1.Objects/GetNetwork", "{}", headers)
    return node.getresponse().status
`

func TestLocalTrustNeedsTheUsersFiles(t *testing.T) {
	t.Parallel()
	s := newPageShell(t)
	s.follow("flow-node &", "")
	if status, _ := callWithoutFiles(t, s.api, "Objects/GetNetwork", "", "{}"); status != http.StatusUnauthorized {
		t.Errorf("a request without the secret got status %d", status)
	}
	s.check("XDG_CONFIG_HOME=~/other flowcli ls nodes", "Error: ...authentication required...\n...flowcli token...")
	s.check("flowcli login && flowcli logout", "...already authenticated...\n...not logged in...")
	s.check("rm ~/.config/elasticflow/credentials && flowcli whoami", "this user runs the node...")
	s.check("git init -q && cat >names.py <<'END'"+callsItsNode+"END", "")
	s.check("git add . && git commit -qm Names && flowcli spawn -g . -m names && flowcli run names.who", "true")
	s.check("flowcli run names.without_an_sdk true && flowcli run names.without_an_sdk false", "200\n401")
	s.check(`python3 -c "import json, urllib.request as r; print(json.load(r.urlopen('http://`+s.api+`/readyz')))"`, "{'ready': True}")

	for _, command := range []string{"cat ~/nodes.log", "flowcli ui"} {
		output, _ := s.run(command)
		link := regexp.MustCompile(`http://` + s.api + `/ui/#code=(\w+)`).FindStringSubmatch(output)
		if link == nil {
			t.Fatalf("%s shows no link:\n%s", command, output)
		}
		login := fmt.Sprintf(`{"code": %q}`, link[1])
		_, session := callWithoutFiles(t, s.api, "Access/Login", "", login)
		first, _ := callWithoutFiles(t, s.api, "Objects/GetNetwork", session, "{}")
		if second, _ := callWithoutFiles(t, s.api, "Access/Login", "", login); first != http.StatusOK || second != http.StatusUnauthorized {
			t.Errorf("the link of %s got status %d, and then %d", command, first, second)
		}
	}
	s.check("flowcli token", "flow_...")
	s.check("kill %1 && wait %1; ! grep flowlocal_ ~/.config/elasticflow/credentials", "")
}

// askingProgram sends one request for each line of its input.
const askingProgram = `
import sys
from elasticcode import FlowError, connect

network = connect(sys.argv[1])
for _ in sys.stdin:
    try:
        print(bool(network.ask("Objects/GetNetwork", {}, patience=300)["nodes"]), flush=True)
    except FlowError as error:
        print(type(error).__name__, flush=True)
`

// startAsking starts a program with the Python package beside a directory of programs.
func startAsking(t *testing.T, bin, address string) (pid int, ask func() string) {
	cmd := exec.CommandContext(t.Context(), "python3", "-Bc", askingProgram, address)
	cmd.Env, cmd.Stderr = append(os.Environ(), "PYTHONPATH="+filepath.Join(bin, "../sdk/python")), t.Output()
	input, err := cmd.StdinPipe()
	chaos.Succeeds(t, err)
	output, err := cmd.StdoutPipe()
	chaos.Succeeds(t, err)
	chaos.Succeeds(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // it reports the cancellation
	lines := bufio.NewScanner(output)
	return cmd.Process.Pid, func() string {
		fmt.Fprintln(input)
		lines.Scan()
		return lines.Text()
	}
}

// Each program prints whether a node has accepted its request, which needs a permission.
const (
	askingNodeProgram = `const { connect, NotFound } = require(process.argv[1])
connect().socket("a.missing").enqueue().catch((error) => console.log(error instanceof NotFound || error))`
	askingGoProgram = `package main

import ("context"; "errors"; "fmt"; "github.com/elasticcode/flow/sdk/go/flow")

func main() {
	client, _ := flow.NewClient(flow.Config{})
	_, err := flow.Socket[int, int]("a.missing").Enqueue(context.Background(), client, 1)
	if errors.Is(err, flow.ErrNotFound) { fmt.Println(true) } else { fmt.Println(err) }
}`
)

// buildWithSDK compiles a Go program with the SDK in the folder go of a directory, and returns its path.
func buildWithSDK(t *testing.T, sdk, source string) string {
	dir := t.TempDir()
	module := "module asks\n\ngo 1.24\n\nrequire github.com/elasticcode/flow/sdk/go v0.0.0\n\nreplace github.com/elasticcode/flow/sdk/go => " + sdk + "/go\n"
	for name, text := range map[string]string{"go.mod": module, "main.go": source} {
		chaos.Succeeds(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	cmd := exec.CommandContext(t.Context(), "go", "build")
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "GOPROXY=off")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return filepath.Join(dir, "asks")
}

// wantOtherSDKsAccepted checks that the npm package and the Go SDK beside a directory of programs find the local secret.
func wantOtherSDKsAccepted(t *testing.T, bin, address string) {
	sdk, err := filepath.Abs(filepath.Join(bin, "../sdk"))
	chaos.Succeeds(t, err)
	for _, words := range [][]string{{"node", "-e", askingNodeProgram, sdk + "/typescript/elasticcode"}, {buildWithSDK(t, sdk, askingGoProgram)}} {
		cmd := exec.CommandContext(t.Context(), words[0], words[1:]...)
		cmd.Env = append(os.Environ(), "FLOW_API="+address)
		if out, err := cmd.CombinedOutput(); err != nil || string(out) != "true\n" {
			t.Errorf("%s: %v\n%s", words[0], err, out)
		}
	}
}

func TestARollingUpgradeLocksOutNoRunningClient(t *testing.T) {
	released, current := chaos.LastRelease(t), chaos.Bin(t)
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	w, err := chaos.New(released, t.TempDir(), 3, "--runtime=") // as users start them
	chaos.Succeeds(t, err)
	t.Cleanup(w.Close)
	chaos.Succeeds(t, w.Start())
	cli := func(bin string, args ...string) string {
		t.Helper()
		// The last node is upgraded last, so it also gets the secret while it cannot know it.
		out, err := (&chaos.Network{Bin: bin}).CLI(t.Context(), w.Nodes[2].Address()+","+w.Nodes[0].Address(), nil, args...)
		if err != nil || out.Code != 0 {
			t.Fatalf("flowcli %v of %s: %+v, %v", args, bin, out, err)
		}
		return out.Stdout + out.Stderr
	}
	awaitLevel := func(level uint32) {
		t.Helper()
		for _, n := range w.Nodes {
			chaos.Succeeds(t, chaos.Until(t.Context(), "three servers at their level", func() bool {
				if _, ready := n.Ready(); !ready {
					return false
				}
				info := chaos.NetworkOf(t, n)
				return info.FeatureLevel == level && info.LossesTolerated == 1
			}))
		}
	}
	restart := func(n *chaos.Node) {
		t.Helper()
		chaos.Succeeds(t, n.Stop())
		n.Bin = current
		chaos.Succeeds(t, n.Start())
		awaitLevel(messages.Level070)
	}
	want := func(step, want string, programs ...func() string) {
		t.Helper()
		for i, ask := range programs {
			if got := ask(); got != want {
				t.Fatalf("%s, program %d got %q, want %s", step, i, got, want)
			}
		}
	}
	awaitLevel(messages.Level070)
	used := w.Nodes[1]
	oldPID, oldProgram := startAsking(t, released, used.Address())
	_, newProgram := startAsking(t, current, used.Address())
	want("before the upgrade", "True", oldProgram, newProgram)
	for _, n := range w.Nodes {
		restart(n)
		want("after the upgrade of "+n.Name, "True", oldProgram, newProgram)
		cli(released, "ls", "nodes")
	}

	restart(used) // it must not forget the programs
	restartedPID, restartedProgram := startAsking(t, released, used.Address())
	want("after its restart", "True", restartedProgram)
	for _, command := range []string{"upgrade check", "status"} {
		out := cli(current, strings.Fields(command)...)
		if !strings.Contains(out, fmt.Sprintf("(pid %d) on %s", oldPID, used.Name)) || strings.Contains(out, fmt.Sprintf("(pid %d)", restartedPID)) {
			t.Errorf("%s must name pid %d, and not %d:\n%s", command, oldPID, restartedPID, out)
		}
	}

	cli(current, "upgrade", "finish", "--yes")
	awaitLevel(messages.FeatureLevel)
	want("at the next level", "True", restartedProgram, newProgram)
	want("without a restart", "Denied", oldProgram)
	wantOtherSDKsAccepted(t, released, used.Address())
	cli(released, "ls", "nodes")
	if out := cli(released, "ui"); !strings.Contains(out, "#code=") {
		t.Errorf("the last release's flowcli prints no link: %s", out)
	}
}
