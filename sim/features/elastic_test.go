//go:build e2e

package features

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

// works repeatedly logs the node and time while a function runs, so even a killed function's last
// line is recent.
const works = `import os, sys, time

book = os.open(%q, os.O_WRONLY | os.O_APPEND | os.O_CREAT)

def work(module):
    mark = f"{sys.prefix.split(os.sep)[%d]} {module} {time.monotonic_ns()}-{os.getpid()}"
    until = time.monotonic() + 0.05
    while True:
        now = time.monotonic()
        os.write(book, f"{mark} {int(now * 1e6)}\n".encode())
        if now >= until:
            return module
        time.sleep(0.005)
`

// module has one function that works, and one that calls the next module in the middle of its own
// work.
const module = `import works
from elasticcode import Socket

def do():
    return works.work(%q)

def ask():
    works.work(%q)
    there = Socket(%q)()
    works.work(%q)
    return there
`

// In nested, one function calls itself and later waits without using a CPU.
const nested = `import asyncio, os
from elasticcode import Socket, this_call

def nest(depth):
    return 0 if depth == 0 else 1 + Socket("nested.nest")(depth - 1)

async def later(folder, calls):
    open(os.path.join(folder, this_call().id), "w").close()
    while len(os.listdir(folder)) < calls:
        await asyncio.sleep(0.2)
`

// workInterval is an interval in which a function worked continuously, in microseconds.
type workInterval struct {
	node, module string
	begin, end   int64
}

// workIntervals parses the log that works writes.
func workIntervals(t *testing.T, book string) []workInterval {
	t.Helper()
	text, err := os.ReadFile(book)
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]*workInterval{}
	for line := range strings.Lines(string(text)) {
		f := strings.Fields(line) // node, module, mark, timestamp
		moment, err := strconv.ParseInt(f[3], 10, 64)
		if err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		if all[f[2]] == nil {
			all[f[2]] = &workInterval{f[0], f[1], moment, 0}
		}
		all[f[2]].end = moment
	}
	var out []workInterval
	for _, s := range all {
		out = append(out, *s)
	}
	return out
}

// maxOverlap returns the maximum number of overlapping intervals for each name.
func maxOverlap(all []workInterval, name func(workInterval) string) map[string]int {
	type change struct {
		at   int64
		name string
		by   int
	}
	var changes []change
	for _, s := range all {
		changes = append(changes, change{s.begin, name(s), 1}, change{s.end, name(s), -1})
	}
	slices.SortFunc(changes, func(a, b change) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.by, b.by)) })
	now, most := map[string]int{}, map[string]int{}
	for _, c := range changes {
		now[c.name] += c.by
		most[c.name] = max(most[c.name], now[c.name])
	}
	return most
}

// The test deploys fifty modules. Each runs on demand, within the CPU and per-module limits, while
// workers and a node are killed and the work moves to the other node.
func TestManyModulesOnTwoCPUs(t *testing.T) {
	chaos.Long(t)
	conditions.Skip(t, conditions.CountsPerShard, conditions.Sharded) // each module may run one call, and nested must exhaust -w 2
	modules := 50
	l := newLab(t, 2, "--cpus", "1")
	book := filepath.Join(l.Network.Dir, "book")
	l.write("works.py", fmt.Sprintf(works, book, strings.Count(l.Network.Dir, "/")+1))
	l.write("nested.py", nested)
	name := func(i int) string { return fmt.Sprintf("m%02d", i) }
	for i := range modules {
		l.write(name(i)+".py", fmt.Sprintf(module, name(i), name(i), name((i+1)%modules)+".do", name(i)))
	}
	l.Commit(l.Repository, "README", "many modules")
	l.spawnAll(modules, name)

	var calls []string
	for i := range modules {
		calls = append(calls, l.Submit(name(i)+".do", ""))
	}
	for i := range 3 { // one more than the CPU count; these modules make no nested calls
		calls = append(calls, l.Submit(name(2*i)+".ask", ""))
	}
	began := time.Now()
	second := l.Nonvoter()
	calls = append(calls, l.killWorkers(3, func(i int) string { return name(i%modules) + ".do" })...)
	second.Kill()
	chaos.StartNodes(t, second)
	l.CLI("node", "drain", second.Name)
	l.CLI("node", "undrain", second.Name)
	l.allEnd(calls)
	t.Logf("%d calls took %s", len(calls), time.Since(began).Round(time.Millisecond))

	all := workIntervals(t, book)
	for node, most := range maxOverlap(all, func(s workInterval) string { return s.node }) {
		if most > 1 {
			t.Errorf("%d calls ran at the same time on %s, which has one CPU", most, node)
		}
	}
	ran := maxOverlap(all, func(s workInterval) string { return s.module })
	for module, most := range ran {
		if most > 1 {
			t.Errorf("%d calls of %s ran at the same time, which may run one", most, module)
		}
	}
	if len(ran) != modules {
		t.Errorf("%d modules ran, want %d", len(ran), modules)
	}
	t.Run("nested deeper than it may run", func(t *testing.T) { l.in(t).nestedDeep() })
	t.Run("a hundred that wait", func(t *testing.T) { l.in(t).hundredWait() })
}

// spawnAll deploys n modules, several at a time.
func (l *lab) spawnAll(n int, name func(int) string) {
	l.T.Helper()
	began := time.Now()
	var spawning sync.WaitGroup
	next := make(chan int)
	for range 4 {
		spawning.Go(func() {
			for i := range next {
				module := name(i)
				if l.T.Failed() {
					continue
				}
				ctx, cancel := context.WithTimeout(l.T.Context(), soon)
				out, err := l.Network.CLI(ctx, strings.Join(l.Network.Addresses(), ","), nil, "spawn", "-g", l.Repository, "-m", module, chaos.Spread(i))
				cancel()
				if err != nil || out.Code != 0 {
					l.T.Errorf("spawn %s: %v\n%s", module, err, out.Stderr)
				}
			}
		})
	}
	for i := range n {
		next <- i
	}
	close(next)
	spawning.Wait()
	if l.T.Failed() {
		l.T.FailNow()
	}
	l.T.Logf("%d modules were spawned in %s", n, time.Since(began).Round(time.Millisecond))
}

// nestedDeep runs a function that recurses past its concurrency limit, and applies the fix that
// explain suggests.
func (l *lab) nestedDeep() {
	l.T.Helper()
	l.CLI("spawn", "-g", l.Repository, "-m", "nested", "-w", "2", "--call-cpus", "0.01")
	outer := l.Submit("nested.nest", "2")
	var inner string
	l.Until("a call to wait for a slot", soon, func() bool {
		waiting, err := l.Client.ListCalls(l.T.Context(), &messages.ListCallsRequest{Socket: "nested.nest", States: []string{"queued"}})
		if err != nil || len(waiting.Calls) != 1 {
			return false
		}
		inner = waiting.Calls[0].Id
		why, err := l.Client.Explain(l.T.Context(), inner)
		return err == nil && why.Cause == "no_slot"
	})
	said := l.CLI("explain", "call", inner)
	_, command, ok := strings.Cut(strings.SplitN(said, "\n", 2)[0], ": flowcli ")
	if !ok {
		l.T.Fatalf("explain names no command:\n%s", said)
	}
	l.CLI(strings.Fields(command)...)
	if call := l.Ended(outer, "finished"); call.GetResult() != "2" {
		l.T.Errorf("it gives %s, want 2", call.GetResult())
	}
}

// hundredWait checks that calls which wait without a CPU run concurrently. None completes until all
// have started.
func (l *lab) hundredWait() {
	l.T.Helper()
	l.CLI("update", "processor", "nested", "-w", "100")
	data := fmt.Sprintf("[%q, 100]", l.T.TempDir())
	var calls []string
	for range 100 {
		calls = append(calls, l.Submit("nested.later", data))
	}
	l.allEnd(calls)
}

func (l *lab) write(name, text string) {
	l.T.Helper()
	if err := os.WriteFile(filepath.Join(strings.TrimPrefix(l.Repository, "file://"), name), []byte(text), 0o644); err != nil {
		l.T.Fatal(err)
	}
}

// killWorkers kills n workers that are running a call, each of another processor. Whenever no slot is
// busy, it submits a call to the next socket. It returns those calls.
func (l *lab) killWorkers(n int, socket func(int) string) (calls []string) {
	l.T.Helper()
	killed := map[string]bool{}
	l.Until(fmt.Sprintf("%d workers to be killed", n), soon, func() bool {
		now, err := l.Client.Slots(l.T.Context(), &messages.ListSlotsRequest{})
		if err != nil {
			l.T.Fatal(err)
		}
		idle := true
		for _, node := range now.Nodes {
			for _, s := range node.Slots {
				idle = idle && s.State != "busy"
				if s.State == "busy" && s.Process != 0 && !killed[s.Processor] && len(killed) < n && syscall.Kill(int(s.Process), syscall.SIGKILL) == nil {
					killed[s.Processor] = true
				}
			}
		}
		if idle {
			calls = append(calls, l.Submit(socket(len(calls)), ""))
		}
		return len(killed) == n
	})
	return calls
}
