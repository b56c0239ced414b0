package workernode

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/messages"
)

func TestExternalNodePrintsOnlyTheNameThatTheNetworkGivesIt(t *testing.T) {
	var out strings.Builder
	w := &workerNode{config: config.Config{External: &messages.ExternalCode{}, Announce: &out}}
	withoutTime := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}
	log := slog.New(namedHandler{slog.NewTextHandler(&out, &slog.HandlerOptions{ReplaceAttr: withoutTime}), w.printedName}).With("part", "agent")
	w.say("starting")
	log.Info("joining")
	w.noteName(&messages.WorkerView{Node: &messages.Object{Name: "vm-2"}})
	log.Info("ready", "event", "node_ready")
	w.noteName(&messages.WorkerView{}) // the node has left the network
	w.say("stopped")
	const want = "starting\nlevel=INFO msg=joining part=agent\nlevel=INFO msg=ready part=agent node=vm-2 event=node_ready\nnode vm-2: stopped\n"
	if out.String() != want {
		t.Errorf("got:\n%s\nwant:\n%s", &out, want)
	}
}

func TestNodePrintsItsRequestedNameWithoutItsDirectory(t *testing.T) {
	var out strings.Builder
	w := &workerNode{config: config.Config{Announce: &out}, requested: "w1"}
	if w.say("stopped"); out.String() != "node w1: stopped\n" {
		t.Errorf("got %q", &out)
	}
}
