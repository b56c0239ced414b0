package transfer

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

func TestAWorkerGetsOneValueForEachMember(t *testing.T) {
	stored := &messages.Arguments{Positional: [][]byte{[]byte("{}"), []byte("7"), []byte("{}"), []byte("{}")}, Named: []*messages.NamedValue{
		{Name: messages.MemberField(0, "a/b"), Value: []byte("1")}, {Name: messages.MemberField(0, `"`), Value: []byte("{}")}, {Name: messages.MemberField(3, "c"), Value: []byte("2")}}}
	before := proto.CloneOf(stored)
	if got, want := string(bytes.Join(BatchArguments(stored).Positional, []byte(" "))), `{"a/b":1,"\"":{}} 7 {} {"c":2}`; got != want || !proto.Equal(stored, before) {
		t.Errorf("got %s, want %s; the stored arguments are now %v", got, want, stored)
	}
}

func TestTheResultOfABatchIsSplit(t *testing.T) {
	c := &messages.Complete{Outcome: messages.Outcome_OK, Result: []byte(`[[[1]], {"outcome":"EXCEPTION","failure":{"type":"Busy"},"snooze":{"after":5}}, {"outcome":"OK"}, 7]`)}
	SplitBatch(c)
	if m := c.Members; len(m) != 4 || c.Result != nil || string(m[0].Result) != "[1]" || m[1].Failure.Type != "Busy" || m[1].Snooze.After != 5 ||
		m[2].Outcome != messages.Outcome_EXCEPTION || m[3].Outcome != messages.Outcome_EXCEPTION {
		t.Errorf("got %v", c)
	}
	c = &messages.Complete{Outcome: messages.Outcome_OK, Result: []byte(`7`)}
	if SplitBatch(c); c.Outcome != messages.Outcome_BAD_RESULT {
		t.Errorf("a result that is not a list became %v", c)
	}
}

func TestTheFailuresOfTheLargestBatchFitOneCommand(t *testing.T) {
	long := strings.Repeat("é", 2000)
	entry := fmt.Sprintf(`{"outcome":"EXCEPTION","failure":{"type":"Busy","bases":["Error"],"message":%q,"traceback":%[1]q,"args":%[1]q}}`, long)
	c := &messages.Complete{Outcome: messages.Outcome_OK, Result: []byte("[" + strings.Repeat(entry+",", messages.MaxBatchMembers-1) + entry + "]")}
	SplitBatch(c)
	if encoded, err := proto.Marshal(c); err != nil || len(encoded) > 2*messages.MaxInline || !c.Members[0].Failure.IsA("Error") || c.Members[0].Failure.Message == "" {
		t.Errorf("the outcome has %d bytes (error: %v), and starts with %v", len(encoded), err, c.Members[0])
	}
}
