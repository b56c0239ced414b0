//go:build e2e

package chaos

import (
	"context"
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
)

const (
	echoBatch = 250
	echoRate  = 1500 // calls per second, after the state is filled
)

// echoLoad sends calls with 2 KB of random arguments. It uses two sockets of one partition, so that the
// default retention keeps over 5 GB.
type echoLoad struct {
	t      *testing.T
	client *client.Client
	random *rand.ChaCha8
	calls  int
}

// until sends batches until a condition holds. A batch takes at least the given time.
func (l *echoLoad) until(ctx context.Context, what string, pace time.Duration, holds func() bool) {
	l.t.Helper()
	began := time.Now()
	for raw := make([]byte, 1500); !holds(); l.calls += echoBatch {
		next := time.After(pace)
		m := &messages.SubmitBatchRequest{Socket: fmt.Sprint("echo.s", l.calls/echoBatch%2)}
		for range echoBatch {
			l.random.Read(raw)
			m.Data = append(m.Data, `"`+base64.StdEncoding.EncodeToString(raw)+`"`)
		}
		batch, err := l.client.SubmitBatch(ctx, m)
		if err != nil {
			l.t.Fatalf("waiting for %s: %v", what, err)
		}
		for _, err := range l.client.Results(ctx, batch) {
			succeeds(l.t, err)
		}
		<-next
	}
	l.t.Logf("waited %v for %s; %d calls so far", time.Since(began).Round(time.Second), what, l.calls)
}

func tableBytes(n *Node) (bytes int64) {
	files, _ := filepath.Glob(filepath.Join(n.Data, "state", "*"))
	for _, file := range files {
		if info, err := os.Stat(file); err == nil {
			bytes += info.Size()
		}
	}
	return bytes
}

// TestServersCatchUpUnderLoad uses a small state and a short log. With CATCH_UP_GB=5, it uses that much
// state and the default log, and the server is down for a minute.
func TestServersCatchUpUnderLoad(t *testing.T) {
	Long(t)
	size, missed, downtime, timeout := int64(24<<20), 3000, time.Duration(0), 5*time.Minute
	flags := []string{"--partitions", "1", "--snapshot-bytes", "1MiB"}
	if text := os.Getenv("CATCH_UP_GB"); text != "" {
		gb, err := strconv.ParseFloat(text, 64)
		succeeds(t, err)
		size, downtime, timeout, flags = int64(gb*1e9), time.Minute, time.Hour, flags[:2]
	}
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	w, _ := started(t, 3, flags...)
	flow := func(command string) { cli(t, w, strings.Join(w.Addresses(), ","), "", strings.Fields(command)...) }
	flow("add processor echo --builtin-echo")
	flow("add queue echoes")
	flow("add socket echo.s0 --processor echo --function echo --queue echoes")
	flow("add socket echo.s1 --processor echo --function echo --queue echoes")
	c, err := client.New(client.Options{Addresses: w.Addresses()[:2], Patience: -1})
	succeeds(t, err)
	defer c.Close()
	load, third := &echoLoad{t: t, client: c, random: rand.NewChaCha8([32]byte{})}, w.Nodes[2]
	during := func(what string, holds func() bool) { load.until(ctx, what, time.Second*echoBatch/echoRate, holds) }
	copies := func(event string) (lines []string) {
		pattern := regexp.MustCompile(`group="partition 1" peer=n3 .*event=` + event + `.*`)
		return pattern.FindAllString(logOf(w.Nodes[0])+logOf(w.Nodes[1]), -1)
	}
	caughtUp := func() bool { report, ready := third.Ready(); return ready && report.LossesTolerated == 1 }
	changeLeader := func() {
		var old string
		leader := func() string { return networkOf(t, w.Nodes[0]).Groups[1].Leader }
		during("a leader", func() bool { old = leader(); return old != "" })
		enable := func(on bool) {
			_, err := c.Update(ctx, &messages.UpdateRequest{Kind: messages.Kind_KIND_NODE, Name: old, Object: &messages.Object{Enabled: on}, Fields: []string{"enabled"}})
			succeeds(t, err)
		}
		enable(false)
		during("another leader", func() bool { return !slices.Contains([]string{"", old}, leader()) })
		enable(true)
	}
	load.until(ctx, "the state to grow", 0, func() bool { return tableBytes(third) >= size })
	during("the third server to be current", caughtUp)

	succeeds(t, third.Stop())
	before, calls, back := len(copies("copy_started")), load.calls+missed, time.Now().Add(downtime)
	during("the log to grow", func() bool { return load.calls >= calls && time.Now().After(back) })
	changeLeader()
	start(t, third)
	during("the restarted server", func() bool { return caughtUp() || len(copies("copy_started")) > before })
	if lines := copies("copy_started")[before:]; len(lines) > 0 {
		t.Fatalf("the restarted server needed a copy: %q", lines)
	}

	installed := len(copies("copy_finished"))
	third.Kill()
	succeeds(t, third.Wipe())
	start(t, third)
	during("the copy to start", func() bool { return len(copies("copy_started")) > before })
	changeLeader()
	during("the new server", func() bool { return caughtUp() || len(copies("copy_finished")) > installed+1 })
	lines := copies("copy_finished")[installed:]
	t.Log(lines)
	if len(lines) > 1 {
		t.Errorf("the new server installed %d copies, want 1", len(lines))
	}
	for _, n := range w.Nodes {
		if strings.Contains(logOf(n), "event=node_aborted") {
			t.Errorf("%s exited for a stalled disk", n.Name)
		}
	}
}
