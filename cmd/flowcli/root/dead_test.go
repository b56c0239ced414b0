package root

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// deadPages is how many pages of dead letters the fake network has.
const deadPages = 3

func deadID(n int) string { return fmt.Sprintf("0193a1b2-c3d4-7001-8f00-00000000000%d", n) }

func fakeLetter(n int) *messages.DeadInfo {
	return &messages.DeadInfo{Died: fakeFinished, Message: n == 2, Place: uint64(deadPages - n), Call: &messages.CallInfo{Id: deadID(n), Socket: doThis, Name: doThis, State: "failed", Owner: "joe",
		Error:     &messages.Failure{Type: "ValueError", Message: "on purpose\nand more", Traceback: "Traceback"},
		Arguments: &messages.Arguments{Positional: [][]byte{[]byte(`"x"`)}}}}
}

func (f *fake) ListDead(_ context.Context, r *connect.Request[messages.ListDeadRequest]) (*connect.Response[messages.ListDeadResponse], error) {
	n := 0
	_, _ = fmt.Sscan(r.Msg.PageToken, &n)
	if r.Msg.Socket == "nosuch" {
		return nil, messages.Errorf(messages.NotFound, "list", "socket nosuch", "there is none")
	}
	if r.Msg.Type == "nosuch" {
		return connect.NewResponse(&messages.ListDeadResponse{}), nil
	}
	page := &messages.ListDeadResponse{Letters: []*messages.DeadInfo{fakeLetter(n)}}
	if n+1 < deadPages {
		page.NextPageToken = fmt.Sprint(n + 1)
	}
	return connect.NewResponse(page), nil
}

func (f *fake) GetDead(_ context.Context, r *connect.Request[messages.GetDeadRequest]) (*connect.Response[messages.DeadInfo], error) {
	if r.Msg.Id == view.LastCall {
		return nil, messages.Errorf(messages.Invalid, "get", view.LastCall, "it is no id")
	}
	return connect.NewResponse(fakeLetter(0)), nil
}

func (f *fake) EditDead(_ context.Context, r *connect.Request[messages.EditDeadRequest]) (*connect.Response[messages.DeadInfo], error) {
	l := fakeLetter(0)
	l.Edited, l.Call.Arguments = true, &messages.Arguments{Positional: [][]byte{[]byte(r.Msg.Data)}}
	return connect.NewResponse(l), nil
}

func (f *fake) RedriveDead(_ context.Context, r *connect.Request[messages.RedriveDeadRequest]) (*connect.Response[messages.RedriveDeadResponse], error) {
	response := &messages.RedriveDeadResponse{}
	for _, id := range r.Msg.Ids {
		one := &messages.Redriven{Id: id, Call: "call of " + id}
		if id == deadID(0) && f.redriven {
			one.Duplicate = true
		}
		if id == deadID(9) {
			one.Call, one.Error = "", messages.InfoOf(messages.Errorf(messages.NotFound, "redrive", id, "there is none"))
		}
		if id == deadID(1) {
			one.Call, one.Error = "", messages.InfoOf(messages.Errorf(messages.Exhausted, "redrive", id, "its mailbox is full"))
		}
		response.Redriven = append(response.Redriven, one)
	}
	return connect.NewResponse(response), nil
}

func (f *fake) DropDead(_ context.Context, r *connect.Request[messages.DropDeadRequest]) (*connect.Response[messages.DropDeadResponse], error) {
	return connect.NewResponse(&messages.DropDeadResponse{Dropped: slices.DeleteFunc(r.Msg.Ids, func(id string) bool { return id == deadID(9) })}), nil
}

func TestDeadLettersAreListed(t *testing.T) {
	s := newShell(t, socketIn())
	r := s.run("ls", "dead", "-s", doThis, "--type", "ValueError", "--since", "1h", "-r", "7")
	if r.code != 0 || !strings.Contains(r.out, "on purpose") || strings.Contains(r.out, "and more") || !strings.Contains(r.err, "--page 2") {
		t.Errorf("exit code %d\n%s\n%s", r.code, r.out, r.err)
	}
	if m := last[*messages.ListDeadRequest](t, s.fake); m.Socket != doThis || m.Type != "ValueError" || m.Since == 0 || m.Rows != 7 {
		t.Errorf("asked for %v", m)
	}
	wants(t, s.run("ls", "dead", "-p", "3", "-i"), 0, deadID(2)+"\n")
	if r := s.run("ls", "dead", "-p", "3"); !strings.Contains(r.out, deadID(2)) || !strings.Contains(r.out, "message") {
		t.Errorf("the third page is\n%s", r.out)
	}
	if r := s.run("-o", "json", "ls", "dead"); !strings.Contains(r.out, `"more": true`) {
		t.Errorf("as JSON: %s", r.out)
	}
}

func TestDeadLetterIsShownAndEdited(t *testing.T) {
	s := newShell(t, socketIn())
	if r := s.run("dead", "show", deadID(0)); r.code != 0 || !strings.Contains(r.out, "Traceback") || !strings.Contains(r.out, `"x"`) {
		t.Errorf("exit code %d\n%s", r.code, r.out)
	}
	if r := s.run("dead", "edit", deadID(0), "-d", "[17]"); r.code != 0 || !strings.Contains(r.out, "Edited") || !strings.Contains(r.out, "[17]") {
		t.Errorf("exit code %d\n%s\n%s", r.code, r.out, r.err)
	}
	before := len(s.fake.asked)
	complains(t, s.run("dead", "edit", deadID(0)), 2, "--data")
	complains(t, s.run("dead", "edit", deadID(0), "-d", "{1, 2}"), 2, "set")
	if len(s.fake.asked) != before {
		t.Error("an edit without data that can be sent was sent")
	}
	if r := s.run("dead", "edit", deadID(0), "-d", "some text"); r.code != 0 || last[*messages.EditDeadRequest](t, s.fake).Data != `"some text"` {
		t.Errorf("text: exit code %d\n%s", r.code, r.err)
	}
}

func TestDeadLettersAreSentAgain(t *testing.T) {
	s := newShell(t, socketIn())
	if r := s.run("dead", "redrive", deadID(0)); r.code != 0 || strings.TrimSpace(r.out) != "call of "+deadID(0) {
		t.Errorf("exit code %d\n%s\n%s", r.code, r.out, r.err)
	}
	r := s.run("dead", "redrive", "--all")
	if n := strings.Count(r.out, "call of"); r.code != 8 || n != deadPages-1 || !strings.Contains(r.err, "its mailbox is full") || !strings.Contains(r.err, "2 redriven, 0 already redriven, 1 failed") {
		t.Errorf("all: %d\n%s\n%s", n, r.out, r.err)
	}
	if r := s.run("dead", "redrive", deadID(1)); r.code != 8 || strings.Count(r.err, "its mailbox is full") != 1 {
		t.Errorf("one that cannot be sent again: exit code %d\n%s", r.code, r.err)
	}
	if r := s.run("dead", "redrive", "--type", "nosuch"); r.code != 0 || !strings.Contains(r.err, "no matching dead letters") {
		t.Errorf("a type that none has: exit code %d\n%s", r.code, r.err)
	}
	s.fake.redriven = true
	if r := s.run("dead", "redrive", deadID(0)); r.code != 0 || !strings.Contains(r.err, "0 redriven, 1 already redriven") || !strings.Contains(r.err, "as call call of") {
		t.Errorf("sent again before: exit code %d\n%s", r.code, r.err)
	}
	complains(t, s.run("dead", "redrive"), 2, "specify IDs, a filter or --all")
	for _, two := range [][]string{{deadID(0), "--all"}, {deadID(0), "-s", doThis}, {"--all", "-s", doThis}} {
		complains(t, s.run(append([]string{"dead", "redrive"}, two...)...), 2, "cannot be used together")
	}
	for _, verb := range [][]string{{"dead", "redrive", "-s", "nosuch"}, {"dead", "drop", "-s", "nosuch", "--yes"}} {
		if r := s.run(verb...); r.code != 3 || strings.Contains(r.err, "no matching dead letters") || strings.Contains(r.err, "dropped") {
			t.Errorf("%v: exit code %d\n%s", verb, r.code, r.err)
		}
	}
}

func TestAPartOfADeadLetterNamesThat(t *testing.T) {
	f := callsIn("failed", "failed")
	part := f.calls[1]
	f.calls[0].Id, part.Id, part.Flowparent, part.Parent, part.Error = deadID(0), deadID(9), deadID(0), deadID(0), &messages.Failure{Type: "ValueError"}
	s := newShell(t, f)
	for verb, want := range map[string]string{"redrive": "flowcli rerun " + deadID(0), "drop": "flowcli dead drop " + deadID(0)} {
		line := []string{"dead", verb, part.Id}
		if verb == "drop" {
			line = append(line, "--yes")
		}
		if r := s.run(line...); r.code == 0 || !strings.Contains(r.err, want) {
			t.Errorf("%s: %+v", verb, r)
		}
	}
}

func TestDeadLettersThatAFilterChoosesAreSentInTheOrderInWhichTheyCame(t *testing.T) {
	s := newShell(t, socketIn())
	s.run("dead", "redrive", "-s", doThis)
	if ids := last[*messages.RedriveDeadRequest](t, s.fake).Ids; !slices.Equal(ids, []string{deadID(2), deadID(1), deadID(0)}) {
		t.Errorf("they were sent as %v, and the last of the list came first", ids)
	}
}

func TestDryRunSaysWhatRedriveWould(t *testing.T) {
	s := newShell(t, socketIn())
	s.fake.redriven = true
	r := s.run("dead", "redrive", "-s", doThis, "--dry-run")
	if r.code != 8 || strings.TrimSpace(strings.ReplaceAll(r.out, "call of "+deadID(0), "")) != deadID(2) || !strings.Contains(r.err, "1 would be redriven, 1 already redriven, 1 would fail") {
		t.Errorf("exit code %d\n%s\n%s", r.code, r.out, r.err)
	}
	if !last[*messages.RedriveDeadRequest](t, s.fake).DryRun {
		t.Error("a dry run sent something")
	}
	if r := s.run("dead", "redrive", "--dry-run", deadID(9)); r.code != 3 || !strings.Contains(r.err, "there is none") {
		t.Errorf("one that is not there: exit code %d\n%s", r.code, r.err)
	}
}

func TestDeadLettersAreDroppedOnlyWhenThatIsSaid(t *testing.T) {
	s := newShell(t, socketIn())
	complains(t, s.run("dead", "drop", "--all"), 2, "--yes")
	if r := s.run("dead", "drop", "--all", "--yes"); r.code != 0 || !strings.Contains(r.err, "3 dropped") {
		t.Errorf("exit code %d\n%s", r.code, r.err)
	}
	if r := s.run("-o", "json", "dead", "drop", "--all", "--yes"); r.code != 0 || strings.Join(strings.Fields(r.out), "") != `{"dropped":3}` {
		t.Errorf("for programs: exit code %d, %s", r.code, r.out)
	}
	if r := s.run("dead", "drop", deadID(9), "--yes"); r.code != 3 || strings.Count(r.err, deadID(9)) != 1 {
		t.Errorf("one that is not there: exit code %d\n%s", r.code, r.err)
	}
	if r := s.run("dead", "drop", deadID(0), deadID(9), "--yes"); r.code != 3 || !strings.Contains(r.err, "1 of 2 could not be processed") {
		t.Errorf("one of two is not there: exit code %d\n%s", r.code, r.err)
	}
	if r := s.run("dead", "drop", "--type", "nosuch", "--yes"); r.code != 0 || !strings.Contains(r.err, "no matching dead letters") {
		t.Errorf("a type that none has: exit code %d\n%s", r.code, r.err)
	}
}

func TestTheLastDeadLetterNeedsNoID(t *testing.T) {
	s := newShell(t, socketIn())
	for _, words := range [][]string{{"show"}, {"edit", "-d", "1"}, {"redrive"}, {"drop", "--yes"}} {
		line := append([]string{"-o", "json", "dead"}, words...)
		byID := s.run(append(line, deadID(0))...)
		if !strings.Contains(byID.out, deadID(0)) && words[0] != "drop" {
			t.Errorf("%s: %+v", words[0], byID)
		}
		wants(t, s.run(append(line, "last")...), 0, byID.out)
	}
	complains(t, s.run("--user", "ann", "dead", "drop", "last", "--yes"), 3, "of ann", "flowcli ls dead")
}
