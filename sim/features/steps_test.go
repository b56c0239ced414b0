//go:build e2e

package features

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

// stepsCode has steps that record each attempt in a file, and then wait until the test lets them end.
// The padding makes the journal too large to travel with a start, so a worker must read it.
const stepsCode = `
import asyncio, os, time
from elasticcode import durable, step, this_call

def _hold(path):
    with open(path + ".runs", "a") as file:
        file.write(".")
    while not os.path.exists(path):
        time.sleep(0.02)

@durable
async def parallel(folder, groups):
    padding, names = await step("padding", lambda: "x" * 300_000), []
    for group in range(groups):
        work = lambda name: _hold(f"{folder}/{name}") or name + padding[0]
        names += await asyncio.gather(*(step(name, lambda name=name: work(name)) for name in (f"a{group}", f"b{group}")))
    return names

def _speak(folder):
    call = this_call()
    for n in range(600):
        call.emit([call.attempt, n])
        if n == 300:
            _hold(folder + "/speak")
            if call.retries == 0:
                raise ConnectionError("once")

@durable
async def stream(folder):
    this_call().emit([0, 0])
    await step("speak", lambda: _speak(folder), retries=1)
    this_call().emit([0, 1])
    return "done"
`

// heldSteps controls the steps of stepsCode.
type heldSteps struct {
	*lab
	folder string
}

func deploySteps(l *lab, flags ...string) heldSteps {
	l.Until("the feature level to rise", soon, func() bool {
		info, err := l.Client.Network(l.T.Context())
		return err == nil && info.FeatureLevel == messages.FeatureLevel
	})
	l.Commit(l.Repository, "held.py", stepsCode)
	l.CLI(append([]string{"spawn", "-g", l.Repository, "-m", "held"}, flags...)...)
	return heldSteps{l, l.Network.Dir}
}

func (h heldSteps) runs(name string) int {
	text, _ := os.ReadFile(filepath.Join(h.folder, name+".runs")) // it is absent before the first run
	return len(text)
}

func (h heldSteps) release(name string) {
	if err := os.WriteFile(filepath.Join(h.folder, name), nil, 0o644); err != nil {
		h.T.Fatal(err)
	}
}

// step returns the call of a step once it is in a state.
func (h heldSteps) step(run, name, state string) (found *messages.CallInfo) {
	h.Until("step "+name+" to be "+state, soon, func() bool {
		list, _ := h.Client.ListCalls(h.T.Context(), &messages.ListCallsRequest{Tracking: run, Rows: 100}) // a node may be down
		for _, call := range list.GetCalls() {
			if call.StepName == name && call.State == state && h.runs(name) > 0 {
				found = call
			}
		}
		return found != nil
	})
	return found
}

func withName(nodes []*chaos.Node, name string) *chaos.Node {
	return nodes[slices.IndexFunc(nodes, func(n *chaos.Node) bool { return n.Name == name })]
}

// killAtEveryStep kills and restarts the node of each step in turn.
func (h heldSteps) killAtEveryStep(nodes []*chaos.Node) {
	groups := 3
	if testing.Short() {
		groups = 1
	}
	id := h.Submit("held.parallel", fmt.Sprintf("[%q,%d]", h.folder, groups))
	var want []string
	runs := map[string]int{} // when each step finished
	for i := range 2 * groups {
		name := fmt.Sprintf("%c%d", "ab"[i%2], i/2)
		step := h.step(id, name, "running")
		victim := withName(nodes, step.Node)
		victim.Kill()
		chaos.StartNodes(h.T, victim)
		h.release(name)
		if ended := h.step(id, name, "finished"); ended.Attempts <= step.Attempts {
			h.T.Errorf("step %s finished in attempt %d, which was killed", name, ended.Attempts)
		}
		want, runs[name] = append(want, name+"x"), h.runs(name)
		h.Until("the node to be ready", soon, func() bool { _, ok := victim.Ready(); return ok })
	}
	if got := h.Ended(id, "finished").GetResult(); got != `["`+strings.Join(want, `","`)+`"]` {
		h.T.Errorf("the function returned %s, want %q", got, want)
	}
	for name, before := range runs {
		if h.runs(name) != before {
			h.T.Errorf("step %s ran again after its outcome was stored", name)
		}
	}
}

func TestParallelStepsSurviveAKillAtEveryStep(t *testing.T) {
	chaos.Long(t)
	l := newLab(t, 3)
	deploySteps(l, "-w", "3").killAtEveryStep(l.Network.Nodes)
}

func TestParallelStepsSurviveKillsOfWorkerNodes(t *testing.T) {
	chaos.Long(t)
	f := newFleet(t, 1)
	nodes := f.join(2)
	deploySteps(f.lab, "-w", "2").killAtEveryStep(nodes)
}

// eventReader reads the items of a call from server-sent events, as a browser does.
type eventReader struct {
	lastID string
	items  [][2]int
	result string
}

// read resumes the stream at a node, and calls each after every item. It returns when the connection ends.
func (r *eventReader) read(t *testing.T, url string, each func()) {
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Accept", "text/event-stream")
	request.Header.Set("Last-Event-ID", r.lastID)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return
	}
	defer response.Body.Close()
	event := map[string]string{}
	for lines := bufio.NewScanner(response.Body); lines.Scan(); {
		if field, value, ok := strings.Cut(lines.Text(), ": "); ok {
			event[field] = value
			continue
		}
		if event["id"] != "" {
			r.lastID = event["id"]
		}
		switch event["event"] {
		case "result", "failed":
			r.result = event["data"]
		case "item":
			var item [2]int
			if err := json.Unmarshal([]byte(event["data"]), &item); err != nil {
				t.Fatal(err)
			}
			r.items = append(r.items, item)
			each()
		}
		clear(event)
	}
}

func TestReaderResumesAcrossAFailoverAndARetriedStep(t *testing.T) {
	h := deploySteps(newLab(t, 3), "-w", "3", "-e", "/held")
	id := h.Submit("held.stream", fmt.Sprintf("%q", h.folder))
	parsed, err := messages.ParseCallID(id)
	if err != nil {
		t.Fatal(err)
	}
	h.step(id, "speak", "running")
	leader, reader := h.Node(h.Leader(uint32(parsed.Partition()))), &eventReader{}
	url := func(n *chaos.Node) string { return fmt.Sprintf("http://%s/held/stream/%s", n.Address(), id) }
	h.Until("the first items", soon, func() bool {
		reader.read(t, url(leader), func() {
			if len(reader.items) == 150 {
				leader.Kill()
			}
		})
		return len(reader.items) >= 150
	})
	h.release("speak")
	other := h.Network.Nodes[(slices.Index(h.Network.Nodes, leader)+1)%3]
	h.Until("the end of the stream", soon, func() bool { reader.read(t, url(other), func() {}); return reader.result != "" })

	if stored := h.Ended(id, "finished").Items; reader.result != `"done"` || uint64(len(reader.items)) != stored {
		t.Fatalf("the reader got %d items and the result %s, and the call has %d items", len(reader.items), reader.result, stored)
	}
	// Each attempt of the step counts from 0, and the function emits the first and the last item.
	previous, attempts, last := reader.items[0], 0, len(reader.items)-1
	for _, item := range reader.items[1:last] {
		if item[0] > previous[0] && item[1] == 0 {
			attempts++
		} else if item != [2]int{previous[0], previous[1] + 1} {
			t.Fatalf("item %v follows %v", item, previous)
		}
		previous = item
	}
	if attempts < 2 || previous[1] != 599 || reader.items[0] != [2]int{0, 0} || reader.items[last] != [2]int{0, 1} {
		t.Errorf("the stream has %d attempts of the step, and ends with %v", attempts, reader.items[last-1:])
	}
}
