package code

import (
	"context"
	"strings"

	"github.com/elasticcode/flow/internal/connectors/builtin/catalog"
	"github.com/elasticcode/flow/messages"
)

// ownProgram is the node's program, even if its file was replaced by an upgrade. The watchdog that
// starts a worker is that program too.
const ownProgram = "/proc/self/exe"

// inspectBuiltin returns the contract version and the functions of a built-in source.
func (s *Source) inspectBuiltin(ctx context.Context, p *messages.Processor, name string) (string, []*messages.Function, error) {
	const op = "use built-in module"
	functions := catalog.Functions(name)
	switch {
	case functions == nil:
		return "", nil, messages.Errorf(messages.NotFound, op, name, "no built-in module has this name").WithHint("the built-in modules are %s", strings.Join(catalog.Connections(), ", "))
	case p.GetModule() != "" && p.GetModule() != name:
		return "", nil, messages.Errorf(messages.Invalid, op, name, "--module must be omitted or set to %s, not %s", name, p.Module)
	case p.GetBranch()+p.GetGittag()+p.GetCommit()+p.GetModulepath()+p.GetRequirements()+p.GetPython()+p.GetBuild()+p.GetApp() != "" || p.GetUseContainer() || len(p.GetOverrides()) > 0:
		return "", nil, messages.Errorf(messages.Invalid, op, name, "built-in modules do not accept settings for your own code; remove any git, package, build, interpreter, container or code override settings")
	case name == catalog.Files && p.GetApart():
		return "", nil, messages.Errorf(messages.Denied, op, name, catalog.FilesNeedAdmin)
	case name == catalog.Expr: // it does no I/O, and every workflow may need it
		return catalog.Commit(name), functions, nil
	}
	return catalog.Commit(name), functions, s.mirrors.AdmitBuiltin(ctx, p.Gitrepo)
}

// prepareBuiltin returns the environment of a built-in source, which needs no files.
func (s *Source) prepareBuiltin(ctx context.Context, p *messages.Processor, name string) (messages.Environment, error) {
	commit, _, err := s.inspectBuiltin(ctx, p, name)
	return messages.Environment{Language: messages.Builtin, Interpreter: ownProgram, Module: name, Commit: commit, Restricted: p.GetApart()}, err
}
