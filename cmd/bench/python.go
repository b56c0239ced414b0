package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// pythonProgram streams calls for some seconds, and prints how many came back, in which time, and the
// CPU time that it took.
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

// pythonStream has one Python process call through Socket.stream of sdk/python.
func pythonStream(ctx context.Context, w *network, socket string, inFlight int, d time.Duration) (Figure, error) {
	python, err := pythonPath()
	if err != nil {
		return Figure{}, err
	}
	sdk, err := filepath.Abs("sdk/python")
	if err != nil {
		return Figure{}, err
	}
	want := answer
	if socket == socketEcho {
		want = payload
	}
	c := exec.CommandContext(ctx, python, "-c", pythonProgram, socket, payload, want, fmt.Sprint(inFlight), fmt.Sprint(d.Seconds()))
	c.Env = append(os.Environ(), "PYTHONPATH="+sdk, "PYTHONDONTWRITEBYTECODE=1", "FLOW_API="+strings.Join(w.Addresses(), ","))
	var says strings.Builder
	c.Stderr = &says
	out, err := c.Output()
	if err != nil {
		return Figure{}, fmt.Errorf("a Python program with the package of %s: %w\n%s", sdk, err, says.String())
	}
	var took, used float64
	f := Figure{InFlight: inFlight}
	if _, err := fmt.Sscan(string(out), &f.Done, &took, &used); err != nil {
		return f, fmt.Errorf("read %q: %w", out, err)
	}
	f.PerSec, f.Own = float64(f.Done)/took, 1e6*used/float64(max(f.Done, 1))
	return f, nil
}
