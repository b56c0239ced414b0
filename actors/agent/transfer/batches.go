package transfer

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// This file converts the values of a batch, as docs/internals/worker-protocol.md specifies.

const (
	// memberWeight stands for the work of ending a member, so that one command ends few large batches.
	memberWeight = 128
	// maxMemberFailures limits the bytes of all failures in a batch's outcome, which must fit one log entry.
	maxMemberFailures = messages.MaxInline
)

// BatchArguments returns a batch's arguments in the form that a worker needs. They must have no references.
func BatchArguments(stored *messages.Arguments) *messages.Arguments {
	values := slices.Clone(stored.GetPositional())
	for _, n := range stored.GetNamed() {
		i, field := messages.SplitMemberField(n.Name)
		object := []byte("{")
		if string(values[i]) != "{}" { // this loop has created it
			object = append(values[i][:len(values[i])-1], ',')
		}
		name, _ := json.Marshal(field) // a string always has a JSON form
		values[i] = append(append(append(append(object, name...), ':'), n.Value...), '}')
	}
	return &messages.Arguments{Positional: values, Named: []*messages.NamedValue{{Name: messages.BatchMarker, Value: []byte("true")}}}
}

// SplitBatch replaces the result of a batch with the outcomes of its members.
func SplitBatch(c *messages.Complete) {
	if c.Outcome != messages.Outcome_OK {
		return
	}
	var entries []json.RawMessage
	if err := json.Unmarshal(c.Result, &entries); err != nil || len(entries) > messages.MaxBatchMembers {
		BadResult(errors.New("the function must return a list with one result for each value")).Replace(c)
		return
	}
	c.Result, c.Output, c.Routed, c.Members = nil, nil, nil, make([]*messages.MemberOutcome, len(entries))
	var failed []*messages.Failure
	for i, entry := range entries {
		if c.Members[i] = memberOutcome(entry); c.Members[i].Failure != nil {
			failed = append(failed, c.Members[i].Failure)
		}
	}
	for _, f := range failed {
		shorten(f, maxMemberFailures/len(failed))
	}
}

func memberOutcome(entry []byte) *messages.MemberOutcome {
	if entry[0] == '[' {
		return &messages.MemberOutcome{Outcome: messages.Outcome_OK, Result: bytes.TrimSpace(entry[1 : len(entry)-1])}
	}
	m := new(messages.MemberOutcome)
	if err := protojson.Unmarshal(entry, m); err != nil || m.Failure == nil || m.Outcome == messages.Outcome_OK {
		return &messages.MemberOutcome{Outcome: messages.Outcome_EXCEPTION, Failure: &messages.Failure{Message: "the function returned an error that cannot be stored"}}
	}
	m.Result = nil
	return m
}

// shorten removes the least useful parts of a failure until it has about size bytes. It keeps the types.
func shorten(f *messages.Failure, size int) {
	if proto.Size(f) > size {
		f.Traceback = ""
	}
	if proto.Size(f) > size {
		f.Args, f.Attributes, f.Cause, f.Members = "", "", nil, nil
	}
	if proto.Size(f) > size {
		f.Message = strings.ToValidUTF8(f.Message[:min(len(f.Message), size/2)], "")
	}
	for proto.Size(f) > 2*size && len(f.Bases) > 0 {
		f.Bases = f.Bases[:len(f.Bases)-1]
	}
}
