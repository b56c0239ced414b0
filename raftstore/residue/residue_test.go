package residue

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
	"github.com/elasticcode/flow/raftstore/pebblekv"
)

func TestScanFindsWhatAPlainSearchMisses(t *testing.T) {
	dir, want := t.TempDir(), map[string]string{}
	marker := func(name, extension string) []byte {
		text := strings.Repeat(name+";", 30) // compression breaks it up
		want[text] = extension
		return []byte(text)
	}
	chunk := func(text ...[]byte) []byte { return messages.PackChunk(messages.FeatureLevel, slices.Concat(text...)) }
	noise, zeros := make([]byte, 2000), make([]byte, 2000)
	rand.NewChaCha8([32]byte{}).Read(noise)
	s, err := pebblekv.Open(dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	command, err := messages.NewCommand(&messages.PutChunk{Data: chunk(marker("logged chunk", ".wal"))})
	copied := chunk(marker("copied chunk", ".snapshot"))
	err = errors.Join(err, s.FollowLevel(messages.FeatureLevel),
		s.Commit(raftstore.Batch{Writes: []kv.Write{
			{Key: []byte("a"), Value: marker("value", ".sst")},
			{Key: []byte("b"), Value: chunk(marker("small chunk", ".sst"))},
			{Key: []byte("c"), Value: append(marker("separated", ".blob"), zeros...)},
			{Key: marker("key", ".sst"), Delete: true},
			{Key: []byte("z"), Value: chunk(marker("large chunk", ".blob"), zeros, noise)},
		}}), s.Flush(), s.Close(),
		os.WriteFile(filepath.Join(dir, "1.wal"), slices.Concat(noise, command.Body, zeros), 0o600),
		os.WriteFile(filepath.Join(dir, "received.snapshot"), slices.Concat(binary.AppendUvarint([]byte{4}, uint64(len(copied))), []byte("key"), copied), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	for text, extension := range want {
		found, err := Scan(dir, text, "absent")
		if err != nil || len(found) != 1 || len(found[text]) != 1 || filepath.Ext(found[text][0]) != extension {
			t.Fatalf("%.15s is in %v (error %v), want one %s file", text, found[text], err, extension)
		}
		if raw, _ := os.ReadFile(filepath.Join(dir, found[text][0])); bytes.Contains(raw, []byte(text)) {
			t.Errorf("a plain search finds %.15s too", text)
		}
	}
}

func TestUndecodableFileIsAnError(t *testing.T) {
	for _, name := range []string{"1.sst", "1.blob"} {
		if _, err := scan(fstest.MapFS{name: {Data: make([]byte, 100)}}, nil); err == nil {
			t.Errorf("%s was skipped", name)
		}
	}
}
