package compose

import (
	"context"
	"errors"

	"go.yaml.in/yaml/v3"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/upload"
	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/yamldoc"
)

// uploadCode uploads the local commits that a plan reads and the network cannot, and adds them to the request.
// It takes the addresses from the file, because a network must not choose what is uploaded. explain is as in
// upload.Outcome.
func uploadCode(ctx context.Context, c *cli.CLI, net *client.Client, request *messages.ComposeRequest, plan *messages.ComposePlan) (explain func(error) error, err error) {
	var outcomes []upload.Outcome
	explain = func(err error) error {
		for _, outcome := range outcomes {
			err = outcome.Explain(err)
		}
		return err
	}
	sources := sourcesIn(request.Text)
	for _, change := range plan.Changes {
		wants := sources[change.Name]
		if !change.Reads || worktree.PathOf(wants.GetGitrepo()) == "" {
			continue
		}
		there, err := net.Get(ctx, messages.Kind_KIND_PROCESSOR, change.Name)
		if err != nil && !errors.Is(err, messages.NotFound) {
			return explain, err
		}
		has := there.GetObject().GetProcessor()
		outcome, err := upload.Ensure(ctx, c, net, upload.Request{Name: change.Name, Wants: wants, Has: has})
		if err != nil {
			return explain, err
		}
		if outcomes = append(outcomes, outcome); wants.Upload+has.GetUpload() != "" {
			request.Uploads[change.Name] = wants.Upload
		}
	}
	return explain, nil
}

// sourcesIn returns the repositories and references of a document's processors, by name.
func sourcesIn(text string) map[string]*messages.Processor {
	top, _ := yamldoc.Read([]byte(text)) // the network has accepted it
	if top == nil {
		return nil
	}
	sources, processors := map[string]*messages.Processor{}, mappingValue(top, "processors")
	for i, entry := range processors.Content {
		var p struct{ Name, Gitrepo, Branch, Gittag, Commit string }
		if entry.Kind != yaml.MappingNode || entry.Decode(&p) != nil {
			continue
		}
		if p.Name == "" && processors.Kind == yaml.MappingNode {
			p.Name = processors.Content[i-1].Value
		}
		sources[p.Name] = &messages.Processor{Gitrepo: p.Gitrepo, Branch: p.Branch, Gittag: p.Gittag, Commit: p.Commit}
	}
	return sources
}
