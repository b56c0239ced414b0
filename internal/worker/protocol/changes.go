package protocol

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

// This file handles the frames in which a runner reports changes, items and checkpoints. They are
// specified in docs/internals/worker-protocol.md.

// changesFrame is the JSON of a changes frame.
type changesFrame struct {
	mapChanges

	Requests    []requestFrame  `json:"requests"`
	State       json.RawMessage `json:"state"`
	DeleteState bool            `json:"delete_state"`
	Reminders   []struct {
		Method string `json:"method"`
		After  int64  `json:"after"`
		Every  int64  `json:"every"`
		Cancel bool   `json:"cancel"`

		RunTags []string `json:"run_tags"`
	} `json:"reminders"`
	Deadline int64 `json:"deadline"`
	Awaits   []struct {
		Event string `json:"event"`
		Since int64  `json:"since"`
		Until int64  `json:"until"`
		Line  string `json:"line"`

		Question json.RawMessage `json:"question"`
		Replies  bool            `json:"replies"`
		Schema   string          `json:"schema"`
		Hash     string          `json:"question_hash"`
		Match    string          `json:"match"`
		Lookback int64           `json:"lookback"`
	} `json:"awaits"`
	Discarded []struct {
		Input  uint32 `json:"input"`
		Reason string `json:"reason"`
	} `json:"discarded"`
	Items         []json.RawMessage `json:"items"`
	Replies       []replyFrame      `json:"replies"`
	Waits         []uint32          `json:"waits"`
	More          bool              `json:"more"`
	Line          string            `json:"line"`
	ContinueAsNew []json.RawMessage `json:"continue_as_new"`
	Unread        []uint32          `json:"unread"`
	Accepted      []uint32          `json:"accepted"`
	Orphans       []uint32          `json:"orphans"`
	Escaped       uint32            `json:"escaped"`
	Runtime       string            `json:"runtime"`
	Version       uint32            `json:"version"`
	Salt          string            `json:"salt"`
	Base          *string           `json:"base"`
	LoadTime      int64             `json:"load_time"`
	Patches       []string          `json:"patches"`
	OldBranches   []string          `json:"old_branches"`
	NewBranches   []string          `json:"new_branches"`
}

type requestFrame struct {
	Kind      string            `json:"kind"`
	Number    uint32            `json:"number"`
	Target    string            `json:"target"`
	Args      []json.RawMessage `json:"args"`
	Tree      json.RawMessage   `json:"tree"`
	Priority  int32             `json:"priority"`
	Delay     int64             `json:"delay"`
	NotBefore int64             `json:"not_before"`
	Tags      []string          `json:"tags"`
	RunTags   []string          `json:"run_tags"`
	Policy    json.RawMessage   `json:"policy"`
	Of        uint32            `json:"of"`
	Limit     string            `json:"shared_limit"`
	NoLimit   bool              `json:"no_limit"`
	Estimate  int64             `json:"estimate"`
	Digest    string            `json:"digest"`
	Ordinal   uint32            `json:"ordinal"`
	Line      string            `json:"line"`
	Awaited   bool              `json:"awaited"`
	Event     string            `json:"event"`
	Path      string            `json:"path"`
	Refusal   *string           `json:"refusal"`
	Match     string            `json:"match"`
	Routing   string            `json:"routing_key"`
	Optional  bool              `json:"optional"`
}

func decodeChanges(text []byte) (*messages.Changes, error) {
	open, base := cutBase(text)
	if state, ok := onlyState(open); ok {
		return &messages.Changes{State: state, Base: base}, nil
	}
	if c, ok := scanUsualTurn(text); ok {
		return c, nil
	}
	return unmarshalChanges(text)
}

func unmarshalChanges(text []byte) (c *messages.Changes, err error) {
	var f changesFrame
	if err := json.Unmarshal(text, &f); err != nil {
		return nil, err
	}
	c = &messages.Changes{State: f.State, DeleteState: f.DeleteState, Deadline: f.Deadline, Waits: journalRefs(f.Waits), More: f.More, Line: f.Line,
		Unread: journalRefs(f.Unread), Orphans: journalRefs(f.Orphans), Escaped: f.Escaped, Runtime: f.Runtime, Version: f.Version}
	if err := f.addTo(c); err != nil {
		return nil, err
	}
	if f.Salt != "" {
		if c.Salt, err = hex.DecodeString(f.Salt); err != nil {
			return nil, err
		}
	}
	c.Base, c.LoadTime = f.Base, f.LoadTime
	c.Accepted = journalRefs(f.Accepted)
	c.Patches, c.OldBranches, c.NewBranches = f.Patches, f.OldBranches, f.NewBranches
	for i := range f.Requests {
		r, err := f.Requests[i].decode()
		if err != nil {
			return nil, err
		}
		c.Requests = append(c.Requests, r)
	}
	for _, item := range f.Items {
		c.Items = append(c.Items, item)
	}
	for _, r := range f.Reminders {
		c.Reminders = append(c.Reminders, &messages.Reminder{Method: r.Method, After: r.After, Every: r.Every, Cancel: r.Cancel, RunTags: r.RunTags})
	}
	for _, a := range f.Awaits {
		c.Awaits = append(c.Awaits, &messages.Awaited{Event: a.Event, Path: a.Line, Since: a.Since, Until: a.Until, Question: a.Question, Replies: a.Replies, Schema: a.Schema, QuestionHash: a.Hash,
			Match: a.Match, Lookback: a.Lookback})
	}
	for _, d := range f.Discarded {
		c.Discarded = append(c.Discarded, &messages.DiscardedAnswer{Input: d.Input, Reason: d.Reason})
	}
	if c.Replies, err = decodeReplies(f.Replies); err != nil {
		return nil, err
	}
	c.ContinueAsNew, err = decodeArguments(f.ContinueAsNew)
	return c, err
}

// onlyState returns the state of a frame that has no other member. Most methods send such a frame,
// and recognizing it is much cheaper than decoding it. text lacks the frame's closing brace.
func onlyState(text []byte) (state []byte, ok bool) {
	if !bytes.HasPrefix(text, []byte(`{"state":{`)) || !bytes.HasSuffix(text, []byte("}")) {
		return nil, false
	}
	state = text[len(`{"state":`):]
	return state, messages.IsJSON(state)
}

func (f *requestFrame) decode() (r *messages.Request, err error) {
	r = &messages.Request{Number: f.Number, Target: f.Target, Ordinal: f.Ordinal, Line: f.Line, Awaited: f.Awaited, Of: f.Of,
		Priority: f.Priority, Delay: f.Delay, NotBefore: f.NotBefore, Tags: f.Tags, RunTags: f.RunTags, Event: f.Event, Path: f.Path, Refusal: f.Refusal, Match: f.Match}
	switch f.Kind {
	case "call":
	case "workflow":
		r.Kind, r.Workflow = messages.RequestKind_REQUEST_WORKFLOW, f.Tree
	case "step":
		r.Kind, r.SharedLimit, r.NoLimit, r.Estimate = messages.RequestKind_REQUEST_STEP, f.Limit, f.NoLimit, f.Estimate
	case "publish":
		r.Kind, r.RoutingKey, r.Optional = messages.RequestKind_REQUEST_PUBLISH, f.Routing, f.Optional
	case "cancel":
		r.Kind = messages.RequestKind_REQUEST_CANCEL
	case "answer":
		r.Kind = messages.RequestKind_REQUEST_ANSWER
	case "ask":
		r.Kind = messages.RequestKind_REQUEST_ASK
	case "answer_socket":
		r.Kind = messages.RequestKind_REQUEST_ANSWER_SOCKET
	case "answer_match":
		if r.Kind = messages.RequestKind_REQUEST_ANSWER_SOCKET; f.Match == "" { // it would answer all calls
			return nil, errors.New("internal error: the worker sent an answer with an empty match")
		}
	default:
		return nil, fmt.Errorf("internal error: the worker sent an unknown request kind %.40q", f.Kind)
	}
	if len(f.Policy) > 0 && (f.Kind == "step" || f.Kind == "call" || f.Kind == "workflow") {
		r.Policy = new(messages.StepPolicy)
		if err := protojson.Unmarshal(f.Policy, r.Policy); err != nil {
			return nil, err
		}
	}
	if f.Digest != "" {
		if r.Digest, err = hex.DecodeString(f.Digest); err != nil {
			return nil, err
		}
	}
	r.Arguments, err = decodeArguments(f.Args)
	return r, err
}

// decodeArguments converts a list of positional arguments that ends with an object of named ones.
// It returns nil for an empty list.
func decodeArguments(list []json.RawMessage) (a *messages.Arguments, err error) {
	if len(list) == 0 {
		return nil, nil
	}
	a, last := new(messages.Arguments), len(list)-1
	for _, value := range list[:last] {
		a.Positional = append(a.Positional, value)
	}
	if string(list[last]) != "{}" {
		if a.Named, err = routed(list[last]); err != nil {
			return nil, errors.New("internal error: the worker sent an invalid argument list: its last item must be an object of named arguments")
		}
	}
	return a, nil
}

func journalRefs(numbers []uint32) (refs []*messages.JournalRef) {
	for _, n := range numbers {
		refs = append(refs, &messages.JournalRef{Number: n})
	}
	return refs
}

// changes retains a changes frame until the frame that ends its call.
func (d *Dialogue) changes(body []byte) error {
	changes, err := decodeChanges(body[8:])
	if err != nil {
		return fmt.Errorf("invalid changes (%w)", err)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	i := d.place(binary.BigEndian.Uint64(body))
	if i < 0 || !d.sent[i].Begun || d.sent[i].changes != nil {
		return errors.New("internal error: the worker sent a call's state changes twice, or while the call was not running")
	}
	d.sent[i].changes = changes
	return nil
}

// appendWaits is the flag of an append frame whose runner waits for the commit.
const appendWaits = 1

// appendEvent converts an append frame. The event shares its memory.
func (d *Dialogue) appendEvent(body []byte) (contract.Event, error) {
	n, rest := binary.BigEndian.Uint32(body[9:]), body[appendHeader:]
	if uint64(n) > uint64(len(rest)) {
		return nil, errors.New("a truncated checkpoint")
	}
	e := contract.Append{Checkpoint: rest[:n:n], Item: rest[n:], Wait: body[8]&appendWaits != 0}
	if len(e.Checkpoint) > 0 && !messages.IsJSON(e.Checkpoint) || len(e.Item) > 0 && !messages.IsJSON(e.Item) {
		return nil, errors.New("internal error: the worker sent a yielded item or checkpoint that is not JSON")
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	i := d.place(binary.BigEndian.Uint64(body))
	if i < 0 || !d.sent[i].Begun {
		return nil, errors.New("internal error: the worker sent a yielded item or checkpoint for a call that was not running")
	}
	e.Call, e.Attempt = d.sent[i].Call, d.sent[i].Attempt
	d.sent[i].outputs.moveTo(&e)
	return e, nil
}

// Appended notifies a waiting runner that its Append is committed. It does nothing if the attempt
// has ended.
func (d *Dialogue) Appended(call messages.CallID, attempt uint32) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, s := range d.sent {
		if s.Call == call && s.Attempt == attempt && s.Begun {
			d.Notify(SeqFrame(FrameAppended, s.Seq))
			return
		}
	}
}
