package root

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// callsIn returns a fake network with one run, whose calls have the given states.
func callsIn(states ...string) *fake {
	f := socketIn()
	for i, state := range states {
		call := fakeCall(doThis, i+1)
		call.State, call.Tracking = state, fakeCall(doThis, 1).Id
		call.Arguments = &messages.Arguments{Positional: [][]byte{[]byte("1.0")}}
		f.calls = append(f.calls, call)
	}
	return f
}

func TestCancelByFilter(t *testing.T) {
	f := callsIn("running", "finished", "queued")
	s := newShell(t, f)
	complains(t, s.run("task", "cancel", "-s", doThis), 2, "cannot ask for confirmation")
	wants(t, s.run("task", "cancel", "-s", doThis, "--yes"), 0, f.calls[2].Id+"\n"+f.calls[0].Id+"\n")
	if f.calls[1].State != "finished" {
		t.Error("a call that had ended was cancelled")
	}
	complains(t, s.run("task", "cancel"), 2, "missing name or ID")
	complains(t, s.run("task", "cancel", f.calls[0].Id, "--state", "queued"), 2, "cannot be used together")
}

func TestCancelByFilterSendsManyCallsInOneRequest(t *testing.T) {
	f := callsIn(slices.Repeat([]string{"queued"}, 300)...)
	r := newShell(t, f).run("call", "cancel", "-s", doThis, "--yes")
	if many, single := requests[*messages.CancelCallsRequest](f), requests[*messages.CancelCallRequest](f); r.code != 0 || strings.Count(r.out, "\n") != 300 || many != 2 || single != 0 {
		t.Errorf("sent %d requests for many calls and %d for one: %s", many, single, r.err)
	}
}

func TestCancelByFilterContinuesAfterARefusal(t *testing.T) {
	f := callsIn("queued", "queued", "queued")
	f.protected = f.calls[1].Id
	r := newShell(t, f).run("call", "cancel", "-s", doThis, "--yes")
	if r.code != 7 || r.out != f.calls[2].Id+"\n"+f.calls[0].Id+"\n" || f.calls[0].State != "cancelled" {
		t.Errorf("got %+v", r)
	}
}

func TestCallListsFetchOnlyTheArgumentsThatTheyLack(t *testing.T) {
	for lacking, want := range map[bool]int{false: 0, true: 5} {
		for _, format := range []string{"jsonl", "json"} {
			f := callsIn(slices.Repeat([]string{"finished"}, 5)...)
			f.listsLackArguments = lacking
			r := newShell(t, f).run("ls", "calls", "-o", format)
			if got := requests[*messages.GetCallRequest](f); r.code != 0 || strings.Count(r.out, "1.0") < 5 || got != want {
				t.Errorf("%s: sent %d requests for single calls, want %d: %+v", format, got, want, r)
			}
		}
	}
}

func TestCancelByFilterSkipsRepeatingReminders(t *testing.T) {
	f := callsIn("queued", "queued", "queued")
	for _, call := range f.calls {
		call.Kind, call.Owner = messages.FunctionKind_FUNCTION_METHOD, "processor proc1"
	}
	f.durable = &fakeDurable{actor: &messages.ActorInfo{Reminders: []*messages.ReminderInfo{{Call: f.calls[0].Id, Every: 1000}, {Call: f.calls[1].Id}}}}
	s := newShell(t, f)
	r := s.run("call", "cancel", "-s", doThis, "--yes")
	if r.code != 0 || r.out != f.calls[2].Id+"\n"+f.calls[1].Id+"\n" || !strings.Contains(r.err, "skipped 1 repeating reminder") || f.calls[0].State != "queued" {
		t.Errorf("got %+v, and the reminder is %s", r, f.calls[0].State)
	}
	if s.run("call", "cancel", f.calls[0].Id); f.calls[0].State != "cancelled" {
		t.Error("the reminder was not cancelled by its ID")
	}
}

func TestCallListsReturnAllRowsAsJSONLAndCSV(t *testing.T) {
	f := callsIn(slices.Repeat([]string{"finished"}, 30)...)
	s := newShell(t, f)
	r := s.run("ls", "calls", "-o", "jsonl")
	lines := strings.Split(strings.TrimSpace(r.out), "\n")
	if r.code != 0 || len(lines) != 30 || !strings.HasPrefix(lines[0], `{"id":"`+f.calls[29].Id) || !strings.Contains(lines[0], `"arguments":{"positional":[1.0]`) {
		t.Errorf("%d lines, the first %s, %s", len(lines), lines[0], r.err)
	}
	r = s.run("ls", "calls", "--csv")
	lines = strings.Split(strings.TrimSpace(r.out), "\n")
	if r.code != 0 || len(lines) != 31 || lines[0] != strings.Join(view.CallHeader, ",") || !strings.Contains(lines[1], f.calls[29].Id) {
		t.Errorf("%d lines, the first %s, %s", len(lines), lines[0], r.err)
	}
	if r := s.run("-o", "json", "ls", "calls", "-r", "1"); !strings.Contains(r.out, `"arguments": {`) {
		t.Errorf("JSON has no arguments: %s", r.out)
	}
	if r := s.run("--csv", "ls", "sockets"); !strings.HasPrefix(r.out, "Name,ID,") || strings.Count(r.out, "\n") != 2 {
		t.Errorf("sockets: %q", r.out)
	}
}

// The first of two steps finishes, and the second does not.
func TestFollowFailsWhenTriggeredCallFails(t *testing.T) {
	for state, code := range map[string]int{"finished": 0, "failed": 1} {
		f := callsIn("finished", state)
		f.calls[1].Parent = f.calls[0].Id
		f.answer = func(*messages.RunRequest) (*messages.CallInfo, error) { return f.calls[0], nil }
		s := newShell(t, f)
		r := s.run("run", doThis, "--follow")
		if r.code != code || r.out != "1\n" || code == 1 && !strings.Contains(r.err, "1 of 2 calls did not finish") {
			t.Errorf("%s: %+v", state, r)
		}
		if r := s.run("-o", "json", "run", doThis, "-f"); r.code != code || !strings.Contains(r.out, fmt.Sprintf(`"state": %q,`+"\n"+`    "calls": 2`, state)) {
			t.Errorf("%s as JSON: %+v", state, r)
		}
	}
}

// The run's calls have completed, but messages are still in flight to other partitions.
func TestFollowWaitsForMessagesInFlight(t *testing.T) {
	f := callsIn("finished", "finished", "failed")
	f.calls, f.onWay = f.calls[:1], f.calls[1:]
	f.answer = func(*messages.RunRequest) (*messages.CallInfo, error) { return f.calls[0], nil }
	r := newShell(t, f).run("run", doThis, "--follow")
	if r.code != 1 || !strings.Contains(r.err, "1 of 3 calls did not finish") {
		t.Errorf("%+v", r)
	}
}

// The workflow recovers from the failed step with a fallback.
func TestFollowIgnoresRecoveredStep(t *testing.T) {
	f := callsIn("finished", "failed")
	f.calls[1].Flowparent = f.calls[0].Id
	f.answer = func(*messages.RunRequest) (*messages.CallInfo, error) { return f.calls[0], nil }
	if r := newShell(t, f).run("run", doThis, "--follow"); r.code != 0 {
		t.Errorf("%+v", r)
	}
}
