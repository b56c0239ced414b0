package node

import (
	"context"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestAPausedNetworkWritesToNoSink(t *testing.T) {
	w := newWorld(t, 1)
	w.create(&messages.Object{Name: "files", Kind: messages.Kind_KIND_SINK, Spec: &messages.Object_Sink{Sink: &messages.Sink{To: t.TempDir()}}})
	sinks := modelSinks{w.nodes[0]}
	for _, step := range []struct {
		do    func(context.Context) (*messages.ObjectResponse, error)
		sinks int
	}{{w.client.Pause, 0}, {w.client.Resume, 1}} {
		if _, err := step.do(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := len(sinks.All()); got != step.sinks {
			t.Errorf("there are %d sinks to write to, not %d", got, step.sinks)
		}
	}
}
