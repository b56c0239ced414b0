package durable_test

import (
	"fmt"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

// BenchmarkThreeSteps measures the partition's work for a durable function that awaits three calls,
// and for a pipeline of three steps. Each entry has the commands of 32 calls.
func BenchmarkThreeSteps(b *testing.B) {
	pipeline := WorkflowOf(b, "unused", `{"pipeline": ["A", "A", "A"]}`, "1")
	requests := []*messages.Changes{sends(submit(1, "A")), sends(submit(2, "A")), sends(submit(3, "A"))}
	for _, kind := range []string{"pipeline", "durable"} {
		b.Run(kind, func(b *testing.B) {
			w, machine := newWorld(b), &partition.Machine{Group: Partition}
			var commands []messages.Command
			add := func(m proto.Message) {
				c, err := messages.NewCommand(m)
				if err != nil {
					b.Fatal(err)
				}
				commands = append(commands, c)
			}
			b.ReportAllocs()
			for i := range b.N {
				if e := EnqueueOf("F", fmt.Sprint(i)); kind == "durable" {
					add(e)
				} else {
					pipeline.Call.Id = e.Id
					add(pipeline)
				}
				for len(commands) > 0 && (i%32 == 31 || i == b.N-1) {
					over := kv.NewOverlay(w.State)
					w.Index++
					results, err := machine.ApplyEntry(over, w.Index, w.Now, commands)
					if err != nil {
						b.Fatal(err)
					}
					w.State.Commit(over)
					commands = nil
					for _, r := range results {
						for _, s := range Starts(r) {
							c := CompleteOf(s)
							if turn := s.Turn.GetTurn().GetNumber(); turn >= 1 && turn <= 3 {
								c.Outcome, c.Result, c.Changes = messages.Outcome_SUSPENDED, nil, requests[turn-1]
							}
							add(c)
						}
					}
				}
			}
			want(b, "finished calls", partition.Kept(w.State).Finished, uint64(4*b.N))
		})
	}
}
