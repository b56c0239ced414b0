//go:build e2e

package chaos

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

// shopCode is a module whose results name its version. price runs the given statement first.
func shopCode(version int, statement, more string) string {
	return fmt.Sprintf(`from elasticcode import actor, durable, event, task

@task(retries=%[1]d00, retry_delay="10ms")
def price():
    %[2]s
    return %[1]d

@task
def tax():
    return %[1]d

@durable
async def order():
    await event("go")
    return [%[1]d, await tax.submit()]

@actor
class Cart:
    def __init__(self):
        self.versions = []

    def add(self):
        self.versions = sorted({*self.versions, %[1]d})
        return self.versions
%[3]s`, version, statement, more)
}

const addedFunction = "\n@task\ndef discount():\n    return 'new'\n"

// background runs flowcli, and returns a function that waits for its end.
func (l *lab) background(args ...string) func() Output {
	var out Output
	var err error
	var running sync.WaitGroup
	ctx, cancel := context.WithTimeout(l.t.Context(), 2*soon)
	running.Go(func() { out, err = l.w.CLI(ctx, strings.Join(l.w.Addresses(), ","), strings.NewReader(""), args...) })
	l.t.Cleanup(func() { cancel(); running.Wait() })
	return func() Output {
		l.t.Helper()
		if running.Wait(); err != nil {
			l.t.Fatalf("flowcli %v: %v\n%s", args, err, out.Stderr)
		}
		return out
	}
}

// load submits calls of a socket until the returned function is called, which returns their IDs.
func (l *lab) load(socket string) func() []string {
	var ids []string
	var running sync.WaitGroup
	ctx, cancel := context.WithCancel(l.t.Context())
	running.Go(func() {
		for tick := time.Tick(20 * time.Millisecond); ctx.Err() == nil; <-tick {
			if call, err := l.c.Submit(ctx, &messages.RunRequest{Socket: socket}); err == nil {
				ids = append(ids, call.Id)
			}
		}
	})
	l.t.Cleanup(func() { cancel(); running.Wait() })
	return func() []string { cancel(); running.Wait(); return ids }
}

func (l *lab) canaryStarts() {
	l.t.Helper()
	l.until("the canary and its new socket", soon, func() bool {
		_, err := l.c.Get(l.t.Context(), messages.Kind_KIND_SOCKET, "shop.discount")
		return err == nil && l.get(messages.Kind_KIND_PROCESSOR, "shop").GetProcessor().GetCanaryRun().GetState() == messages.CanaryRunning
	})
}

// orderOnCanary returns a suspended durable call that is pinned to the canary.
func (l *lab) orderOnCanary() string {
	l.t.Helper()
	for commit := l.get(messages.Kind_KIND_PROCESSOR, "shop").GetProcessor().ResolvedCommit; ; {
		id := l.submit("shop.order", "")
		if l.awaits(id, "go"); l.call(id).Commit == commit {
			return id
		}
	}
}

func (l *lab) wantRetries(want int32) {
	l.t.Helper()
	if got := l.get(messages.Kind_KIND_SOCKET, "shop.price").GetSocket().GetRetries(); got != want {
		l.t.Errorf("shop.price has %d retries, want %d", got, want)
	}
}

func TestCanariesSurviveFailoversUnderLoad(t *testing.T) {
	l := newLab(t, 3, "--cpus", "2")
	l.commit(l.repository, "shop.py", shopCode(1, "pass", ""))
	l.cli("spawn", "-g", l.repository, "-m", "shop", "-w", "4")
	partition := l.get(messages.Kind_KIND_PROCESSOR, "shop").GetProcessor().Partition

	l.commit(l.repository, "shop.py", shopCode(2, "raise ValueError", addedFunction))
	spawn := l.background("spawn", "-n", "shop", "--canary", "50%,1s")
	l.canaryStarts()
	l.gives("shop.discount", "", `"new"`)
	l.gives("shop.Cart.add", `["ada"]`, "[1]")
	pinned, stop := l.orderOnCanary(), l.load("shop.price")
	l.killLeader(uint32(messages.Meta))
	if out := spawn(); out.Code != 1 || !strings.Contains(out.Stderr, "price failed in") || !strings.Contains(out.Stderr, "pinned to the rejected commit: 1") {
		t.Fatalf("spawn exits with %d:\n%s", out.Code, out.Stderr)
	}
	for _, id := range stop() {
		if call := l.ended(id, "finished"); call.GetResult() != "1" {
			t.Fatalf("call %s returned %s", id, call.GetResult())
		}
	}
	l.wantRetries(100)
	l.exits("explain processor shop", 0, "0 of")
	l.cli("workflow", "answer", pinned, "go")
	l.wantText("the pinned call", l.ended(pinned, "finished").GetResult(), "[2,2]")

	l.commit(l.repository, "shop.py", shopCode(3, "pass", addedFunction))
	l.cli("spawn", "-n", "shop", "--no-wait") // the verdict needs no client
	l.canaryStarts()
	stop = l.load("shop.price")
	l.killLeader(partition)
	l.until("the promotion", soon, func() bool { return l.get(messages.Kind_KIND_PROCESSOR, "shop").GetProcessor().Serving == nil })
	l.allEnd(stop())
	l.gives("shop.Cart.add", `["ada"]`, "[1,3]")
	l.gives("shop.discount", "", `"new"`)
	l.wantRetries(300)

	l.exits("rollback shop", 0, "socket shop.discount: retired")
	l.exits("rollback shop", 0, "already rolled back")
	l.gives("shop.price", "", "1")
	l.wantRetries(100)
	l.cli("spawn", "-n", "shop") // a retired socket prevents neither a restart nor a hotfix
	l.cli("task", "code", "shop.tax", "-f", l.file("def tax():\n    return 4\n"))
	l.gives("shop.tax", "", "4")
}

func TestAppHasCanariesLocksAndRollbacks(t *testing.T) {
	const conflict = 4
	l := newLab(t, 1, "--cpus", "2")
	l.commit(l.repository, "pyproject.toml", "[tool.elasticcode]\napp = \"shop\"\n") // an app's actors need the table
	l.commit(l.repository, "shop.py", shopCode(1, "pass", ""))
	l.cli("spawn", "-g", l.repository, "--app", "shop", "--canary", "50%,1h") // the first deployment has no canary
	l.commit(l.repository, "shop.py", shopCode(2, "pass", addedFunction))
	spawn := l.background("spawn", "-n", "shop")
	l.canaryStarts()
	l.gives("shop.discount", "", `"new"`)
	l.wantRetries(100)

	l.cli("update", "processor", "shop", "--lock", "Black Friday")
	file := l.file(fmt.Sprintf("processors: [{name: shop, gitrepo: %q, module: shop, app: python, retries: 3}]", l.repository))
	for _, change := range []string{"update processor shop --canary 0", "update socket shop.price --retries 1", "delete processor shop --force", "compose apply " + file} {
		l.exits(change, conflict, ": Black Friday")
	}
	l.exits("explain processor shop", 0, "once the processor is unlocked")
	l.exits("update processor shop -w 2", 0, "")
	l.exits("rollback shop", 0, "ended the update")
	if out := spawn(); out.Code != 1 || !strings.Contains(out.Stderr, "ended by a rollback") {
		t.Fatalf("spawn exits with %d:\n%s", out.Code, out.Stderr)
	}
	l.cli("proc", "pause", "shop")
	l.cli("proc", "resume", "shop")
	l.exits("spawn -n shop", conflict, ": Black Friday")

	l.cli("update", "processor", "shop", "--lock", "")
	spawn = l.background("spawn", "-n", "shop")
	l.canaryStarts()
	l.cli("update", "processor", "shop", "--canary", "0")
	if out := spawn(); out.Code != 0 {
		t.Fatalf("spawn exits with %d:\n%s", out.Code, out.Stderr)
	}
	l.gives("shop.Cart.add", `["ada"]`, "[2]")
	l.wantRetries(200)
	l.exits("rollback shop", 0, "socket shop.discount: retired")
	l.gives("shop.Cart.add", `["ada"]`, "[1,2]")
	l.wantRetries(100)
}

func TestPinnedAsyncCallsShareAProcess(t *testing.T) {
	const calls = 40
	l := newLab(t, 1, "--cpus", "2")
	l.commit(l.repository, "shop.py", "async def price():\n    pass\n")
	l.cli("spawn", "-g", l.repository, "-m", "shop", "-w", fmt.Sprint(calls), "--call-cpus", "0.01", "--canary", "1%")
	l.commit(l.repository, "shop.py", fmt.Sprintf(`import asyncio, os
started = []

async def price():
    pass

async def discount():
    started.append(1)
    while len(started) < %d:
        await asyncio.sleep(0.01)
    return os.getpid()
`, calls))
	l.background("spawn", "-n", "shop")
	l.canaryStarts()
	var ids []string
	for range calls {
		ids = append(ids, l.submit("shop.discount", ""))
	}
	for _, id := range ids { // none ends unless all run concurrently in one process
		l.ended(id, "finished")
	}
}
