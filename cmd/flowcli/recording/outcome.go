package recording

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
)

const (
	blobTag  = "$flow.blob"
	maxBrief = 80 // characters
)

// Change is a way in which an outcome differs from the recorded one.
type Change int

// The changes.
const (
	Same        Change = iota
	OtherTurn          // a durable function has made other requests, or has stalled
	NowFails           // the call had finished
	OtherResult        // both have finished
	OtherError         // both have failed with the same type, but with different messages
	OtherEnd           // any other change
)

// Compare returns how an outcome differs from the recorded one, with a description.
func Compare(r *messages.Recording, done *worker.Done) (Change, string) {
	call, last := r.Call, finalTurn(r)
	if done.Outcome == messages.Outcome_STALLED {
		if done.Failure.GetMessage() == call.Stalled {
			return Same, ""
		}
		return OtherTurn, done.Failure.GetMessage()
	}
	change, text := compareEnds(r, done)
	if last != nil && change != NowFails {
		if other := otherRequests(last, done.Changes.GetRequests()); other != "" {
			return OtherTurn, other
		}
	}
	return change, text
}

func compareEnds(r *messages.Recording, done *worker.Done) (Change, string) {
	call, failure, waits := r.Call, Failure(done), done.Outcome == messages.Outcome_SUSPENDED
	switch {
	case isLastError(call, failure):
		return Same, ""
	case !HasEnded(r):
		if call.Stalled == "" && call.Kind.Durable() {
			return Same, "" // its turns have matched
		}
	case done.Tree != nil && call.Workflow != "":
		return Same, ""
	case call.Workflow != "" || call.State == "finished":
		if failure != nil {
			return NowFails, Summary(failure) + ", but " + recordedEnd(r)
		}
		if done.Result != nil && call.Workflow == "" {
			return compareResults(done, call.GetResult())
		}
	case (call.State == "cancelled" || call.Error.GetType() == messages.FailureDeadline) && (waits || done.Outcome == messages.Outcome_TURN_CANCELLED):
		return Same, ""
	case call.State == "failed" && waits && call.Error.GetTraceback() == "": // the network has ended it
		return Same, ""
	case call.State == "failed" && failure != nil && failure.Type == call.Error.GetType():
		if failure.Message == call.Error.Message {
			return Same, ""
		}
		return OtherError, fmt.Sprintf("%s, was %s", Summary(failure), Summary(call.Error))
	}
	return OtherEnd, newEnd(done) + ", but " + recordedEnd(r)
}

// isLastError reports whether a failure is the one with which a call stalled, or reached its deadline.
func isLastError(call *messages.CallInfo, f *messages.Failure) bool {
	last := call.LastError
	if call.Error.GetType() == messages.FailureDeadline {
		last = call.Error.Cause
	}
	return f != nil && last != nil && f.Type == last.Type && f.Message == last.Message
}

// Failure returns the error of an attempt that has failed, or nil.
func Failure(done *worker.Done) *messages.Failure {
	if done.Outcome != messages.Outcome_EXCEPTION && done.Outcome != messages.Outcome_BAD_RESULT {
		return nil
	}
	done.Failure.Type = cmp.Or(done.Failure.Type, messages.FailureBadResult)
	return done.Failure
}

func newEnd(done *worker.Done) string {
	switch {
	case Failure(done) != nil:
		return Summary(done.Failure)
	case done.Tree != nil:
		return "returns a workflow"
	case done.Result != nil:
		return "returns " + Brief(string(done.Result))
	case done.Outcome == messages.Outcome_TURN_CANCELLED:
		return "is cancelled"
	case done.Changes.GetContinueAsNew() != nil:
		return "continues as new"
	}
	return strings.TrimSuffix("waits at "+done.Changes.GetLine(), " at ")
}

func recordedEnd(r *messages.Recording) string {
	switch call := r.Call; {
	case call.Workflow != "":
		return "had returned a workflow"
	case call.State == "finished":
		return "had returned " + Brief(call.GetResult())
	case call.State == "failed":
		return "had failed with " + Summary(call.Error)
	case call.State == "cancelled":
		return "had been cancelled"
	case call.State == "expired":
		return "had expired"
	case call.Stalled != "":
		return "had stalled"
	}
	return "the recorded call has not completed"
}

// otherRequests describes how the requests of a call's last turn differ, in the words of the runners.
// It returns "" if they are the same.
func otherRequests(recorded *messages.Turn, made []*messages.Request) string {
	lacking := func(these, others []*messages.Request) []*messages.Request {
		return slices.DeleteFunc(slices.Clone(these), func(a *messages.Request) bool {
			return slices.ContainsFunc(others, func(b *messages.Request) bool { return bytes.Equal(a.Digest, b.Digest) && a.Ordinal == b.Ordinal })
		})
	}
	extra, missing := lacking(made, recorded.Requests), lacking(recorded.Requests, made)
	describe := func(r *messages.Request, what string) string {
		return fmt.Sprintf("turn %d, %s: %s %s", recorded.Number, r.Line, Label(r), what)
	}
	switch {
	case len(extra) > 0 && slices.ContainsFunc(missing, func(r *messages.Request) bool { return Label(r) == Label(extra[0]) }):
		return describe(extra[0], "has other arguments than recorded")
	case len(extra) > 0:
		return describe(extra[0], "was requested, but is not recorded")
	case len(missing) > 0:
		return describe(missing[0], "is recorded, but was not requested")
	}
	return ""
}

// Label names the target of a request.
func Label(r *messages.Request) string {
	switch r.Kind {
	case messages.RequestKind_REQUEST_WORKFLOW:
		return "a workflow"
	case messages.RequestKind_REQUEST_CANCEL:
		return "a cancellation"
	case messages.RequestKind_REQUEST_STEP:
		return "step " + r.Target
	case messages.RequestKind_REQUEST_PUBLISH:
		return "a message to topic " + r.Target
	case messages.RequestKind_REQUEST_ASK:
		return "an ask for the event " + r.Event
	case messages.RequestKind_REQUEST_ANSWER, messages.RequestKind_REQUEST_ANSWER_SOCKET:
		return "an answer for the event " + r.Event
	}
	return r.Target
}

func compareResults(done *worker.Done, recorded string) (Change, string) {
	now, was := decode(done.Result, done.NewBlobs), decode([]byte(recorded), nil)
	if reflect.DeepEqual(now, was) {
		return Same, ""
	}
	path, now, was := firstDifference(now, was)
	if path != "" {
		path = "result" + path + " is "
	}
	return OtherResult, fmt.Sprintf("%s%s, was %s", path, briefValue(now), briefValue(was))
}

// firstDifference descends into two different values for as long as they have the same shape.
func firstDifference(now, was any) (path string, nowPart, wasPart any) {
	switch a := now.(type) {
	case []any:
		if b, ok := was.([]any); ok && len(a) == len(b) {
			for i := range a {
				if !reflect.DeepEqual(a[i], b[i]) {
					path, nowPart, wasPart = firstDifference(a[i], b[i])
					return fmt.Sprintf("[%d]%s", i, path), nowPart, wasPart
				}
			}
		}
	case map[string]any:
		if b, ok := was.(map[string]any); ok && a[blobTag] == nil && slices.Equal(sortedKeys(a), sortedKeys(b)) {
			for _, key := range sortedKeys(a) {
				if !reflect.DeepEqual(a[key], b[key]) {
					path, nowPart, wasPart = firstDifference(a[key], b[key])
					return fmt.Sprintf("[%q]%s", key, path), nowPart, wasPart
				}
			}
		}
	}
	return "", now, was
}

// decode parses a JSON value, and identifies each stored blob only by its hash.
func decode(text []byte, newBlobs map[string]messages.Reference) (value any) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	_ = decoder.Decode(&value) // nodes and workers send only valid JSON
	var visit func(any)
	visit = func(value any) {
		switch value := value.(type) {
		case []any:
			for _, item := range value {
				visit(item)
			}
		case map[string]any:
			url, _ := value[blobTag].(string)
			if r, ok := newBlobs[url]; ok {
				value[blobTag], value["size"] = hex.EncodeToString(r.Hash[:]), json.Number(fmt.Sprint(r.Size))
			} else if strings.HasPrefix(url, messages.BlobPath) {
				value[blobTag] = HashOf(url)
			}
			for _, member := range value {
				visit(member)
			}
		}
	}
	visit(value)
	return value
}

func briefValue(value any) string {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value) // it was decoded from JSON
	return Brief(text.String())
}

// Brief returns the start of a text on one line.
func Brief(text string) string {
	line, rest, _ := strings.Cut(strings.TrimSpace(text), "\n")
	if runes := []rune(line[:min(len(line), 4*maxBrief+4)]); len(runes) > maxBrief || rest != "" {
		return string(runes[:min(len(runes), maxBrief)]) + "…"
	}
	return line
}

// Summary returns an error's type and the start of its message.
func Summary(f *messages.Failure) string {
	return strings.TrimSuffix(f.GetType()+": "+Brief(f.GetMessage()), ": ")
}

// Arguments formats a call's arguments as in source code.
func Arguments(args *messages.Arguments) string {
	var all []string
	for _, value := range args.GetPositional() {
		all = append(all, Brief(string(value)))
	}
	for _, n := range args.GetNamed() {
		all = append(all, n.Name+"="+Brief(string(n.Value)))
	}
	return "(" + strings.Join(all, ", ") + ")"
}
