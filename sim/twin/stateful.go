package twin

import (
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
)

// This file connects package standin to the frames of docs/internals/worker-protocol.md.

const (
	frameAppended = 5 // to the worker
	frameChanges  = 13
	frameAppend   = 14
	frameTags     = 24
	frameCost     = 27

	frameShareable = 28

	missed messages.Outcome = 101
)

// statefulFlow describes the functions of standin.Module.
func statefulFlow() *Flow { return flowOf(standin.Functions) }

func flowOf(functions []standin.Function) *Flow {
	f := &Flow{}
	for _, x := range functions {
		f.Functions = append(f.Functions, Function{Name: x.Name, Takes: x.Takes, Time: Duration(x.Time), kind: x.Kind})
	}
	return f
}

// IndexedAttribute is an attribute that no method sets.
const IndexedAttribute = "n"

// declareIndexes indexes the actors by their balance and by IndexedAttribute. The default of the latter is
// the commit, so each deployment rebuilds that index.
func declareIndexes(functions []*messages.Function, commit string) {
	for _, f := range functions {
		if f.Kind.Method() {
			f.Settings = []*messages.Setting{{Name: "index", Value: "balance," + IndexedAttribute}, {Name: "index_defaults", Value: fmt.Sprintf(`{%q:%q}`, IndexedAttribute, commit[len(commit)-6:])}}
		}
	}
}

// declareLimit adds the declaration of standin.Limit to a function.
func declareLimit(f *messages.Function, countsCosts bool) {
	l, costs := standin.Limit(), ""
	if countsCosts {
		costs = fmt.Sprintf(`,"cost_rate":%q`, standin.CostRate)
	}
	value := fmt.Sprintf(`[{"name":%q,"concurrency":%d,"key_concurrency":%d%s}]`, l.Name, l.Concurrency, l.KeyConcurrency, costs)
	f.Settings = append(f.Settings, &messages.Setting{Name: "limits", Value: value})
}

// callContext is the last argument of a call that is not plain.
type callContext struct {
	Kind       string
	Checkpoint json.RawMessage
	State      json.RawMessage
	Tag, After string
	Subject    string
	Visits     []struct{ ID, Subject string }
	ActorID    string            `json:"actor_id"`
	RunAhead   bool              `json:"run_ahead"`
	RunTags    map[string]string `json:"run_tags"`
	Step       *struct {
		Parent  string
		Request uint32
	}
	Turn *struct {
		turnFrame
		Round   uint32
		Tag     uint32
		Version uint32
		History []turnFrame
	}
}

type turnFrame struct {
	Number         uint32
	Time, Deadline int64
	UnreadAnswers  bool  `json:"unread_answers"`
	NextAnswer     int64 `json:"next_answer"`
	Inputs         []struct {
		Kind, State, Event, Match, Ask string
		Number, Request                uint32
		Time                           int64
		Value                          json.RawMessage
		Error                          struct{ Type string }
	}
	Requests []struct {
		Kind, Digest    string
		Number, Ordinal uint32
	}
}

// start converts a request to the form that package standin takes.
func (q request) start() (*messages.Start, error) {
	id, err := messages.ParseCallID(q.call)
	if err != nil {
		return nil, err
	}
	s := &messages.Start{Call: id.Bytes(), Attempt: q.attempt, Function: q.function, Arguments: q.arguments}
	if q.context == nil {
		return s, nil
	}
	var c callContext
	if err := json.Unmarshal(q.context, &c); err != nil {
		return nil, err
	}
	s.Kind = messages.FunctionKind(messages.FunctionKind_value["FUNCTION_"+strings.ToUpper(c.Kind)])
	s.State, s.Checkpoint = c.State, c.Checkpoint
	s.ActorId, s.StateTag, s.RunAhead, s.After = c.ActorID, c.Tag, c.RunAhead, c.After
	s.Subject = c.Subject
	for _, v := range c.Visits {
		s.Visits = append(s.Visits, &messages.Visit{Id: v.ID, Subject: v.Subject})
	}
	if tenant, ok := c.RunTags["tenant"]; ok {
		s.RunTags = &messages.RunTags{Pairs: []string{"tenant=" + tenant}}
	}
	if c.Turn != nil {
		s.Turn = &messages.TurnStart{Turn: c.Turn.message(), Round: c.Turn.Round, Tag: c.Turn.Tag, Version: c.Turn.Version}
		for _, t := range c.Turn.History {
			s.Turn.History = append(s.Turn.History, t.message())
		}
	}
	if c.Step != nil {
		parent, err := messages.ParseCallID(c.Step.Parent)
		if err != nil {
			return nil, err
		}
		s.Turn.Step = &messages.StepStart{Parent: parent.Bytes(), Request: c.Step.Request}
	}
	return s, nil
}

func (f turnFrame) message() *messages.Turn {
	t := &messages.Turn{Number: f.Number, Time: f.Time, Deadline: f.Deadline, UnreadAnswers: f.UnreadAnswers, NextAnswer: f.NextAnswer}
	for _, in := range f.Inputs {
		ask, _ := hex.DecodeString(in.Ask) // the checkers report a malformed ID
		t.Inputs = append(t.Inputs, &messages.TurnInput{
			Kind:  messages.InputKind(messages.InputKind_value["INPUT_"+strings.ToUpper(in.Kind)]),
			State: messages.CallState(messages.CallState_value[in.State]), Number: in.Number, Request: in.Request,
			Time: in.Time, Event: in.Event, Match: in.Match, Ask: ask, Value: in.Value, Error: &messages.Failure{Type: in.Error.Type},
		})
	}
	for _, r := range f.Requests {
		digest, _ := hex.DecodeString(r.Digest) // a malformed digest is a mismatch
		kind := messages.RequestKind(messages.RequestKind_value["REQUEST_"+strings.ToUpper(r.Kind)])
		t.Requests = append(t.Requests, &messages.Request{Kind: kind, Number: r.Number, Ordinal: r.Ordinal, Digest: digest})
	}
	return t
}

type object = map[string]any

// changesFrame encodes changes. It returns nil if there are none.
func changesFrame(seq uint64, c *messages.Changes) []byte {
	if c == nil {
		return nil
	}
	var requests, reminders, awaits, replies []object
	for _, r := range c.Requests {
		requests = append(requests, object{"kind": strings.ToLower(strings.TrimPrefix(r.Kind.String(), "REQUEST_")), "number": r.Number, "target": r.Target, "run_tags": r.RunTags,
			"args": argumentList(r.Arguments), "delay": r.Delay, "of": r.Of, "event": r.Event, "digest": hex.EncodeToString(r.Digest), "ordinal": r.Ordinal, "awaited": r.Awaited, "routing_key": r.RoutingKey})
	}
	for _, r := range c.Reminders {
		reminders = append(reminders, object{"method": r.Method, "after": r.After, "every": r.Every, "cancel": r.Cancel})
	}
	for _, a := range c.Awaits {
		wait := object{"event": a.Event, "since": a.Since, "until": a.Until, "question": json.RawMessage(a.Question)}
		if a.Match != "" {
			wait["match"], wait["lookback"] = a.Match, a.Lookback
		}
		awaits = append(awaits, wait)
	}
	for _, r := range c.Replies {
		replies = append(replies, object{"ask": hex.EncodeToString(r.Ask), "value": json.RawMessage(r.Value)})
	}
	all := object{"requests": requests, "reminders": reminders, "awaits": awaits, "replies": replies, "deadline": c.Deadline, "continue_as_new": argumentList(c.ContinueAsNew),
		"unread": numbers(c.Unread), "orphans": numbers(c.Orphans), "escaped": c.Escaped, "runtime": c.Runtime, "version": c.Version}
	var items []json.RawMessage
	for _, item := range c.Items {
		items = append(items, item)
	}
	all["items"] = items
	all["maps"], all["notifications"] = writeMembers(c)
	all["base"], all["load_time"] = c.Base, c.LoadTime
	if len(c.State) > 0 {
		all["state"] = json.RawMessage(c.State)
	}
	text, err := json.Marshal(all)
	if err != nil {
		panic(err) // the stand-ins produce valid JSON
	}
	return frame(frameChanges, append(binary.BigEndian.AppendUint64(nil, seq), text...))
}

// tagsFrame encodes the tags that an attempt has set. It returns nil if there are none.
func tagsFrame(seq uint64, tags []string) []byte {
	if len(tags) == 0 {
		return nil
	}
	text, _ := json.Marshal(tags) // strings always have a JSON form
	return frame(frameTags, append(binary.BigEndian.AppendUint64(nil, seq), text...))
}

// costFrame encodes the real cost of an attempt. It returns nil if there is none.
func costFrame(seq uint64, cost *int64) []byte {
	if cost == nil {
		return nil
	}
	return frame(frameCost, binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, seq), uint64(*cost)))
}

// shareableFrame says that a live read has not asked for its caller. It returns nil otherwise.
func shareableFrame(seq uint64, shareable bool) []byte {
	if !shareable {
		return nil
	}
	return frame(frameShareable, binary.BigEndian.AppendUint64(nil, seq))
}

func argumentList(a *messages.Arguments) (list []json.RawMessage) {
	if a == nil {
		return nil
	}
	for _, value := range a.Positional {
		list = append(list, value)
	}
	return append(list, json.RawMessage("{}"))
}

func numbers(refs []*messages.JournalRef) (all []uint32) {
	for _, ref := range refs {
		all = append(all, ref.Number)
	}
	return all
}

func appendFrame(seq uint64, a standin.Append, wait bool) []byte {
	b := append(binary.BigEndian.AppendUint64(nil, seq), 0)
	if wait {
		b[8] = 1
	}
	b = binary.BigEndian.AppendUint32(b, uint32(len(a.Checkpoint)))
	return frame(frameAppend, append(append(b, a.Checkpoint...), a.Item...))
}

// How often a generator waits for the commit of an item, and how often it pauses after one.
const (
	waitOneIn  = 5
	pauseOneIn = 4
)

// estimateOneIn is how often an attempt reports no cost, so that its estimate counts.
const estimateOneIn = 4

// runStateful runs an attempt of a stand-in function and sends its items. It returns nil if the
// worker was stopped meanwhile.
func (c *child) runStateful(q request) *messages.Complete {
	s, err := q.start()
	if err != nil {
		panic(fmt.Sprintf("read the context of call %s: %v", q.call, err))
	}
	if failure := c.checkCopies(q, s); failure != nil {
		return &messages.Complete{Outcome: messages.Outcome_EXCEPTION, Failure: failure}
	}
	s.Commit = c.commit
	c.runner.ReadMap = func(tag string, r *messages.MapRange) (page *messages.MapPage, _ error) {
		page, err = c.readMap(q.seq, tag, r)
		return page, err
	}
	a := c.runner.Run(s)
	if errors.Is(err, io.EOF) {
		return nil
	}
	if UsesBlobs() {
		c.sendCopies(q, s.Kind, a)
	}
	if a.Miss > 0 {
		return &messages.Complete{Outcome: missed, Result: strconv.AppendUint(nil, uint64(a.Miss), 10)}
	}
	for _, one := range a.Appends {
		wait := rand.IntN(waitOneIn) == 0
		if !c.send(appendFrame(q.seq, one, wait)) || wait && !c.awaitAppended() || rand.IntN(pauseOneIn) == 0 && !c.pass(rand.N(10*time.Millisecond)) {
			return nil
		}
	}
	if snooze := a.End.Snooze; snooze != nil {
		a.End.Result = fmt.Appendf(nil, "%d snooze %s", snooze.After, snooze.Pause)
	}
	if c.reportsCosts && !s.Kind.Durable() && rand.IntN(estimateOneIn) > 0 {
		cost := rand.Int64N(2 * standin.Estimate)
		a.End.Cost = &cost
	}
	if q.isLive() {
		return standin.AsLive(s, a.End)
	}
	return standin.WithTags(s, a.End)
}

func (q request) isLive() bool {
	var c struct{ Live bool }
	return json.Unmarshal(q.context, &c) == nil && c.Live
}

// awaitAppended waits for an appended frame, and retains the calls that arrive before it.
func (c *child) awaitAppended() bool {
	for {
		q, err := readRequest(c.reader)
		if err != nil || q.appended {
			return err == nil
		}
		c.early = append(c.early, q)
	}
}

// next returns the next call.
func (c *child) next() (q request, err error) {
	if len(c.early) > 0 {
		q, c.early = c.early[0], c.early[1:]
		return q, nil
	}
	return readRequest(c.reader)
}
