package flowtest

import (
	"context"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

// relays runs a worker for each relay that the node starts.
type relays struct {
	listener *net.UnixListener
	running  sync.WaitGroup
}

func (r *relays) start(f func()) {
	r.running.Add(1)
	go func() {
		defer r.running.Done()
		f()
	}()
}

func (r *relays) serve(work worker) {
	r.start(func() {
		for {
			relay, err := r.listener.AcceptUnix()
			if err != nil {
				return
			}
			r.start(func() {
				defer relay.Close()
				if err := r.run(relay, work); err != nil {
					fmt.Fprintln(relay, err) // the node reports it as the worker's last output
				}
			})
		}
	})
}

func (r *relays) run(relay *net.UnixConn, work worker) error {
	link, err := wire.Receive(relay)
	if err != nil {
		return err
	}
	ctx, stop := context.WithCancel(context.Background())
	r.start(func() {
		_, _ = relay.Read(make([]byte, 1)) // a byte stands for SIGTERM
		stop()
		_, _ = io.Copy(io.Discard, relay) // the end of the connection stands for SIGKILL
		link.Close()
	})
	return work(ctx, link)
}

// close reports whether all workers have exited in time. The node must have stopped.
func (r *relays) close() bool {
	r.listener.Close()
	exited := make(chan struct{})
	go func() {
		r.running.Wait()
		close(exited)
	}()
	select {
	case <-exited:
		return true
	case <-time.After(timeout / 4):
		return false
	}
}
