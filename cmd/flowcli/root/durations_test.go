package root

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// TestABareNumberOfASocketIsSeconds: a --keep-age 60 that were milliseconds would
// throw away what people have just begun to look at.
func TestABareNumberOfASocketIsSeconds(t *testing.T) {
	s := newShell(t, socketIn())
	if r := s.run("update", "socket", doThis, "--gate-timeout", "30", "--keep-age", "60", "--dead-age", "1.5", "--retrydelay", "2"); r.code != 0 {
		t.Fatal(r.err)
	}
	k := last[*messages.UpdateRequest](t, s.fake).Object.GetSocket()
	if k.GateTimeout != 30_000 || k.KeepAge != 60_000 || k.DeadAge != 1500 {
		t.Errorf("the socket is to have %v", k)
	}
}

// What people type in one form or another is taken, or the form is named.
func TestFormsThatPeopleType(t *testing.T) {
	s := newShell(t, socketIn())
	bom := filepath.Join(t.TempDir(), "utf16.txt")
	if err := os.WriteFile(bom, []byte("\xff\xfes\x00i\x00x\x00\n\x00"), 0o600); err != nil {
		t.Fatal(err)
	}
	socket := func() *messages.Socket { return last[*messages.UpdateRequest](t, s.fake).Object.GetSocket() }
	for line, right := range map[string]func() bool{
		"--keep-age 7d":                           func() bool { return socket().KeepAge == 7*24*3600*1000 },
		"--interval 5min":                         func() bool { return socket().Interval == 300 },
		"--timezone europe/berlin":                func() bool { return socket().Timezone == "Europe/Berlin" },
		"--timezone america/port-au-prince":       func() bool { return socket().Timezone == "America/Port-au-Prince" },
		"--timezone utc":                          func() bool { return socket().Timezone == "UTC" },
		"--cron 0_9_*_Jan-march_monday,Wednesday": func() bool { return socket().Cron == "0 9 * Jan-mar mon,Wed" },
		"--cron @DAILY":                           func() bool { return socket().Cron == "@daily" },
		"--keep-calls 4294967296":                 func() bool { return socket().KeepCalls == 1<<32 },
	} {
		flag, value, _ := strings.Cut(line, " ")
		if r := s.run("update", "socket", doThis, flag, strings.ReplaceAll(value, "_", " ")); r.code != 0 || !right() {
			t.Errorf("%s: %s gives %v", line, r.err, socket())
		}
	}
	if r := s.run("add", "queue", "big", "--max-length-bytes", "4GiB"); r.code != 0 || last[*messages.CreateRequest](t, s.fake).Object.GetQueue().MaxLengthBytes != 4<<30 {
		t.Errorf("4GiB: %+v", r)
	}
	if r := s.run("add", "processor", "-n", "p", "-g", "file:///x", "-m", "m", "-rq", bom); r.code != 0 || last[*messages.CreateRequest](t, s.fake).Object.GetProcessor().Requirements != "six\n" {
		t.Errorf("a file in UTF-16: %+v", r)
	}
	complains(t, s.run("update", "socket", doThis, "--interval", "500ms"), 2, "whole number of seconds")
	complains(t, s.run("update", "socket", doThis, "--keep-age", "7y"), 2, "7d")
	complains(t, s.run("ls", "processors", "--filter", "status=runing"), 2, "valid statuses", "running")
	if r := s.run("ls", "processors", "--filter", "Status=Running"); r.code != 0 || last[*messages.ListRequest](t, s.fake).Filter != "status=running" {
		t.Errorf("status=Running: %+v", r)
	}
	// A name in parts, as it is copied from the name of a file on a Mac.
	if r := s.run("run", doThis, "gro\u0308ße=3"); r.code != 0 || last[*messages.RunRequest](t, s.fake).Named["größe"] != "3" {
		t.Errorf("größe=3: %+v", r)
	}
	if r := s.pipe("\uFEFF{\"x\": 1}\r\n", "task", "run", "-s", doThis); r.code != 0 || last[*messages.RunRequest](t, s.fake).GetData() != `{"x": 1}` {
		t.Errorf("a byte-order mark: %+v", r)
	}
}
