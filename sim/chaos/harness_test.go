//go:build e2e

package chaos

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"
)

func TestALatchHoldsACallAndItsHistoryKeepsTheStates(t *testing.T) {
	w, _ := StartNetwork(t, 1)
	l := NewLab(t, w, "")
	const waited = "\ndef waited(path):\n    until(path)\n    return os.path.exists(path)\n"
	l.CLI("spawn", "-g", l.NewRepository("held.py", WaitsForFile+waited), "-m", "held")
	held := NewLatch(t, w)
	id := l.Submit("held.waited", held.Argument())
	held.AwaitStart()
	if call := l.Call(id); call.GetState() != "running" || len(History(call, "postrun")) > 0 {
		t.Fatalf("the call is %s before its latch opens: %v", call.GetState(), call.GetEvents())
	}
	held.Open()
	l.AwaitEvent(id, "postrun")
	l.WantText("the state after the event", l.Call(id).GetState(), "finished")
	l.WantText("whether the function waited", l.Call(id).GetResult(), "true")
	l.WantText("the first event", l.AwaitEvent(id, "received").GetName(), "received")
}

func TestWorkersHaveTheHomeOfTheTest(t *testing.T) {
	w, _ := StartNetwork(t, 1)
	l, home := NewLab(t, w, ""), os.Getenv("HOME")
	if filepath.Dir(home) != filepath.Clean(os.TempDir()) {
		t.Fatalf("the home directory %s is not temporary", home)
	}
	l.CLI("spawn", "-g", l.NewRepository("where.py", "import os\ndef home():\n    return os.environ['HOME']\n"), "-m", "where")
	l.WantResult("where.home", "", strconv.Quote(home))
}
