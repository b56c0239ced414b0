package sink

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

func ended(name, result string, at time.Time) *messages.Call {
	return &messages.Call{Id: messages.NewCallID(result, 1, 0).Bytes(), Name: name, Socket: "A", State: messages.CallState_FINISHED, Finished: at.UnixMicro(), Result: []byte(result)}
}

func read(t *testing.T, dir, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestADirectoryHasAFileForEachSocketAndDay(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "made")
	target, err := Open(t.Context(), &messages.Sink{To: dir}, nil)
	if err != nil {
		t.Fatal(err)
	}
	day := time.Date(2026, 2, 28, 23, 59, 0, 0, time.UTC)
	if err := target.Write(t.Context(), []*messages.Call{ended("a.b", "9223372036854775809", day), ended("a.b", `"<&>"`, day.Add(time.Hour)), ended("../up", "1.0", day)}); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"a.b/2026-02-28.jsonl": `"result":9223372036854775809,`, "a.b/2026-03-01.jsonl": `"result":"<&>",`, "_._up/2026-02-28.jsonl": `"result":1.0,`} {
		if got := read(t, dir, name); !strings.Contains(got, want) || strings.Count(got, "\n") != 1 {
			t.Errorf("%s has %q, want %s", name, got, want)
		}
	}
}

func TestPartialLineIsRemovedAfterCrash(t *testing.T) {
	dir, day := t.TempDir(), time.Date(2026, 2, 28, 0, 0, 0, 0, time.UTC)
	target, err := Open(t.Context(), &messages.Sink{To: dir}, nil)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join("a", "2026-02-28.jsonl")
	for _, left := range []string{`{"half":`, strings.Repeat("x", 200_000), ""} {
		if err := target.Write(t.Context(), []*messages.Call{ended("a", "1", day)}); err != nil {
			t.Fatal(err)
		}
		whole := read(t, dir, file)
		if err := os.WriteFile(filepath.Join(dir, file), []byte(whole+left), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if got := read(t, dir, file); strings.Count(got, "\n") != 3 || strings.Contains(got, "half") || strings.Contains(got, "xx") {
		t.Errorf("%s has %.300q", file, got)
	}
}

// Another process may hold the lock forever, so the write must time out.
func TestWriteToLockedFileTimesOut(t *testing.T) {
	dir, day := t.TempDir(), time.Date(2026, 2, 28, 0, 0, 0, 0, time.UTC)
	target, err := Open(t.Context(), &messages.Sink{To: dir}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := target.Write(t.Context(), []*messages.Call{ended("a", "1", day)}); err != nil {
		t.Fatal(err)
	}
	held, err := os.Open(filepath.Join(dir, "a", "2026-02-28.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	defer held.Close()
	if err := syscall.Flock(int(held.Fd()), syscall.LOCK_EX); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if err := target.Write(ctx, []*messages.Call{ended("a", "2", day)}); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("wrote to a file that another program holds: %v", err)
	}
	if err := syscall.Flock(int(held.Fd()), syscall.LOCK_UN); err != nil {
		t.Fatal(err)
	}
	if err := target.Write(t.Context(), []*messages.Call{ended("a", "2", day)}); err != nil {
		t.Error(err)
	}
}

func TestAnUnwritableFileKeepsTheLinesBeforeIt(t *testing.T) {
	dir, day := t.TempDir(), time.Date(2026, 2, 28, 0, 0, 0, 0, time.UTC)
	if err := os.WriteFile(filepath.Join(dir, "b"), nil, 0o600); err != nil { // This file prevents creating b's directory.
		t.Fatal(err)
	}
	err := open(t, dir).Write(t.Context(), []*messages.Call{ended("a", "1", day), ended("a", "2", day), ended("b", "3", day), ended("a", "4", day)})
	if lines := read(t, dir, "a/2026-02-28.jsonl"); outcome(err) != "retry from 2" || strings.Count(lines, "\n") != 2 {
		t.Errorf("%s (%v) after writing %s", outcome(err), err, lines)
	}
}
