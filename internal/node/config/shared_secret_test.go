package config

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/elasticcode/flow/cluster/trust"
)

// secretHome is a user's folder of default data directories. Its secrets are named a and b.
type secretHome struct {
	t       *testing.T
	dir     string
	secrets map[string]*trust.Secret
}

func (h secretHome) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

// write stores the named secret or its certificate. Any other name gives a damaged file, and "" none.
func (h secretHome) write(file, name string) string {
	path := filepath.Join(h.dir, file)
	h.must(os.MkdirAll(filepath.Dir(path), 0o700))
	switch s := h.secrets[name]; {
	case name == "":
		return ""
	case s == nil:
		h.must(os.WriteFile(path, nil, 0o600))
	case filepath.Base(file) == trust.AuthorityFile:
		authority, err := s.Authority(time.Now)
		h.must(err)
		h.must(os.WriteFile(path, authority.PEM(), 0o600))
	default:
		h.must(s.Replace(path))
	}
	return path
}

func (h secretHome) read(file string) string {
	found, _ := trust.ReadFile(filepath.Join(h.dir, file))
	for name, s := range h.secrets {
		if s.Equal(found) {
			return name
		}
	}
	return "-"
}

func TestTheSecretThatOpensTheDataWins(t *testing.T) {
	for name, c := range map[string]struct {
		own, shared, used, flag, sibling string
		former                           string // the directory that has rotated away from a
		fresh, withData                  bool
		want                             string // in the directory, and in the shared file
	}{
		"an open network":                       {want: "--"},
		"a new node":                            {shared: "a", fresh: true, want: "aa"},
		"a node that never joined":              {own: "b", shared: "a", fresh: true, want: "aa"},
		"an open network beside a damaged file": {shared: "empty", want: "--"},
		"a new open network":                    {fresh: true, want: "--"},
		"a new node without a shared file":      {own: "a", fresh: true, want: "aa"},
		"a new node and a damaged shared file":  {own: "a", shared: "empty", fresh: true, want: "aa"},
		"a rotation to a third secret":          {own: "a", shared: "b", used: "a", former: "node-2", want: "ab"},
		"an upgrade":                            {shared: "a", used: "a", want: "aa"},
		"an upgrade with --data":                {shared: "a", used: "a", withData: true, want: "aa"},
		"--data below an unrelated secret":      {shared: "b", used: "a", withData: true, want: "-b"},
		"--data with its own secret":            {own: "b", shared: "a", used: "a", withData: true, want: "ba"},
		"a move to a new machine":               {own: "a", used: "a", want: "aa"},
		"a move beside another network":         {own: "a", shared: "b", used: "a", sibling: "b", want: "ab"},
		"a recovered directory":                 {own: "a", shared: "b", want: "ab"},
		"a damaged shared file":                 {own: "a", shared: "empty", used: "a", want: "aa"},
		"a damaged copy":                        {own: "empty", shared: "a", used: "a", want: "aa"},
		"a rotation by an earlier release":      {own: "a", shared: "b", used: "b", want: "bb"},
		"a rotation while the node was down":    {own: "a", shared: "b", used: "a", sibling: "b", former: "node-2", want: "bb"},
		"a shared file from before a rotation":  {own: "b", shared: "a", used: "b", sibling: "a", former: "node-1", want: "ba"},
		"a switch, on the first node":           {own: "a", used: "a", flag: "b", want: "bb"},
		"a switch, on the second node":          {own: "a", shared: "b", used: "a", flag: "b", want: "bb"},
		"a wrong flag":                          {own: "a", shared: "a", used: "a", flag: "b", want: "aa"},
		"a flag from before a rotation":         {own: "b", used: "b", flag: "a", former: "node-1", want: "bb"},
	} {
		t.Run(name, func(t *testing.T) {
			h := secretHome{t, t.TempDir(), map[string]*trust.Secret{"a": trust.NewSecret(), "b": trust.NewSecret()}}
			h.write("node-1/network-secret", c.own)
			h.write("network-secret", c.shared)
			h.write("node-1/authority.pem", c.used)
			h.write("node-2/authority.pem", c.sibling)
			if c.former != "" {
				h.must(h.secrets["a"].KeepKeyIn(filepath.Join(h.dir, c.former)))
			}
			config, data, network := Config{Secret: h.write("given", c.flag)}, filepath.Join(h.dir, "node-1"), "id"
			if c.withData {
				config.Data = data
			}
			if c.fresh {
				network = ""
			}
			for range 2 {
				h.must(config.SyncSecret(data, network))
				if got := h.read("node-1/network-secret") + h.read("network-secret"); got != c.want {
					t.Fatalf("the files have %s, want %s", got, c.want)
				}
			}
			if c.own == "a" && c.used == "a" && c.want[0] == 'b' && !h.secrets["a"].KnownIn(data) {
				t.Error("the key of the stored values is lost")
			}
		})
	}
}

func TestARotationSparesAnotherNetworksSecret(t *testing.T) {
	for shared, want := range map[string]string{"a": "c", "": "c", "b": "b"} {
		h := secretHome{t, t.TempDir(), map[string]*trust.Secret{"a": trust.NewSecret(), "b": trust.NewSecret(), "c": trust.NewSecret()}}
		h.write("network-secret", shared)
		data := filepath.Dir(h.write("node-1/network-secret", "a"))
		h.must(Config{}.SecretFiles(data).Replace(h.secrets["c"]))
		if got := h.read("node-1/network-secret") + h.read("network-secret"); got != "c"+want {
			t.Errorf("with %q in the shared file, the files have %s, want c%s", shared, got, want)
		}
	}
}

func TestSecretIsReplacedOnlyIfThatIsNecessaryAndSafe(t *testing.T) {
	for name, c := range map[string]struct {
		files map[string]string
		fails bool
	}{
		"equal files":                  {map[string]string{"node-1/network-secret": "a", "network-secret": "a"}, false},
		"a damaged shared file":        {map[string]string{"network-secret": "empty"}, true},
		"a copy that cannot be stored": {map[string]string{"node-1/network-secret/file": "a", "network-secret": "a"}, true},
		"a key that cannot be stored":  {map[string]string{"node-1/network-secret": "a", "node-1/authority.pem": "a", "node-1/" + trust.KeysFile + "/file": "a", "network-secret": "b"}, true},
	} {
		h := secretHome{t, t.TempDir(), map[string]*trust.Secret{"a": trust.NewSecret(), "b": trust.NewSecret()}}
		for file, secret := range c.files {
			h.write(file, secret)
		}
		own := filepath.Join(h.dir, "node-1", trust.SecretFile)
		before, _ := os.Stat(own)
		err := Config{}.SyncSecret(filepath.Dir(own), "")
		if after, _ := os.Stat(own); (err != nil) != c.fails || after != nil && !os.SameFile(before, after) {
			t.Errorf("%s: got %v, and the directory has the secret %s", name, err, h.read("node-1/network-secret"))
		}
	}
}
