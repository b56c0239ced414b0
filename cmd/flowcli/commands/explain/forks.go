package explain

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/messages"
)

// fetchUnforked returns why nodes do not fork the workers of an app. It returns nothing if the request fails.
func fetchUnforked(ctx context.Context, net *client.Client, o *messages.Object) []string {
	if o.GetProcessor().GetApp() == "" || o.Status != "running" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, objects.ActivityTimeout)
	defer cancel()
	info, _ := net.Network(ctx)
	return unforkedTexts(info.GetBuildProblems(), o.Id)
}

// unforkedTexts returns one sentence for each reason that nodes have reported.
func unforkedTexts(problems []*messages.BuildProblem, processor string) (texts []string) {
	nodes := map[string][]string{}
	for _, p := range problems {
		if p.Unforked && p.Processor == processor {
			nodes[p.Message] = append(nodes[p.Message], p.Node)
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(nodes)) {
		where := slices.Min(nodes[reason])
		if others := len(nodes[reason]) - 1; others > 0 {
			where += fmt.Sprintf(" and %d more", others)
		}
		texts = append(texts, "workers on "+where+" are not forked, so each imports the app: "+reason)
	}
	return texts
}
