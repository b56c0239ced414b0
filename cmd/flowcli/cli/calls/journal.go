package calls

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/table"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// maxShownTurns limits a timeline to its latest turns, unless the format is wide or delimited.
const maxShownTurns = 100

// showJournal shows a durable call, with its journal as a timeline.
func showJournal(ctx context.Context, c *cli.CLI, net *client.Client, id string) error {
	journal, err := wholeJournal(ctx, net, id)
	if errors.Is(err, messages.Denied) { // the owner of a call can still see its state
		c.Notef("the journal is not shown, because it needs READ_SOCKET on the call's processor")
		return Show(ctx, c, id, Parts{Result: true})
	}
	if err != nil {
		return err
	}
	if c.Structured() {
		return c.WriteDocument(JournalDocument(journal))
	}
	timeline := table.Table{Header: []string{"Turn", "Time (UTC)", "Event", "Line", "Call"}, Wrap: true}
	hidden := max(len(journal.Turns)-maxShownTurns, 0)
	if c.Delimited || c.Format == cli.FormatWide {
		hidden = 0
	}
	if timeline.Rows = timelineRows(c, journal, hidden); c.Delimited {
		return c.WriteCustomTable(timeline)
	}
	if err := journalSummary(c, journal); err != nil || len(timeline.Rows) == 0 {
		return err
	}
	fmt.Fprintln(c.Out)
	if columns := c.Columns(); columns > 0 && c.Format != cli.FormatWide {
		timeline, _ = timeline.Fit(columns)
	}
	if err := timeline.WriteAligned(c.Out); err != nil {
		return err
	}
	if hidden > 0 {
		c.Notef("showing the last %d of %d turns; use -o wide to see all", maxShownTurns, len(journal.Turns))
	}
	PrintDetails(c, &messages.CallInfo{Error: journal.Call.Error}, Parts{})
	if journal.Call.Stalled != "" {
		c.Notef("%s", StalledHint(id))
	}
	if i := slices.IndexFunc(journal.Call.Awaits, (*messages.Awaited).GetAnswersDropped); i >= 0 {
		w := journal.Call.Awaits[i]
		c.Notef("warning: the wait for %s may have missed its answer, because retention dropped some answers before the wait began", view.EventName(w.Event, w.Match))
	}
	return nil
}

func StalledHint(id string) string {
	return fmt.Sprintf("to continue on fixed code, spawn it and run: flowcli workflow upgrade %s; to retry, use workflow resume; to end the call, use workflow cancel --force", id)
}

// wholeJournal reads all pages of a journal.
func wholeJournal(ctx context.Context, net *client.Client, id string) (*messages.Journal, error) {
	var turns []*messages.Turn
	var round uint32
	for request := (&messages.GetJournalRequest{Id: id}); ; {
		page, err := net.Journal(ctx, request)
		if err != nil {
			return nil, err
		}
		if request.FromTurn != 0 && page.Round != round { // the call continued as new, which emptied the journal
			turns, request.FromTurn = nil, 0
			continue
		}
		turns, round = append(turns, page.Turns...), page.Round
		if request.FromTurn = page.NextTurn; page.NextTurn == 0 {
			page.Turns = turns
			return page, nil
		}
	}
}

func journalSummary(c *cli.CLI, j *messages.Journal) error {
	call := j.Call
	state, result := view.ShownState(call), c.Preview(call.GetResult())
	if j.Cancelling && !view.HasEnded(call) {
		state += ", cancelling"
	} else if j.Cancelling && call.State == "finished" {
		state += " after a cancellation"
	}
	if call.ResultSize > 0 {
		result = fmt.Sprintf(c.Say("%d bytes; flowcli call result prints it", "%d bytes; flowcli task result prints it"), call.ResultSize)
	}
	code := strings.Trim(view.ShortHash(j.Commit)+", "+j.Runtime, ", ")
	waiting := c.Say(call.WaitReason(), call.Waiting)
	if call.Stalled != "" {
		waiting = ""
	}
	positive := func(n uint32) string { return strings.TrimPrefix(strconv.Itoa(int(n)), "0") }
	names, values :=
		[]string{"ID", "Socket", "Key", "State", "Stalled", "Status", "Wakes", "Received", "Code", "Continued", "Unread events", "Failed upgrade", "Rerun of", "Rerun as", "Result"},
		[]string{call.Id, call.Socket, call.MailboxKey, state, call.Stalled, waiting, view.Clock(j.Deadline), view.Clock(call.Received), code,
			positive(j.Round), positive(j.UnreadEvents), j.UpgradeError, j.RerunOf, j.Again, result}
	for i := range slices.Backward(names) { // the longer names are rare, and should not widen the record
		if values[i] == "" {
			names, values = slices.Delete(names, i, i+1), slices.Delete(values, i, i+1)
		}
	}
	return c.WriteRecord(names, values)
}

// timelineRows returns what each turn received and requested, then the inputs that wait for the next
// turn, and then the unread answers. It skips the first hidden turns.
func timelineRows(c *cli.CLI, j *messages.Journal, hidden int) (rows [][]string) {
	requests := map[uint32]*messages.Request{}
	for i, turn := range j.Turns {
		for _, r := range turn.Requests {
			requests[r.Number] = r
		}
		if i < hidden {
			continue
		}
		var events [][]string // each has a text, a line and a call
		switch {
		case i == 0:
			events = append(events, []string{"started", "", ""})
		case slices.ContainsFunc(turn.Unanswered, func(w *messages.Awaited) bool { return hasTimedOut(w, turn) && w.Until == j.Turns[i-1].Deadline }):
		case j.Turns[i-1].Deadline > 0 && j.Turns[i-1].Deadline <= turn.Time:
			events = append(events, []string{"timer fired", "", ""})
		case len(turn.Inputs) == 0 && !j.Turns[i-1].More: // after a resumption, an upgrade or a rerun
			events = append(events, []string{"replayed", "", ""})
		}
		for _, input := range turn.Inputs {
			events = append(events, []string{inputText(c, input, requests[input.Request]), "", ""})
		}
		for _, w := range turn.Unanswered {
			text := "stopped waiting for event " + view.EventName(w.Event, w.Match)
			if hasTimedOut(w, turn) {
				text = "event " + view.EventName(w.Event, w.Match) + " timed out"
			}
			events = append(events, []string{text, "", ""})
		}
		for _, d := range turn.Discarded {
			events = append(events, []string{"answer discarded: " + d.Reason, "", ""})
		}
		for _, r := range turn.Requests {
			events = append(events, []string{requestText(r, requests[r.Of]), r.Line, childID(c, r.Call)})
		}
		last := i == len(j.Turns)-1
		if wait := waitText(j.Call, turn, last); wait != "" {
			events = append(events, []string{wait, turn.Line, ""})
		}
		if last && view.HasEnded(j.Call) {
			events = append(events, []string{view.CallState(j.Call), "", ""})
		}
		rows = append(rows, turnRows(c, strconv.Itoa(int(turn.Number)), turn.Time, events)...)
	}
	for _, input := range j.Pending {
		rows = append(rows, turnRows(c, "pending", input.Time, [][]string{{inputText(c, input, requests[input.Request]), "", ""}})...)
	}
	for _, answer := range j.Unread {
		rows = append(rows, turnRows(c, "unread", answer.Time, [][]string{{inputText(c, answer, nil), "", ""}})...)
	}
	return rows
}

// hasTimedOut reports whether a turn's unanswered wait has ended because of its timeout.
func hasTimedOut(w *messages.Awaited, turn *messages.Turn) bool {
	return w.Until > 0 && w.Until <= turn.Time
}

// turnRows labels the events of a turn. An aligned table has the label only in the first row.
func turnRows(c *cli.CLI, turn string, at int64, events [][]string) (rows [][]string) {
	label := []string{turn, view.Clock(at)}
	if !c.Delimited {
		label[1] = time.UnixMicro(at).UTC().Format("01-02 15:04:05.000")
	}
	for _, event := range events {
		row := append([]string{label[0], label[1]}, event...)
		if !c.Delimited {
			label = []string{"", ""}
			for i := range row {
				row[i] = cmp.Or(row[i], " ") // an empty cell would be printed as a dash
			}
		}
		rows = append(rows, row)
	}
	return rows
}

func childID(c *cli.CLI, id []byte) string {
	if len(id) == 0 || c.Delimited || c.Format == cli.FormatWide {
		return view.IDText(id)
	}
	return messages.CallIDFrom(id).Short()
}

func requestName(number uint32, r *messages.Request) string {
	return strings.TrimSpace(fmt.Sprintf("#%d %s", number, cmp.Or(r.GetEvent(), r.GetName(), r.GetTarget())))
}

// requestText describes a request. of is the request that it cancels or answers, or nil.
func requestText(r, of *messages.Request) string {
	switch r.Kind {
	case messages.RequestKind_REQUEST_CANCEL:
		return "cancel " + requestName(r.Of, of)
	case messages.RequestKind_REQUEST_ANSWER, messages.RequestKind_REQUEST_ANSWER_SOCKET, messages.RequestKind_REQUEST_ASK:
		to := cmp.Or(r.Name, r.Target)
		if r.Of != 0 {
			to = requestName(r.Of, of)
		}
		if r.Kind == messages.RequestKind_REQUEST_ASK {
			return fmt.Sprintf("ask #%d %s of %s", r.Number, r.Event, to)
		}
		return fmt.Sprintf("answer %s of %s", view.EventName(r.Event, r.Match), to)
	case messages.RequestKind_REQUEST_PUBLISH:
		return "publish to " + cmp.Or(r.Name, r.Target)
	case messages.RequestKind_REQUEST_STEP:
		return "run step " + requestName(r.Number, r)
	case messages.RequestKind_REQUEST_WORKFLOW:
		return "start workflow " + requestName(r.Number, r)
	}
	return "submit " + requestName(r.Number, r)
}

func inputText(c *cli.CLI, input *messages.TurnInput, r *messages.Request) string {
	detail, by := string(input.Value), ""
	if e := input.Error; e != nil {
		detail = strings.Trim(e.Type+": "+e.Message, ": ")
	}
	if input.By != "" {
		by = " by " + input.By
	}
	what := requestName(input.Request, r) + " " + strings.ToLower(input.State.String())
	switch {
	case input.Kind == messages.InputKind_INPUT_CANCEL:
		what, detail = "cancellation requested"+by, input.Reason
	case input.Kind == messages.InputKind_INPUT_EVENT && input.Error != nil:
		what, detail = "event "+view.EventName(input.Event, input.Match)+" rejected"+by, input.Error.Message
	case input.Kind == messages.InputKind_INPUT_EVENT:
		what = "event " + view.EventName(input.Event, input.Match) + " answered" + by
	case input.State == messages.CallState_CANCELLED: // its error only repeats the state
		detail = ""
	}
	if detail == "" || detail == "null" {
		return what
	}
	return what + ": " + c.Preview(detail)
}

// waitText describes the timer that a turn set, and for the last turn the events that it awaits.
func waitText(call *messages.CallInfo, turn *messages.Turn, last bool) string {
	text := "wait"
	if last && len(call.Awaits) > 0 {
		var events []string
		for _, e := range call.Awaits {
			events = append(events, view.EventName(e.Event, e.Match))
		}
		text += " for event " + view.List(events)
	}
	if turn.Deadline > 0 {
		text += " until " + time.UnixMicro(turn.Deadline).UTC().Format(time.DateTime)
	}
	if text == "wait" && (last && view.HasEnded(call) || len(turn.Requests) > 0 || turn.Line == "") {
		return ""
	}
	return text
}

// JournalDocument returns a durable call with its journal.
func JournalDocument(j *messages.Journal) document.Object {
	turns, discarded := []document.Object{}, map[uint32]string{}
	for _, turn := range j.Turns {
		for _, d := range turn.Discarded {
			discarded[d.Input] = d.Reason
		}
	}
	for _, turn := range j.Turns {
		requests := []document.Object{}
		for _, r := range turn.Requests {
			request := document.Object{{Name: "number", Value: r.Number}, {Name: "kind", Value: strings.ToLower(strings.TrimPrefix(r.Kind.String(), "REQUEST_"))},
				{Name: "target", Value: document.OrNull(cmp.Or(r.Name, r.Target))}, {Name: "call", Value: document.OrNull(view.IDText(r.Call))}, {Name: "line", Value: document.OrNull(r.Line)}}
			if r.Of != 0 {
				request = append(request, document.Member{Name: "of", Value: r.Of})
			}
			if r.Kind.Answers() {
				request = append(request, document.Member{Name: "event", Value: r.Event})
			}
			if r.Match != "" {
				request = append(request, document.Member{Name: "match", Value: r.Match})
			}
			requests = append(requests, request)
		}
		d := document.Object{{Name: "number", Value: turn.Number}, {Name: "time", Value: view.Clock(turn.Time)},
			{Name: "inputs", Value: inputDocuments(turn.Inputs, discarded)}, {Name: "requests", Value: requests},
			{Name: "deadline", Value: document.OrNull(view.Clock(max(turn.Deadline, 0)))}, {Name: "line", Value: document.OrNull(turn.Line)}}
		var unanswered []document.Object
		for _, w := range turn.Unanswered {
			unanswered = append(unanswered, document.Object{{Name: "event", Value: w.Event}, {Name: "match", Value: document.OrNull(w.Match)}, {Name: "timed_out", Value: hasTimedOut(w, turn)}})
		}
		if unanswered != nil {
			d = append(d, document.Member{Name: "unanswered", Value: unanswered})
		}
		turns = append(turns, d)
	}
	return append(view.CallDocument(j.Call), document.Member{Name: "journal", Value: document.Object{
		{Name: "commit", Value: document.OrNull(j.Commit)}, {Name: "runtime", Value: document.OrNull(j.Runtime)}, {Name: "round", Value: j.Round},
		{Name: "entries", Value: j.Entries}, {Name: "size", Value: j.Size}, {Name: "deadline", Value: document.OrNull(view.Clock(j.Deadline))},
		{Name: "unread_events", Value: j.UnreadEvents}, {Name: "open_children", Value: j.OpenChildren}, {Name: "cancelling", Value: j.Cancelling},
		{Name: "upgrading", Value: j.Upgrading}, {Name: "upgrade_error", Value: document.OrNull(j.UpgradeError)},
		{Name: "rerun_of", Value: document.OrNull(j.RerunOf)}, {Name: "again", Value: document.OrNull(j.Again)},
		{Name: "turns", Value: turns}, {Name: "pending", Value: inputDocuments(j.Pending, nil)}, {Name: "unread", Value: inputDocuments(j.Unread, nil)},
	}})
}

func inputDocuments(inputs []*messages.TurnInput, discarded map[uint32]string) []document.Object {
	list := []document.Object{}
	for _, input := range inputs {
		d := document.Object{{Name: "kind", Value: strings.ToLower(strings.TrimPrefix(input.Kind.String(), "INPUT_"))}, {Name: "time", Value: view.Clock(input.Time)}}
		switch input.Kind {
		case messages.InputKind_INPUT_OUTCOME:
			d = append(d, document.Member{Name: "request", Value: input.Request}, document.Member{Name: "state", Value: strings.ToLower(input.State.String())})
		case messages.InputKind_INPUT_EVENT:
			d = append(d, document.Member{Name: "event", Value: input.Event}, document.Member{Name: "by", Value: document.OrNull(input.By)})
		case messages.InputKind_INPUT_CANCEL:
			d = append(d, document.Member{Name: "reason", Value: document.OrNull(input.Reason)})
		}
		if input.Match != "" {
			d = append(d, document.Member{Name: "match", Value: input.Match})
		}
		if reason, ok := discarded[input.Number]; ok {
			d = append(d, document.Member{Name: "discarded", Value: reason})
		}
		if len(input.Value) > 0 {
			d = append(d, document.Member{Name: "value", Value: json.RawMessage(input.Value)})
		}
		if input.Error != nil {
			d = append(d, document.Member{Name: "error", Value: view.FailureDocument(input.Error)})
		}
		list = append(list, d)
	}
	return list
}
