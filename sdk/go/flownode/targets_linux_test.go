package flownode_test

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/flownode"
)

const workerSource = `package main

import (
	"context"

	"github.com/elasticcode/flow/sdk/go/flow"
)

func main() {
	flow.Main(flow.ForAll(flow.Concurrency(100)), flow.HandleTask("t.double", func(_ context.Context, n int) (int, error) { return 2 * n, nil }))
}
`

// usage returns the CPU time and the private memory of processes and their descendants.
func usage(pids ...int) (ticks, kilobytes float64) {
	number := func(text string) float64 { return must(strconv.ParseFloat(text, 64)) }
	for _, pid := range pids {
		read := func(name string) string { return string(must(os.ReadFile(fmt.Sprint("/proc/", pid, "/", name)))) }
		_, stat, _ := strings.Cut(read("stat"), ") ")
		_, memory, _ := strings.Cut(read("status"), "RssAnon:")
		ticks += number(strings.Fields(stat)[11]) + number(strings.Fields(stat)[12])
		kilobytes += number(strings.Fields(memory)[0])
		for _, file := range must(filepath.Glob(fmt.Sprint("/proc/", pid, "/task/*/children"))) {
			for child := range strings.FieldsSeq(string(must(os.ReadFile(file)))) {
				t, k := usage(int(number(child)))
				ticks, kilobytes = ticks+t, kilobytes+k
			}
		}
	}
	return ticks, kilobytes
}

// A setup is a network that runs Double.
type setup struct {
	port int
	pids []int
}

// run returns the CPU time that calls from 50 concurrent callers take.
func (s setup) run(b *testing.B, calls int) float64 {
	client := must(flow.NewClient(flow.Config{Addresses: []string{address(s.port)}}))
	defer client.CloseIdleConnections()
	before, _ := usage(s.pids...)
	var callers sync.WaitGroup
	for range min(50, calls) {
		callers.Go(func() {
			for i := range max(1, calls/50) {
				equal(b, must(Double.Run(b.Context(), client, i)), 2*i)
			}
		})
	}
	callers.Wait()
	after, _ := usage(s.pids...)
	return after - before
}

func awaitReady(b *testing.B, port int) {
	until(b, "the node is ready", func() bool {
		r, err := http.Get("http://" + address(port) + "/readyz")
		return err == nil && r.Body.Close() == nil && r.StatusCode == http.StatusOK
	})
}

func launchServer(b *testing.B, embedded bool) (setup, program) {
	var p program
	c := serverConfig(b)
	if embedded {
		p = launchNode(b, programConfig{Config: c})
	} else {
		p = launch(b, nil, built(b, "node"), "--data", c.Data, "--runtime", c.Runtime, "--port", strconv.Itoa(c.Port), "--log-level=error")
	}
	awaitReady(b, c.Port)
	return setup{c.Port, []int{p.Process.Pid}}, p
}

func reportCPU(b *testing.B, library, baseline setup) {
	var own, other float64
	for b.Loop() {
		own, other = own+library.run(b, 2000), other+baseline.run(b, 2000)
	}
	b.ReportMetric(own/other, "cpu-ratio")
}

// BenchmarkEmbedded compares an embedded server with flow-node and a worker that it has built.
func BenchmarkEmbedded(b *testing.B) {
	baseline, server := launchServer(b, false)
	defer server.signal(syscall.SIGTERM)
	dir := b.TempDir()
	must(0, os.WriteFile(dir+"/main.go", []byte(workerSource), 0o644))
	deploy := exec.Command("sh", "-ec", `go mod init t; "$0" sdk go; git init -q; git add .; git -c user.name=t -c user.email=t@localhost commit -qm t; "$0" spawn -g . -n t --app . --timeout 600`,
		built(b, "flowcli"))
	deploy.Dir, deploy.Env = dir, append(os.Environ(), "FLOW_API="+address(baseline.port))
	if out, err := deploy.CombinedOutput(); err != nil {
		b.Fatalf("%v: %s", err, out)
	}
	library, _ := launchServer(b, true)
	library.run(b, 1)
	baseline.run(b, 1)
	_, own := usage(library.pids...)
	_, other := usage(baseline.pids...)
	reportCPU(b, library, baseline)
	b.ReportMetric(own/other, "idle-memory-ratio")
}

// BenchmarkExternal compares an external node with flow-node worker. Both figures include their server.
func BenchmarkExternal(b *testing.B) {
	join := func(launch func(api, token string, port int) program) setup {
		s, _ := launchServer(b, false)
		port := freePort()
		p := launch(address(s.port), flowcli(b, address(s.port), "add", "join-token", "t", "--processor", "t"), port)
		b.Cleanup(func() { p.signal(syscall.SIGTERM) })
		awaitReady(b, port)
		s.pids = append(s.pids, p.Process.Pid)
		s.run(b, 50)
		return s
	}
	reportCPU(b, join(func(api, token string, port int) program {
		return launchNode(b, programConfig{Config: flownode.Config{API: api, Token: token, Port: port, Runtime: b.TempDir()}})
	}), join(func(api, token string, port int) program {
		return launch(b, []string{"FLOW_API=" + api, "FLOW_WORKER_TOKEN=" + token}, built(b, "node"), "worker", "-c", "100", "--port", strconv.Itoa(port), "--", must(os.Executable()), "work")
	}))
}

// BenchmarkStart compares the time until an embedded server is ready with that of flow-node without code.
func BenchmarkStart(b *testing.B) {
	took := map[bool]time.Duration{}
	for b.Loop() {
		for _, embedded := range []bool{true, false} {
			start := time.Now()
			_, p := launchServer(b, embedded)
			took[embedded] += time.Since(start)
			p.signal(syscall.SIGKILL)
		}
	}
	b.ReportMetric(float64(took[true])/float64(took[false]), "time-ratio")
}
