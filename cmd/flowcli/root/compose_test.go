package root

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// fakeCompose returns one plan until it is applied, and an empty plan afterwards.
type fakeCompose struct {
	messagesconnect.UnimplementedComposeHandler
	plan    *messages.ComposePlan
	applied *messages.ComposeRequest
}

func (f *fakeCompose) Plan(_ context.Context, r *connect.Request[messages.ComposeRequest]) (*connect.Response[messages.ComposePlan], error) {
	switch {
	case f.applied != nil:
		return connect.NewResponse(&messages.ComposePlan{}), nil
	case r.Msg.Read != "":
		return connect.NewResponse(&messages.ComposePlan{Changes: []*messages.ComposeChange{{Name: r.Msg.Read, Values: []*messages.ComposeValue{{Word: "commit", After: "5d0c1f0e6a7b"}}}}}), nil
	}
	return connect.NewResponse(f.plan), nil
}

func (f *fakeCompose) Apply(_ context.Context, r *connect.Request[messages.ComposeRequest]) (*connect.Response[messages.ComposePlan], error) {
	f.applied = r.Msg
	return connect.NewResponse(f.plan), nil
}

func (f *fakeCompose) Export(context.Context, *connect.Request[messages.ExportRequest]) (*connect.Response[messages.ExportResponse], error) {
	return connect.NewResponse(&messages.ExportResponse{Text: "queues:\n  - {name: orders}\n"}), nil
}

var somePlan = &messages.ComposePlan{Inverse: "remove: {queues: [orders]}\n", Warnings: []string{"nothing fills two of socket total"}, Changes: []*messages.ComposeChange{
	{Action: "add", Kind: messages.Kind_KIND_QUEUE, Name: "orders", Values: []*messages.ComposeValue{{Word: "type", After: "topic"}}},
	{Action: "change", Kind: messages.Kind_KIND_PROCESSOR, Name: "shop", Mark: "m", Reads: true, Values: []*messages.ComposeValue{{Word: "branch", After: "main"}, {Word: "concurrency", Before: "2", After: "4"}}},
	{Action: "remove", Kind: messages.Kind_KIND_PLUG, Name: "a-b"},
	{Action: "left", Kind: messages.Kind_KIND_SOCKET, Name: "old"},
}}

const someLines = `+ queue      orders  type topic
~ processor  shop    branch (none) → main, concurrency 2 → 4
- plug       a-b
? socket     old
`

func TestComposeShowsAndApplies(t *testing.T) {
	f := &fake{compose: &fakeCompose{plan: somePlan}}
	s := newShell(t, f)
	dir := t.TempDir()
	file, back := filepath.Join(dir, "shop.yaml"), filepath.Join(dir, "back.yaml")
	if err := os.WriteFile(file, []byte("\ufeffname: shop\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	wants(t, s.run("compose", "export"), 0, "queues:\n  - {name: orders}\n")
	r := s.run("compose", "plan", file)
	wants(t, r, 0, someLines)
	for _, words := range []string{"1 of 1  shop  commit 5d0c1f0e6a7b", "Warning: nothing fills two", "1 to add, 1 to change, 1 to delete, 1 no longer in the file"} {
		if !strings.Contains(r.err, words) {
			t.Errorf("stderr lacks %q: %s", words, r.err)
		}
	}
	wants(t, s.run("compose", "plan", file, "--check"), exitToDo, someLines)
	if r := s.run("compose", "apply", file); r.code != 2 || !strings.Contains(r.err, "--yes") || f.compose.applied != nil {
		t.Errorf("with nobody to ask it ends with %d, and says %s", r.code, r.err)
	}
	wants(t, s.run("compose", "apply", file, "--yes", "--prune", "--undo", back), 0, someLines)
	if got := f.compose.applied; got.Text != "name: shop\r\n" || !got.Prune || got.Owner != "" {
		t.Errorf("it applied %v", got)
	}
	if text, _ := os.ReadFile(back); string(text) != somePlan.Inverse {
		t.Errorf("the way back is %q", text)
	}
	wants(t, s.pipe("name: shop", "compose", "plan", "-", "--check"), 0, "")
	complains(t, s.run("compose", "plan", filepath.Join(dir, "none.yaml")), 3, "none.yaml")
	complains(t, s.run("compose", "plan"), 2, "missing compose file", "export")
}

func TestEmptyAndPastedFilesAreRejectedWithTheirCause(t *testing.T) {
	s := newShell(t, &fake{compose: &fakeCompose{plan: somePlan}})
	for _, text := range []string{"", "# nothing\n", "---\n"} {
		complains(t, s.pipe(text, "compose", "plan", "-", "--check"), 2, "the compose file is empty")
		if r := s.pipe(text, "compose", "apply", "-", "--yes"); r.code != 0 || !strings.Contains(r.err, "is empty") { // the export of an empty network
			t.Errorf("apply exits with %d: %s", r.code, r.err)
		}
	}
	for text, cause := range map[string]string{
		"```yaml\npipeline: [a]\n```\n": "line 1: the file contains a Markdown code fence",
		"pipeline:\n\u00a0\u00a0- a\n":  "line 2: the line contains a no-break space",
		"pipeline:\n\t- a\n":            "line 2: the line is indented with tabs",
	} {
		complains(t, s.pipe(text, "workflow", "run", "-"), 2, cause)
	}
}
