package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/elasticcode/flow/messages"
)

func TestCPUsDefaultToTheQuota(t *testing.T) {
	for want, files := range map[int]map[string]string{
		8: {"cpu.max": "max 100000", "cpu/cpu.cfs_quota_us": "-1", "cpu/cpu.cfs_period_us": "100000"},
		1: {"cpu.max": "25000 100000\n"},
		2: {"cpu/cpu.cfs_quota_us": "150000\n", "cpu/cpu.cfs_period_us": "100000\n"},
		3: {"slice/cpu.max": "300000 100000", "slice/unit/cpu.max": "1600000 100000"},
	} {
		root := fstest.MapFS{"proc/self/cgroup": {Data: []byte("0::/slice/unit\n")}}
		for name, text := range files {
			root["sys/fs/cgroup/"+name] = &fstest.MapFile{Data: []byte(text)}
		}
		if got := cpuQuota(root, 8); got != want {
			t.Errorf("%v: got %d, want %d", files, got, want)
		}
	}
}

func TestExternalNodeNamesTheMissingSetting(t *testing.T) {
	token := strings.Repeat("t", messages.MinJoinToken)
	for want, o := range map[string]ExternalOptions{
		"FLOW_API is not set":            {Token: token},
		"FLOW_API: ":                     {Token: token, API: "ftp://flow.test"},
		"FLOW_WORKER_TOKEN is not set":   {API: "https://flow.test"},
		"FLOW_WORKER_TOKEN must contain": {API: "https://flow.test", Token: "short"},
		"--processor cannot":             {Token: token, Processor: "shop"},
	} {
		if err := (&Config{Runtime: t.TempDir()}).findServers(o); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	var c Config
	if err := c.findServers(ExternalOptions{Token: token + "\n", API: "flow.test:7460, localhost:7460"}); err != nil || strings.Join(c.Join, " ") != "https://flow.test:7460 http://localhost:7460" {
		t.Errorf("got %v, %v", c.Join, err)
	}
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "missing"))
	if _, _, err := c.AsExternal(t.Context(), ExternalOptions{}); err == nil || !strings.HasPrefix(err.Error(), "TMPDIR") {
		t.Errorf("got %v", err)
	}
}

func TestExternalNodeRemovesOnlyAbandonedDirectories(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	abandoned := filepath.Join(os.TempDir(), temporaryPrefix+"killed")
	os.MkdirAll(filepath.Join(abandoned, lockedMarker), 0o700)
	for range 2 {
		_, remove, err := temporaryDirectory()
		if err != nil {
			t.Fatal(err)
		}
		defer remove()
	}
	left, _ := os.ReadDir(os.TempDir())
	if _, err := os.Stat(abandoned); err == nil || len(left) != 2 {
		t.Errorf("TMPDIR has %v", left)
	}
}
