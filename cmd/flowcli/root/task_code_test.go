package root

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// taskIn is a fake network with one task in it, whose new code starts as
// statuses say.
func taskIn(statuses ...*messages.Object) *fake {
	f := processorIn(1)
	f.add(&messages.Object{Name: "proc1.do_this", Kind: messages.Kind_KIND_TASK,
		Spec: &messages.Object_Task{Task: &messages.Task{Processor: "proc1", Function: "do_this"}}})
	f.statuses = statuses
	return f
}

const otherText = "def do_this(message): return message"

func pendingCode(message string) *messages.Object {
	o := becoming("running", message)
	o.Spec = &messages.Object_Processor{Processor: &messages.Processor{ResolvedCommit: "c+2", Serving: &messages.Code{Commit: "c"}}}
	return o
}

func TestTaskCodeWaitsUntilItRuns(t *testing.T) {
	s := newShell(t, taskIn(pendingCode("updating to commit c+2"), becoming("running", "")))
	r := s.run("task", "code", "proc1.do_this", "-d", otherText)
	if r.code != 0 || r.err != "processor proc1: built on commit 0123456789ab; to fetch the latest commit, run: flowcli proc restart proc1\nprocessor proc1: running: updating to commit c+2\nprocessor proc1: running\n" || !strings.Contains(r.out, ":proc1:") {
		t.Errorf("exit code %d, stdout %q, stderr %q", r.code, r.out, r.err)
	}
}

func TestFunctionThatIsMixedInNeedsASocket(t *testing.T) {
	f := taskIn(becoming("running", ""))
	f.add(&messages.Object{Name: "proc1.shout", Kind: messages.Kind_KIND_TASK, Spec: &messages.Object_Task{Task: &messages.Task{Processor: "proc1", Function: "shout"}}})
	s := newShell(t, f)
	mixin := []string{"task", "code", "proc1.shout", "--mixin", "-d", "def shout(message): return message"}
	socket := func(queue string) string {
		return "flowcli add socket -n pyfi.processors.sample.shout -q " + queue + " -pn proc1 -t shout\n"
	}
	if r := s.run(mixin...); r.code != 0 || !strings.HasSuffix(r.err, socket("QUEUE")) {
		t.Errorf("exit code %d, stderr %q", r.code, r.err)
	}
	q := f.add(&messages.Object{Name: "q", Kind: messages.Kind_KIND_QUEUE})
	f.add(&messages.Object{Name: "other", Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: "proc1", Function: "do_this", Queue: q.Id}}})
	if r := s.run(mixin...); !strings.HasSuffix(r.err, socket("q")) {
		t.Errorf("with a queue: %q", r.err)
	}
	wants(t, s.run("add", "socket", "-n", "s", "-q", "q", "-pn", "proc1", "-t", "shout"), 0, "00000000-0000-4000-8000-000000000006:s:2021-09-13 19:30:19.885993Z\n")
	if r := s.run(mixin...); strings.Contains(r.err, "add socket") {
		t.Errorf("with a socket: %q", r.err)
	}
}

func TestTaskCodeThatDoesNotStartFails(t *testing.T) {
	f := taskIn(pendingCode("update to commit c+2 failed on a; commit c runs on:\nNameError: x"))
	f.related = []*messages.Object{{Kind: messages.Kind_KIND_DEPLOYMENT, Spec: &messages.Object_Deployment{Deployment: &messages.Deployment{NextStatus: "failed"}}}}
	complains(t, newShell(t, f).run("task", "code", "proc1.do_this", "-d", otherText), 1, "the previous code is still running", "NameError: x")
}

// TestCodeThatDoesNotStartNamesItsCure: it stays part of what is to run, so that each
// later change fails with it, whatever that changes.
func TestCodeThatDoesNotStartNamesItsCure(t *testing.T) {
	broken := pendingCode("update to commit c+2 failed on a; commit c runs on:\n  File \"<code of do_this>\", line 1, in <module>\nModuleNotFoundError: x")
	broken.GetProcessor().Overrides = []*messages.Override{{Function: "do"}, {Function: "do_this"}}
	f := taskIn(broken)
	f.related = []*messages.Object{{Kind: messages.Kind_KIND_DEPLOYMENT, Spec: &messages.Object_Deployment{Deployment: &messages.Deployment{NextStatus: "failed"}}}}
	s := newShell(t, f)
	const cure = "Hint: to remove the code override for do_this, run: flowcli task code proc1.do_this --remove\n"
	complains(t, s.run("task", "code", "proc1.do_this", "-d", otherText), 1, cure)
	p, _ := f.find(messages.Kind_KIND_PROCESSOR, "proc1")
	p.Message, p.GetProcessor().Overrides = broken.Message, broken.GetProcessor().Overrides
	if r := s.run("ls", "processor", "proc1"); r.err != cure {
		t.Errorf("ls says %q", r.err)
	}
}

func TestTaskCodeNeedNotWait(t *testing.T) {
	s := newShell(t, taskIn(pendingCode("updating to commit c+2")))
	if r := s.run("task", "code", "proc1.do_this", "-d", otherText, "--no-wait"); r.code != 0 {
		t.Error(r.err)
	}
	complains(t, s.run("task", "code", "proc1.do_this", "-d", otherText, "--timeout", "50ms"), 6, "not ready yet", "updating to commit c+2")
}

func TestTaskCodeDoesNotWaitForWhatIsStopped(t *testing.T) {
	f := taskIn(pendingCode(""))
	p, _ := f.find(messages.Kind_KIND_PROCESSOR, "proc1")
	p.RequestedStatus = "stopped"
	if r := newShell(t, f).run("task", "code", "proc1.do_this", "-d", otherText); r.code != 0 {
		t.Error(r.err)
	}
}
