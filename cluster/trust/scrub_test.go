package trust

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestRewritingKeysKeepsThoseOfAnOperator(t *testing.T) {
	path, ours, theirs := filepath.Join(t.TempDir(), KeysFile), NewSecret(), NewSecret()
	running, _ := OpenKeys(path, nil)
	copied, _ := OpenKeys(path, nil)
	if err := errors.Join(running.Verify(), running.Know(ours), running.Verify(), copied.Know(theirs)); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{copied.Text(), "damaged\n" + copied.Text()} {
		os.WriteFile(path, []byte(text), 0o600)
		if err := running.Verify(); !errors.Is(err, ErrDamaged) {
			t.Errorf("without the key: %v", err)
		}
		if err := running.Rewrite(); err != nil {
			t.Fatal(err)
		}
		if loaded, err := OpenKeys(path, nil); err != nil || !loaded.Had(ours) || !loaded.Had(theirs) {
			t.Errorf("a key is lost: %v", err)
		}
	}
}

func TestOnlyAnUnreadableSecretIsRewritten(t *testing.T) {
	used, other := NewSecret(), NewSecret()
	authority, _ := used.Authority(time.Now)
	s := StoredSecret{filepath.Join(t.TempDir(), SecretFile), authority.Identity("a")}
	check := func(state string, want *Secret) {
		err := s.Rewrite()
		if got, _ := ReadFile(s.Path); err != nil || !got.Equal(want) {
			t.Errorf("a file that was %s has the wrong secret: %v", state, err)
		}
	}
	check("missing", used)
	os.Truncate(s.Path, 9)
	check("truncated", used)
	other.Replace(s.Path)
	check("replaced", other)
}
