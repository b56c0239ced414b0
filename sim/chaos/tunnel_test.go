//go:build e2e

package chaos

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
	f.cli("update", "scheduler", "default", "--restricted")
	return f
}

// startByURL starts a worker node that joins by URL, with further environment variables.
func (f *fleet) startByURL(url string, variables ...string) *Node {
	f.t.Helper()
	n, err := f.pool.Add(fmt.Sprint("w", len(f.pool.Nodes)+1))
	if err != nil {
		f.t.Fatal(err)
	}
	n.Flags, n.Env = []string{"--role", "worker", "--cpus", "4", "--join-token", f.token, "--join", url}, variables
	start(f.t, n)
	f.t.Cleanup(func() { n.Stop() }) // while its proxies are still running
	return n
}

func (f *fleet) waitUp(n *Node) *Node {
	f.t.Helper()
	f.until(n.Name+" to be up", soon, func() bool { return f.status(n) == "up" })
	return n
}

// runsEverything runs each kind of function, and passes blobs of a size between calls.
func (f *fleet) runsEverything(blobBytes int) {
	f.t.Helper()
	f.commit(f.repository, "kinds.py", fmt.Sprintf(everyKindOfFunction, 1))
	f.commit(f.repository, "far.py", transferringFunctions)
	f.cli("spawn", "-g", f.repository, "-m", "kinds", "-w", "2")
	f.cli("spawn", "-g", f.repository, "-m", "far", "-w", "2")
	f.commit(f.repository, "stepping.py", steppingFunction)
	f.cli("spawn", "-g", f.repository, "-m", "stepping")
	f.gives("stepping.measure", "300000", "300000")
	f.gives("kinds.nested", "150000", "300000")
	f.gives("kinds.returns_workflow", "150000", "300000")
	f.gives("kinds.adds", "2", "[2,4]")
	f.gives("far.stored", "300000", "300000")
	f.gives("far.streamed", "300000", "[300000,300001,300002]")
	relay := f.submit("far.relay", fmt.Sprint(blobBytes))
	f.until("the blob to be passed on", 5*soon, func() bool { return f.call(relay).GetFinished() != 0 })
	if got, want := f.ended(relay, "finished").GetResult(), fmt.Sprintf("[%d,%[1]d]", blobBytes); got != want {
		f.t.Errorf("the durable call returned %s, want %s", got, want)
	}
	if log := f.cli("logs", f.run("far.talk", "", "finished").GetId()); !strings.Contains(log, "hello from afar") {
		f.t.Errorf("the call's log is %q", log)
	}
	if got := f.run("kinds.calls", `"far.talk"`, "finished").GetResult(); got != `"NotFound"` {
		f.t.Errorf("a call from a restricted pool to another processor ended with %s", got)
	}
	for _, server := range f.w.Nodes {
		if log := readLog(f.t, server); strings.Contains(log, "denied a worker node's request") {
			f.t.Errorf("%s has denied a request of the node", server.Name)
		}
	}
}

// survivesRestarts restarts the proxy and then a server, while calls are running.
func (f *fleet) survivesRestarts(proxy *nginx) {
	f.t.Helper()
	f.commit(f.repository, "held.py", waitsForFile)
	f.cli("spawn", "-g", f.repository, "-m", "held")
	f.processor("p", spread(1))
	socket := f.socket("p", "do_something")
	prefix := strings.TrimSuffix(strings.TrimPrefix(f.run(socket, `"x"`, "finished").GetResult(), `"`), `x"`)
	ctx, cancel := context.WithCancel(f.t.Context())
	ledger, stop, done := NewLedger(f.w, socket), make(chan struct{}), make(chan struct{})
	ledger.Patience = soon
	go func() { defer close(done); ledger.Drive(ctx, 2, stop) }()
	defer func() { cancel(); <-done }()
	continues := func(after string) {
		f.t.Helper()
		before := ledger.Len()
		f.until("calls to complete after "+after, soon, func() bool { return ledger.Len() > before+10 })
	}
	requeued := func() (n int) {
		for _, server := range f.w.Nodes {
			n += strings.Count(readLog(f.t, server), "calls_requeued")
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
		f.t.Errorf("after the proxy's restart, the call started %s times, and calls were queued again %d times", call.GetResult(), requeued()-before)
	}

	_, release = f.hold()
	server := leaderOf(f.t, f.w)
	server.Kill()
	continues("the loss of a server")
	start(f.t, server)
	ready(f.lab)
	continues("the server's restart")
	release()
	close(stop)
	<-done
	if err := ledger.Check(f.t.Context(), prefix); err != nil {
		f.t.Error(err)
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
	f.until("the node to show the lines for nginx", soon, func() bool { return strings.Contains(readLog(t, misled), "proxy_set_header Upgrade $http_upgrade;") })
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
	f.runsEverything(100e6)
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
	start(t, clone)
	f.waitUp(clone)
	if call := release(); call.GetResult() != "1" || f.status(node) != "up" {
		t.Errorf("the original is %s, and its call started %s times", f.status(node), call.GetResult())
	}

	// After a crash, a node on the same machine keeps its ID. A node that stays away is recorded as down.
	id := f.list(messages.Kind_KIND_NODE, "name="+node.Name)[0].Id
	KillAll(f.pool.Nodes)
	start(t, node)
	f.until("the copy to be down", soon, func() bool { return f.status(clone) == "down" })
	if got := f.list(messages.Kind_KIND_NODE, "name="+f.waitUp(node).Name)[0].Id; got != id {
		t.Errorf("the restarted node has the ID %s instead of %s", got, id)
	}
}
