// Package recording runs recorded calls on the user's machine, and compares their outcomes with the
// recorded ones. It never changes the network. docs/internals/recordings.md describes how it works.
package recording

import (
	"cmp"
	"context"
	"slices"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
)

// Fetch returns a call's recording with all of its turns. For a step of a durable function, it has that
// function's arguments and state, and its turns up to the one that requested the step.
func Fetch(ctx context.Context, net *client.Client, id string) (*messages.Recording, error) {
	own, err := fetchPages(ctx, net, id)
	if err != nil || !own.Call.Kind.IsStep() {
		return own, err
	}
	r, err := fetchPages(ctx, net, own.Call.Parent)
	if err != nil {
		return nil, err
	}
	own.Call.Arguments, own.Call.MailboxKey, own.Call.Tags = r.Call.Arguments, r.Call.MailboxKey, r.Call.Tags // the tags have the subject
	if len(r.Tags) > 0 && len(own.Tags)+len(own.RunTags) > 0 {                                                // an older step has no tags of its own
		own.Call.Tags = own.Tags
	}
	r.Call, r.Code, r.Checkpoint, r.OpenTurn = own.Call, own.Code, own.Checkpoint, nil
	turn, _ := requestOf(r)
	if turn == 0 {
		return nil, messages.Errorf(messages.Gone, "read the recording of", "call "+id, "the step's function has continued as new, so its journal is no longer stored")
	}
	r.Turns = r.Turns[:turn]
	return r, nil
}

// requestOf returns the numbers of the turn and the request that created a step, or zeros.
func requestOf(step *messages.Recording) (turn, request uint32) {
	for _, t := range step.Turns {
		for _, r := range t.Requests {
			if messages.CallIDFrom(r.Call).String() == step.Call.Id {
				return t.Number, r.Number
			}
		}
	}
	return 0, 0
}

func fetchPages(ctx context.Context, net *client.Client, id string) (*messages.Recording, error) {
	r, err := rpc.GetRecording(ctx, net, &messages.GetRecordingRequest{Id: id, ExactVersion: true})
	for err == nil && r.NextTurn != 0 {
		var page *messages.Recording
		if page, err = rpc.GetRecording(ctx, net, &messages.GetRecordingRequest{Id: id, FromTurn: int32(r.NextTurn)}); err != nil {
			break
		}
		if page.Round != r.Round || page.Call.State != r.Call.State {
			return nil, messages.Errorf(messages.Conflict, "read the recording of", "call "+id, "the call has ended or restarted while its journal was being read").WithHint("repeat the command")
		}
		r.Turns, r.NextTurn, r.OpenTurn = append(r.Turns, page.Turns...), page.NextTurn, page.OpenTurn
	}
	return r, err
}

// HasEnded reports whether a recorded call has completed.
func HasEnded(r *messages.Recording) bool {
	return slices.Contains([]string{"finished", "failed", "cancelled", "expired"}, r.Call.State)
}

// Purpose selects how a recording is run.
type Purpose int

const (
	// Reproduce repeats the call's last attempt.
	Reproduce Purpose = iota
	// Check runs a function from its start, and replays an open durable call as an upgrade would.
	Check
)

// Work returns the attempt that runs a recording, with the whole history of a durable call.
func Work(r *messages.Recording, purpose Purpose) (worker.Work, error) {
	call := r.Call
	id, err := messages.ParseCallID(call.Id)
	if err != nil {
		return worker.Work{}, err
	}
	tracking, _ := messages.ParseCallID(call.Tracking) // without one, the call is its own run
	w := worker.Work{
		Call: id, Tracking: tracking, Attempt: max(call.Attempts, 1), Function: r.Function, Socket: call.Socket, Arguments: call.Arguments,
		Kind: call.Kind, ActorID: call.MailboxKey, Subject: messages.SubjectOf(call.Tags), State: []byte(r.State),
		Tries: earlierTries(call), Crashes: call.Crashes, Lost: call.Lost, Snoozes: call.Snoozes, Tags: r.Tags, RunTags: runTags(r.RunTags),
	}
	if w.MaxRetries = max(w.Tries, uint32(call.MaxRetries)); r.Code.GetApp() == messages.AppCelery {
		w.Attempt = 1 // a later attempt only reports the failure of an earlier one
	}
	if purpose == Reproduce {
		w.Checkpoint = []byte(r.Checkpoint)
	}
	if call.Kind.Durable() {
		w.Turn = turnStart(r, purpose)
	} else if call.Kind.IsStep() {
		w.Turn, err = stepStart(r)
	}
	return w, err
}

// earlierTries returns the number of failed attempts before a call's last one.
func earlierTries(call *messages.CallInfo) uint32 {
	if (call.State == "failed" || call.Stalled != "") && call.Tries > 0 {
		return call.Tries - 1
	}
	return call.Tries
}

// turnStart selects the turn that runs after the replay. For a waiting call, that is an extra turn
// in which nothing happens.
func turnStart(r *messages.Recording, purpose Purpose) *messages.TurnStart {
	t := &messages.TurnStart{Seed: r.Seed, Salt: r.Salt, Round: r.Round, Version: r.Version, Runtime: r.Runtime, History: r.Turns, RecordsPatches: r.RecordsPatches, Matches: true}
	n := len(r.Turns)
	switch last := finalTurn(r); {
	case last != nil:
		t.Turn, t.History = last, r.Turns[:n-1]
	case r.OpenTurn != nil && purpose == Reproduce:
		t.Turn = r.OpenTurn
	case n == 0:
		t.Turn = &messages.Turn{Number: 1, Time: cmp.Or(r.Call.Received, r.Call.Lastupdated)}
	default:
		t.Turn, t.Upgrade = &messages.Turn{Number: uint32(n) + 1, Time: r.Turns[n-1].Time}, purpose == Check
		t.Awaited, t.ListsAwaited = awaitedEvents(r)
	}
	return t
}

// awaitedEvents returns the events that a call's last turn waited for, and whether they are known. A recording
// lacks the answers that have ended a wait, until a turn receives them.
func awaitedEvents(r *messages.Recording) (events []string, known bool) {
	for _, w := range r.Call.Awaits {
		events = append(events, w.Topic())
	}
	for _, in := range r.OpenTurn.GetInputs() {
		events = append(events, in.Topic())
	}
	idle := r.Call.Held == messages.Hold_HOLD_SUSPENDED.Word() && !r.Call.Paused
	rewound := r.Turns[len(r.Turns)-1].Deadline < 0
	return events, idle && !rewound && len(events) < messages.MaxRequests
}

// stepStart returns the replay that rebuilds a step's closure. The caller sets the parent's kind.
func stepStart(r *messages.Recording) (*messages.TurnStart, error) {
	parent, err := messages.ParseCallID(r.Call.Parent)
	turn, request := requestOf(r)
	step := &messages.StepStart{Parent: parent.Bytes(), Request: request, Name: r.Call.StepName, RunTags: runTags(r.Call.RunTags)}
	if len(r.Tags) > 0 {
		step.Tags = r.Call.Tags
	}
	return &messages.TurnStart{
		Turn: &messages.Turn{Number: turn + 1}, History: r.Turns, Seed: r.Seed, Salt: r.Salt, Round: r.Round, Version: r.Version, Runtime: r.Runtime,
		Tag:  1, // lets the runner continue a replay that has several frames
		Step: step,
	}, err
}

func runTags(pairs []string) *messages.RunTags {
	if len(pairs) == 0 {
		return nil
	}
	return &messages.RunTags{Pairs: pairs}
}

// finalTurn returns the last turn of a completed durable call, or nil. The function may have ended in it.
func finalTurn(r *messages.Recording) *messages.Turn {
	if !HasEnded(r) || r.Call.Kind.IsStep() || r.OpenTurn != nil || len(r.Turns) == 0 {
		return nil
	}
	return r.Turns[len(r.Turns)-1]
}

// Blobs returns the distinct stored blobs that an attempt can read. A durable function reads none.
func Blobs(w worker.Work) (handles []messages.Handle) {
	if w.Kind.Durable() {
		return nil
	}
	seen, values := map[string]bool{}, append(w.Arguments.Values(), w.State, w.Checkpoint)
	for _, turn := range w.Turn.GetHistory() { // of a step's function
		for _, input := range turn.Inputs {
			values = append(values, input.Value)
		}
	}
	for _, value := range values {
		// The worker reports an invalid value.
		_, _ = messages.ImportBlobs(value, func(h messages.Handle) (messages.Reference, error) {
			if _, _, ok := messages.ParseBlobURL(h.URL); ok && !seen[HashOf(h.URL)] {
				seen[HashOf(h.URL)], handles = true, append(handles, h)
			}
			return messages.Reference{}, nil
		})
	}
	return handles
}

// HashOf returns the hash at the end of a stored blob's URL.
func HashOf(url string) string { return url[max(0, len(url)-2*len(messages.Reference{}.Hash)):] }
