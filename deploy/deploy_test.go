// Package deploy contains files for running and monitoring nodes.
package deploy

import (
	"bytes"
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write the dashboard anew")

// systemd accepts the unit and rates it as well hardened.
func TestSystemdUnitIsValidAndHardened(t *testing.T) {
	if _, err := exec.LookPath("systemd-analyze"); err != nil {
		t.Skip("SKIPPED: there is no systemd-analyze")
	}
	text, err := os.ReadFile("flow.service")
	if err != nil {
		t.Fatal(err)
	}
	// The unit's executable and documentation are not installed here.
	unit := filepath.Join(t.TempDir(), "flow.service")
	if err := os.WriteFile(unit, regexp.MustCompile(`ExecStart=\S+`).ReplaceAll(text, []byte("ExecStart=/bin/true")), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command("systemd-analyze", "verify", "--man=no", "--recursive-errors=no", unit).CombinedOutput(); err != nil || strings.Contains(string(out), "flow.service") {
		t.Errorf("systemd says %v: %s", err, out)
	}
	// The threshold is in tenths. systemd rates a service below 4.0 as OK.
	if out, err := exec.Command("systemd-analyze", "security", "--offline=yes", "--threshold=39", "--no-pager", unit).CombinedOutput(); err != nil {
		t.Errorf("it is exposed, %v: %s", err, out[max(0, len(out)-300):])
	}
}

// The alias in the unit's header finds the node, and functions cannot read the node's files.
func TestSystemdUnitMatchesTheNode(t *testing.T) {
	text, err := os.ReadFile("flow.service")
	if err != nil {
		t.Fatal(err)
	}
	setting := func(pattern string) string {
		found := regexp.MustCompile(`(?m)` + pattern).FindSubmatch(text)
		if found == nil {
			t.Fatalf("there is no %s", pattern)
		}
		return string(found[1])
	}
	kept := "/run/" + setting(`^RuntimeDirectory=(\S+)`)
	if node, alias := setting(`^Environment=XDG_RUNTIME_DIR=(\S+)`), setting(`^#   alias flowcli=.* XDG_RUNTIME_DIR=(\S+)`); node != kept || alias != kept {
		t.Errorf("systemd makes %s, the node uses %s, and flowcli looks in %s", kept, node, alias)
	}
	// Without these the node still starts, but functions can read its files.
	if spaces, calls := setting(`^RestrictNamespaces=(.*)`), setting(`^SystemCallFilter=(.*)`); spaces != "user mnt" || !strings.Contains(calls, "@mount") {
		t.Errorf("the node cannot hide its files: it may use %s, and %s", spaces, calls)
	}
	if strings.Contains(setting(`^ExecStart=(.*)`), "--runtime") {
		t.Error("the node is found elsewhere than its clients look")
	}
}

type object = map[string]any

// panels lists the dashboard's panels with their title, unit and queries.
var panels = []struct {
	title, unit string
	queries     []string // legend, query
}{
	{"Node failures tolerated", "none", []string{"losses", "min(flow_losses_tolerated)"}},
	{"Ready nodes", "none", []string{"ready", "sum(flow_ready)", "alive", `max(flow_members{state="alive"})`}},
	{"Age of the last backup", "s", []string{"age", "time() - max(flow_last_backup_timestamp_seconds)"}},
	{"Dead letters", "none", []string{"letters", "sum(flow_dead_letters)"}},
	{"Calls accepted and ended", "ops", []string{"accepted", "sum(rate(flow_calls_accepted_total[1m]))", "{{state}}", "sum by (state) (rate(flow_calls_ended_total[1m]))"}},
	{"Queued and running calls", "none", []string{"{{state}}", `sum by (state) (flow_calls{state=~"queued|running"})`}},
	{"Commit latency", "s", []string{"p50", "histogram_quantile(0.5, sum by (le) (rate(flow_group_commit_seconds_bucket[1m])))",
		"p99", "histogram_quantile(0.99, sum by (le) (rate(flow_group_commit_seconds_bucket[1m])))"}},
	{"Retries", "ops", []string{"repeated", "sum(rate(flow_attempts_repeated_total[1m]))", "crashed workers", "sum(rate(flow_worker_crashes_total[1m]))"}},
	{"Slots", "none", []string{"offered", "sum(flow_slots)", "assigned", "sum(flow_slots_assigned)", "workers", "sum(flow_workers)"}},
	{"Busy CPUs and waiting slots", "none", []string{"busy", "sum(flow_cpus_busy)", "waiting", "sum(flow_cpu_waiting)"}},
	{"Runnable calls by processor", "none", []string{"{{processor}}", `topk(10, sum by (processor) (flow_processor_calls{state="runnable"}))`}},
	{"Longest wait for a slot", "s", []string{"{{processor}}", "topk(10, max by (processor) (flow_processor_oldest_runnable_seconds))"}},
	{"Wanted and placed slots", "none", []string{"{{kind}}", "sum by (kind) (flow_processor_slots)"}},
	{"Demand and capacity by scheduler", "none", []string{"{{scheduler}} {{resource}} demand", `max by (scheduler, resource) (flow_scheduler_demand{resource!="memory"})`,
		"{{scheduler}} {{resource}} capacity", `max by (scheduler, resource) (flow_scheduler_capacity{resource!="memory"})`}},
	{"Free disk space", "bytes", []string{"{{instance}}", "flow_disk_free_bytes"}},
	{"Requests rejected by overload", "ops", []string{"{{what}}", "sum by (what) (rate(flow_api_refused_total[1m]))"}},
	{"Node memory", "bytes", []string{"{{instance}}", "process_resident_memory_bytes{job=\"flow\"}"}},
}

// dashboard returns the dashboard in Grafana's "export for sharing" format, which asks for the data
// source on import.
func dashboard(t *testing.T) []byte {
	t.Helper()
	source := object{"type": "prometheus", "uid": "${DS_PROMETHEUS}"}
	all := []object{}
	for i, p := range panels {
		kind, width := "timeseries", 8
		if i < 4 {
			kind, width = "stat", 6
		}
		x, y := i%4*6, 0
		if i >= 4 {
			x, y = (i-4)%3*8, 4+(i-4)/3*8
		}
		targets := []object{}
		for j := 0; j < len(p.queries); j += 2 {
			targets = append(targets, object{"refId": string(rune('A' + j/2)), "datasource": source, "legendFormat": p.queries[j], "expr": p.queries[j+1]})
		}
		height := 8
		if i < 4 {
			height = 4
		}
		all = append(all, object{"id": i + 1, "title": p.title, "type": kind, "datasource": source, "targets": targets,
			"gridPos": object{"x": x, "y": y, "w": width, "h": height}, "fieldConfig": object{"defaults": object{"unit": p.unit, "min": 0}, "overrides": []any{}}})
	}
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", " ")
	err := encoder.Encode(object{"title": "flow", "uid": "flow", "schemaVersion": 39, "refresh": "10s", "time": object{"from": "now-1h", "to": "now"}, "panels": all,
		"__inputs": []object{{"name": "DS_PROMETHEUS", "label": "Prometheus", "type": "datasource", "pluginId": "prometheus"}}})
	if err != nil {
		t.Fatal(err)
	}
	return text.Bytes()
}

// The dashboard is up to date and queries only metrics listed in docs/operations/running.md.
func TestDashboardIsCurrent(t *testing.T) {
	want := dashboard(t)
	if *update {
		if err := os.WriteFile("grafana.json", want, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if have, err := os.ReadFile("grafana.json"); err != nil || !bytes.Equal(have, want) {
		t.Errorf("grafana.json is not current (%v): tools/go test ./deploy -update", err)
	}
	manual, err := os.ReadFile("../docs/operations/running.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range regexp.MustCompile(`flow_\w+`).FindAllString(string(want), -1) {
		if name = strings.TrimSuffix(name, "_bucket"); !strings.Contains(string(manual), "`"+name+"`") {
			t.Errorf("no node tells %s", name)
		}
	}
}
