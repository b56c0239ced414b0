package messages

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages/wire/wiretest"
)

// often are commands with all that those have that are decoded by hand.
func often() []proto.Message {
	args := &Arguments{Positional: [][]byte{[]byte("1"), {}, bytes.Repeat([]byte("x"), 2*small)},
		Named: []*NamedValue{{Name: "é", Value: []byte("2")}, {}}}
	enqueue := &Enqueue{Id: []byte("id"), Socket: "socket", Arguments: args, Content: []byte("content"), Owner: "ada", Priority: -3,
		Tracking: []byte("t"), Parent: []byte("p"), Taskparent: []byte("tp"), Flowparent: []byte("fp"), ToGate: true}
	complete := &Complete{Session: "n/1", Slot: "0", Call: []byte("id"), Attempt: 300, Outcome: Outcome_EXCEPTION, Result: []byte("1"),
		Failure: &Failure{Type: "ValueError", Message: "no"}, Log: []byte("log"), Jitter: 7, Started: -1, Ended: 1 << 50,
		Output: []byte("{}"), Routed: args.Named}
	several := new(CompleteBatch)
	for range 100 {
		several.Completes = append(several.Completes, &Complete{Session: "n/1", Slot: "0", Call: []byte("id"), Attempt: 1, Outcome: Outcome_OK, Result: []byte("1")})
	}
	return []proto.Message{enqueue, &Enqueue{Id: []byte("id"), Socket: "s", Arguments: &Arguments{}}, complete, several,
		&EnqueueBatch{First: []byte("id"), Socket: "s", Arguments: []*Arguments{args, {}, {Positional: [][]byte{[]byte("1")}}}, Content: []byte("c"), Owner: "o", Priority: 1, Tracking: []byte("t")},
		&CompleteBatch{Completes: []*Complete{complete, {}, complete}}, new(Enqueue), new(CompleteBatch),
		&PutChunk{Hash: []byte("hash"), Size: 1 << 30, Index: 300, Data: bytes.Repeat([]byte("x"), 2*small), Client: true}, new(PutChunk)}
}

// TestFrequentCommandsAreDecodedByHand: all that this version writes.
func TestFrequentCommandsAreDecodedByHand(t *testing.T) {
	for _, m := range often() {
		c, err := NewCommand(m)
		if err != nil {
			t.Fatal(err)
		}
		for _, before := range append(often(), nil) {
			if got, ok := decodeOften(c, before); !ok || !proto.Equal(got, m) {
				t.Errorf("%v was decoded behind %v as %v, %v", m, before, got, ok)
			}
		}
	}
}

// TestWhatIsDecodedSharesNothingWithTheLog holds it to live on when the entry's
// bytes are used for something else.
func TestWhatIsDecodedSharesNothingWithTheLog(t *testing.T) {
	for _, m := range often() {
		c, err := NewCommand(m)
		if err != nil {
			t.Fatal(err)
		}
		got, _ := decodeOften(c, nil)
		for i := range c.Body {
			c.Body[i] = 0xff
		}
		if !proto.Equal(got, m) {
			t.Errorf("%v became %v with the entry's bytes", m, got)
		}
	}
}

// FuzzDecodeByHand holds the commands that are decoded by hand to be what protobuf
// makes of them.
func FuzzDecodeByHand(f *testing.F) {
	for _, m := range often() {
		c, err := NewCommand(m)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(uint16(c.Type), c.Body)
	}
	f.Fuzz(func(t *testing.T, kind uint16, body []byte) {
		got, ok := decodeOften(Command{CommandType(kind), body}, nil)
		if !ok {
			return
		}
		want := CommandType(kind).description().make()
		if err := proto.Unmarshal(body, want); err != nil {
			t.Fatalf("%x was read as %v, and protobuf says %v", body, got, err)
		}
		if !proto.Equal(got, want) {
			t.Fatalf("%x was read as\n%v, want\n%v", body, got, want)
		}
		if again, _ := decodeOften(Command{CommandType(kind), body}, got); !proto.Equal(again, want) {
			t.Fatalf("%x was read behind itself as\n%v, want\n%v", body, again, want)
		}
		if e, ok := want.(*Enqueue); ok && (e.Arguments == nil) != (got.(*Enqueue).Arguments == nil) {
			t.Fatalf("%x has arguments, or none", body)
		}
	})
}

// told are messages that say all that is decoded by hand of them.
func told() []proto.Message {
	data, result := "[1]", strings.Repeat("x", small)
	run := &RunRequest{Socket: "s", Data: &data, Positional: []string{"1", ""}, Id: "key", Timeout: -1, Priority: -2, Owner: "ada", Tracking: "t", WaitFull: true, ToGate: true}
	info := &CallInfo{Id: "id", Name: "s", Socket: "s", State: "finished", Owner: "é", Received: 1, Started: 2, Finished: 3, Lastupdated: 4, Tracking: "id", Parent: "p",
		Attempts: 1, Result: &data, Log: "log", Commit: "c", Node: "n", Priority: -1, Position: &Position{Group: 1, Index: 1 << 40}, Duplicate: true, Tries: 2}
	for range 5 {
		info.Events = append(info.Events, &Event{Name: "lease", Time: 1, Note: "why", Attempt: 1, Node: "n"})
	}
	long := &CallInfo{Id: "id", Result: &result, Events: info.Events}
	return []proto.Message{run, info, long, new(CallInfo),
		&StreamRequest{Tag: 1, Run: run, NoWait: true, More: []*StreamRequest{{Tag: 2, Run: run}, {}}},
		&StreamResponse{Tag: 1, Call: info, More: []*StreamResponse{{Tag: 2, Call: long}, {Tag: 3, Call: info}}},
		&ResultsResponse{Calls: []*CallInfo{info, {}, long}}}
}

// handed are messages that say all that is decoded by hand of what nodes hand to each other.
func handed() []proto.Message {
	call := &Call{Id: []byte("id"), Socket: "socket", Name: "s", State: CallState_FINISHED, Owner: "é", Received: 1, Started: 2, Finished: 3, Lastupdated: 4, Tracking: []byte("id"),
		Parent: []byte("p"), Attempt: 300, Tries: 1, Seq: 1 << 40, Priority: -1, Content: []byte("content"), Session: "n/1", Slot: "0", Commit: "c", Node: "n",
		Result: []byte("1"), Log: []byte("\xff"), HasResult: true, Size: 7, HasLog: true}
	for range 5 {
		call.Events = append(call.Events, &Event{Name: "lease", Time: 1, Note: "why", Attempt: 1, Node: "n"})
	}
	large := &Call{Id: []byte("id"), Name: "s", Result: bytes.Repeat([]byte("x"), small), Events: call.Events[:1], Log: []byte("log")}
	all := []proto.Message{new(CallRequest), &CallResponse{Call: call, Index: 1 << 40, Duplicate: true}, &CallResponse{Call: new(Call)}, &CallResponse{Index: 1},
		&AwaitSomeResponse{Calls: []*Call{call, {}, large, call}}}
	for _, m := range often() {
		if e, ok := m.(*Enqueue); ok {
			all = append(all, &CallRequest{Enqueue: e})
		}
	}
	return all
}

func isDecodedByHand(t *testing.T, m proto.Message) (got proto.Message, from []byte) {
	t.Helper()
	b, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	got = m.ProtoReflect().New().Interface()
	if ok := decodeTold(b, got); !ok || !proto.Equal(got, m) {
		t.Errorf("%v was decoded as %v, %v", m, got, ok)
	}
	return got, b
}

func TestWhatIsToldIsDecodedByHand(t *testing.T) {
	for _, m := range told() {
		got, b := isDecodedByHand(t, m)
		for i := range b {
			b[i] = 0xff
		}
		if !proto.Equal(got, m) {
			t.Errorf("%v became %v with the bytes it was read from", m, got)
		}
	}
}

func TestWhatIsHandedOverIsDecodedByHand(t *testing.T) {
	for _, m := range handed() {
		isDecodedByHand(t, m)
	}
}

// FuzzDecodeTold holds what is decoded by hand to be what protobuf makes of it.
func FuzzDecodeTold(f *testing.F) {
	all := append(told(), handed()...)
	for i, m := range all {
		b, err := proto.Marshal(m)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(i, b)
	}
	f.Fuzz(func(t *testing.T, kind int, b []byte) {
		like := all[uint(kind)%uint(len(all))].ProtoReflect()
		got, want := like.New().Interface(), like.New().Interface()
		if !decodeTold(b, got) {
			return
		}
		if err := proto.Unmarshal(b, want); err != nil {
			t.Fatalf("%x was read as %v, and protobuf says %v", b, got, err)
		}
		if !proto.Equal(got, want) {
			t.Fatalf("%x was read as\n%v, want\n%v", b, got, want)
		}
	})
}

// TestEachFieldIsDecoded walks the descriptors, so that it covers a field from the day it is added.
// Only calls that nodes hand to each other may point into the bytes that they were read from.
func TestEachFieldIsDecoded(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	for _, kind := range []proto.Message{new(Enqueue), new(EnqueueBatch), new(Complete), new(PutChunk), new(RunRequest), new(CallInfo), new(Call)} {
		fields := kind.ProtoReflect().Descriptor().Fields()
		for i := range 20 * fields.Len() {
			field := fields.Get(i % fields.Len())
			if field.IsMap() { // protobuf reads a message that has one
				continue
			}
			m := kind.ProtoReflect().New().Interface()
			wiretest.Fill(m.ProtoReflect(), field, rng)
			// Without the fields of later versions, which Fill puts in and which are left to protobuf.
			if err := (proto.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(marshalled(t, m), m); err != nil {
				t.Fatal(err)
			}
			if call, ok := m.(*Call); ok {
				isDecodedByHand(t, &CallResponse{Call: call})
				continue
			}
			b, got, ok := marshalled(t, m), kind.ProtoReflect().New().Interface(), false
			if command, is := TypeOf(m); is {
				got, ok = decodeOften(Command{command, b}, nil)
			} else {
				ok = decodeTold(b, got)
			}
			clear(b)
			if !ok || !proto.Equal(got, m) {
				t.Fatalf("%s: %v was decoded as %v, %v", field.FullName(), m, got, ok)
			}
		}
	}
}

func TestDeeperNestingIsLeftToProtobuf(t *testing.T) {
	m := &StreamRequest{More: []*StreamRequest{{}, {More: []*StreamRequest{{Tag: 3}}}}}
	if decodeTold(marshalled(t, m), new(StreamRequest)) {
		t.Error("a request two levels down was read by a recursion that has no bound")
	}
	if got := new(StreamRequest); Decode(marshalled(t, m), got) != nil || !proto.Equal(got, m) {
		t.Errorf("%v was decoded as %v", m, got)
	}
}

func marshalled(t *testing.T, m proto.Message) []byte {
	t.Helper()
	b, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return b
}
