package calls

import (
	"errors"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestAListIsIncompleteWhileAPartitionIsLost(t *testing.T) {
	for _, c := range []struct {
		name     string
		outage   outage
		wantFail bool
	}{
		{"a list without calls of the lost partition", outage{listed: true, lost: map[messages.GroupID]bool{2: true}}, true},
		{"IDs in other partitions", outage{lost: map[messages.GroupID]bool{2: true}}, false},
		{"a list without an outage", outage{listed: true}, false},
	} {
		if err := c.outage.report("redrive", nil); errors.Is(err, messages.Unavailable) != c.wantFail {
			t.Errorf("%s: the error is %v", c.name, err)
		}
	}
}
