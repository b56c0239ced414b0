package object

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/upload"
	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/messages"
)

// createProcessor uploads a new processor's commit if necessary, and creates the processor.
func createProcessor(ctx context.Context, c *cli.CLI, object *messages.Object) (*messages.ObjectResponse, error) {
	net, err := c.Connect()
	if err != nil {
		return nil, err
	}
	uploaded, err := upload.Ensure(ctx, c, net, upload.Request{Name: object.Name, Wants: object.GetProcessor()})
	if err != nil {
		return nil, err
	}
	made, err := createObject(ctx, c, object)
	return made, uploaded.Explain(err)
}

// uploadForUpdate uploads the commit that an update of a processor's repository, branch, tag or commit
// selects, if necessary, and adds it to the request.
func uploadForUpdate(ctx context.Context, c *cli.CLI, net *client.Client, m *messages.UpdateRequest) (upload.Outcome, error) {
	sets := func(field string) bool { return slices.Contains(m.Fields, "processor."+field) }
	given := m.Object.GetProcessor()
	if !slices.ContainsFunc([]string{"gitrepo", "branch", "gittag", "commit"}, sets) || sets("gitrepo") && worktree.PathOf(given.GetGitrepo()) == "" {
		return upload.Outcome{}, nil
	}
	there, _ := net.Get(ctx, messages.Kind_KIND_PROCESSOR, m.Name) // the update reports the error
	has := there.GetObject().GetProcessor()
	if has == nil {
		return upload.Outcome{}, nil
	}
	wants := proto.CloneOf(has)
	for field, values := range map[string][2]*string{"gitrepo": {&wants.Gitrepo, &given.Gitrepo}, "branch": {&wants.Branch, &given.Branch},
		"gittag": {&wants.Gittag, &given.Gittag}, "commit": {&wants.Commit, &given.Commit}} {
		if sets(field) {
			*values[0] = *values[1]
		}
	}
	if sets("external") {
		wants.External = given.External
	}
	outcome, err := upload.Ensure(ctx, c, net, upload.Request{Name: m.Name, Wants: wants, Has: has, Implied: !sets("gitrepo")})
	if upload.MustSend(has, wants) {
		given.Upload, m.Fields = wants.Upload, append(m.Fields, upload.Field)
	}
	return outcome, err
}
