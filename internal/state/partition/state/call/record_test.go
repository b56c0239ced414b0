package call

import (
	"fmt"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

func TestTheStateOfARecordIsReadAlone(t *testing.T) {
	for n := range messages.CallState_name {
		if n == 0 {
			continue // no record has none
		}
		r := &Record{Call: &messages.Call{Id: make([]byte, 16), Socket: "socket", Name: "name", State: messages.CallState(n), Owner: "ada"}, Block: 300, Expires: 1 << 50}
		if got := stateOf(appendRecord(nil, r)); got != r.State {
			t.Errorf("a record that is %v is read as %v", r.State, got)
		}
	}
}

func BenchmarkEncode(b *testing.B) {
	r := &Record{Call: &messages.Call{Id: make([]byte, 16), Socket: "0193a1b2-c3d4-7abc-9def-0123456789ac", Name: "pyfi.processors.sample.do_something",
		State: messages.CallState_FINISHED, Owner: "ada", Received: 1 << 50, Started: 1 << 50, Finished: 1 << 50, Lastupdated: 1 << 50,
		Tracking: make([]byte, 16), Attempt: 1, Seq: 1 << 20, Content: make([]byte, 16), Commit: "c1", Node: "node-a", HasResult: true, Size: 36,
		Events: []*messages.Event{{Name: Received, Time: 1 << 50}, {Name: Prerun, Time: 1 << 50, Attempt: 1, Node: "node-a"},
			{Name: Postrun, Time: 1 << 50, Attempt: 1, Node: "node-a", Note: "ran 9µs"}}}, short: make([]byte, 40)}
	b.ReportAllocs()
	for b.Loop() {
		appendRecord(nil, r)
	}
}

func TestDamagedRecordsStopTheReplica(t *testing.T) {
	store, truncated := kv.NewMap(), []byte{0x0a, 9}
	PutEncoded(store, 1, truncated)
	durable := &Record{Call: &messages.Call{Seq: 1, Kind: messages.FunctionKind_FUNCTION_DURABLE, Attempt: 1, State: messages.CallState_RUNNING}}
	for want, read := range map[string]func(){
		"is truncated":     func() { decodeRelatives(append([]byte{0, 0}, truncated...), new(messages.Call)) },
		"run tags":         func() { decodeRunTags(truncated) },
		"decode arguments": func() { Arguments(store, durable) },
	} {
		t.Run(want, func(t *testing.T) {
			defer func() {
				if got := fmt.Sprint(recover()); !strings.Contains(got, want) {
					t.Errorf("the panic is %s", got)
				}
			}()
			read()
		})
	}
}

func TestPredicatesOfARecordNeedAllTheirConditions(t *testing.T) {
	const step = messages.FunctionKind_FUNCTION_STEP
	for i, c := range []struct {
		rec           *Record
		bare, stopped bool
	}{
		{&Record{Call: &messages.Call{Kind: step}}, true, false},
		{&Record{Call: &messages.Call{Kind: step, Size: 1}}, false, false},
		{&Record{Call: &messages.Call{Kind: step}, Block: 1}, false, false},
		{&Record{Call: &messages.Call{Overdue: true, State: messages.CallState_FAILED}}, false, true},
		{&Record{Call: &messages.Call{Overdue: true, State: messages.CallState_FINISHED}}, false, false},
	} {
		if c.rec.IsBareStep() != c.bare || c.rec.Stopped() != c.stopped {
			t.Errorf("record %d: IsBareStep is %t, and Stopped is %t", i, c.rec.IsBareStep(), c.rec.Stopped())
		}
	}
}
