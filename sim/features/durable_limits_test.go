//go:build e2e

package features

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const limitsCode = `import asyncio, time
from elasticcode import Socket, actor, durable, event, task

@durable
async def stamp():
    await Socket("limits.note").submit(time.time())
    await event("go")

def note(value):
    return value

@task(per="order.customer")
def keyed(order):
    return order

@durable
async def forward(order):
    await Socket("limits.keyed").submit(order)

@actor
class Box:
    def __init__(self):
        self.text = ""

    def fill(self, size):
        self.text = "x" * size
        Socket("limits.filled").submit(size)

def filled(size):
    return size

@durable
async def endless():
    while True:  # each rejected request adds itself and its outcome to the journal
        await asyncio.gather(*[Socket("limits.missing").submit() for _ in range(250)], return_exceptions=True)
`

// stampLine is the line of limitsCode that passes the time to a call.
const stampLine = 6

func TestDurableCallsAndActorsRejectMisuse(t *testing.T) {
	chaos.Long(t)
	l := newLab(t, 3)
	l.Commit(l.Repository, "limits.py", limitsCode)
	l.CLI("spawn", "-g", l.Repository, "-m", "limits", "-n", "limits", "-w", "1")
	t.Run("changing argument", func(t *testing.T) { changingArgument(l.in(t)) })
	t.Run("bad keys", func(t *testing.T) { badKeys(l.in(t)) })
	t.Run("oversized state", func(t *testing.T) { oversizedState(l.in(t)) })
	t.Run("full journal", func(t *testing.T) {
		fullJournal(l.in(t))
	})
}

// stalled waits until a call has stalled after more than a number of attempts, and checks the reason.
func (l *lab) stalled(id string, attempts uint32, reason ...string) (call *messages.CallInfo) {
	l.T.Helper()
	l.Until("call "+id+" to stall", 3*soon, func() bool {
		if call = l.Call(id); call.GetFinished() != 0 {
			l.T.Fatalf("call %s is %s: %v", id, call.GetState(), call.GetError())
		}
		return call.GetStalled() != "" && call.GetAttempts() > attempts
	})
	for _, part := range reason {
		if !strings.Contains(call.GetStalled(), part) {
			l.T.Errorf("the reason %q lacks %q", call.GetStalled(), part)
		}
	}
	return call
}

func changingArgument(l *lab) {
	id := l.Submit("limits.stamp", "")
	l.Until("the call to wait or stall", soon, func() bool { call := l.Call(id); return len(call.GetAwaits()) > 0 || call.GetStalled() != "" })
	var worker int
	l.Until("the worker to be listed", soon, func() bool {
		for _, pid := range l.WorkerPIDs("limits") {
			worker = int(pid)
		}
		return worker > 1 && len(chaos.Alive(worker)) == 1
	})
	if err := syscall.Kill(worker, syscall.SIGKILL); err != nil { // so that the next turn replays
		l.T.Fatal(err)
	}
	l.AwaitExit(worker)
	l.CLI("workflow", "answer", id, "go")
	reason := []string{fmt.Sprintf("limits.py:%d", stampLine), "limits.note has other arguments than recorded"}
	first := l.stalled(id, 0, reason...)
	if out := l.CLI("workflow", "ls", "--stalled"); !strings.Contains(out, "limits.stamp") {
		l.T.Errorf("workflow ls --stalled prints\n%s", out)
	}
	l.CLI("workflow", "resume", id)
	l.stalled(id, first.GetAttempts(), reason...)
	l.CLI("workflow", "cancel", id, "--force")
	l.Ended(id, "cancelled")
	l.WantCalls("limits.note", 1)
}

func badKeys(l *lab) {
	customer := func(value string) string { return `[{"customer":` + value + `}]` }
	longest := `"` + strings.Repeat("k", messages.MaxMailboxKey) + `"`
	l.Run("limits.keyed", customer(longest), "finished")
	for _, data := range []string{`[{}]`, customer("1.5"), customer("null"), customer("[1]"), customer(`"k` + longest[1:])} {
		_, err := l.Client.Submit(l.T.Context(), &messages.RunRequest{Socket: "limits.keyed", Data: &data})
		if !errors.Is(err, messages.Invalid) || !strings.Contains(err.Error(), messages.FailureBadKey) {
			l.T.Errorf("submit %.40s: %v, want %s", data, err, messages.FailureBadKey)
		}
	}
	l.WantCalls("limits.keyed", 1)
	if f := l.Run("limits.forward", `[{}]`, "failed").GetError(); !strings.Contains(f.String(), messages.FailureBadKey) {
		l.T.Errorf("a durable call whose child has no key fails with %v", f)
	}
}

func oversizedState(l *lab) {
	l.Run("limits.Box.fill", `["box",3]`, "finished")
	if f := l.Run("limits.Box.fill", fmt.Sprintf(`["box",%d]`, messages.MaxState), "failed").GetError(); f.GetType() != messages.FailureBadResult {
		l.T.Errorf("the method fails with %v, want %s", f, messages.FailureBadResult)
	}
	if box, err := l.Client.Actor("limits.Box", "box").Info(l.T.Context()); err != nil || box.State != `{"text":"xxx"}` {
		l.T.Errorf("state = %.40q, %v", box.GetState(), err)
	}
	l.WantCalls("limits.filled", 1)
}

func fullJournal(l *lab) {
	id := l.Submit("limits.endless", "")
	l.stalled(id, 0, "the journal is full", "continue_as_new")
	journal, err := l.Client.Journal(l.T.Context(), &messages.GetJournalRequest{Id: id, Rows: -1})
	if missing := messages.MaxJournalEntries - int(journal.GetEntries()); err != nil || missing > messages.MaxRequests || missing < -messages.MaxRequests {
		l.T.Errorf("the journal has %d entries: %v", journal.GetEntries(), err)
	}
}
