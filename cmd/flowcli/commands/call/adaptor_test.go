package call

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

const sinks = `
import threading

class Sink:
    def __init__(self):
        self.n = 0

    def take(self, message):
        self.n += 1
        print(self.n, message['state'])

def plain(message):
    print(message['state'])

def hangs(message):
    threading.Event().wait()
`

// inSinks makes the adaptors' module the current directory's.
func inSinks(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("sinks.py", []byte(sinks), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestAdaptorGetsEachMessage(t *testing.T) {
	inSinks(t)
	for path, want := range map[string]string{"sinks.Sink.take": "1 received\n2 running\n", "sinks.plain": "received\nrunning\n"} {
		var out, errs bytes.Buffer
		a := &adaptor{path: path, slow: adaptorSlow, limit: adaptorLimit, notef: t.Logf}
		if err := a.start(t.Context(), &out, &errs); err != nil {
			t.Fatal(err)
		}
		for _, state := range []string{"received", "running"} {
			if err := a.take([]byte(`{"state": "` + state + `"}`)); err != nil {
				t.Error(err)
			}
		}
		if err := a.close(); err != nil || out.String() != want {
			t.Errorf("%s printed %q, want %q; %v %s", path, out.String(), want, err, errs.String())
		}
	}
}

func TestPeopleAreToldOfASlowAdaptor(t *testing.T) {
	inSinks(t)
	told := make(chan string, 2) // of the start, which may be slow, and of the message
	a := &adaptor{path: "sinks.hangs", slow: 50 * time.Millisecond, limit: time.Minute}
	a.notef = func(format string, args ...any) { told <- fmt.Sprintf(format, args...) }
	var out, errs bytes.Buffer
	if err := a.start(t.Context(), &out, &errs); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error)
	go func() { ended <- a.take([]byte("{}")) }()
	for text := ""; text != "adaptor sinks.hangs is still processing a message after 50ms"; {
		select {
		case text = <-told:
		case err := <-ended:
			t.Fatalf("nobody was told: %v", err)
		}
	}
	_ = a.command.Process.Kill()
	if err := <-ended; err == nil || !strings.Contains(err.Error(), "killed") {
		t.Errorf("it ended with %v", err)
	}
}

func TestNoticeHasTheNamesOfTheReference(t *testing.T) {
	n := noticeOf(&messages.Notice{Channel: "task", State: "postrun", Room: "pyfi.queue1.proc1", Call: "id", Message: `"x"`})
	if n.Channel != "task" || n.Room != "pyfi.queue1.proc1" || n.Resultkey != "id" || n.Message != `"x"` {
		t.Errorf("notice %+v", n)
	}
}
