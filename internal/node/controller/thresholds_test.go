package controller

import (
	"log/slog"
	"regexp"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestDemandIsLoggedOnlyWhenItChangesMuch(t *testing.T) {
	var log strings.Builder
	var before *messages.DemandReport
	d, event := &Demand{log: slog.New(slog.NewTextHandler(&log, nil))}, regexp.MustCompile(`.* event=(\w+).*\n`)
	for i, step := range []struct {
		target              int32
		quota, advice, want string
	}{
		{4, "", "", ""}, {7, "", "", ""}, {8, "", "", "target_changed"}, {5, "", "", ""}, {0, "", "", ""}, {4, "", "", "target_changed"},
		{4, "q", "", "quota_reached"}, {4, "q", "", ""}, {4, "", "", ""}, {4, "q", "", "quota_reached"},
		{4, "", "a", "calls_mostly_wait"}, {4, "", "", ""}, {4, "", "a", ""}, {4, "", "b", "calls_mostly_wait"},
	} {
		log.Reset()
		now := &messages.DemandReport{Processors: []*messages.ProcessorDemand{{Processor: "p", Target: step.target, Quota: step.quota, Advice: step.advice}}}
		d.logDemand(before, now)
		before = now
		if got := event.ReplaceAllString(log.String(), "$1"); got != step.want {
			t.Errorf("step %d: logged %q, want %q", i, got, step.want)
		}
	}
}

func TestSmallerChangesAreGossipedOnAFullerDisk(t *testing.T) {
	type info = messages.NodeInfo
	for _, c := range []struct {
		a, b *info
		want bool
	}{
		{&info{}, &info{Diskusage: 300, Memused: 10, Cpuload: 1}, false},
		{&info{}, &info{Diskusage: 301}, true},
		{&info{}, &info{Memused: 11}, true},
		{&info{}, &info{Cpuload: 1.1}, true},
		{&info{Diskusage: 1900}, &info{Diskusage: 2000}, false},
		{&info{Diskusage: 2000}, &info{Diskusage: 2030}, false},
		{&info{Diskusage: 2000}, &info{Diskusage: 2031}, true},
	} {
		c.a.Disksize, c.b.Disksize, c.a.Cpus, c.b.Cpus = 3000, 3000, 10, 10
		if movedMuch(c.a, c.b) != c.want || movedMuch(c.b, c.a) != c.want {
			t.Errorf("between %v and %v: want %t", c.a, c.b, c.want)
		}
	}
}
