package dev

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/internal/code"
	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
)

const (
	inspectorPort = 9229            // the default of Node.js
	exitWait      = 5 * time.Second // for the main worker to exit
)

// A debugger is the session of dev --debug. It chooses the main worker, and connects pdb to the terminal.
type debugger struct {
	c        *cli.CLI
	terminal *terminal
	dir      string // the working files
	file     string // in which nodes find the session
	socket   string
	close    func() // ends the session, which kills its workers

	commit atomic.Value  // of the latest save, as a string
	joined atomic.Bool   // a worker has connected
	main   chan struct{} // full while the main worker runs
	port   int           // of the inspector; it belongs to the holder of main
}

// tryDebugger starts the session, or prints why it cannot. Scripts pass --debug for the debug log, so
// without a terminal their calls keep their time limits and concurrency.
func (d *development) tryDebugger() {
	var err error
	if !cli.IsTerminal(d.c.In) {
		d.warnWithoutDebugger("standard input is not a terminal")
	} else if d.debugger, err = d.startDebugger(); err != nil {
		d.warnWithoutDebugger(err.Error() + "; set TMPDIR to a writable directory with a short path")
	}
}

func (d *development) warnWithoutDebugger(reason string) {
	d.c.Notef("warning: breakpoints are off, and --debug only prints the debug log: %s", reason)
}

// dropDebugger ends a session that cannot work, so that dev continues without it.
func (d *development) dropDebugger(reason string) {
	d.debugger.close()
	d.debugger = nil
	d.warnWithoutDebugger(reason)
}

func (d *development) startDebugger() (*debugger, error) {
	private, err := os.MkdirTemp("", "flow-") // the path of the store can be too long for a socket
	if err != nil {
		return nil, err
	}
	g := &debugger{c: d.c, terminal: d.terminal, dir: d.dir, file: filepath.Join(d.store, code.DebugFile),
		socket: filepath.Join(private, "debug"), main: make(chan struct{}, 1), port: inspectorPort}
	listener, err := net.Listen("unix", g.socket)
	if err != nil {
		os.Remove(private)
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { g.serve(ctx, conn) })
		}
	})
	g.close = func() {
		listener.Close()
		cancel()
		running.Wait()
		os.Remove(g.file)
		os.RemoveAll(private)
	}
	return g, nil
}

// publish announces the session to the nodes, with the commit that matches the working files.
func (g *debugger) publish(commit string) error {
	g.commit.Store(commit)
	text, err := json.Marshal(messages.DebugSession{Socket: g.socket, Commit: commit, Dir: g.dir})
	if err == nil {
		err = os.WriteFile(g.file+".new", text, 0o600)
	}
	if err != nil {
		return err
	}
	return os.Rename(g.file+".new", g.file)
}

func (g *debugger) serve(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	from := bufio.NewReader(conn)
	var request worker.DebugRequest
	switch line, err := from.ReadSlice('\n'); {
	case err != nil || json.Unmarshal(line, &request) != nil: // a node only checks that the session runs
	case request.Terminal:
		g.terminal.servePdb(ctx, from, conn)
	default:
		g.serveWorker(ctx, request, from, conn)
	}
}

// serveWorker assigns a worker its role, and returns when the worker has exited.
func (g *debugger) serveWorker(ctx context.Context, request worker.DebugRequest, from io.Reader, to io.Writer) {
	g.joined.Store(true)
	response := worker.DebugResponse{Main: g.commit.Load() == request.Commit && g.acquireMain(ctx)}
	if response.Main {
		defer func() { <-g.main }()
		if request.Language == messages.NodeJS {
			g.port = freePort(g.port)
			response.Port = g.port
		}
	}
	pid := 0
	if json.NewEncoder(to).Encode(response) != nil || json.NewDecoder(from).Decode(&pid) != nil {
		return
	}
	switch {
	case !response.Main:
		g.c.Notef("Started process %d for a nested call, an earlier save or another node; an attached debugger does not stop there", pid)
	case request.Language == messages.Go:
		g.c.Notef("To debug, run this in another terminal: dlv attach %d", pid)
	case request.Language == messages.NodeJS:
		g.c.Notef("To debug, attach your editor, or run this in another terminal: node inspect 127.0.0.1:%d", response.Port)
	case request.Language == messages.Python:
		g.c.Notef("Debugging process %d; breakpoint() opens pdb in this terminal", pid)
	}
	_, _ = io.Copy(io.Discard, from) // an error also means that it has exited
}

// acquireMain waits a limited time until no main worker runs, and reports whether it has taken that role.
func (g *debugger) acquireMain(ctx context.Context) bool {
	select {
	case g.main <- struct{}{}:
		return true
	case <-time.After(exitWait):
	case <-ctx.Done():
	}
	return false
}

// awaitMain waits a limited time for the main worker to exit.
func (g *debugger) awaitMain(ctx context.Context) {
	if g.acquireMain(ctx) {
		<-g.main
	}
}

// freePort returns the preferred port of the loopback address, or another if it is in use.
func freePort(preferred int) int {
	for _, port := range []int{preferred, 0} {
		if listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port)); err == nil {
			listener.Close()
			return listener.Addr().(*net.TCPAddr).Port
		}
	}
	return preferred
}
