package worker

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/elasticcode/flow/messages"
)

const pythonRows = `
import os
from elasticcode import actor

@actor
class Table:
    rows: list[dict] = []
    count: int = 0

    def fill(self):
        self.rows = [{"id": n, "tags": ["a"]} for n in range(%d)]
        return os.getpid()

    def add(self):
        self.count += 1
`

const nodeRows = `
exports.Table = class Table {
  rows = []
  count = 0
  fill() { this.rows = Array.from({ length: %d }, (_, id) => ({ id, tags: ["a"] })); return process.pid }
  add() { this.count++ }
}`

// BenchmarkStateCheck reports a worker's CPU time for a method. A strict commit checks the state in every
// call, and any other in every 256th.
func BenchmarkStateCheck(b *testing.B) {
	for _, language := range []string{"Python", "Node.js"} {
		for _, rows := range []int{10, 500, 5000} {
			for _, strict := range []bool{false, true} {
				b.Run(fmt.Sprintf("%s/rows=%d/strict=%t", language, rows, strict), func(b *testing.B) {
					env := module(b, fmt.Sprintf(pythonRows, rows))
					if language == "Node.js" {
						env = nodeModule(b, fmt.Sprintf(nodeRows, rows))
					}
					env.Edition, env.Strict = 3, strict
					benchmarkMethod(b, &actorSubject{subject: startIn(b, launcher(b, Limits{}), env)})
				})
			}
		}
	}
}

func benchmarkMethod(b *testing.B, s *actorSubject) {
	const warmUp = 40 // the first calls are checked in every commit
	expect[Ready](s.subject)
	invoke := func(method string) string {
		d := s.invoke("Table." + method)
		if d.Outcome != messages.Outcome_OK {
			b.Fatal(summary(d))
		}
		return string(d.Result)
	}
	pid := invoke("fill")
	for range warmUp {
		invoke("add")
	}
	before := cpuNanoseconds(b, pid)
	for b.Loop() {
		invoke("add")
	}
	b.ReportMetric(float64(cpuNanoseconds(b, pid)-before)/1000/float64(b.N), "cpu-µs/op")
}

// cpuNanoseconds returns how long the threads of a process have run.
func cpuNanoseconds(b *testing.B, pid string) (total int64) {
	files, _ := filepath.Glob("/proc/" + pid + "/task/*/schedstat") // the pattern is valid
	for _, file := range files {
		var ran int64
		text, err := os.ReadFile(file)
		if err == nil {
			_, err = fmt.Sscan(string(text), &ran)
		}
		if err != nil {
			b.Fatal(err)
		}
		total += ran
	}
	if total == 0 {
		b.Fatal("no CPU time for process " + strconv.Quote(pid))
	}
	return total
}
