package protocol

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"io"
	"reflect"
	"slices"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

func TestContextFollowsTheArguments(t *testing.T) {
	turn := new(messages.TurnStart)
	if err := prototext.Unmarshal([]byte(`seed: "\x0a\xff" round: 1 tag: 2 upgrade: true runtime: "python 3.11" version: 1
		turn {number: 2 time: 20 should_continue: true
			inputs {number: 1 time: 15 request: 1 state: FAILED error {type: "KeyError"}}
			inputs {kind: INPUT_EVENT number: 2 time: 16 event: "ok" value: "[1]"}
			inputs {kind: INPUT_CANCEL number: 3 time: 17 reason: "\"no\""}}
		history {number: 1 time: 10 deadline: -1 more: true requests {number: 1 target: "a.b" digest: "\x01" ordinal: 3 line: "m.py:4" socket: "id"}}`), turn); err != nil {
		t.Fatal(err)
	}
	for want, w := range map[string]contract.Work{
		`[{},{"kind":"plain","checkpoint":7}]`: {Checkpoint: []byte("7")},
		`[{},{"kind":"generator"}]`:            {Kind: messages.FunctionKind_FUNCTION_GENERATOR},
		`[{},{"kind":"method","actor_id":"ada","state":{"n":1},"tag":"t"}]`: {
			Kind: messages.FunctionKind_FUNCTION_METHOD, ActorID: "ada", State: []byte(`{"n":1}`), StateTag: "t"},
		`[{},{"kind":"durable","turn":{"number":2,"time":20,"should_continue":true,"seed":"0aff","round":1,"tag":2,"upgrade":true,
			"runtime":"python 3.11","version":1,"inputs":[
				{"kind":"outcome","number":1,"time":15,"request":1,"state":"FAILED","error":{"type":"KeyError"}},
				{"kind":"event","number":2,"time":16,"event":"ok","value":[1]},
				{"kind":"cancel","number":3,"time":17,"reason":"\"no\""}],
			"history":[{"number":1,"time":10,"deadline":-1,"more":true,
				"requests":[{"kind":"call","number":1,"target":"a.b","digest":"01","ordinal":3,"line":"m.py:4"}]}]}}]`: {
			Kind: messages.FunctionKind_FUNCTION_DURABLE, Turn: turn},
	} {
		w.Function, w.Socket = "f", "s"
		frame, err := AppendCall(nil, &Sent{Seq: 0}, &w)
		if err != nil {
			t.Fatal(err)
		}
		text, found := bytes.CutPrefix(frame[4+callHeader+4:], []byte("\x00\x02\x00\x00\x00\x00\x00\x00\x00\x00@fs"))
		var got, wanted any
		if !found || json.Unmarshal(text, &got) != nil || json.Unmarshal([]byte(want), &wanted) != nil || !reflect.DeepEqual(got, wanted) {
			t.Errorf("got %q, want %s", text, want)
		}
	}
}

func frameOf(kind byte, parts ...string) []byte {
	frame := []byte{0, 0, 0, 0, kind}
	for _, part := range parts {
		frame = append(frame, part...)
	}
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	return frame
}

// firstCall is the sequence number of a worker's first call.
const firstCall = "\x00\x00\x00\x00\x00\x00\x00\x00"

func doneFrame(outcome messages.Outcome, result string) []byte {
	header := make([]byte, doneHeader)
	header[ResultHeader] = byte(outcome)
	binary.BigEndian.PutUint32(header[ResultHeader+1:], uint32(len(result)))
	return frameOf(FrameDone, string(header), result)
}

// respond starts a call on a pipe, and returns the events of a worker's frames after Begun. It
// acknowledges each Append, and also returns what the worker receives for that.
func respond(t *testing.T, frames ...[]byte) (events []contract.Event, acks []byte, err error) {
	t.Helper()
	var requests bytes.Buffer
	p := NewPipe(&requests)
	if err := p.Send(contract.Work{Attempt: 1}); err != nil {
		t.Fatal(err)
	}
	requests.Reset()
	all := slices.Concat(frameOf(FrameReady), frameOf(FrameBegun, firstCall), slices.Concat(frames...))
	_, err = p.Run(bytes.NewReader(all), func(some ...contract.Event) {
		for _, e := range some {
			if e, ok := e.(contract.Append); ok {
				p.Appended(e.Call, e.Attempt)
			}
		}
		events = append(events, some...)
	})
	return events[2:], requests.Bytes(), err
}

func TestChangesArriveWithTheOutcome(t *testing.T) {
	events, _, err := respond(t, frameOf(frameChanges, firstCall, `{"unknown": 1, "state": {"n": 1}, "deadline": 5, "orphans": [2], "version": 1,
		"reminders": [{"method": "nudge", "after": 9}], "awaits": [{"event": "ok", "since": 1, "line": "m.py:3"}], "continue_as_new": [{}],
		"requests": [
			{"kind": "call", "number": 1, "target": "a.b", "args": [1.0, {"z": 1, "a": "x"}], "digest": "01ff", "awaited": true},
			{"kind": "workflow", "number": 2, "tree": "a.b", "args": [{}]},
			{"kind": "cancel", "number": 3, "of": 1}]}`), doneFrame(messages.Outcome_SUSPENDED, ""))
	if err != nil {
		t.Fatal(err)
	}
	want := new(messages.Changes)
	if err := prototext.Unmarshal([]byte(`state: '{"n": 1}' deadline: 5 orphans {number: 2} version: 1
		reminders {method: "nudge" after: 9} awaits {event: "ok" since: 1 path: "m.py:3"} continue_as_new {}
		requests {number: 1 target: "a.b" digest: "\x01\xff" awaited: true
			arguments {positional: "1.0" named {name: "a" value: '"x"'} named {name: "z" value: "1"}}}
		requests {kind: REQUEST_WORKFLOW number: 2 workflow: '"a.b"' arguments {}}
		requests {kind: REQUEST_CANCEL number: 3 of: 1}`), want); err != nil {
		t.Fatal(err)
	}
	if d := events[0].(*contract.Done); d.Outcome != messages.Outcome_SUSPENDED || !proto.Equal(d.Changes, want) {
		t.Errorf("got %v with %v, want %v", d.Outcome, d.Changes, want)
	}
}

func TestStateIsSeparatedFromOtherMembers(t *testing.T) {
	for frame, want := range map[string]string{
		`{"state":{"n":{}}}`:                  `{"n":{}}`,
		`{"state":{"n":1},"unknown":{"m":2}}`: `{"n":1}`,
	} {
		if c, err := decodeChanges([]byte(frame)); err != nil || string(c.State) != want {
			t.Errorf("%s has the state %s, %v; want %s", frame, c.GetState(), err, want)
		}
	}
}

func TestMissNamesItsTurn(t *testing.T) {
	if events, _, err := respond(t, doneFrame(missed, "12")); err != nil || events[0].(*contract.Done).Miss != 12 {
		t.Errorf("got %v, %v", events, err)
	}
}

func TestAppendIsAcknowledged(t *testing.T) {
	events, acks, err := respond(t, frameOf(frameAppend, firstCall, "\x01\x00\x00\x00\x01", "7", `"item"`))
	want := []contract.Event{contract.Append{Attempt: 1, Checkpoint: []byte("7"), Item: []byte(`"item"`), Wait: true}}
	if err != nil || !reflect.DeepEqual(events, want) || !bytes.Equal(acks, frameOf(FrameAppended, firstCall)) {
		t.Errorf("got %v and the response %q, %v", events, acks, err)
	}
}

func TestMalformedChangesAndItemsEndTheWorker(t *testing.T) {
	changes := frameOf(frameChanges, firstCall, `{}`)
	for name, frame := range map[string][]byte{
		"changes that are not JSON":   frameOf(frameChanges, firstCall, `{`),
		"state that is not JSON":      frameOf(frameChanges, firstCall, `{"state":{"n"}}`),
		"changes twice":               slices.Concat(changes, changes),
		"changes of another call":     frameOf(frameChanges, "12345678", `{}`),
		"unknown request":             frameOf(frameChanges, firstCall, `{"requests": [{"kind": "teleport"}]}`),
		"no named arguments":          frameOf(frameChanges, firstCall, `{"requests": [{"kind": "call", "args": [1]}]}`),
		"truncated checkpoint":        frameOf(frameAppend, firstCall, "\x00\x00\x00\x00\x09", "7"),
		"item that is not JSON":       frameOf(frameAppend, firstCall, "\x00\x00\x00\x00\x00", "{"),
		"miss without a turn":         doneFrame(missed, "0"),
		"append without its preamble": frameOf(frameAppend, firstCall),
	} {
		if events, _, err := respond(t, frame); err == nil || len(events) > 0 {
			t.Errorf("%s: got %v, %v", name, events, err)
		}
	}
}

// The output of an idle worker is discarded, so a worker must not be idle before a call's log is complete.
func TestWorkerIsNotIdleWhileOutputIsCollected(t *testing.T) {
	p := NewPipe(io.Discard)
	idle := true
	p.Completes = func(*contract.Done, Sent, bool) { idle = p.Idle() }
	if err := p.Send(contract.Work{Attempt: 1}); err != nil {
		t.Fatal(err)
	}
	frames := slices.Concat(frameOf(FrameReady), frameOf(FrameBegun, firstCall), doneFrame(messages.Outcome_OK, "1"))
	if _, err := p.Run(bytes.NewReader(frames), func(...contract.Event) {}); err != nil || idle || !p.Idle() {
		t.Errorf("idle while collecting: %v; idle afterwards: %v; error: %v", idle, p.Idle(), err)
	}
}
