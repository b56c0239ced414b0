package cluster

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/messages"
)

// TestAPartitionThatDoesNotAnswerHasNoFigures: 0 calls would be wrong.
func TestAPartitionThatDoesNotAnswerHasNoFigures(t *testing.T) {
	info := &messages.NetworkInfo{FeatureLevel: 4, Groups: []*messages.GroupInfo{{Group: 0, FeatureLevel: 4}, {Group: 1, FeatureLevel: 4, Calls: 7}, {Group: 2}}}
	var out strings.Builder
	c := cli.New(cli.System{Out: &out, Columns: func() int { return 0 }, Getenv: func(string) string { return "" }})
	if err := networkTables(c, info); err != nil || strings.Count(out.String(), "unknown") != 3 {
		t.Errorf("%v, and it shows\n%s", err, out.String())
	}
	out.Reset()
	c.DocumentFormat = "json"
	if err := c.WriteDocument(networkDocument(info)); err != nil || strings.Count(strings.ReplaceAll(out.String(), " ", ""), `"calls":null`) != 1 {
		t.Errorf("%v, and it writes\n%s", err, out.String())
	}
}
