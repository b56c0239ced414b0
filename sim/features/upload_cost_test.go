//go:build e2e

package features

import (
	"encoding/base64"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/elasticcode/flow/sim/chaos"
)

// measureChild runs a command, and prints the CPU seconds and the peak KiB of its processes. A direct child
// would inherit the test's own peak.
const measureChild = `import resource, subprocess, sys
subprocess.run(sys.argv[1:], stdout=sys.stderr, check=True)
usage = resource.getrusage(resource.RUSAGE_CHILDREN)
print(usage.ru_utime + usage.ru_stime, usage.ru_maxrss)`

// deploymentCost is the cost of one flowcli spawn.
type deploymentCost struct {
	took                 time.Duration
	clientCPU, nodeCPU   float64 // seconds, with those of git
	sent                 int64   // bytes of all requests
	clientPeak, nodePeak int64   // resident bytes; the node's is since its start
}

func (c deploymentCost) String() string {
	return fmt.Sprintf("%.2f s, CPU %.2f s in flowcli and %.2f s in the node, %d bytes sent, peak %d MiB in flowcli and %d MiB in the node",
		c.took.Seconds(), c.clientCPU, c.nodeCPU, c.sent, c.clientPeak>>20, c.nodePeak>>20)
}

// uploadMeter deploys through a proxy that counts the bytes of requests.
type uploadMeter struct {
	*lab
	address, token string
	sent           atomic.Int64
	random         *rand.ChaCha8
}

func (m *uploadMeter) Write(p []byte) (int, error) { m.sent.Add(int64(len(p))); return len(p), nil }

func newUploadMeter(l *lab) *uploadMeter {
	listener, err := net.Listen("tcp", loopback+":0")
	l.Must(err)
	m := &uploadMeter{lab: l, address: listener.Addr().String(), token: strings.TrimSpace(l.CLI("token", "add")), random: rand.NewChaCha8([32]byte{})}
	var running sync.WaitGroup
	l.T.Cleanup(func() { listener.Close(); running.Wait() })
	running.Go(func() {
		for from, err := listener.Accept(); err == nil; from, err = listener.Accept() {
			to, err := net.Dial("tcp", l.Network.Nodes[0].Address())
			if err != nil {
				from.Close()
				continue
			}
			running.Go(func() { io.Copy(io.MultiWriter(m, to), from); to.Close() })
			running.Go(func() { io.Copy(from, to); from.Close() })
		}
	})
	return m
}

// text returns random text, which compresses by only a quarter.
func (m *uploadMeter) text(size int) []byte {
	noise := make([]byte, size*3/4)
	m.random.Read(noise)
	return base64.StdEncoding.AppendEncode(nil, noise)
}

// project commits files of the given sizes, 50 in each folder.
func (m *uploadMeter) project(parent string, sizes []int) string {
	dir, err := os.MkdirTemp(parent, "")
	m.Must(err)
	repository := m.projectIn(dir)
	for i, size := range sizes {
		folder := filepath.Join(dir, "shop", fmt.Sprint("data", i/50))
		m.Must(os.MkdirAll(folder, 0o755))
		m.Must(os.WriteFile(filepath.Join(folder, fmt.Sprint(i)), m.text(size), 0o644))
	}
	m.gitIn(repository, "", "add", "--all")
	m.Commit(repository, "README", "data")
	return repository
}

// nodeUsage returns the node's CPU seconds with those of its exited children, and its peak memory.
func (m *uploadMeter) nodeUsage() (cpu float64, peak int64) {
	dir := fmt.Sprint("/proc/", m.Network.Nodes[0].PID())
	stat, err := os.ReadFile(dir + "/stat")
	m.Must(err)
	for _, field := range strings.Fields(string(stat))[13:17] {
		ticks, _ := strconv.Atoi(field)
		cpu += float64(ticks) / 100
	}
	status, err := os.ReadFile(dir + "/status")
	m.Must(err)
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	_, err = fmt.Sscan(rest, &peak)
	m.Must(err)
	return cpu, peak << 10
}

// spawn deploys a repository. The node's CPU time includes storing the commit, which a shared disk defers.
func (m *uploadMeter) spawn(name, repository string) (c deploymentCost) {
	stored := func() int {
		log, _ := os.ReadFile(m.Network.Nodes[0].LogFile())
		return strings.Count(string(log), "stored a deployed commit")
	}
	var notes strings.Builder
	command := exec.Command("python3", "-c", measureChild, filepath.Join(m.Network.Bin, "flowcli"), "spawn", "-m", "m", "--prefix", name, "-g", repository)
	command.Env, command.Stderr = append(os.Environ(), "FLOW_API="+m.address, "FLOW_TOKEN="+m.token), &notes
	cpuBefore, _ := m.nodeUsage()
	sentBefore, storedBefore, start := m.sent.Load(), stored(), time.Now()
	out, err := command.Output()
	if c.took, c.sent = time.Since(start), m.sent.Load()-sentBefore; err != nil {
		m.T.Fatalf("%v\n%s", err, &notes)
	}
	m.Until("the commit to be stored", soon, func() bool { return stored() > storedBefore })
	_, err = fmt.Sscan(string(out), &c.clientCPU, &c.clientPeak)
	m.Must(err)
	c.nodeCPU, c.nodePeak = m.nodeUsage()
	c.nodeCPU, c.clientPeak = c.nodeCPU-cpuBefore, c.clientPeak<<10
	m.WantResult(name+".m.v", "[]", "1")
	return c
}

// A project of 2,000 files and 20 MB deploys in at most twice the time that a shared disk takes, and a change of
// one file sends under 1% of it.
func TestUploadCost(t *testing.T) {
	l, hidden := newBlindLab(t, chaos.Bin(t))
	m, sizes := newUploadMeter(l), slices.Repeat([]int{10_000}, 2000)
	m.spawn("warm", m.project(hidden, nil))
	var shared, uploaded []time.Duration
	for round := range chaos.Sized(1, 5) {
		fromDisk := m.spawn(fmt.Sprint("disk", round), m.project(t.TempDir(), sizes))
		name, repository := fmt.Sprint("upload", round), m.project(hidden, sizes)
		first := m.spawn(name, repository)
		m.Commit(repository, "data0/0", string(m.text(sizes[0])))
		second := m.spawn(name, repository)
		t.Logf("\nshared disk:  %v\nupload:       %v\none file new: %v", fromDisk, first, second)
		if first.sent < 15e6 || second.sent*100 >= first.sent {
			t.Errorf("the first deployment sent %d bytes, and the second %d", first.sent, second.sent)
		}
		shared, uploaded = append(shared, fromDisk.took), append(uploaded, first.took)
	}
	median := func(all []time.Duration) time.Duration { return slices.Sorted(slices.Values(all))[len(all)/2] }
	t.Logf("medians: %v for an upload, and %v with a shared disk", median(uploaded), median(shared))
	if !testing.Short() && median(uploaded) > 2*median(shared) { // a busy machine cannot show the ratio
		t.Error("the upload took more than twice as long")
	}
}

func TestNoProcessHoldsAnUploadInMemory(t *testing.T) {
	l, hidden := newBlindLab(t, chaos.Bin(t))
	m, half := newUploadMeter(l), chaos.Sized(64, 127)
	small := m.spawn("small", m.project(hidden, nil))
	large := m.spawn("large", m.project(hidden, append(slices.Repeat([]int{1 << 19}, 2*half), half<<20)))
	t.Logf("\none file: %v\n%d MiB:  %v", small, 2*half, large)
	if growth := max(large.clientPeak-small.clientPeak, large.nodePeak-small.nodePeak); growth >= int64(half)<<20 {
		t.Errorf("a process grew by %d MiB, which is at least half of the commit", growth>>20)
	}
}
