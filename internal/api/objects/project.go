package objects

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/state/commitlevel"
	"github.com/elasticcode/flow/messages"
)

// inspectProject inspects a processor's code, and adds its table. If the processor names no code, the
// table in the repository's root selects it.
func (o *Service) inspectProject(ctx context.Context, p *messages.Processor) (*messages.InspectResponse, error) {
	if err := o.loadUpload(ctx, p, nil); err != nil {
		return nil, err
	}
	p = proto.CloneOf(p)
	keys := o.guard.LendsKeys(ctx, p.Gitrepo)
	p.Apart = !keys
	if p.Module+p.Modulepath == "" {
		root, err := o.table(ctx, p, "")
		if err != nil {
			return nil, err
		}
		p.Module, p.App = root.GetModule(), root.GetApp()
	}
	found, err := o.parseInEdition(ctx, p, keys)
	if err != nil {
		return nil, err
	}
	edition := commitlevel.Edition(found.Project, found.Edition)
	if found.Project != nil { // the response has the edition in effect, even if the table names none
		found.Project = proto.CloneOf(found.Project)
		found.Project.Edition = edition
	}
	found.NeedsImport = needsImport(found.Functions) || edition >= 2 && slices.ContainsFunc(found.Functions, declaresClasses)
	found.Functions = withoutPlaceholders(found.Functions)
	return found, nil
}

// table returns the table of a processor's code, or nil. commit replaces the processor's git
// reference, unless it is empty.
func (o *Service) table(ctx context.Context, p *messages.Processor, commit string) (*messages.Project, error) {
	projects, ok := o.source.(backend.Projects)
	if !ok || p.BuiltinEcho {
		return nil, nil
	}
	if commit != "" {
		p = proto.CloneOf(p)
		p.Commit = messages.RepositoryCommit(commit)
	}
	bounded, cancel := context.WithTimeout(ctx, lookPatience)
	defer cancel()
	table, err := projects.Project(bounded, p)
	return table, unreachable(ctx, err)
}
