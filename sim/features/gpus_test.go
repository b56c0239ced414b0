//go:build e2e

package features

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/elasticcode/flow/sim/chaos"
)

const usesGPUs = `
import os, pathlib, time
from elasticcode import this_call

DEVICES = os.environ.get("CUDA_VISIBLE_DEVICES")  # CUDA reads it once, when it is loaded

def devices():
    return [DEVICES, os.environ.get("FLOW_RESOURCE_GPU")]

def train(path):
    call = this_call()
    if call.last_checkpoint:
        return call.last_checkpoint
    pathlib.Path(path).touch()
    while not call.stopping:
        time.sleep(0.01)
    call.checkpoint("resumed")
    time.sleep(3600)
`

// A GPU is assigned on a worker node, is passed between processors, and a call on it survives SIGTERM
// through a checkpoint. The server logs what happened.
func TestGPUsOnWorkerNodes(t *testing.T) {
	t.Setenv("CUDA_VISIBLE_DEVICES", "5")
	f := newFleet(t, 1)
	code, started := t.TempDir(), filepath.Join(t.TempDir(), "started")
	if err := os.WriteFile(filepath.Join(code, "model.py"), []byte(usesGPUs), 0o644); err != nil {
		t.Fatal(err)
	}
	repository, err := chaos.MakeRepository(t.Context(), code, filepath.Join(t.TempDir(), "repository"))
	if err != nil {
		t.Fatal(err)
	}
	logs := func(events ...string) {
		t.Helper()
		for _, event := range events {
			f.Until("the server to log "+event, soon, func() bool { return strings.Contains(readLog(t, f.Network.Nodes[0]), "event="+event) })
		}
	}
	logs("node_ready")
	node := f.join(1, "--resource", "gpu=1", "--stop-grace", "15s")[0]
	f.CLI("add", "processor", "-n", "plain", "-g", repository, "-m", "model")
	f.CLI("add", "processor", "-n", "a", "-g", repository, "-m", "model", "--resource", "gpu=1", chaos.Spread(1))
	f.WantResult(f.AddSocket("plain", "devices"), "", `["",null]`)
	f.WantResult(f.AddSocket("a", "devices"), "", `["5","0"]`)
	f.CLI("add", "processor", "-n", "b", "-g", repository, "-m", "model", "--resource", "gpu=1")
	long := f.Submit(f.AddSocket("b", "train"), strconv.Quote(started))
	f.Until("the long call to start", soon, func() bool { _, err := os.Stat(started); return err == nil })

	waiting := f.Submit("a.devices", "")
	f.Until("explain to name the GPU", soon, func() bool {
		return strings.Contains(f.CLI("explain", "call", waiting), "no gpu is free on node w1: in use by b")
	})
	f.AwaitProcessor("a", "running")
	if got := f.CLI("-o", "csv", "sql", "select role, resources ->> 'gpu' from node where name = 'w1'"); !strings.Contains(got, "worker,1") {
		t.Errorf("SQL returns %q", got)
	}

	if err := node.Stop(); err != nil {
		t.Fatal(err)
	}
	f.join(1, "--resource", "gpu=1")
	if got := f.CLI("task", "result", long); got != "resumed\n" {
		t.Errorf("the interrupted call returned %q", got)
	}
	f.Ended(waiting, "finished")
	logs("node_joined peer=w1 role=worker", "code_deployed processor=a", "node_left peer=w1")
}
