//go:build e2e

package chaos

import (
	"fmt"
	"testing"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
)

// lab is a network, a client of it, and what is asked of them in these tests.
type lab struct {
	t          *testing.T
	w          *Network
	repository string
	c          *client.Client
}

func newLab(t *testing.T, nodes int, flags ...string) *lab {
	t.Helper()
	w, repository := started(t, nodes, flags...)
	return labOn(t, w, repository)
}

func labOn(t *testing.T, w *Network, repository string) *lab {
	t.Helper()
	return fromShared(NewLab(t, w, repository))
}

// in gives the lab of a part of a test.
func (l *lab) in(t *testing.T) *lab { return &lab{t, l.w, l.repository, l.c} }

// running submits a call and waits until it runs.
func (l *lab) running(socket, data string) *messages.CallInfo {
	l.t.Helper()
	id := l.submit(socket, data)
	var call *messages.CallInfo
	l.until("call "+id+" to run", soon, func() bool { call = l.call(id); return call.GetState() == "running" })
	return call
}

// worker waits for the only worker of a processor on a node.
func (l *lab) worker(processor, node string) (found *messages.Worker) {
	l.t.Helper()
	l.until(fmt.Sprintf("one worker of %s on %s", processor, node), soon, func() bool {
		all := l.workers(processor)[node]
		if len(all) == 1 && len(Alive(int(all[0].GetProcess()))) == 1 {
			found = all[0]
		}
		return found != nil
	})
	return found
}

func times(call *messages.CallInfo, event string) (at []int64) {
	for _, e := range call.GetEvents() {
		if e.GetName() == event {
			at = append(at, e.GetTime())
		}
	}
	return at
}
