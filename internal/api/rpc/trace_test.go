package rpc_test

import (
	"net/http"
	"testing"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
)

// Replicas of an older release cut a tracestate off, so the log must not contain one before they are gone.
func TestTraceStateWaitsForItsFeatureLevel(t *testing.T) {
	header := http.Header{messages.TraceHeader: {"00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"}, messages.TraceStateHeader: {"a=1"}}
	for level, want := range map[uint32]string{messages.LevelTraceState - 1: "", messages.LevelTraceState: "a=1"} {
		trace := rpc.Trace(func() uint32 { return level }, "", header)
		if got := messages.SpanOf(&messages.Call{Trace: trace}).State; len(trace) == 0 || got != want {
			t.Errorf("level %d: the trace is %q, want tracestate %q", level, trace, want)
		}
	}
}
