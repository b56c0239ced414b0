package worker

import "testing"

// A frame for a call that has ended makes the node kill the process, with all its other calls.
func TestEndingCallAcceptsNoMoreOutputs(t *testing.T) {
	p := newTestPool(t, module(t, `
import contextvars, shutil, flow_runner
from elasticcode import this_call

opened, remove = [], shutil.rmtree

def plain():
    context = contextvars.copy_context()
    def leftover(*args, **named):  # it runs while the runner ends the call, as another thread could
        opened.append([not (each is None or each.closed) for each in map(context.run, (flow_runner.current_outputs, flow_runner.appender))])
        remove(*args, **named)
    this_call().temp_dir()
    shutil.rmtree = leftover

async def coroutine(): plain()

def report(): return opened
`))
	l := p.join()
	l.execute(work("plain", "plain"))
	l.execute(work("coroutine", "coroutine"))
	if got := string(l.execute(work("report", "report")).Result); got != "[[false,false],[false,false]]" {
		t.Errorf("the outputs and the appender were open: %s", got)
	}
}
