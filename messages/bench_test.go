package messages

import (
	"bytes"
	"fmt"
	"testing"

	"google.golang.org/protobuf/proto"
)

// benchCommands are enqueues of calls with a short argument.
func benchCommands(b *testing.B, n int) (all []Command) {
	for i := range n {
		id := NewCallID(fmt.Sprint(i), 1, 0)
		c, err := NewCommand(&Enqueue{Id: id.Bytes(), Content: id.Bytes(), Socket: "0193a1b2-c3d4-7abc-9def-0123456789ac", Owner: "ada",
			Arguments: &Arguments{Positional: [][]byte{[]byte(`"some data that is about this long"`)}}})
		if err != nil {
			b.Fatal(err)
		}
		all = append(all, c)
	}
	return all
}

// BenchmarkEntryEncode measures an entry as the batcher makes it, and
// BenchmarkEntryDecode as each replica reads it, its commands included.
func BenchmarkEntryEncode(b *testing.B) {
	for _, n := range []int{1, 64, MaxEntryCommands} {
		b.Run(fmt.Sprintf("commands=%d", n), func(b *testing.B) {
			e := Entry{Time: 1, Commands: benchCommands(b, n)}
			size := len(e.Append(nil))
			b.ReportAllocs()
			for b.Loop() {
				e.Append(make([]byte, 0, size))
			}
		})
	}
}

func BenchmarkEntryDecode(b *testing.B) {
	for _, n := range []int{1, 64, MaxEntryCommands} {
		b.Run(fmt.Sprintf("commands=%d", n), func(b *testing.B) {
			text := Entry{Time: 1, Commands: benchCommands(b, n)}.Append(nil)
			b.ReportAllocs()
			for b.Loop() {
				e, err := DecodeEntry(text)
				if err != nil {
					b.Fatal(err)
				}
				for _, c := range e.Commands {
					if _, err := c.Decode(); err != nil {
						b.Fatal(err)
					}
				}
			}
		})
	}
}

func BenchmarkReferenceTo(b *testing.B) {
	for _, size := range []int{MaxInline, 1 << 20} {
		b.Run(fmt.Sprintf("bytes=%d", size), func(b *testing.B) {
			text := bytes.Repeat([]byte("x"), size)
			b.SetBytes(int64(size))
			b.ReportAllocs()
			for b.Loop() {
				ReferenceTo(text)
			}
		})
	}
}

// BenchmarkDecodeTold is what a client does for an answer.
func BenchmarkDecodeTold(b *testing.B) {
	result := `"TEXT:some data that is about this long"`
	id := "01a2048d-42ec-7001-a6fe-fe285c650000"
	info := &CallInfo{Id: id, Name: "bench.python", Socket: "bench.python", State: "finished", Owner: "ada", Received: 1766000000000000, Started: 1766000000000000,
		Finished: 1766000000000000, Lastupdated: 1766000000000000, Tracking: id, Attempts: 1, Result: &result, Commit: "5d0c1f0e6a7b8c9d0e1f2a3b4c5d6e7f8a9b0c1d", Node: "n1",
		Events: []*Event{{Name: "received", Time: 1766000000000000}, {Name: "prerun", Time: 1766000000000000, Attempt: 1, Node: "n1"}, {Name: "postrun", Time: 1766000000000000, Attempt: 1, Node: "n1"}}}
	encoded, err := proto.Marshal(info)
	if err != nil {
		b.Fatal(err)
	}
	for name, decode := range map[string]func([]byte, proto.Message) error{"generated": Decode, "protobuf": proto.Unmarshal} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if err := decode(encoded, new(CallInfo)); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// BenchmarkHandOver is what nodes do for a call that goes to the leader of its partition
// and comes back ended.
func BenchmarkHandOver(b *testing.B) {
	id := NewCallID("key", 1, 0).Bytes()
	const socket, at = "0193a1b2-c3d4-7abc-9def-0123456789ac", 1766000000000000
	request := &CallRequest{Enqueue: &Enqueue{Id: id, Content: id, Socket: socket, Owner: "ada", Arguments: &Arguments{Positional: [][]byte{[]byte(`"some data that is about this long"`)}}}}
	response := &CallResponse{Index: 1 << 20, Call: &Call{Id: id, Socket: socket, Name: "bench.python", State: CallState_FINISHED, Owner: "ada", Received: at, Started: at, Finished: at, Lastupdated: at,
		Tracking: id, Attempt: 1, Seq: 1 << 20, Content: id, Commit: "5d0c1f0e6a7b8c9d0e1f2a3b4c5d6e7f8a9b0c1d", Node: "n1", HasResult: true, Size: 36, Result: []byte(`"TEXT:some data that is about this long"`),
		Events: []*Event{{Name: "received", Time: at}, {Name: "prerun", Time: at, Attempt: 1, Node: "n1"}, {Name: "postrun", Time: at, Attempt: 1, Node: "n1", Note: "ran 9µs"}}}}
	into := make([]byte, 0, 1<<10)
	for _, way := range []struct {
		name   string
		encode func([]byte, proto.Message) ([]byte, error)
		decode func([]byte, proto.Message) error
	}{{"generated", Append, Decode}, {"protobuf", proto.MarshalOptions{}.MarshalAppend, proto.Unmarshal}} {
		b.Run(way.name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				for _, m := range []proto.Message{request, response} {
					text, err := way.encode(into, m)
					if err == nil {
						err = way.decode(text, m.ProtoReflect().New().Interface())
					}
					if err != nil {
						b.Fatal(err)
					}
				}
			}
		})
	}
}
