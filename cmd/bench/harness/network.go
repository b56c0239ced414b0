package harness

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const (
	Examples     = "examples/processors"
	Module       = "pyfi.processors.sample"
	Function     = "do_something"
	Payload      = `"some data that is about this long"`
	PythonResult = `"TEXT:some data that is about this long"`

	SocketPython = "bench.python"
	socketNodeJS = "bench.nodejs"
	SocketEcho   = "bench.echo"

	Slots      = 2  // of each socket's processor
	allSlots   = 24 // of the network: room for each subject, with the processors of those before it
	StartLimit = 2 * time.Minute
)

// Network is a running one with the sockets that loads call.
type Network struct {
	*chaos.Network
	Clients []*client.Client // one for each node
	apart   []*client.Client // whose calls are requests of their own

	Profiles Profiles
}

func hasNodeJS() bool {
	_, err := exec.LookPath("node")
	return err == nil
}

func PythonPath() (string, error) {
	path, err := exec.LookPath("python3")
	if err != nil {
		return "", fmt.Errorf("find Python: %w", err)
	}
	return path, nil
}

// StartNetwork starts n nodes, as processes, and makes the sockets.
func StartNetwork(ctx context.Context, o Options, dir string, n int) (*Network, error) {
	return StartPrepared(ctx, o, dir, n, func(*chaos.Node) {})
}

// StartPrepared does so after each node was looked at.
func StartPrepared(ctx context.Context, o Options, dir string, n int, prepare func(*chaos.Node)) (w *Network, err error) {
	ctx, cancel := context.WithTimeout(ctx, StartLimit)
	defer cancel()
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	report.Progress("starting %d nodes", n)
	flags := append([]string{"--cpus", fmt.Sprint((allSlots + n - 1) / n)}, o.Flags...)
	processes, err := chaos.New(o.Bin, dir, n, flags...)
	if err != nil {
		return nil, err
	}
	if o.SyncDelay > 0 {
		processes.Within = func(_ int, program string, args ...string) (string, []string) {
			return o.WithSyncDelay(program, args...)
		}
	}
	started := &Network{Network: processes, Profiles: Profiles{o.Profiles, map[string]string{}}}
	w = started
	for _, node := range w.Nodes {
		prepare(node)
		if err := w.Profiles.Enable(node); err != nil {
			return nil, err
		}
	}
	defer func() {
		if err != nil {
			started.Close() // w is nil by then
		}
	}()
	if err := w.Start(); err != nil {
		return nil, err
	}
	losses := 0
	if n >= 3 {
		losses = 1
	}
	if err := w.WaitReady(ctx, losses); err != nil {
		return nil, err
	}
	for _, address := range w.Addresses() {
		for apart, to := range map[bool]*[]*client.Client{false: &w.Clients, true: &w.apart} {
			c, err := client.New(client.Options{Addresses: []string{address}, Apart: apart})
			if err != nil {
				return nil, err
			}
			*to = append(*to, c)
		}
	}
	return w, w.makeSockets(ctx, o, dir)
}

// WithSyncDelay returns a command that runs a program with the delay of -sync-delay, if there is one.
func (o Options) WithSyncDelay(program string, args ...string) (string, []string) {
	if o.SyncDelay == 0 {
		return program, args
	}
	delay := fmt.Sprintf("inject=fsync,fdatasync:delay_enter=%dus", o.SyncDelay.Microseconds())
	return "strace", append([]string{"-D", "-f", "-qq", "--seccomp-bpf", "-o", os.DevNull, "-e", "trace=fsync,fdatasync", "-e", delay, program}, args...)
}

// RepositoryIn returns the path of the example repository in a network's directory.
func RepositoryIn(dir string) string { return filepath.Join(dir, "repository") }

func (w *Network) Close() {
	for _, c := range append(w.Clients, w.apart...) {
		c.Close()
	}
	w.Network.Close()
}

// makeSockets makes one processor of Python and one that answers by itself, and
// waits until they answer.
func (w *Network) makeSockets(ctx context.Context, o Options, dir string) error {
	repository, err := chaos.MakeRepository(ctx, Examples, RepositoryIn(dir))
	if err != nil {
		return err
	}
	queue := &messages.Object{Kind: messages.Kind_KIND_QUEUE, Name: "bench", Enabled: true,
		Spec: &messages.Object_Queue{Queue: &messages.Queue{Qtype: "direct"}}}
	if _, err := w.Clients[0].Create(ctx, queue); err != nil {
		return err
	}
	type served struct {
		socket, function string
		processor        *messages.Processor
	}
	all := []served{
		{SocketPython, Function, &messages.Processor{Gitrepo: repository, Module: Module, Concurrency: Slots}},
		{SocketEcho, "echo", &messages.Processor{BuiltinEcho: true, Concurrency: Slots}},
	}
	// Only if it is measured: an earlier release, as a baseline, runs no Node.js.
	if slices.ContainsFunc(slices.Collect(o.ClosedLoops), func(c ClosedLoopCase) bool { return c.Socket == socketNodeJS }) {
		all = append(all, served{socketNodeJS, "label", &messages.Processor{Gitrepo: repository, Module: "orders", Concurrency: Slots}})
	}
	for _, p := range all {
		if err := w.MakeSocket(ctx, p.socket, p.function, p.processor); err != nil {
			return fmt.Errorf("create socket %s: %w", p.socket, err)
		}
	}
	return nil
}

// MakeSocket creates a socket and its processor, and waits for a first call to complete.
func (w *Network) MakeSocket(ctx context.Context, name, function string, p *messages.Processor) error {
	if err := w.CreateSocket(ctx, name, function, p); err != nil {
		return err
	}
	return w.Call(ctx, w.Clients[0], name)
}

// CreateSocket creates a socket and its processor, without waiting for a worker.
func (w *Network) CreateSocket(ctx context.Context, name, function string, p *messages.Processor) error {
	c := w.Clients[0]
	_, err := c.Create(ctx, &messages.Object{Kind: messages.Kind_KIND_PROCESSOR, Name: name, Enabled: true,
		RequestedStatus: "running", Spec: &messages.Object_Processor{Processor: p}})
	if err != nil {
		return err
	}
	_, err = c.Create(ctx, &messages.Object{Kind: messages.Kind_KIND_SOCKET, Name: name, Enabled: true,
		Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: name, Queue: "bench", Function: function}}})
	return err
}

// Call runs one call and looks at its result.
func (w *Network) Call(ctx context.Context, c *client.Client, socket string) error {
	data := Payload
	call, err := c.Call(ctx, &messages.RunRequest{Socket: socket, Data: &data})
	if err != nil {
		return err
	}
	return CheckResult(socket, call)
}

// CheckResult says whether a call came back as it must.
func CheckResult(socket string, call *messages.CallInfo) error {
	want := Payload // of the sockets that echo
	if strings.HasPrefix(socket, SocketPython) || socket == socketNodeJS {
		want = PythonResult
	}
	if call.GetState() != "finished" || call.GetResult() != want {
		return fmt.Errorf("call %s returned %s with %s %v; want %s", call.GetId(), call.GetState(), call.GetResult(), call.GetError(), want)
	}
	return nil
}

// Flowcli runs a command, whose output must hold a text.
func (w *Network) Flowcli(ctx context.Context, want string, args ...string) error {
	out, err := w.CLI(ctx, strings.Join(w.Addresses(), ","), nil, args...)
	if err == nil && (out.Code != 0 || !strings.Contains(out.Stdout, strings.Trim(want, `"`))) {
		err = fmt.Errorf("flowcli %s exited with %d, stdout %q, stderr %q", strings.Join(args, " "), out.Code, out.Stdout, out.Stderr)
	}
	return err
}

// Drain waits until all calls have ended.
func (w *Network) Drain(ctx context.Context) error {
	for {
		page, err := w.Clients[0].ListCalls(ctx, &messages.ListCallsRequest{Unfinished: true, Rows: 1, NoTotal: true})
		if err != nil || len(page.Calls) == 0 {
			return err
		}
		if err := Pause(ctx, 20*time.Millisecond); err != nil {
			return err
		}
	}
}
