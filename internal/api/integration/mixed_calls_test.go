package integration

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/messages"
)

func oddValues(t *testing.T, kind protoreflect.Kind) []any {
	switch kind {
	case protoreflect.StringKind:
		values := []any{"", "\xff", "\x00", "a\r\nb", "{", "[1,2,3]", `"\ud800"`, strings.Repeat("[", 20_000), strings.Repeat("x", 1<<20)}
		for _, prefix := range []string{"", "x"} { // an error message must not cut a character in half
			long := prefix + strings.Repeat("é", 2000)
			values = append(values, long, "a="+long, `"`+long+`"`, `{"`+long+`":1}`, `{"run":"`+long+`"}`)
		}
		return values
	case protoreflect.BoolKind:
		return []any{true}
	case protoreflect.Int32Kind:
		return []any{int32(math.MinInt32), int32(math.MaxInt32)}
	case protoreflect.Uint32Kind:
		return []any{uint32(0), uint32(math.MaxUint32)}
	case protoreflect.Int64Kind:
		return []any{int64(math.MinInt64), int64(-1), int64(math.MaxInt64)}
	default:
		t.Fatalf("add odd values of the kind %v", kind)
		return nil
	}
}

// oddCopies returns a copy of a message for each odd value in each of its fields.
func oddCopies(t *testing.T, m protoreflect.Message) (copies []protoreflect.Message) {
	add := func() protoreflect.Message {
		copies = append(copies, proto.Clone(m.Interface()).ProtoReflect())
		return copies[len(copies)-1]
	}
	for i := range m.Descriptor().Fields().Len() {
		switch f := m.Descriptor().Fields().Get(i); {
		case f.IsMap():
			for _, v := range oddValues(t, protoreflect.StringKind) {
				add().Mutable(f).Map().Set(protoreflect.ValueOf(v).MapKey(), protoreflect.ValueOf("1"))
				add().Mutable(f).Map().Set(protoreflect.ValueOf("message").MapKey(), protoreflect.ValueOf(v))
			}
		case f.IsList():
			for _, v := range oddValues(t, f.Kind()) {
				add().Mutable(f).List().Append(protoreflect.ValueOf(v))
			}
		case f.Message() != nil:
			for _, inner := range oddCopies(t, m.NewField(f).Message()) {
				add().Set(f, protoreflect.ValueOf(inner))
			}
		default:
			for _, v := range oddValues(t, f.Kind()) {
				add().Set(f, protoreflect.ValueOf(v))
			}
		}
	}
	return copies
}

// mixedCalls returns odd and good calls in a seeded order. A good call's key is "good" and its data.
func mixedCalls(t *testing.T) (all []*messages.RunRequest) {
	const socket = "sample.do_something"
	for _, base := range []*messages.RunRequest{{Socket: socket, Positional: []string{"1"}}, {Socket: socket}, {}} {
		for _, odd := range oddCopies(t, base.ProtoReflect()) {
			data := strconv.Itoa(len(all))
			all = append(all, odd.Interface().(*messages.RunRequest), &messages.RunRequest{Socket: socket, Id: "good" + data, Data: &data})
		}
	}
	rand.New(rand.NewPCG(52711, 0)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

func TestAnOddCallDoesNotFailOthers(t *testing.T) {
	for name, send := range map[string]func(*testing.T, *client.Client, []*messages.RunRequest) []client.Answer{
		"Call": callConcurrently, "Send": onStream((*client.Stream).Send), "SendOnly": onStream((*client.Stream).SendOnly),
	} {
		t.Run(name, func(t *testing.T) {
			s := apitest.Serve(t)
			s.Quickstart(8)
			c, err := client.New(client.Options{Addresses: []string{s.URL}})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			all := mixedCalls(t)
			for i, a := range send(t, c, all) {
				m, kind := all[i], messages.InfoOf(a.Err).GetKind()
				switch isGood := strings.HasPrefix(m.Id, "good"); {
				case isGood && (a.Err != nil || name != "SendOnly" && !strings.Contains(a.Call.GetResult(), m.GetData())):
					t.Errorf("%s returned %v, %v", m.Id, a.Call, a.Err)
				case kind == messages.ErrorKind_UNAVAILABLE || kind == messages.ErrorKind_INTERNAL:
					t.Errorf("%.200s was neither accepted nor refused: %.300v", fmt.Sprint(m), a.Err)
				}
			}
		})
	}
}

func callConcurrently(t *testing.T, c *client.Client, all []*messages.RunRequest) []client.Answer {
	const callers = 64
	answers := make([]client.Answer, len(all))
	var running sync.WaitGroup
	for first := range callers {
		running.Go(func() {
			for i := first; i < len(all); i += callers {
				answers[i].Call, answers[i].Err = c.Call(t.Context(), all[i])
			}
		})
	}
	running.Wait()
	return answers
}

func onStream(send func(*client.Stream, *messages.RunRequest) (uint64, error)) func(*testing.T, *client.Client, []*messages.RunRequest) []client.Answer {
	return func(t *testing.T, c *client.Client, all []*messages.RunRequest) []client.Answer {
		var sending sync.WaitGroup
		defer sending.Wait()
		stream := c.Stream(t.Context())
		defer stream.Close()
		sending.Go(func() {
			defer stream.CloseSend()
			for _, m := range all {
				if _, err := send(stream, m); err != nil {
					t.Error(err)
					return
				}
			}
		})
		answers := make([]client.Answer, len(all))
		for range all {
			a, err := stream.Receive()
			if err != nil {
				t.Fatal(err)
			}
			answers[a.Tag-1] = a
		}
		return answers
	}
}

func TestSendInOrderReportsOnlyARepeatedKeyAsADuplicate(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(8)
	c, err := client.New(client.Options{Addresses: []string{s.URL}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	var all []*messages.RunRequest
	for i := range 50 {
		all = append(all, &messages.RunRequest{Socket: "sample.do_something", Id: fmt.Sprint("line ", i), Data: new(strconv.Itoa(i))})
	}
	for _, isRepeated := range []bool{false, true} {
		for i, a := range onStream((*client.Stream).SendInOrder)(t, c, all) {
			if a.Err != nil || !strings.Contains(a.Call.GetResult(), all[i].GetData()) || a.Call.Duplicate != isRepeated {
				t.Errorf("call %d, repeated %v: got %v, %v", i, isRepeated, a.Call, a.Err)
			}
		}
	}
}
