package config

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/discovery"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/accounts"
	"github.com/elasticcode/flow/internal/state/model/pools"
	"github.com/elasticcode/flow/internal/testsupport/testports"
	"github.com/elasticcode/flow/messages"
)

// A library without a data directory is an external node, so both follow the same rules.
func TestExternalNodesAndLibrariesFindTheirServers(t *testing.T) {
	shared, token := t.TempDir(), strings.Repeat("t", messages.MaxJoinToken)
	t.Chdir(t.TempDir())
	os.WriteFile("shop.py", nil, 0o600)
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	t.Setenv("TMPDIR", t.TempDir())
	usual, _ := discovery.Dir()
	for dir, networks := range map[string][]string{usual: {"x", "", "x"}, shared: {"", "x", "y"}} {
		for i, network := range networks {
			port, _ := testports.Reserve("127.0.0.1")
			seat, err := discovery.Enter(t.Context(), dir, discovery.Options{Given: true, Bind: "127.0.0.1", Port: port, Describe: func(int, int) (discovery.Entry, error) {
				return discovery.Entry{Node: fmt.Sprint(i), Network: network, API: Address("", i+1), Gossip: fmt.Sprint("g", i+1)}, nil
			}})
			if err != nil {
				t.Fatal(err)
			}
			defer seat.Close()
		}
	}
	for _, c := range []struct {
		flags   Config
		options ExternalOptions
		want    string
	}{
		{Config{Bind: "::"}, ExternalOptions{Processor: "p"}, "join [g1 g2 g3], advertise , own runtime false"},
		{Config{Join: []string{"h:1"}}, ExternalOptions{Processor: "p"}, "join [h:1],"},
		{Config{Runtime: shared}, ExternalOptions{Processor: "p"}, "several networks"},
		{Config{Runtime: shared}, ExternalOptions{Processor: "p", API: "http://localhost:2"}, "join [g2],"},
		{Config{}, ExternalOptions{Processor: "p", API: "flow.test:2"}, "FLOW_WORKER_TOKEN is not set"},
		{Config{}, ExternalOptions{Processor: "p", Release: "no spaces"}, "invalid release label"},
		{Config{}, ExternalOptions{Token: token + "t"}, "must contain one token"},
		{Config{}, ExternalOptions{Token: "t " + token[2:]}, "must contain one token"},
		{Config{}, ExternalOptions{Token: token, API: "flow.test"}, "join [https://flow.test], advertise , own runtime true"},
		{Config{Bind: "[::]", Runtime: shared}, ExternalOptions{Token: token, API: "flow.test"}, "advertise 127.0.0.1, own runtime false"},
		{Config{Bind: "::", Advertise: "h"}, ExternalOptions{Token: token, API: "flow.test"}, "advertise h,"},
	} {
		check := func(got Config, cleanup func(), err error) {
			t.Helper()
			text := fmt.Sprint(err)
			if err == nil {
				text = fmt.Sprintf("join %v, advertise %s, own runtime %t", got.Join, got.Advertise, strings.HasPrefix(got.Runtime, os.TempDir()))
				_, err = os.Stat(filepath.Join(filepath.Dir(got.Data), lockedMarker))
				if err != nil || !got.IsWorker() || got.IsEmbedded() || got.Isolation != pools.IsolationNone || got.External.Version != got.Installed.Environment.Commit {
					t.Errorf("%s: got %+v, %v", c.want, got, err)
				}
				cleanup()
			}
			if left, _ := os.ReadDir(os.TempDir()); !strings.Contains(text, c.want) || len(left) > 0 {
				t.Errorf("got %s, want %s; TMPDIR has %v", text, c.want, left)
			}
		}
		c.options.App, c.options.Target, c.flags.Logger = messages.AppPython, "shop", slog.New(slog.DiscardHandler)
		check(c.flags.AsExternal(t.Context(), c.options))
		check(c.flags.AsLibrary(new(Library), c.options, make([]byte, 32)))
	}
	for _, c := range []struct{ data, processor, token, want string }{
		{"", "", " ", "set Config.Processor"}, {"dir", "", token, "set Config.Processor"},
		{"dir", "p", token, "<nil> true [/dev/null/"}, {"", "p", token, "<nil> false [/dev/null/"},
	} {
		got, cleanup, err := Config{Data: c.data}.AsLibrary(new(Library), ExternalOptions{Processor: c.processor, Token: c.token}, make([]byte, 32))
		if text := fmt.Sprint(err, got.IsEmbedded(), got.Watchdog); !strings.HasPrefix(text, c.want) {
			t.Errorf("%+v: got %s", c, text)
		} else if err == nil {
			cleanup()
		}
	}
}

func TestOnlyTheDefaultGracePeriodWaitsForCeleryTasks(t *testing.T) {
	for _, role := range []string{"", messages.RoleWorker} {
		for grace, want := range map[time.Duration]bool{0: true, 5 * time.Second: false, workerGrace: false} {
			filled, err := Config{Data: t.TempDir(), Role: role, Join: []string{"127.0.0.1:2"}, Insecure: true, Grace: grace}.WithDefaults()
			if err != nil || filled.AwaitsCelery != want {
				t.Errorf("role %q with --stop-grace %v: it waits: %t, want %t: %v", role, grace, filled.AwaitsCelery, want, err)
			}
		}
	}
}

func TestDefaultsDependOnTheRole(t *testing.T) {
	worker := func(c Config, join string) Config { c.Role, c.Join = messages.RoleWorker, []string{join}; return c }
	for _, c := range []struct {
		flags Config
		want  string // the default bind address, the grace period and the error
	}{
		{Config{Insecure: true, Join: []string{"remote:2"}}, "127.0.0.1 5s <nil>"},
		{Config{Insecure: true, Grace: time.Second}, "127.0.0.1 1s <nil>"},
		{worker(Config{}, "remote:2"), "127.0.0.1 0s --bind"},
		{worker(Config{Insecure: true}, "remote:2"), "192.0.2.1 25s <nil>"},
		{worker(Config{JoinToken: "file", Grace: time.Second}, "remote:2"), "192.0.2.1 1s <nil>"},
		{worker(Config{TokenValue: "t", External: new(messages.ExternalCode)}, "local:2"), "127.0.0.1 0s <nil>"},
		{worker(Config{TokenValue: "t"}, "unrouted:2"), "127.0.0.1 25s <nil>"},
		{worker(Config{TokenValue: "t"}, "https://remote"), "127.0.0.1 25s <nil>"},
	} {
		routes := map[string]string{"remote:2": "192.0.2.1", "https://remote": "192.0.2.1", "local:2": "::1"}
		c.flags.Bind, c.flags.Data = "192.0.2.9", t.TempDir()
		filled, err := c.flags.WithDefaults()
		if got := fmt.Sprintln(c.flags.defaultBind(func(to string) string { return routes[to] }), filled.Grace, err); !strings.HasPrefix(got, c.want) {
			t.Errorf("joining %v: got %s, want %s", c.flags.Join, got, c.want)
		}
	}
}

func TestFlagsThatExposeANodeAreRefused(t *testing.T) {
	const exposed = "192.0.2.9"
	join := []string{"server:2"}
	for _, c := range []struct {
		flags Config
		want  string
	}{
		{Config{Bind: exposed}, "<nil>"}, // a new network requires authentication
		{Config{Bind: exposed, Access: accounts.Open}, "--bind"},
		{Config{Bind: exposed, Access: accounts.Open, Insecure: true}, "<nil>"},
		{Config{Bind: exposed, Join: join}, "--bind"},
		{Config{Bind: exposed, Join: join, Expect: 3}, "--bind"},
		{Config{Bind: exposed, Join: join, Expect: 3, Access: model.Closed}, "<nil>"},
		{Config{Bind: "::1", Access: accounts.Open}, "<nil>"},
		{Config{Bind: "::1", Pprof: "localhost:6060"}, "<nil>"},
		{Config{Bind: "::1", Pprof: "localhost"}, "--pprof"},
		{Config{Bind: "::1", Pprof: exposed + ":6060"}, "--pprof"},
		{Config{Bind: "::1", TestClock: true}, "<nil>"},
		{Config{Bind: "::1", TestClock: true, Role: messages.RoleServer}, "--test-clock"},
		{Config{Bind: "::1", TestClock: true, Join: join}, "--test-clock"},
		{Config{Bind: exposed, TestClock: true}, "--test-clock"},
	} {
		c.flags.Data = t.TempDir()
		if _, err := c.flags.WithDefaults(); !strings.HasPrefix(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: got %v, want %s", c.flags, err, c.want)
		}
	}
}

func TestOnlyLoopbackNamesAreInterchangeable(t *testing.T) {
	for pair, want := range map[[2]string]bool{{"localhost:2", "127.0.0.1:2"}: true, {"host:2", "host:2"}: true, {"host:2", "host:3"}: false,
		{"localhost:2", "host:2"}: false, {"host:2", "localhost:2"}: false, {"malformed", ":"}: false, {":", "malformed"}: false} {
		if got := (Config{Join: pair[:1]}).JoinsNeighbour(pair[1]); got != want {
			t.Errorf("--join %s names %s: %t", pair[0], pair[1], got)
		}
	}
}
