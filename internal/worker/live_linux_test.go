package worker

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

const talkers = `
import os, subprocess, time

def wait_for(path):
    while not os.path.exists(path): time.sleep(0.001)
def talk(dir):
    print("one"); wait_for(dir + "/go")
    subprocess.run(["echo", "two"], check=True)
    print("three\xe9"); wait_for(dir + "/end")
    print("four")
def flood(dir):
    for i in range(20000): print("%09d" % i)
    wait_for(dir + "/end")
def say(text): print(text)
def die(text):
    print(text); os.abort()
def leave(text):
    print(text); os._exit(3)
def chatter(lines):
    for i in range(lines): print("%09d" % i)
    os._exit(3)
`

// follow asks until an attempt has printed a text, and gives what came meanwhile.
func (s *subject) follow(call messages.CallID, at *messages.LogPlace, until string) (text string, dropped uint64) {
	s.t.Helper()
	for begin := time.Now(); !strings.Contains(text, until); {
		a := s.Printed(&messages.PrintedQuery{Call: call.Bytes(), After: at})
		text, dropped = text+string(a.Text), dropped+a.Dropped
		if a.Known {
			at.Own, at.Others = a.Place.Own, a.Place.Others
		}
		if time.Since(begin) > limit {
			s.t.Fatalf("followed as far as %q, want %q", text, until)
		}
	}
	return text, dropped
}

func touch(t *testing.T, path string) {
	t.Helper()
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestWhatARunningCallPrintsIsSeenWhileItRuns(t *testing.T) {
	s, dir := start(t, talkers), t.TempDir()
	expect[Ready](s)
	call := s.send("talk", `"`+dir+`"`)
	expect[Begun](s)
	at := &messages.LogPlace{Attempt: 1}
	if text, _ := s.follow(call, at, "one\n"); text != "one\n" {
		t.Errorf("first came %q", text)
	}
	touch(t, filepath.Join(dir, "go"))
	text, _ := s.follow(call, at, "three\xc3\xa9\n")
	if !strings.Contains(text, "two\n") { // it comes another way
		more, _ := s.follow(call, at, "two\n")
		text += more
	}
	if len(text) != len("two\nthree\xc3\xa9\n") {
		t.Errorf("then came %q", text)
	}
	touch(t, filepath.Join(dir, "end"))
	log := string(expect[*Done](s).Log)
	if log != "one\nthree\xc3\xa9\nfour\ntwo\n" {
		t.Errorf("its log is %q", log)
	}
	a := s.Printed(&messages.PrintedQuery{Call: call.Bytes(), After: at})
	if !a.Known || !a.Over || a.Place.Own != uint64(len(log)-len("two\n")) || a.Place.Others != uint64(len("two\n")) {
		t.Errorf("after its end it is said: %v", a)
	}
	if a := s.Printed(&messages.PrintedQuery{Call: call.Bytes(), After: &messages.LogPlace{Attempt: 2}}); a.Known {
		t.Errorf("of another attempt it is said: %v", a)
	}
	// The next call's is not taken for it, nor it for the next one's.
	next := s.send("say", `"next"`)
	expect[Begun](s)
	if d := expect[*Done](s); string(d.Log) != "next\n" || d.Call != next {
		t.Errorf("next was %q", d.Log)
	}
}

func TestSlowFollowerIsToldWhatItMissed(t *testing.T) {
	s, dir := start(t, talkers), t.TempDir()
	expect[Ready](s)
	call := s.send("flood", `"`+dir+`"`)
	expect[Begun](s)
	const all = 20000 * 10
	at := &messages.LogPlace{Attempt: 1}
	text, dropped := s.follow(call, at, "000019999\n")
	if uint64(len(text))+dropped != all || at.Own != all || len(text) < maxLive {
		t.Errorf("%d bytes came and %d are missing of %d", len(text), dropped, all)
	}
	a := s.Printed(&messages.PrintedQuery{Call: call.Bytes(), After: &messages.LogPlace{Attempt: 1}})
	if len(a.Text) != maxLive || a.Dropped != all-maxLive || !strings.HasSuffix(string(a.Text), "000019998\n000019999\n") {
		t.Errorf("%d bytes came and %d are missing for one that begins late", len(a.Text), a.Dropped)
	}
	touch(t, filepath.Join(dir, "end"))
	expect[*Done](s)
}

func TestLastWordsOfAKilledCallAreItsLog(t *testing.T) {
	s := start(t, talkers)
	expect[Ready](s)
	s.send("die", `"last words"`)
	expect[Begun](s)
	if e := expect[Exited](s); !strings.HasPrefix(string(e.Log), "last words\n") {
		t.Errorf("what it had printed: %q", e.Log)
	}
}

// TestLongLogOfADyingWorkerKeepsBothEnds: the beginning says what it was about, the end why.
func TestLongLogOfADyingWorkerKeepsBothEnds(t *testing.T) {
	for _, lines := range []int{20, 100000} {
		s := start(t, talkers)
		expect[Ready](s)
		s.send("chatter", strconv.Itoa(lines))
		expect[Begun](s)
		log := string(expect[Exited](s).Log)
		last := fmt.Sprintf("%09d\n", lines-1)
		if !strings.HasPrefix(log, "000000000\n000000001\n") || !strings.HasSuffix(log, last) || strings.Contains(log, "left out") != (lines > 20) {
			t.Errorf("of %d lines the log has %d bytes, from %.20q to %q", lines, len(log), log, log[max(0, len(log)-20):])
		}
	}
}

func TestWhatAWorkerTakesIsKnown(t *testing.T) {
	s := start(t, `
import subprocess, time
while time.process_time() < `+measurableSeconds+`: pass
held = []
def hold(mib):
    held.append(bytearray(mib << 20)); return sum(range(3000000))
def child(mib):
    p = subprocess.Popen(["python3", "-c", "import sys; b = bytearray(int(sys.argv[1]) << 20); print(1, flush=True); sys.stdin.read()", str(mib)], stdin=-1, stdout=-1)
    p.stdout.readline(); held.append(p)
`)
	expect[Ready](s)
	before, _ := s.Used()
	for _, function := range []string{"hold", "child"} {
		s.send(function, "100")
		expect[Begun](s)
		expect[*Done](s)
		memory, cpu := s.Used()
		if memory-before < 99<<20 || cpu <= 0 { // the interpreter may give a little back meanwhile
			t.Errorf("%s: it has %d bytes more, and took %v", function, memory-before, cpu)
		}
		before = memory
	}
}

// The call behind another begins with the answer to that one.
func TestLastWordsOfACallThatBeganBehindAnotherAreItsLog(t *testing.T) {
	s := start(t, talkers)
	expect[Ready](s)
	if err := s.Send(work("first", "say", `"first"`), work("second", "leave", `"last words"`)); err != nil {
		t.Fatal(err)
	}
	expect[Begun](s)
	if d := expect[*Done](s); string(d.Log) != "first\n" || !d.Next {
		t.Errorf("the first has the log %q, and the second has begun with its end: %v", d.Log, d.Next)
	}
	if e := expect[Exited](s); string(e.Log) != "last words\n" {
		t.Errorf("what the second had printed: %q", e.Log)
	}
}
