package config

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/elasticcode/flow/internal/worker/cgroups"
)

func TestZeroConfigWorks(t *testing.T) {
	c, err := Config{}.WithDefaults()
	if err != nil {
		t.Fatal(err)
	}
	if c.Bind != "127.0.0.1" || c.Advertise != c.Bind || c.CPUs != cgroups.OwnContainer().CPUs(runtime.NumCPU()) || c.LogStore != "wal" || c.Logger == nil || c.Announce != os.Stdout ||
		len(c.Watchdog) != 2 || c.Watchdog[1] != "watchdog" {
		t.Errorf("got %+v", c)
	}
	c, err = Config{Bind: "127.0.0.2"}.WithDefaults()
	if err != nil || c.Advertise != "127.0.0.2" {
		t.Errorf("advertises %q, %v", c.Advertise, err)
	}
}

func TestDataHome(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("XDG_DATA_HOME", dir)
	if got, err := DataHome(); err != nil || got != filepath.Join(dir, "elasticflow") {
		t.Errorf("got %s, %v", got, err)
	}
	t.Setenv("XDG_DATA_HOME", "")
	t.Setenv("HOME", dir)
	if got, err := DataHome(); err != nil || got != filepath.Join(dir, ".local", "share", "elasticflow") {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestIPv6AddressesGetBrackets(t *testing.T) {
	for _, bind := range []string{"::1", "[::1]"} {
		c, err := Config{Bind: bind}.WithDefaults()
		if err != nil || Address(c.Bind, 7460) != "[::1]:7460" || Address(c.Advertise, 7461) != "[::1]:7461" {
			t.Errorf("--bind %s: listens at %s, advertises %s, %v", bind, Address(c.Bind, 7460), Address(c.Advertise, 7461), err)
		}
	}
}
