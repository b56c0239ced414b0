package harness

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/elasticcode/flow/cmd/bench/report"
)

// pythonProgram streams calls for a number of seconds. It prints the number of results, the elapsed
// time and its CPU time.
const pythonProgram = `
import itertools, sys, time
from elasticcode import Socket

socket, payload, want, at_once, seconds = sys.argv[1], *map(eval, sys.argv[2:])
socket = Socket(socket)
socket(payload)
done, begun, used = 0, time.perf_counter(), time.process_time()
over = begun + seconds
for value in socket.stream(itertools.takewhile(lambda _: time.perf_counter() < over, itertools.repeat(payload)), concurrency=at_once):
    assert value == want, value
    done += 1
print(done, time.perf_counter() - begun, time.process_time() - used)
`

// pythonStream sends calls from one Python process through Socket.stream of sdk/python.
func pythonStream(ctx context.Context, w *Network, socket string, inFlight int, d time.Duration) (report.Figure, error) {
	want := PythonResult
	if socket == SocketEcho {
		want = Payload
	}
	out, err := RunPython(ctx, w, OwnSDK, pythonProgram, socket, Payload, want, fmt.Sprint(inFlight), fmt.Sprint(d.Seconds()))
	if err != nil {
		return report.Figure{}, err
	}
	var took, used float64
	f := report.Figure{InFlight: inFlight}
	if _, err := fmt.Sscan(out, &f.Done, &took, &used); err != nil {
		return f, fmt.Errorf("read %q: %w", out, err)
	}
	f.PerSec, f.Own = float64(f.Done)/took, 1e6*used/float64(max(f.Done, 1))
	return f, nil
}

// OwnSDK is the folder of this tree's Python package.
const OwnSDK = "sdk/python"

// RunPython runs a program against the network with the package in the folder sdk, and returns its output.
func RunPython(ctx context.Context, w *Network, sdk, program string, args ...string) (string, error) {
	python, err := PythonPath()
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(filepath.Join(sdk, "elasticcode")); err != nil { // or Python might import an installed package
		return "", fmt.Errorf("find the Python package: %w", err)
	}
	c := exec.CommandContext(ctx, python, append([]string{"-c", program}, args...)...)
	c.Env = append(os.Environ(), "PYTHONPATH="+sdk, "PYTHONDONTWRITEBYTECODE=1", "FLOW_API="+strings.Join(w.Addresses(), ","))
	var stderr strings.Builder
	c.Stderr = &stderr
	out, err := c.Output()
	if err != nil {
		return "", fmt.Errorf("run a Python program with the package in %s: %w\n%s", sdk, err, stderr.String())
	}
	return string(out), nil
}
