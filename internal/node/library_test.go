package node

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/internal/code/gosdk"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
)

// libraryNode is a node in a program whose handlers load when the test sends their manifest.
type libraryNode struct {
	config.Handle
	node     *Node
	manifest chan string
	stop     func() (output string)
}

func startLibraryNode(t *testing.T, c config.Config, o config.ExternalOptions) *libraryNode {
	l, opened, lines := &libraryNode{manifest: make(chan string, 1)}, make(chan config.Handle, 1), make(chan string, 100)
	fail := func(err error) { t.Error(err) }
	workers := worker.NewInProcess(worker.InProcessConfig{Concurrency: 1, Fail: fail, Run: func(ctx context.Context, link worker.Link) error {
		select {
		case manifest := <-l.manifest:
			ready := "\x01" + gosdk.Release + manifest
			link.Responses.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(ready))), ready...))
		case <-ctx.Done():
		}
		<-ctx.Done()
		return nil
	}})
	c.Port, c.Runtime, c.Announce, o.Concurrency = freePorts(t), t.TempDir(), lineFunc(func(line string) { lines <- line }), 1
	c.Logger = slog.New(slog.NewTextHandler(testLog{t}, nil))
	c, cleanup, err := c.AsLibrary(&config.Library{Workers: workers, Fail: fail, Opened: func(h config.Handle) { opened <- h }}, o, make([]byte, 32))
	if err == nil {
		l.node, err = New(c)
	}
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- l.node.Run(ctx); close(opened); close(lines) }()
	l.stop = sync.OnceValue(func() (output string) {
		defer cleanup()
		cancel()
		wantMatch(t, "the node's error", errors.Join(<-ended, workers.Close()), "^<nil>$")
		for line := range lines {
			output += line
		}
		return output
	})
	t.Cleanup(func() { l.stop() })
	if l.Handle = <-opened; l.API == "" || l.Token == nil {
		t.Fatalf("the handle is %+v", l.Handle)
	}
	return l
}

// load checks that the node becomes ready only after its handlers have loaded.
func (l *libraryNode) load(w *world) {
	w.until("the version to be registered", func() bool { _, state := l.Version(); return state != nil })
	code, state := l.Version()
	wantMatch(w.t, "while loading", fmt.Sprintln(code.GetVersion(), l.Ready(), state.GetMessage()), "^v1~0+ false loading")
	l.manifest <- `{"functions":[{"name":"f"}]}`
	w.until("the node to be ready", l.Ready)
}

func TestLibraryRunsAsAServerAndAsAnExternalNode(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	server := startLibraryNode(t, config.Config{Name: "s", Data: t.TempDir(), LocalTrust: true, Partitions: 1}, config.ExternalOptions{Processor: "own", Release: "v1"})
	n := server.node
	w := &world{t: t, nodes: []*Node{n}}
	w.until("the network to start", func() bool { ready, _ := n.status.Ready(); return ready && !n.place.Directory.Identity().Closing })
	server.load(w)
	var err error
	if w.client, err = client.New(client.Options{Addresses: []string{server.API}, Patience: time.Minute}); err != nil {
		t.Fatal(err)
	}
	defer w.client.Close()
	w.create(&messages.Object{Name: "shop", Kind: messages.Kind_KIND_PROCESSOR, Spec: &messages.Object_Processor{Processor: &messages.Processor{External: true}}})
	w.create(&messages.Object{Name: "token", Kind: messages.Kind_KIND_JOIN_TOKEN, Spec: &messages.Object_JoinToken{JoinToken: &messages.JoinToken{Processor: "shop", Value: tokenText}}})
	external := startLibraryNode(t, config.Config{Name: "e"}, config.ExternalOptions{API: server.API, Token: tokenText, Release: "v1"})
	external.load(w)
	known, _ := n.model.KnownNodes()
	for _, k := range known {
		if (k.Info.Embedded != nil) != (k.Info.Name == "s") || w.object(messages.Kind_KIND_NODE, k.Info.Id).GetNode().Disksize == 0 {
			t.Errorf("the model has %v", k.Info)
		}
	}
	wantMatch(t, "the external node", external.stop(), "^node e: external node with version v1~0+, .*tunnels to .*of processor shop is .*stopping after .*node e: stopped\n$")
	w.until("the external node to be removed", func() bool { return w.object(messages.Kind_KIND_NODE, "e") == nil })
	server.Drain(t.Context())
	wantMatch(t, "a drained server", fmt.Sprint(server.Ready(), len(n.access().ScopedKey()) > 0), "false true")
	wantMatch(t, "the server", server.stop(), "^node s: API on [^\n]*\nnode s: set the access mode to closed\nnode s: stopping; no calls.*node s: stopped\n$")
}
