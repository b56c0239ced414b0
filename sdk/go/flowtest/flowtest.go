// Package flowtest tests actors and durable functions on a real node, with a clock that the test moves.
//
//	n := flowtest.Start(t, handlers(fakeBank)...)
//	call, err := Fulfil.Enqueue(t.Context(), n.Client, order)
//	n.Advance(73 * time.Hour)
//	_, err = call.Result(t.Context()) // flow.ErrTimeLimit
//
// The handlers run in the test's own process, so fakes can be closures, and the race detector and
// coverage include them. They run concurrently with the test and with each other, so guard what they
// share. A durable function is replayed from its start whenever it resumes, which reveals
// nondeterministic code. Once a durable call has stalled, and while any other call is stalled, the test's
// waits on the node's client return the reason.
//
// If the test binary imports package flownode, the node runs in the test's process too. Otherwise the
// package needs the program flow-node of the same release, in PATH or in the directory that the variable
// FLOW_BIN names.
package flowtest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

const (
	// timeout limits, in real time, how long a node may take to start or to become idle.
	timeout = 2 * time.Minute
	// workers is how many calls run concurrently.
	workers = 4
)

// A Node is a network of one node that belongs to a test.
type Node struct {
	Client  *flow.Client
	Address string // of the API, as HOST:PORT

	t testing.TB
}

type worker = func(context.Context, *wire.Link) error

// Start starts a node in a temporary directory, and deploys the handlers as the processor "test". It
// stops the node when the test ends, and ends the test if anything fails. Up to four calls run
// concurrently, not counting the durable calls that wait.
func Start(t testing.TB, handlers ...flow.Handler) *Node {
	t.Helper()
	n := &Node{t: t}
	if err := n.start(handlers); err != nil {
		t.Fatalf("flowtest: %v", err)
	}
	return n
}

// Advance waits until no call can run, moves the clock to the next timer, and repeats until it has
// skipped d. With 0, it only waits. The clock also keeps running at its normal speed.
//
// Advance moves sleeps, timeouts of events, delays, retries, snoozes, deadlines and reminders.
// It does not move the time limits of attempts, schedules or the expiry of actors. If calls are still
// running after two real minutes, it ends the test and names them, so call it only on the test's goroutine.
func (n *Node) Advance(d time.Duration) {
	n.t.Helper()
	request := fmt.Sprintf(`{"duration":%d,"timeout":%d}`, (d + time.Millisecond - 1).Milliseconds(), timeout.Milliseconds())
	if err := n.post("test.Clock/Advance", request, new(any)); err != nil {
		n.t.Fatalf("flowtest: Advance(%v): %v", d, err)
	}
}

func (n *Node) start(handlers []flow.Handler) error {
	if len(handlers) == 0 {
		return errors.New("there are no handlers")
	}
	dir, err := os.MkdirTemp("", "flowtest") // t.TempDir can be too long for a socket's path
	if err != nil {
		return err
	}
	n.t.Cleanup(func() { os.RemoveAll(dir) })
	if wire.StartTestNode != nil {
		return n.startEmbedded(dir, handlers)
	}
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Name: filepath.Join(dir, "relay"), Net: "unix"})
	if err != nil {
		return err
	}
	relays := &relays{listener: listener}
	n.t.Cleanup(func() {
		if !relays.close() {
			n.t.Error("flowtest: a function is still running, although its context was cancelled")
		}
	})
	if n.Address, err = startNode(n.t, dir, listener.Addr().String()); err != nil {
		return err
	}
	work, err := n.newWorker(handlers)
	if err != nil {
		return err
	}
	relays.serve(work)
	return n.deploy()
}

// newWorker creates the client for the node's address, and a worker that uses it.
func (n *Node) newWorker(handlers []flow.Handler) (_ worker, err error) {
	if n.Client, err = flow.NewClient(flow.Config{Addresses: []string{n.Address}, Token: "unused", Transport: transport}); err != nil {
		return nil, err
	}
	return handlers[0].(interface {
		NewTestWorker([]flow.Handler, *flow.Client) (worker, error)
	}).NewTestWorker(handlers, n.Client)
}

// localUser sends no token. The node trusts its own user, and the user's tokens belong to other networks.
type localUser struct{ http.Transport }

func (l *localUser) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Del("Authorization")
	return l.Transport.RoundTrip(r)
}

var transport = &localUser{http.Transport{MaxIdleConnsPerHost: 100}}

func (n *Node) post(method, request string, response any) error {
	client := http.Client{Transport: transport, Timeout: 2 * timeout}
	received, err := client.Post("http://"+n.Address+"/flow."+method, "application/json", bytes.NewBufferString(request))
	if err != nil {
		return err
	}
	defer received.Body.Close()
	text, err := io.ReadAll(received.Body)
	if err == nil && received.StatusCode != http.StatusOK {
		var failure struct{ Message string }
		_ = json.Unmarshal(text, &failure)
		return errors.New(cmp.Or(failure.Message, received.Status))
	}
	return cmp.Or(err, json.Unmarshal(text, response))
}

// deploy creates an app whose workers are relays, and waits for its sockets.
func (n *Node) deploy() error {
	for _, object := range []string{
		`"kind":"KIND_QUEUE","queue":{"qtype":"direct","durable":true,"reliable":true}`,
		fmt.Sprintf(`"kind":"KIND_PROCESSOR","processor":{"gitrepo":"file:///flowtest","app":"go","module":".","concurrency":%d}`, workers),
	} {
		// A new node needs a moment to reach its feature level.
		if err := retry(func() error {
			return n.post("v1.Objects/Create", `{"object":{"name":"test","enabled":true,`+object+`}}`, new(any))
		}); err != nil {
			return err
		}
	}
	var found struct {
		Object struct {
			Status, Message string
			Processor       struct{ ManifestDigest string }
		}
	}
	err := retry(func() error {
		err := n.post("v1.Objects/Get", `{"kind":"KIND_PROCESSOR","name":"test"}`, &found)
		if o := found.Object; err == nil && o.Status != "failed" && o.Processor.ManifestDigest == "" {
			return fmt.Errorf("the processor is %s: %s", o.Status, o.Message)
		}
		return err
	})
	if found.Object.Status == "failed" {
		return errors.New(found.Object.Message)
	}
	return err
}

// retry calls try until it succeeds or the timeout has passed.
func retry(try func() error) error {
	for deadline := time.Now().Add(timeout); ; time.Sleep(10 * time.Millisecond) {
		if err := try(); err == nil || time.Now().After(deadline) {
			return err
		}
	}
}
