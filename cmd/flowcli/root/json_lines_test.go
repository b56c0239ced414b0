package root

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"unicode/utf16"

	"github.com/elasticcode/flow/messages"
)

func TestJSONLinesPreservesOrder(t *testing.T) {
	var lines strings.Builder
	for n := range 3000 {
		fmt.Fprintf(&lines, "{\"n\": %d}\n", n)
	}
	s := newShell(t, socketIn())
	r := s.pipe(lines.String(), "task", "run", "-s", doThis, "--json-lines", "--concurrency", "64")
	wants(t, r, 0, strings.ReplaceAll(lines.String(), ": ", ":"))
	if got := strings.Join(s.fake.stored, "\n") + "\n"; got != lines.String() {
		t.Errorf("the calls were stored as %.200q", got)
	}
	if m := last[*messages.RunRequest](t, s.fake); !strings.HasPrefix(m.GetData(), `{"n": `) || !m.WaitFull || m.Owner != "" {
		t.Errorf("sent %v", m)
	}
	if r := s.pipe("[1, 2]\r\n\r\n\"ü\"", "run", doThis, "--json-lines", "flag=yes", "--id", "night"); r.code != 0 || r.out != "[1,2]\n\"ü\"\n" {
		t.Errorf("run: %+v", r)
	}
	if m := last[*messages.RunRequest](t, s.fake); m.Named["flag"] != `"yes"` || !strings.HasPrefix(m.Id, "night/") {
		t.Errorf("sent %v", m)
	}
	units := append([]uint16{0xfeff}, utf16.Encode([]rune("\"ü\"\n"))...)
	var saved strings.Builder
	for _, u := range units {
		saved.Write([]byte{byte(u), byte(u >> 8)})
	}
	wants(t, s.pipe(saved.String(), "run", doThis, "--json-lines"), 0, "\"ü\"\n")
	wants(t, s.pipe("", "run", doThis, "--json-lines"), 0, "")
}

func TestJSONLinesReportsFailedLineInPlace(t *testing.T) {
	f := socketIn()
	f.answer = func(m *messages.RunRequest) (*messages.CallInfo, error) {
		call, data := fakeCall(doThis, 1), m.GetData()
		switch data {
		case "0":
			call.State, call.Result, call.Error = "failed", nil, &messages.Failure{Type: "ZeroDivisionError", Message: "division by zero"}
		case "[]":
			return nil, messages.Errorf(messages.Invalid, "call", doThis, "an argument is missing")
		}
		call.Result = &data
		return call, nil
	}
	s := newShell(t, f)
	r := s.pipe("1\n\n0\nfour\n[]\n6\n", "task", "run", "-s", doThis, "--json-lines")
	rows := strings.Split(strings.TrimSpace(r.out), "\n")
	if r.code != 1 || len(rows) != 5 || rows[0] != "1" || rows[4] != "6" {
		t.Fatalf("%+v", r)
	}
	for i, want := range map[int]string{1: "ZeroDivisionError", 2: "refused", 3: "refused"} {
		var row struct {
			Error struct{ Type, Message, Call string }
		}
		if err := json.Unmarshal([]byte(rows[i]), &row); err != nil || row.Error.Type != want || (row.Error.Call != "") != (i == 1) {
			t.Errorf("row %d is %s, %v", i, rows[i], err)
		}
	}
	for _, want := range []string{"line 3: ", "line 4: read stdin: invalid JSON", "line 5: ", "3 of 5 lines failed; first error: line 3"} {
		if !strings.Contains(r.err, want) {
			t.Errorf("stderr lacks %q: %s", want, r.err)
		}
	}
	if r := s.pipe("four\n", "task", "run", "-s", doThis, "--json-lines"); r.code != 2 {
		t.Errorf("bad input: %+v", r)
	}
	complains(t, s.pipe("1\n2\n", "task", "run", "-s", "nosuch", "--json-lines"), 3, "there is no such socket")
	complains(t, s.pipe("1", "task", "run", "-s", doThis, "--concurrency", "2"), 2, "requires --json-lines")
	complains(t, s.pipe("1", "task", "run", "-s", doThis, "--json-lines", "--concurrency", "0"), 2, "from 1 to 1024")
	complains(t, s.pipe("1", "task", "run", "-s", doThis, "--json-lines", "-d", "1"), 2, "reads data from stdin")
}

// endless is an infinite stream of lines. taken counts the lines that were read.
type endless struct{ taken atomic.Int64 }

func (e *endless) Read(b []byte) (int, error) { return copy(b, fmt.Sprintln(e.taken.Add(1))), nil }

func TestJSONLinesAppliesBackpressure(t *testing.T) {
	f := socketIn()
	s := newShell(t, f)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	input, ahead := &endless{}, int64(0)
	f.answer = func(m *messages.RunRequest) (*messages.CallInfo, error) {
		call, data, n := fakeCall(doThis, 1), m.GetData(), int64(0)
		_, _ = fmt.Sscan(data, &n)
		if ahead = max(ahead, input.taken.Load()-n); n == 100 {
			stop()
		}
		call.Result = &data
		return call, nil
	}
	r := s.runWith(ctx, io.Reader(input), "task", "run", "-s", doThis, "--json-lines", "--concurrency", "4")
	if r.code != exitInterrupted || !strings.HasPrefix(r.out, "1\n2\n3\n") {
		t.Errorf("exit %d: %.40q, %s", r.code, r.out, r.err)
	}
	if ahead > 4 { // the calls in flight, plus one line that is waiting for capacity
		t.Errorf("%d lines were read ahead of a call", ahead)
	}
}
