package pebblekv

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/raftstore"
)

func TestInspectionNamesAMissingFileAndChangesNothing(t *testing.T) {
	succeed := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	dir, key := t.TempDir(), []byte("some key")
	s, err := Open(dir, nil)
	succeed(err)
	succeed(s.Commit(raftstore.Batch{Writes: []kv.Write{{Key: key, Value: key}}}), s.Flush(), s.Close())
	files := func() map[string]string {
		all := map[string]string{}
		paths, _ := filepath.Glob(filepath.Join(dir, "*"))
		for _, path := range paths {
			content, _ := os.ReadFile(path)
			all[path] = string(content)
		}
		return all
	}
	hasKey := func(state kv.View) error {
		if _, ok := state.Get(key); !ok {
			return raftstore.ErrLostState
		}
		return nil
	}
	refused := 0
	for path, content := range files() {
		succeed(os.Remove(path))
		before := files()
		if err := Inspect(dir, hasKey); err != nil {
			refused++
			name, _, _ := strings.Cut(filepath.Base(path), ".")
			if !strings.Contains(err.Error(), name) || !errors.Is(err, raftstore.ErrCorrupt) && !errors.Is(err, raftstore.ErrLostState) {
				t.Errorf("without %s: %v", path, err)
			}
		}
		if !maps.Equal(before, files()) {
			t.Errorf("without %s, the inspection has changed a file", path)
		}
		succeed(os.WriteFile(path, []byte(content), 0o600), Inspect(dir, hasKey))
	}
	if refused != 4 {
		t.Errorf("%d files are needed, instead of the table, the manifest and two markers", refused)
	}

	succeed(os.WriteFile(filepath.Join(dir, "marker.format-version.999999.999"), nil, 0o600))
	if err := Inspect(dir, hasKey); err == nil || errors.Is(err, raftstore.ErrCorrupt) {
		t.Errorf("a later format must be refused, but is not damage: %v", err)
	}
}
