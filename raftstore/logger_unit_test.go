package raftstore

import (
	"log/slog"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/elasticcode/flow/messages"
)

func TestRaftWarningsRepeatOnlyAfterAPause(t *testing.T) {
	bubble(t, func(t *testing.T) {
		var out trace
		l := raftLogger(slog.New(slog.NewJSONHandler(&out, nil)), nil)
		l.Warn("not an error")
		l.Error("peer has newer term, stopping replication")
		l.Error("vote failed", "error", errAbstains)
		equal(t, "output for routine events", out.take(), "")
		for pause, cause := range map[time.Duration]error{sayAgain: errInjected, sayUnreachableAgain: messages.Unavailable} {
			for range 2 {
				l.Error("request failed", "node", "node", "term", 3, "took", hclog.Fmt("%d ms", 5), "error", cause)
				wantText(t, out.take(), `"replica":"node","term":3,"took":"5 ms"`)
				advance(pause - 1)
				l.Error("request failed", "error", cause)
				equal(t, "output during the pause", out.take(), "")
				advance(1)
			}
		}
	})
}
