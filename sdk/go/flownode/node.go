package flownode

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/internal/node"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/node/shutdown"
	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

const (
	// pollInterval is how often a starting or stopping node is checked.
	pollInterval = 5 * time.Millisecond
	// slowStart is how long Start waits before it logs what a server is waiting for.
	slowStart = 10 * time.Second
)

// ErrStuck means that handlers are still running, although their contexts were cancelled. The error of
// [Node.Wait] names them. Exit the process, because their calls can be retried elsewhere.
var ErrStuck = worker.ErrStuck

// A Node runs until the context of [Start] ends, or until it fails.
type Node struct {
	// Client sends calls through this node, with the processor's account. Handlers get the same client
	// from [flow.ThisCall].
	Client *flow.Client

	transport *transport
	stopping  context.Context // ends when the node must stop
	stop      context.CancelCauseFunc
	done      chan struct{} // closed when the node has stopped, and err is set
	err       error
}

// Start starts a node that runs the handlers. It returns when the network has accepted the program's
// version, even if another version is still current. Until then, it waits for the other servers.
// [Node.Ready] can still be false for a moment.
//
// When ctx ends, the node stops. It first lets the requests of its client complete, for up to five
// seconds. It then takes no more calls, and gives the running ones [Config.StopGrace].
//
// Handlers have the process's variables, and not the processor's variables or secrets. Use
// [flow.LogHandler] to write to the log of a call.
func Start(ctx context.Context, c Config, handlers ...flow.Handler) (_ *Node, err error) {
	defer func() { err = wrap(err) }()
	if len(handlers) == 0 {
		return nil, errors.New("there are no handlers")
	}
	if err := c.validate(); err != nil {
		return nil, err
	}
	n := &Node{transport: newTransport()}
	// The transport replaces the address and the token.
	if n.Client, err = flow.NewClient(flow.Config{Addresses: []string{"localhost:7460"}, Token: "unused", Transport: n.transport, Trace: c.Trace}); err != nil {
		return nil, err
	}
	work, declared, err := handlers[0].(interface {
		NewNodeWorker([]flow.Handler, *flow.Client) (wire.Worker, int, error)
	}).NewNodeWorker(handlers, n.Client)
	if err != nil {
		return nil, err
	}
	if err := n.start(ctx, c.settings(), c.code(declared), work); err != nil {
		return nil, err
	}
	return n, nil
}

// Address returns the address of the node's API, as HOST:PORT. An embedded server has its console there.
func (n *Node) Address() string { return n.transport.current.Load().API }

// Ready reports whether the node's /readyz succeeds, and the node is not stopping.
func (n *Node) Ready() bool { return n.stopping.Err() == nil && n.transport.current.Load().Ready() }

// Wait returns when the node has stopped. The error is nil if the node has stopped cleanly after the end
// of its context.
func (n *Node) Wait() error {
	<-n.done
	return wrap(n.err)
}

func wrap(err error) error {
	if err != nil {
		return fmt.Errorf("flownode: %w", err)
	}
	return nil
}

// errDone is the cause of a stop that is not a failure.
var errDone = errors.New("the node has stopped")

// start runs the node in the background, and waits until its version is accepted.
func (n *Node) start(ctx context.Context, settings config.Config, code config.ExternalOptions, work wire.Worker) error {
	hash, err := programHash()
	if err != nil {
		return err
	}
	n.stopping, n.stop = context.WithCancelCause(context.Background())
	library := &config.Library{Fail: n.stop, Opened: func(h config.Handle) { n.transport.current.Store(&opening{Handle: h}) }}
	library.Workers = worker.NewInProcess(worker.InProcessConfig{Concurrency: code.Concurrency, Fail: n.stop,
		Run: func(ctx context.Context, l worker.Link) error { return work(ctx, linkOf(l)) }})
	settings, cleanup, err := settings.AsLibrary(library, code, hash)
	if err != nil {
		return err
	}
	unlink := context.AfterFunc(ctx, func() { n.stop(errDone) })
	n.done = make(chan struct{})
	go func() {
		defer close(n.done)
		defer cleanup()
		defer unlink()
		n.err = n.run(settings)
	}()
	if err = n.awaitVersion(settings.Announce); err != nil {
		n.stop(errDone)
		<-n.done
		if errors.Is(err, errDone) {
			return cmp.Or(n.err, context.Cause(ctx), err)
		}
	}
	return err
}

func linkOf(l worker.Link) *wire.Link {
	return wire.NewLink(l.Requests, l.Responses, func(name string) (*os.File, error) {
		hash, ok := parseHash(name)
		if !ok {
			return nil, fs.ErrNotExist
		}
		return l.OpenInput(hash)
	})
}

func parseHash(text string) (hash blob.Hash, ok bool) {
	decoded, err := hex.DecodeString(text)
	return hash, err == nil && copy(hash[:], decoded) == len(hash)
}

// run runs the node until it has stopped.
func (n *Node) run(settings config.Config) (err error) {
	running, cancel := context.WithCancel(context.Background())
	drained := make(chan struct{})
	go func() {
		defer close(drained)
		defer cancel()
		<-n.stopping.Done()
		if running.Err() == nil {
			n.drain(settings.Grace)
		}
	}()
	for again := true; again; again = errors.Is(err, shutdown.ErrRestart) && n.stopping.Err() == nil {
		var inner *node.Node
		if inner, err = node.New(settings); err == nil {
			err = inner.Run(running)
		}
	}
	cancel()
	n.stop(errDone)
	<-drained
	n.transport.stopped.Store(true)
	n.transport.CloseIdleConnections()
	cause, stuck := context.Cause(n.stopping), settings.Library.Workers.Close()
	if errors.Is(cause, errDone) || errors.Is(cause, ErrStuck) && stuck != nil {
		cause = nil
	}
	return errors.Join(cause, stuck, err)
}

// drain completes the work that needs the node's API.
func (n *Node) drain(grace time.Duration) {
	n.transport.awaitRequests(min(grace, maxRequestWait))
	if o := n.transport.current.Load(); o != nil && o.Drain != nil {
		ctx, cancel := context.WithTimeout(context.Background(), grace+shutdown.Timeout)
		defer cancel()
		o.Drain(ctx)
	}
}

// awaitVersion waits until the network has accepted the node's version. It returns errDone if the node
// stops first.
func (n *Node) awaitVersion(announce io.Writer) error {
	ticks := time.NewTicker(pollInterval)
	defer ticks.Stop()
	for start, said := time.Now(), ""; ; {
		select {
		case <-n.stopping.Done():
			return errDone
		case <-ticks.C:
		}
		o := n.transport.current.Load()
		if o == nil {
			continue
		}
		code, status := o.Version()
		switch why := cmp.Or(status.GetMessage(), "waiting for the other servers"); {
		case status.GetRefused():
			return errors.New(status.Message)
		case code.GetRevision() != 0:
			if o.Drain != nil { // an external node prints this itself
				fmt.Fprintln(announce, why)
			}
			return nil
		case why != said && time.Since(start) > slowStart && o.Drain != nil:
			fmt.Fprintln(announce, why)
			said = why
		}
	}
}
