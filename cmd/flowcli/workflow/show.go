package workflow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/callinfo"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/display"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

func newShow(env Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show ID|NAME",
		Short: "Show a workflow's steps and their states as a tree",
		Long: `Show a workflow's steps and their states as a tree.

If NAME is a saved workflow, print its definition in the format that "flowcli workflow save"
accepts. Otherwise, NAME selects the latest workflow whose file declares that name.

--path shows one part, or one item of a map. For a step, it also shows the input, result
and log. For a pending event, it shows what needs an answer.

For a call of a durable function, the output is a timeline with one entry (a turn) for each
time that the function ran or resumed. A turn shows what the function received, which calls
it submitted, and the source line of each submission.`,
		Example: `flowcli workflow show 0193a1b2-c3d4-7001-8f00-0123456789ab
flowcli workflow show last --path 1.4711
flowcli workflow show nightly > nightly.yaml`,
	}
	path := cmd.Flags().String("path", "", "show only the workflow part with this path, such as 1.4711; to see the paths of all parts, run the command without --path")
	env.CompleteFlag(cmd, "path", cobra.NoFileCompletions)
	env.TakesCall(cmd, func(cmd *cobra.Command, id string) error { return showPart(cmd.Context(), env, id, *path) })
	cmd.Args = command.OneAnd("to select a part of the workflow, use --path %s")
	byID := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 1 && *path == "" && !cmd.Flag("socket").Changed {
			if _, err := messages.ParseCallID(args[0]); err != nil && args[0] != callinfo.Last {
				return showNamed(env, cmd, args[0])
			}
		}
		return byID(cmd, args)
	}
	return cmd
}

// showNamed shows the saved workflow with the given name, or else the latest run with that name.
func showNamed(env Env, cmd *cobra.Command, name string) error {
	unsaved := showSaved(cmd.Context(), env, name)
	if !errors.Is(unsaved, messages.NotFound) {
		return unsaved
	}
	id, err := env.ResolveCall(cmd, name)
	if err != nil && callinfo.IsShortID(name) {
		return err
	}
	if err != nil {
		return unsaved
	}
	return Show(cmd.Context(), env, id)
}

// Show prints a workflow's tree, or a durable call's journal.
func Show(ctx context.Context, env Env, id string) error { return showPart(ctx, env, id, "") }

// showPart shows the part of a workflow at path, or the whole workflow if path is empty.
func showPart(ctx context.Context, env Env, id, path string) error {
	net, err := env.ConnectToRead()
	if err != nil {
		return err
	}
	call, _ := net.GetCall(ctx, id, false) // the next request reports any error
	switch {
	case call.GetKind().Durable() && path != "":
		return messages.Errorf(messages.Invalid, "show", "call "+id, "--path works only for workflows, but this call runs a durable function").WithHint("omit --path; to show a call that the function made, run: flowcli call show ID")
	case call.GetKind().Durable():
		return env.ShowJournal(ctx, net, id)
	}
	info, err := net.GetWorkflow(ctx, &messages.GetWorkflowRequest{Id: cmp.Or(call.GetWorkflow(), id), Path: path, Steps: env.Structured()})
	if err != nil {
		return err
	}
	if env.Structured() {
		return env.WriteDocument(append(env.CallDocument(info.Call), document.Member{Name: "steps", Value: stepDocuments(info.Steps)}, document.Member{Name: "parts", Value: partDocuments(info.Parts)}))
	}
	fmt.Fprintln(env.Stdout(), strings.Join(info.Lines, "\n"))
	switch failure := info.Call.GetError(); {
	case path != "" && len(info.Parts) > 0 && info.Parts[0].Path == path && info.Parts[0].Call != "":
		step, err := net.GetCall(ctx, info.Parts[0].Call, true)
		if err != nil {
			return err
		}
		env.PrintDetails(step)
	case failure != nil && (path == "" || path == tree.Root || strings.HasPrefix(failure.Path+".", path+".")):
		fmt.Fprintf(env.Stdout(), "%s failed: %s\n", tree.Place(failure.Path), callinfo.FailureText(failure))
	}
	showQuestions(ctx, env, net, info.Call, path)
	return nil
}

// showQuestions prints the start of the input of the first pending events under path. If path selects a
// single event, it prints the whole input. Failed requests are skipped.
func showQuestions(ctx context.Context, env Env, net *client.Client, call *messages.CallInfo, path string) {
	const mostEvents, mostCharacters = 10, 200
	events := slices.DeleteFunc(slices.Clone(call.Awaits), func(e *messages.Awaited) bool {
		return path != "" && path != tree.Root && !strings.HasPrefix(e.Path+".", path+".")
	})
	brief := path == "" || len(events) > 1
	for _, e := range events[:min(len(events), mostEvents)] {
		question, err := net.GetQuestion(ctx, &messages.QuestionRequest{Id: call.Id, Event: e.Event, Path: e.Path, SmallOnly: brief})
		if err != nil || question.Value == "null" {
			continue
		}
		text := question.Value
		if head := fmt.Sprintf("%.*s", mostCharacters, text); head != text && brief {
			text = head + "… (--path shows all)"
		} else if text == "" {
			text = fmt.Sprintf(env.Say("%d bytes (use --path to show them)", "%d bytes (--path shows them)"), question.Size)
		}
		fmt.Fprintf(env.Stdout(), env.Say("%s is waiting for a decision on: %s\n", "%s asks about: %s\n"), tree.Place(e.Path), text)
	}
	if more := len(events) - mostEvents; more > 0 {
		fmt.Fprintf(env.Stdout(), env.Say("… and %s (use --path to show one)\n", "… and %s (--path shows what one asks about)\n"), display.Counted(int64(more), "more event"))
	}
}

func stepDocuments(steps []*messages.PartInfo) []document.Object {
	list := []document.Object{}
	for _, s := range steps {
		list = append(list, document.Object{{Name: "path", Value: s.Path}, {Name: "socket", Value: s.Socket}, {Name: "state", Value: s.State}, {Name: "id", Value: s.Call}})
	}
	return list
}

func partDocuments(parts []*messages.PartInfo) []document.Object {
	list := []document.Object{}
	for _, p := range parts {
		counts := document.Object{}
		for _, state := range slices.Sorted(maps.Keys(p.Counts)) {
			counts = append(counts, document.Member{Name: state, Value: p.Counts[state]})
		}
		list = append(list, document.Object{{Name: "path", Value: p.Path}, {Name: "kind", Value: p.Kind}, {Name: "socket", Value: document.OrNull(p.Socket)},
			{Name: "state", Value: document.OrNull(p.State)}, {Name: "id", Value: document.OrNull(p.Call)}, {Name: "counts", Value: counts}})
	}
	return list
}
