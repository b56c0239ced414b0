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
