package export

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestDirectoryJoinsThePartsOfCallsAndBlobs(t *testing.T) {
	path, hash := filepath.Join(t.TempDir(), "out"), make([]byte, 32)
	d, err := createDirectory(path)
	if err != nil {
		t.Fatal(err)
	}
	turn := func(n uint32) *messages.ExportedCall {
		return &messages.ExportedCall{Journal: &messages.Journal{Turns: []*messages.Turn{{Number: n}}}}
	}
	for _, piece := range []*messages.ExportPiece{
		{Calls: []*messages.ExportedCall{{Call: &messages.CallInfo{Id: "a", Items: 2}, Logs: []*messages.AttemptLog{{Attempt: 1, Text: "hi"}}}, {Items: []string{"1"}}}},
		{BlobHash: hash, BlobData: []byte("first ")},
		{BlobHash: hash, BlobData: []byte("second")},
		{Calls: []*messages.ExportedCall{{Items: []string{"{\n}"}}, {Call: &messages.CallInfo{Id: "b"}}, turn(1), turn(2), {Journal: &messages.Journal{Commit: "c1"}}}},
		{Summary: &messages.ExportSummary{Time: 1e6, Calls: 2}},
	} {
		if _, err := os.Stat(filepath.Join(path, "export.json")); err == nil {
			t.Fatal("an unfinished export has a manifest")
		}
		if err := d.receive(piece); err != nil {
			t.Fatal(err)
		}
	}
	for name, parts := range map[string][]string{
		"calls.jsonl":                      {`"logs":[{"attempt":1,"text":"hi"}],"item_values":[1,{}]}` + "\n" + `{"id":"b"`, `"commit":"c1"`, `"turns":[{"number":1,`, `{"number":2,`},
		"blobs/" + strings.Repeat("0", 64): {"first second"},
		"export.json":                      {`"time": "1970-01-01T00:00:01Z"`, `"calls": 2`},
	} {
		text, err := os.ReadFile(filepath.Join(path, name))
		for _, part := range parts {
			if err != nil || !strings.Contains(string(text), part) {
				t.Errorf("%s lacks %s: %s, %v", name, part, text, err)
			}
		}
	}
	if _, err := createDirectory(path); !errors.Is(err, messages.Conflict) {
		t.Errorf("a second export to the directory: %v", err)
	}
}

func TestDiscardRemovesOnlyWhatTheExportCreated(t *testing.T) {
	existing := t.TempDir()
	for _, path := range []string{filepath.Join(existing, "new"), existing} {
		d, err := createDirectory(path)
		if err != nil {
			t.Fatal(err)
		}
		d.discard()
		if left, err := os.ReadDir(existing); err != nil || len(left) > 0 {
			t.Errorf("after an export to %s: %v, %v", path, left, err)
		}
	}
}
