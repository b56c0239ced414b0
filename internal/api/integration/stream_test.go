package integration

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/internal/api/stream"
	"github.com/elasticcode/flow/messages"
)

func TestStreamAnswersInAnyOrderAndOutlivesFailures(t *testing.T) {
	for name, send := range map[string]func([]*messages.StreamRequest) []*messages.StreamRequest{
		"each in a frame of its own": func(all []*messages.StreamRequest) []*messages.StreamRequest { return all },
		"in one frame": func(all []*messages.StreamRequest) []*messages.StreamRequest {
			all[0].More = all[1:]
			return all[:1]
		},
	} {
		t.Run(name, func(t *testing.T) { streamOutlivesFailures(t, send) })
	}
}

func streamOutlivesFailures(t *testing.T, framed func([]*messages.StreamRequest) []*messages.StreamRequest) {
	s := apitest.Serve(t)
	s.Quickstart(8)
	s.Must(messages.Meta, &messages.Update{Kind: messages.Kind_KIND_PROCESSOR, Name: "proc1", Fields: []string{"processor.concurrency"}, // the held calls leave a slot in any shard
		Object: &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Concurrency: 24}}}})
	stream := s.Tasks.Stream(s.Within())
	large := `"` + strings.Repeat("x", messages.MaxInline+1) + `"`
	timesOut := &messages.StreamRequest{Tag: 9, Run: &messages.RunRequest{Socket: "sample.hold", Id: "nine", Timeout: 50}}
	for _, frame := range framed([]*messages.StreamRequest{
		{Tag: 1, Run: &messages.RunRequest{Socket: "sample.hold"}},
		{Tag: 2, Run: &messages.RunRequest{Socket: "nothing"}},
		{Tag: 3},
		{Tag: 4, Run: &messages.RunRequest{Socket: "sample.do_something", Data: new("4")}},
		{Tag: 5, NoWait: true, Run: &messages.RunRequest{Socket: "sample.hold"}},
		{Tag: 6, Run: &messages.RunRequest{Socket: "sample.do_something", Data: new(large)}},
		{Tag: 7, Run: &messages.RunRequest{Socket: "sample.do_something", Data: new("nan")}},
		{Tag: 8, Run: &messages.RunRequest{Socket: "sample.do_something", Id: "eight", Data: new("8")}},
		timesOut,
	}) {
		if err := stream.Send(frame); err != nil {
			t.Fatal(err)
		}
	}
	answers := map[uint64]*messages.StreamResponse{}
	receive := func(n int) {
		for len(answers) < n {
			m, err := stream.Receive()
			if err != nil {
				t.Fatalf("after %d answers: %v", len(answers), err)
			}
			for _, one := range append([]*messages.StreamResponse{m}, m.More...) {
				answers[one.Tag] = one
			}
		}
	}
	receive(8)
	// On a busy machine, the timeout can pass before the call is accepted.
	for apitest.IsKind(answers[9].GetError().Err(), messages.Deadline) {
		delete(answers, 9)
		if err := stream.Send(timesOut); err != nil {
			t.Fatal(err)
		}
		receive(8)
	}
	if answers[1] != nil {
		t.Errorf("the call that is held has ended: %v", answers[1])
	}
	s.LetGo()
	receive(9)
	again := &messages.StreamRequest{Tag: 10, Run: &messages.RunRequest{Socket: "sample.do_something", Id: "eight", Data: new("8")}}
	if err := stream.Send(again); err != nil {
		t.Fatal(err)
	}
	receive(10)
	if err := stream.CloseRequest(); err != nil {
		t.Error(err)
	}
	if _, err := stream.Receive(); !errors.Is(err, io.EOF) {
		t.Errorf("after the last: %v", err)
	}
	if answers[1].Call.GetResult() != `"held"` || answers[4].Call.GetResult() != "4" || answers[5].Call.GetId() == "" || answers[6].Call.GetResult() != large ||
		!apitest.IsKind(answers[2].Error.Err(), messages.NotFound) || !apitest.IsKind(answers[3].Error.Err(), messages.Invalid) || !apitest.IsKind(answers[7].Error.Err(), messages.Invalid) {
		t.Errorf("answers %v", answers)
	}
	if one, two := answers[8].Call, answers[10].Call; one.GetResult() != "8" || one.Duplicate || !two.GetDuplicate() || one.Id != two.Id || one.Position.GetIndex() == 0 {
		t.Errorf("a key and the same key again: %v and %v", one, two)
	}
	if call := answers[9].Call; call.GetState() == "finished" || call.GetState() == "" {
		t.Errorf("the time-out of a held call gave %v, %v", call, answers[9].Error)
	}
}

// TestStreamStartsAdmittedRequestsFirst checks that the other requests of the frame wait for
// capacity.
func TestStreamStartsAdmittedRequestsFirst(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(1)
	open := s.Tasks.Stream(s.Within())
	held := stream.MaxInFlight - 4
	for sent := 0; sent < held; {
		frame := &messages.StreamRequest{Tag: 1, Run: &messages.RunRequest{Socket: "sample.hold"}}
		for sent++; sent < held && len(frame.More) < messages.MaxTogether-1; sent++ {
			frame.More = append(frame.More, &messages.StreamRequest{Tag: 1, Run: frame.Run})
		}
		if err := open.Send(frame); err != nil {
			t.Fatal(err)
		}
	}
	frame := &messages.StreamRequest{Tag: 2, Run: &messages.RunRequest{Socket: "nothing"}}
	for range 9 {
		frame.More = append(frame.More, &messages.StreamRequest{Tag: 2, Run: frame.Run})
	}
	if err := open.Send(frame); err != nil {
		t.Fatal(err)
	}
	for refused := 0; refused < 10; {
		m, err := open.Receive()
		if err != nil {
			t.Fatalf("after %d refusals: %v", refused, err)
		}
		for _, one := range append([]*messages.StreamResponse{m}, m.More...) {
			if refused++; one.Tag != 2 || !apitest.IsKind(one.Error.Err(), messages.NotFound) {
				t.Errorf("got %v", one)
			}
		}
	}
	_ = open.CloseRequest()
	_ = open.CloseResponse()
}

func TestStreamRefusesFramesThatNoClientSends(t *testing.T) {
	overFrame := fmt.Sprintf("exceed %d", messages.MostStraight)
	s := apitest.Serve(t)
	s.Quickstart(1)
	run := func(bytes int) *messages.StreamRequest {
		text := `"` + strings.Repeat("x", bytes) + `"`
		return &messages.StreamRequest{Run: &messages.RunRequest{Socket: "sample.do_something", Data: &text}}
	}
	many := run(1)
	for range messages.MaxTogether {
		many.More = append(many.More, run(1))
	}
	nested := run(1)
	nested.More = []*messages.StreamRequest{run(1)}
	for name, frame := range map[string]*messages.StreamRequest{
		"too many requests in one stream frame: 257": many,
		overFrame:              {Run: run(1).Run, More: []*messages.StreamRequest{run(3 << 20)}},
		"is nested too deeply": {Run: run(1).Run, More: []*messages.StreamRequest{nested}},
	} {
		stream := s.Tasks.Stream(s.Within())
		if err := stream.Send(frame); err != nil {
			t.Fatal(err)
		}
		if _, err := stream.Receive(); !apitest.IsKind(err, messages.Invalid) || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: %v", name, err)
		}
		_ = stream.CloseResponse()
	}
}
