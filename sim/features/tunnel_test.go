//go:build e2e

package features

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
	"github.com/elasticcode/flow/sim/chaos/firewall"
)

const transferringFunctions = `import hashlib, random
from elasticcode import Blob, Socket, actor, Actor, durable, this_call

def produce(size):
    return random.Random(1).randbytes(size)

def consume(data):
    return hashlib.sha256(data).digest() == hashlib.sha256(produce(len(data))).digest() and len(data)

def same(data):
    return data

def lazily(data: Blob):
    with data.open() as file:
        return consume(file.read())

def pieces(size):
    for i in range(3):
        this_call().checkpoint(produce(size + i))
        yield produce(size + i)

def streamed(size):
    return [len(piece) for piece in Socket("far.pieces").submit(size)]

@actor
class Store:
    def put(self, size):
        self.data = produce(size)

    def get(self):
        return self.data

def stored(size):
    Actor(Store, "s").put(size)
    return consume(Actor(Store, "s").get())

@durable
async def relay(size):
    data = await Socket(produce).submit(size)
    data = await Socket(same).submit(data)
    return [await Socket(function).submit(data) for function in (consume, lazily)]

def talk():
    print("hello from afar")
`

// steppingFunction has steps that read and return their parent's blob, and emit one of their own.
const steppingFunction = `from elasticcode import Socket, durable, step, this_call

def produce(size):
    return b"x" * size

@durable
async def measure(size):
    data = await Socket(produce).submit(size)
    await step("emit", lambda: this_call().emit(produce(size)))
    same = await step("pass on", lambda: data)
    return await step("read", lambda: len(same.read_bytes()))
`

// newRestrictedFleet is newFleet with a restricted default scheduler.
func newRestrictedFleet(t *testing.T, servers int) *fleet {
	f := newFleet(t, servers)
	f.CLI("update", "scheduler", "default", "--restricted")
	return f
}

// startByURL starts a worker node that joins by URL, with further environment variables.
func (f *fleet) startByURL(url string, variables ...string) *chaos.Node {
	f.T.Helper()
	n, err := f.pool.Add(fmt.Sprint("w", len(f.pool.Nodes)+1))
	if err != nil {
		f.T.Fatal(err)
	}
	n.Flags, n.Env = []string{"--role", "worker", "--cpus", "4", "--join-token", f.token, "--join", url}, variables
	chaos.StartNodes(f.T, n)
	f.T.Cleanup(func() { n.Stop() }) // while its proxies are still running
	return n
}

func (f *fleet) waitUp(n *chaos.Node) *chaos.Node {
	f.T.Helper()
	f.Until(n.Name+" to be up", soon, func() bool { return f.status(n) == "up" })
	return n
}

// runsEverything runs each kind of function, and passes blobs of a size between calls.
func (f *fleet) runsEverything(blobBytes int) {
	f.T.Helper()
	f.Commit(f.Repository, "kinds.py", fmt.Sprintf(everyKindOfFunction, 1))
	f.Commit(f.Repository, "far.py", transferringFunctions)
	f.CLI("spawn", "-g", f.Repository, "-m", "kinds", "-w", "2")
	f.CLI("spawn", "-g", f.Repository, "-m", "far", "-w", "2")
	f.Commit(f.Repository, "stepping.py", steppingFunction)
	f.CLI("spawn", "-g", f.Repository, "-m", "stepping")
	f.WantResult("stepping.measure", "300000", "300000")
	f.WantResult("kinds.nested", "150000", "300000")
	f.WantResult("kinds.returns_workflow", "150000", "300000")
	f.WantResult("kinds.adds", "2", "[2,4]")
	f.WantResult("far.stored", "300000", "300000")
	f.WantResult("far.streamed", "300000", "[300000,300001,300002]")
	relay := f.Submit("far.relay", fmt.Sprint(blobBytes))
	f.Until("the blob to be passed on", 5*soon, func() bool { return f.Call(relay).GetFinished() != 0 })
	if got, want := f.Ended(relay, "finished").GetResult(), fmt.Sprintf("[%d,%[1]d]", blobBytes); got != want {
		f.T.Errorf("the durable call returned %s, want %s", got, want)
	}
	if log := f.CLI("logs", f.Run("far.talk", "", "finished").GetId()); !strings.Contains(log, "hello from afar") {
		f.T.Errorf("the call's log is %q", log)
	}
	if got := f.Run("kinds.calls", `"far.talk"`, "finished").GetResult(); got != `"NotFound"` {
		f.T.Errorf("a call from a restricted pool to another processor ended with %s", got)
	}
	for _, server := range f.Network.Nodes {
		if log := readLog(f.T, server); strings.Contains(log, "denied a worker node's request") {
			f.T.Errorf("%s has denied a request of the node", server.Name)
		}
	}
}

// survivesRestarts restarts the proxy and then a server, while calls are running.
func (f *fleet) survivesRestarts(proxy *nginx) {
	f.T.Helper()
	f.Commit(f.Repository, "held.py", chaos.WaitsForFile)
	f.CLI("spawn", "-g", f.Repository, "-m", "held")
	f.AddProcessor("p", chaos.Spread(1))
	socket := f.AddSocket("p", "do_something")
	prefix := strings.TrimSuffix(strings.TrimPrefix(f.Run(socket, `"x"`, "finished").GetResult(), `"`), `x"`)
	ctx, cancel := context.WithCancel(f.T.Context())
	ledger, stop, done := chaos.NewLedger(f.Network, socket), make(chan struct{}), make(chan struct{})
	ledger.Patience, ledger.Rate = soon, chaos.LoadRate()
	go func() { defer close(done); ledger.Drive(ctx, 2, stop) }()
	defer func() { cancel(); <-done }()
	continues := func(after string) {
		f.T.Helper()
		before := ledger.Len()
		f.Until("calls to complete after "+after, soon, func() bool { return ledger.Len() > before+10 })
	}
	requeued := func() (n int) {
		for _, server := range f.Network.Nodes {
			n += strings.Count(readLog(f.T, server), "calls_requeued")
		}
		return n
	}

	_, release := f.hold()
	continues("the start")
	before := requeued()
	proxy.kill()
	proxy.start()
	continues("the proxy's restart")
	if call := release(); call.GetResult() != "1" || requeued() > before {
		f.T.Errorf("after the proxy's restart, the call started %s times, and calls were queued again %d times", call.GetResult(), requeued()-before)
	}

	_, release = f.hold()
	server := chaos.LeaderOf(f.T, f.Network)
	server.Kill()
	continues("the loss of a server")
	chaos.StartNodes(f.T, server)
	f.AwaitReady()
	continues("the server's restart")
	release()
	close(stop)
	<-done
	if err := ledger.Check(f.T.Context(), prefix); err != nil {
		f.T.Error(err)
	}
}

// blobBytes returns the size of the blob that a test transfers.
func blobBytes() int {
	if testing.Short() {
		return 1e6
	}
	return 100e6
}

func TestWorkerNodeJoinsByURLOverASlowLink(t *testing.T) {
	f := newRestrictedFleet(t, 3)
	proxy := startNginx(f.lab, loopback)
	f.waitUp(f.startByURL("https://"+proxyName+"/flow", "HTTPS_PROXY="+slowForwardProxy(t, proxy.secure), "NO_PROXY=localhost", "SSL_CERT_FILE="+proxy.certificate()))
	f.runsEverything(blobBytes())
	f.survivesRestarts(proxy)

	misled := f.startByURL("http://" + proxy.address + "/plain")
	f.Until("the node to show the lines for nginx", soon, func() bool { return strings.Contains(readLog(t, misled), "proxy_set_header Upgrade $http_upgrade;") })
}

// ownNamespace runs the test again in a network namespace that only routes to the namespaces of n nodes.
// It returns nil in the original process.
func ownNamespace(t *testing.T, n int) *firewall.Wall {
	if !firewall.Inside() {
		err := firewall.Again(t.Context(), "-test.run=^"+t.Name()+"$", "-test.count=1", "-test.v", fmt.Sprint("-test.short=", testing.Short()))
		if errors.Is(err, firewall.ErrNotAllowed) {
			fmt.Printf("SKIPPED: %s: %v\n", t.Name(), err)
			t.Skip(err)
		} else if err != nil {
			t.Fatalf("in its own network: %v", err)
		}
		return nil
	}
	wall, err := firewall.New(n, func(err error) { t.Error(err) })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(wall.Close)
	return wall
}

const noInboundConnections = `table ip nat_like {
	chain input {
		type filter hook input priority 0; policy drop
		iif lo accept
		ct state established accept
	}
}`

func TestWorkerNodeJoinsByURLBehindAFirewall(t *testing.T) {
	wall := ownNamespace(t, 2)
	if wall == nil {
		return
	}
	f := newRestrictedFleet(t, 3)
	f.pool.Within = wall.Command
	proxy := startNginx(f.lab, strings.TrimSuffix(wall.Host(0), "2")+"1") // the router's address
	url := "http://" + proxy.address + "/flow"
	node := f.waitUp(f.startByURL(url))
	for port := node.Port; port < node.Port+3; port++ {
		if _, err := net.Dial("tcp", fmt.Sprint(wall.Host(0), ":", port)); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("the node listens on port %d of its external address: %v", port, err)
		}
	}
	program, args := wall.Command(0, "nft", "-f", "-")
	rules := exec.Command(program, args...)
	rules.Stdin = strings.NewReader(noInboundConnections)
	if out, err := rules.CombinedOutput(); err != nil {
		t.Fatalf("nft: %v: %s", err, out)
	}
	f.runsEverything(blobBytes())
	f.survivesRestarts(proxy)

	// A copy of the node's disk has the same host name, address and port, but becomes another node.
	_, release := f.hold()
	clone, err := f.pool.Add("clone")
	for _, name := range []string{"identity", "worker-key"} {
		text, unread := os.ReadFile(filepath.Join(node.Data, name))
		err = errors.Join(err, unread, os.MkdirAll(clone.Data, 0o700), os.WriteFile(filepath.Join(clone.Data, name), text, 0o600))
	}
	if err != nil {
		t.Fatal(err)
	}
	clone.Flags = append(node.Flags, "--runtime", t.TempDir())
	chaos.StartNodes(t, clone)
	f.waitUp(clone)
	if call := release(); call.GetResult() != "1" || f.status(node) != "up" {
		t.Errorf("the original is %s, and its call started %s times", f.status(node), call.GetResult())
	}

	// After a crash, a node on the same machine keeps its ID. A node that stays away is recorded as down.
	id := f.List(messages.Kind_KIND_NODE, "name="+node.Name)[0].Id
	chaos.KillAll(f.pool.Nodes)
	chaos.StartNodes(t, node)
	f.Until("the copy to be down", soon, func() bool { return f.status(clone) == "down" })
	if got := f.List(messages.Kind_KIND_NODE, "name="+f.waitUp(node).Name)[0].Id; got != id {
		t.Errorf("the restarted node has the ID %s instead of %s", got, id)
	}
}
