package main

import (
	"fmt"
	"strings"
	"testing"
)

func TestWorkerReadsItsApp(t *testing.T) {
	for line, want := range map[string]string{
		"--celery proj -Q sms,mail --beat":  "celery proj [] [beat=true queues=mail,sms]",
		"--cpus 2 -- ./server work --debug": "go ./server [work --debug] []",
		"--app a.js b.js":                   `unexpected argument "b.js"`,
		"--app shop -- ./server":            "--app and a program cannot be used together",
		"--isolation user":                  "--isolation: no such flag",
	} {
		o, err := parse(strings.Fields("worker "+line), func(string) (string, bool) { return "", false })
		got := fmt.Sprintln(o.worker.App, o.worker.Target, o.worker.Arguments, o.worker.AppOptions)
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %s, want %s", line, got, want)
		}
	}
}

func TestWorkerReadsItsLimits(t *testing.T) {
	for line, want := range map[string]string{
		"":                        "0 0 ",
		"-c 2000 --max-calls 5":   "2000 5 ",
		"--concurrency=50000":     "50000 0 ",
		"--without-mingle -c4":    "4 0 --without-mingle",
		"-Ofair -E --max-calls 1": "0 1 --optimization",
		"--concurrency -1":        "--concurrency -1: must be from 1 to 50000, or 0 for the default",
		"-c 50001":                "--concurrency 50001: must be from 1 to 50000, or 0 for the default",
		"--max-calls -1":          "--max-calls -1: must not be negative",
		"--pool gevent":           "--pool: no such flag",
	} {
		o, err := parse(strings.Fields("worker "+line), func(string) (string, bool) { return "", false })
		got := fmt.Sprintf("%d %d %s", o.worker.Concurrency, o.worker.MaxCalls, o.worker.CeleryFlag)
		if err != nil {
			got, _, _ = strings.Cut(err.Error(), ";")
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}
