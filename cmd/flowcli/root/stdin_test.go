package root

import (
	"context"
	"testing"
)

// interruptedStdin is a stdin on which the user only presses Ctrl-C.
type interruptedStdin struct {
	interrupt func()
	over      <-chan struct{}
}

func (n interruptedStdin) Read([]byte) (int, error) {
	n.interrupt()
	<-n.over
	return 0, context.Canceled
}

func TestCtrlCEndsTheWaitForStdin(t *testing.T) {
	s := newShell(t, callsIn("finished"))
	for _, args := range [][]string{{"run", doThis, "--json-lines"}, {"task", "run", "-s", doThis}, {"workflow", "run", "-"}, {"sql"}} {
		ctx, interrupt := context.WithCancel(t.Context())
		complains(t, s.runWith(ctx, interruptedStdin{interrupt, t.Context().Done()}, args...), 130, "interrupted")
		interrupt()
	}
}
