//go:build e2e

package features

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

// fleet is a lab whose nodes are servers, and the worker nodes that join them.
type fleet struct {
	*lab
	token string         // the file with the join token
	pool  *chaos.Network // the worker nodes; clients do not know them
}

func newFleet(t *testing.T, servers int) *fleet {
	t.Helper()
	return fleetOf(newLab(t, servers, "--role", "server"))
}

// fleetOf prepares a network of servers for worker nodes.
func fleetOf(l *lab) *fleet {
	t := l.T
	t.Helper()
	f := &fleet{lab: l, token: filepath.Join(l.Network.Dir, "token"), pool: &chaos.Network{Bin: l.Network.Bin, Dir: l.Network.Dir}}
	l.Until("the feature level to rise", soon, func() bool {
		info, err := l.Client.Network(t.Context())
		return err == nil && info.FeatureLevel == messages.FeatureLevel
	})
	if err := os.WriteFile(f.token, []byte(l.CLI("add", "join-token", "pool")), 0o644); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if f.pool.Close(); t.Failed() {
			chaos.ShowLogs(t, f.pool)
		}
	})
	return f
}

// join starts worker nodes and waits until they are ready.
func (f *fleet) join(count int, flags ...string) (nodes []*chaos.Node) {
	f.T.Helper()
	for range count {
		n, err := f.pool.Add(fmt.Sprint("w", len(f.pool.Nodes)+1))
		if err != nil {
			f.T.Fatal(err)
		}
		n.Flags = append([]string{"--role", "worker", "--cpus", "2", "--join-token", f.token}, flags...)
		for _, server := range f.Network.Nodes {
			n.Flags = append(n.Flags, "--join", server.GossipAddress())
		}
		chaos.StartNodes(f.T, n)
		nodes = append(nodes, n)
	}
	f.Until("the worker nodes to be ready", 5*soon, func() bool {
		return !slices.ContainsFunc(nodes, func(n *chaos.Node) bool { _, ok := n.Ready(); return !ok })
	})
	return nodes
}

// status returns a node's status in the model, or "" if the model does not have it.
func (f *fleet) status(n *chaos.Node) string {
	for _, o := range f.List(messages.Kind_KIND_NODE, "") {
		if o.Name == n.Name {
			return o.Status
		}
	}
	return ""
}

// hold starts a call that runs until release is called. It returns the call's node.
func (f *fleet) hold() (node *chaos.Node, release func() *messages.CallInfo) {
	f.T.Helper()
	held := chaos.NewLatch(f.T, f.Network)
	id := f.Submit("held.until", held.Argument())
	held.AwaitStart()
	at := f.Call(id).GetNode()
	return f.pool.Nodes[slices.IndexFunc(f.pool.Nodes, func(n *chaos.Node) bool { return n.Name == at })], func() *messages.CallInfo {
		held.Open()
		return f.Ended(id, "finished")
	}
}

func TestWorkerNodesComeAndGo(t *testing.T) {
	size := 47
	if testing.Short() {
		size = 4
	}
	f := newFleet(t, 3)
	f.join(size/2, "--stop-grace", "30m") // the test decides when the call on a stopping node completes
	f.Commit(f.Repository, "held.py", chaos.WaitsForFile)
	f.CLI("spawn", "-g", f.Repository, "-m", "held")
	f.AddProcessor("p", "--concurrency", fmt.Sprint(size), chaos.Spread(1))
	socket := f.AddSocket("p", "do_something")
	prefix := strings.TrimSuffix(strings.TrimPrefix(f.Run(socket, `"x"`, "finished").GetResult(), `"`), `x"`)

	ctx, cancel := context.WithCancel(t.Context())
	ledger, stop, done := chaos.NewLedger(f.Network, socket), make(chan struct{}), make(chan struct{})
	ledger.Patience = 5 * soon // calls wait while no worker node is left
	ledger.Rate = chaos.LoadRate()
	go func() { defer close(done); ledger.Drive(ctx, 2, stop) }()
	defer func() { cancel(); <-done }()
	goesOn := func(after string) {
		t.Helper()
		before := ledger.Len()
		f.Until("calls to complete after "+after, 5*soon, func() bool { return ledger.Len() > before+20 })
	}

	// Neither a join nor a graceful leave repeats an attempt.
	node, release := f.hold()
	f.join(size - size/2)
	goesOn("the joins")
	stopped := make(chan error, 1)
	go func() { stopped <- node.Stop() }()
	f.Until("the stopping node to lose its slots", soon, func() bool { return f.status(node) == "down" })
	if call := release(); call.GetResult() != "1" {
		t.Errorf("the call on the stopping node started %s times", call.GetResult())
	}
	if err := <-stopped; err != nil || f.status(node) != "" {
		t.Errorf("the node exited with %v, and its status is %q", err, f.status(node))
	}
	goesOn("SIGTERM")

	node, release = f.hold()
	node.Kill()
	if call := release(); call.GetResult() == "1" {
		t.Error("the call finished in the attempt that was killed")
	}
	f.Until("the killed node to be down", soon, func() bool { return f.status(node) == "down" })
	goesOn("SIGKILL")

	f.CLI("network", "rotate")
	server := chaos.LeaderOf(t, f.Network)
	server.Kill() // the worker nodes must connect again, with the certificates of the new secret
	goesOn("the loss of a server")
	chaos.StartNodes(t, server)
	f.AwaitReady()
	goesOn("a rotation")

	chaos.KillAll(f.pool.Nodes)
	f.Until("all worker nodes to be down", soon, func() bool {
		return !slices.ContainsFunc(f.pool.Nodes, func(n *chaos.Node) bool { return f.status(n) == "up" })
	})
	f.AwaitReady()
	chaos.StartNodes(t, node) // with the same data directory
	last := append(f.join(1), node)
	goesOn("the loss of all worker nodes")
	close(stop)
	<-done
	if err := ledger.Check(t.Context(), prefix); err != nil {
		t.Error(err)
	}
	for _, n := range f.pool.Nodes {
		for _, name := range []string{"groups", "state", "network-secret", "secret-keys"} {
			if _, err := os.Stat(filepath.Join(n.Data, name)); err == nil {
				t.Errorf("worker node %s has %s in its data directory", n.Name, name)
			}
		}
	}

	f.CLI("delete", "join-token", "pool")
	for _, n := range last {
		f.Until(n.Name+" to exit", soon, func() bool { return n.PID() == 0 })
		var exit *exec.ExitError
		if err := n.Stop(); !errors.As(err, &exit) || exit.ExitCode() != 1 || !strings.Contains(readLog(t, n), "the join token is unknown") {
			t.Errorf("%s exited with %v", n.Name, err)
		}
	}
}

func TestCopyOfAWorkerNodeLeavesTheOriginalItsCall(t *testing.T) {
	f := newFleet(t, 1)
	original := f.join(1, "--stop-grace", "30m")[0]
	image := t.TempDir()
	for _, name := range []string{"identity", "worker-key"} {
		text, err := os.ReadFile(filepath.Join(original.Data, name))
		if err = errors.Join(err, os.WriteFile(filepath.Join(image, name), text, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	startCopy := func(name string, flags ...string) *chaos.Node {
		n, err := f.pool.Add(name)
		if err == nil {
			err = os.CopyFS(n.Data, os.DirFS(image))
		}
		if err != nil {
			t.Fatal(err)
		}
		n.Flags = slices.Concat(original.Flags, flags, []string{"--runtime", t.TempDir()}) // as on another machine
		chaos.StartNodes(t, n)
		return n
	}
	f.Commit(f.Repository, "held.py", chaos.WaitsForFile)
	f.CLI("spawn", "-g", f.Repository, "-m", "held")
	_, release := f.hold()

	second := startCopy("second")
	f.Until("the copy to join", soon, func() bool { return f.status(second) == "up" })
	if status := f.status(original); status != "up" {
		t.Fatalf("the original's status is %q", status)
	}

	// A copy with the same name waits until the original has exited.
	original.Signal(syscall.SIGTERM)
	f.Until("the original to be stopping", soon, func() bool { return f.status(original) == "down" })
	namesake := startCopy("namesake", "--name", original.Name)
	f.Until("the name to be refused", soon, func() bool { return strings.Contains(readLog(t, namesake), "which is still stopping") })
	if call := release(); call.GetResult() != "1" {
		t.Errorf("the call started %s times", call.GetResult())
	}
	f.Until("the copy to get the name", soon, func() bool { _, ok := namesake.Ready(); return ok })
}

func readLog(t *testing.T, n *chaos.Node) string {
	t.Helper()
	text, err := os.ReadFile(n.LogFile())
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

const everyKindOfFunction = `import os
from elasticcode import Actor, Socket, actor, durable, event, pipeline, this_call

VERSION = %d

def size(text):
    return len(text)

def repeat(n):
    return "ab" * n

def secret():
    return os.environ["KEY"][::-1]

def read(path):
    try:
        return open(path).read()
    except OSError:
        return ""

def nested(n):
    return Socket("kinds.size")(Socket("kinds.repeat")(n))

def count(n):
    yield from range(n)

def streamed(n):
    return list(Socket("kinds.count").submit(n))

def returns_workflow(n):
    return pipeline([Socket("kinds.size").step_without_input("ab" * n)])

def calls(socket):
    try:
        return Socket(socket)("x")
    except Exception as error:
        return type(error).__name__

def returns_step(socket):
    return pipeline([Socket(socket).step_without_input("x")])

@actor
class Counter:
    def __init__(self):
        self.n = 0

    def add(self, n):
        self.n += n
        Socket("kinds.size").submit("ab" * 200_000)
        return self.n

def adds(n):
    return [Actor(Counter, "c").add(n) for _ in range(2)]

@durable
async def order(n):
    length = await Socket(size).submit("ab" * n)
    await event("go")
    return [length, VERSION]
`

func TestEveryKindOfFunctionRunsOnAWorkerNode(t *testing.T) {
	f := newFleet(t, 1)
	node := f.join(1)[0]
	chaos.CLI(t, f.Network, f.Network.Addresses()[0], "swordfish", "add", "secret", "KEY")
	f.Commit(f.Repository, "kinds.py", fmt.Sprintf(everyKindOfFunction, 1))
	f.CLI("spawn", "-g", f.Repository, "-m", "kinds", "-w", "4", "--secret", "KEY")
	f.WantResult("kinds.secret", "", `"hsifdrows"`)
	f.WantResult("kinds.nested", "300000", "600000") // the API proxy, with large arguments and results
	f.WantResult("kinds.streamed", "3", "[0,1,2]")
	f.WantResult("kinds.returns_workflow", "1", "2")
	f.WantResult("kinds.returns_workflow", "300000", "600000")
	f.WantResult("kinds.adds", "2", "[2,4]")

	// A durable call replays its journal on the commit that it started with, in a new process.
	order := f.Submit("kinds.order", "300000")
	f.Until("the durable call to wait for its event", soon, func() bool { return len(f.Call(order).GetAwaits()) > 0 })
	f.Commit(f.Repository, "kinds.py", fmt.Sprintf(everyKindOfFunction, 2))
	f.CLI("spawn", "-n", "kinds")
	if err := node.Stop(); err != nil {
		t.Fatal(err)
	}
	chaos.StartNodes(t, node)
	f.CLI("workflow", "answer", order, "go", "true")
	if got := f.Ended(order, "finished").GetResult(); got != "[600000,1]" {
		t.Errorf("the durable call returned %s", got)
	}

	f.Commit(f.Repository, "shop.py", "from elasticcode import task\n\n@task\ndef invoice(order):\n    return order + 1\n")
	f.CLI("spawn", "-g", f.Repository, "--app", "shop")
	f.WantResult("shop.invoice", "6", "7")

	// The server applies the processor's account, both to API requests and to returned workflows.
	f.CLI("add", "privilege", "-p", "kinds", "-n", "RUN_TASK", "--on", "kinds.*")
	f.WantResult("kinds.calls", `"kinds.size"`, "1")
	if got := f.Run("kinds.calls", `"shop.invoice"`, "finished").GetResult(); got != `"NotFound"` {
		t.Errorf("a call outside the processor's permissions ended with %s", got)
	}
	if got := f.Run("kinds.returns_step", `"shop.invoice"`, "failed").GetError(); !strings.Contains(got.GetMessage(), "is not allowed to run (permission RUN_TASK)") {
		t.Errorf("a workflow outside the processor's permissions failed with %v", got)
	}
	if out := chaos.TryCLI(t, f.Network, node.Address(), "", "ls", "secrets"); out.Code == 0 || !strings.Contains(out.Stderr, "authentication required") {
		t.Errorf("the worker node trusts its local user: %+v", out)
	}

	nodes := f.List(messages.Kind_KIND_NODE, "name="+node.Name)
	if nodes[0].GetNode().GetIsolation() == "admins" {
		fmt.Println("SKIPPED: hiding the join token from functions: this user cannot create mount namespaces")
	} else {
		f.WantResult("kinds.read", fmt.Sprintf("%q", f.token), `""`)
		f.WantResult("kinds.read", fmt.Sprintf("%q", filepath.Join(node.Data, "worker-key")), `""`)
	}
}
