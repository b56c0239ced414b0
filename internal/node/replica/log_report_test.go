package replica

import (
	"context"
	"errors"
	"testing"

	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

type requesterFunc func(body []byte) ([]byte, error)

func (f requesterFunc) Request(_ context.Context, _ messages.NodeID, _ peer.Kind, body []byte) ([]byte, error) {
	return f(body)
}

func TestOnlyAnEarlierReleaseCountsAsAnEmptyLog(t *testing.T) {
	for name, c := range map[string]struct {
		peer  requesterFunc
		empty bool
	}{
		"earlier release": {func([]byte) ([]byte, error) {
			return nil, messages.Errorf(messages.Unavailable, "handle message of kind", "35", "unknown")
		}, true},
		"replica not open": {func(body []byte) ([]byte, error) { return NewSet().ServeLogReport(t.Context(), "a", body) }, false},
		"unreachable":      {func([]byte) ([]byte, error) { return nil, errors.New("unreachable") }, false},
		"empty response":   {func([]byte) ([]byte, error) { return nil, nil }, false},
	} {
		report, err := LogReportAt(t.Context(), c.peer, "b", raftstore.Replica{ID: 1, Incarnation: 1})
		if (err == nil) != c.empty || report.Last != (raftstore.Position{}) {
			t.Errorf("%s: got %+v and the error %v", name, report, err)
		}
	}
}
