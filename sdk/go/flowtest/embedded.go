package flowtest

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"sync"

	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

// startEmbedded starts a node in this process, with the help of package flownode.
func (n *Node) startEmbedded(dir string, handlers []flow.Handler) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	for try := 1; ; try++ {
		port, log := randomPort(), new(sharedBuffer)
		n.Address = fmt.Sprint("127.0.0.1:", port)
		work, err := n.newWorker(handlers)
		if err != nil {
			return err
		}
		stop, err := wire.StartTestNode(ctx, wire.TestNode{Dir: filepath.Join(dir, fmt.Sprint(try)), Port: port, Processor: "test", Concurrency: workers, Worker: work, Log: log})
		if err != nil && try < portTries && ctx.Err() == nil {
			continue
		} else if err != nil {
			return fmt.Errorf("the node did not start: %w\n%s", err, log)
		}
		n.t.Cleanup(func() {
			transport.CloseIdleConnections()
			if err := stop(); err != nil {
				n.t.Errorf("flowtest: %v", err)
			}
			if text := log.String(); n.t.Failed() && text != "" {
				n.t.Logf("flowtest: the node's log:\n%s", text)
			}
		})
		// The processor has no owner, but its durable functions must be able to answer the test's calls.
		return n.post("v1.Objects/Update", `{"kind":"KIND_PROCESSOR","name":"test","fields":["processor.privileges"],
			"object":{"processor":{"privileges":["RUN_TASK","RUN_TASK event:*"]}}}`, new(any))
	}
}

// randomPort returns the first of three ports above Linux's ephemeral ones.
func randomPort() int { return 61000 + 3*rand.IntN(1500) }

// A sharedBuffer is safe for concurrent use.
type sharedBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (b *sharedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *sharedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}
