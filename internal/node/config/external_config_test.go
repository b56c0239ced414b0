package config

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/elasticcode/flow/messages"
)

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
	if _, _, err := c.AsLibrary(new(Library), ExternalOptions{Token: token}, make([]byte, 32)); err == nil || !strings.Contains(err.Error(), "set TMPDIR") {
		t.Errorf("a library: got %v", err)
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
	other, starting, link := filepath.Join(os.TempDir(), "other"), filepath.Join(os.TempDir(), temporaryPrefix+"starting"), filepath.Join(os.TempDir(), temporaryPrefix+"link")
	os.MkdirAll(filepath.Join(other, lockedMarker), 0o700)
	os.Mkdir(starting, 0o700)
	os.Symlink(other, link)
	own, remove, err := temporaryDirectory()
	if err != nil {
		t.Fatal(err)
	}
	same, _ := lockDirectory(own)
	defer same.Close()
	remove()
	if err := syscall.Flock(int(same.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		t.Errorf("the removed directory is still locked: %v", err)
	}
	for _, path := range []string{other, starting, link} {
		if _, err := os.Lstat(path); err != nil {
			t.Error(err)
		}
	}
}

func TestOnlyTheTablesConcurrencyIsPartOfTheVersion(t *testing.T) {
	t.Chdir(t.TempDir())
	find := func(key string, o ExternalOptions) (c Config, err error) {
		for name, text := range map[string]string{"shop.py": "", "pyproject.toml": "[tool.elasticcode]\napp = 'shop'\n" + key} {
			if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		err = c.findApp(t.Context(), o)
		return c, err
	}
	versions := map[string]string{} // by the table's key
	for _, c := range []struct {
		key        string
		flag, want int
	}{{"", 0, 0}, {"", 7, 7}, {"concurrency = 100", 0, 100}, {"concurrency = 100", 7, 7}} {
		found, err := find(c.key, ExternalOptions{Concurrency: c.flag})
		if err != nil {
			t.Fatal(err)
		}
		if got := found.Installed.Environment.Concurrency; got != c.want {
			t.Errorf("%+v: the concurrency is %d", c, got)
		}
		if before, ok := versions[c.key]; ok && before != found.External.Version {
			t.Errorf("%+v: the flag changed the version", c)
		}
		versions[c.key] = found.External.Version
	}
	if versions[""] == versions["concurrency = 100"] {
		t.Error("the key did not change the version")
	}
	if _, err := find("", ExternalOptions{CeleryFlag: "--without-mingle"}); err == nil || !strings.Contains(err.Error(), "requires a Celery application") {
		t.Errorf("got %v", err)
	}
}

func TestAppDeterminesTheNameAndTheValidFlags(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("TMPDIR", t.TempDir())
	t.Setenv("XDG_RUNTIME_DIR", "")
	os.WriteFile("shop.py", nil, 0o600)
	queues := []string{"queues=mail"}
	for _, c := range []struct {
		table   string
		options ExternalOptions
		want    string // the processor, whether that is a default, and the options; or the error
	}{
		{"app = 'shop'", ExternalOptions{}, "shop true []"},
		{"app = 'shop'\nname = 'store'", ExternalOptions{}, "store false []"},
		{"app = 'shop'", ExternalOptions{Processor: "given"}, "given false []"},
		{"app = 'shop'", ExternalOptions{AppOptions: queues}, "--queues and --beat require"},
		{"app = 'shop'", ExternalOptions{App: messages.AppCelery, Target: "shop", AppOptions: queues, CeleryFlag: "--pool"}, "shop true [queues=mail]"},
		{"", ExternalOptions{}, "names an app"},
	} {
		os.WriteFile("pyproject.toml", []byte("[tool.elasticcode]\n"+c.table), 0o600)
		flags := Config{Join: []string{"server:2"}, Logger: slog.New(slog.DiscardHandler)}
		if c.options.Processor == "" {
			c.options.Token = strings.Repeat("t", messages.MinJoinToken)
		}
		found, cleanup, err := flags.AsExternal(t.Context(), c.options)
		got := fmt.Sprint(err)
		if err == nil {
			cleanup()
			got = fmt.Sprintln(found.External.Processor, found.External.DefaultName, found.Installed.Environment.AppOptions)
		}
		if !strings.Contains(got, c.want) || found.Runtime != "" {
			t.Errorf("got %s and --runtime %q, want %s", got, found.Runtime, c.want)
		}
	}
	// A link such as "current" may move to the next release.
	release, _ := filepath.EvalSymlinks(t.TempDir())
	link := filepath.Join(t.TempDir(), "current")
	os.WriteFile(filepath.Join(release, "shop.py"), nil, 0o600)
	os.Symlink(release, link)
	t.Chdir(link)
	var c Config
	if err := c.findApp(t.Context(), ExternalOptions{App: messages.AppPython, Target: "shop"}); err != nil || c.Installed.Environment.Dir != release {
		t.Errorf("in a linked directory, got %+v and %v, want %s", c.Installed, err, release)
	}
	removed := t.TempDir()
	t.Chdir(removed)
	os.Remove(removed)
	if err := new(Config).findApp(t.Context(), ExternalOptions{}); !strings.Contains(fmt.Sprint(err), "cannot read the working directory") {
		t.Errorf("in a removed directory: %v", err)
	}
}
