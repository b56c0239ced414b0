package deploy

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestPromtoolAcceptsTheExampleAndItsAlertsFire(t *testing.T) {
	if _, err := exec.LookPath("promtool"); err != nil {
		t.Skip("SKIPPED: there is no promtool (Debian's package prometheus)")
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("prometheus")); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"flow-token", "flow-ca.pem"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, arguments := range []string{"check config prometheus.yml", "test rules alerts_test.yml"} {
		promtool := exec.Command("promtool", strings.Fields(arguments)...)
		promtool.Dir = dir
		if out, err := promtool.CombinedOutput(); err != nil {
			t.Errorf("promtool %s: %v\n%s", arguments, err, out)
		}
	}
}

func TestEachAlertIsDocumented(t *testing.T) {
	rules, err := os.ReadFile("prometheus/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}
	manual, err := os.ReadFile("../docs/operations/running.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range regexp.MustCompile(`Flow[A-Z]\w+`).FindAllString(string(rules), -1) {
		if !strings.Contains(string(manual), "`"+name+"`") {
			t.Errorf("docs/operations/running.md does not list %s", name)
		}
	}
}

func TestEachAlertLinksToARunbookSection(t *testing.T) {
	const runbook = "docs/operations/trouble.md"
	rules, err := os.ReadFile("prometheus/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile("../" + runbook)
	if err != nil {
		t.Fatal(err)
	}
	punctuation, sections := regexp.MustCompile(`[^\w -]`), map[string]bool{}
	for _, heading := range regexp.MustCompile(`(?m)^##+ (.+)$`).FindAllStringSubmatch(string(page), -1) {
		anchor := strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(heading[1]), ""), " ", "-")
		sections["https://github.com/elasticcode/flow/blob/main/"+runbook+"#"+anchor] = true
	}
	alerts, link := strings.Split(string(rules), "- alert: ")[1:], regexp.MustCompile(`(?m)^ +runbook_url: "?([^"\s]+)`)
	if len(alerts) == 0 {
		t.Fatal("alerts.yml has no alerts")
	}
	for _, alert := range alerts {
		if found := link.FindStringSubmatch(alert); found == nil || !sections[found[1]] {
			t.Errorf("%s needs a runbook_url that links to a section of %s, but has %q", strings.Fields(alert)[0], runbook, found)
		}
	}
}
