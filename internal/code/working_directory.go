package code

import (
	"context"
	"errors"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"

	"github.com/go-git/go-git/v5/plumbing/object"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/gitrepo"
	"github.com/elasticcode/flow/internal/code/golang"
	"github.com/elasticcode/flow/internal/code/module"
	"github.com/elasticcode/flow/internal/code/nodejs"
	tables "github.com/elasticcode/flow/internal/code/project"
	"github.com/elasticcode/flow/internal/code/python"
	"github.com/elasticcode/flow/internal/code/saves"
	"github.com/elasticcode/flow/messages"
)

// WorkingDirectoryFile is the file in which `flowcli dev` stores the path of the directory that it
// watches. It is in the folder of dev's private repository, and belongs to no commit.
const WorkingDirectoryFile = "working-directory"

// saveOf returns dev's record of a commit if a processor may run it in place, or else nil. Isolated
// code must not reach the developer's files, and build settings apply only to a copy.
func (s *Source) saveOf(p *messages.Processor, commit string) *saves.Save {
	store, err := url.Parse(p.GetGitrepo())
	if err != nil || !gitrepo.IsDevelopment(p.GetGitrepo()) || !gitrepo.IsHash(commit) || s.noDebugging || p.GetApart() || p.GetUseContainer() ||
		p.GetBuild()+p.GetPython()+p.GetRequirements()+p.GetUpload() != "" {
		return nil
	}
	if save := saves.Open(store.Path, commit); save != nil && save.App == p.GetApp() && save.Module == p.GetModule() {
		return save
	}
	return nil
}

// checkSibling refuses to build a save that lacks a sibling of its project. dev cannot know in advance
// that a node will not run the save in place.
func checkSibling(p *messages.Processor, commit string) error {
	store, err := url.Parse(p.GetGitrepo())
	if err != nil || !gitrepo.IsDevelopment(p.GetGitrepo()) || p.GetUpload() != "" {
		return nil
	}
	if save := saves.Open(store.Path, commit); save != nil && save.Sibling != "" {
		return saves.RefuseCopy(save.Sibling).WithHint("run flowcli dev in a folder that contains both, and select the code with --app or --module")
	}
	return nil
}

// finderOf returns the function that finds the code of a save, which can be nil. The files of a
// Node.js app are often compiled, and then they are not in the commit.
func finderOf(save *saves.Save) gitrepo.ModuleFinder {
	if save == nil || save.App != messages.AppNodeJS {
		return findCode
	}
	return func(tree *object.Tree, p *messages.Processor) (module.Module, error) {
		found, err := nodejs.FindApp(nodejs.AppFiles(save.Kept(save.Dir), p.GetModule()), p.GetModule())
		if err != nil {
			return findCode(tree, p)
		}
		found.Table, err = tables.Of(filesOf(tree), found.File, found.Language)
		return found, err
	}
}

// savedCode chooses between the working files and the commit of one save.
type savedCode struct {
	source    *Source
	processor *messages.Processor
	save      *saves.Save
	latest    atomic.Pointer[messages.Environment]
}

func (c *savedCode) prepare(ctx context.Context, progress func(string)) (messages.Environment, error) {
	if !c.save.IsLive() || c.save.Has(saves.Superseded) {
		return c.remember(c.earlier(ctx, progress))
	}
	if err := c.save.Set(saves.Accepted); err != nil {
		return c.remember(c.fromCommit(ctx, progress)) // workers could not write to dev's folder either
	}
	return c.remember(c.inPlace(ctx, c.save, progress))
}

// current implements messages.Save.Current. A save stays live while the next one is tried.
func (c *savedCode) current(ctx context.Context) (messages.Environment, error) {
	if c.save.IsLive() {
		return *c.latest.Load(), nil
	}
	return c.remember(c.earlier(ctx, func(string) {}))
}

func (c *savedCode) remember(e messages.Environment, err error) (messages.Environment, error) {
	if err != nil {
		return messages.Environment{}, err
	}
	e.Save.Current, e.Save.Latest = c.current, func() messages.Environment { return *c.latest.Load() }
	c.latest.Store(&e)
	return e, nil
}

// earlier returns the environment of a save that no longer runs in place. That is its commit, or else
// the last good working files.
func (c *savedCode) earlier(ctx context.Context, progress func(string)) (messages.Environment, error) {
	if !c.save.Has(saves.Accepted) {
		return c.fromCommit(ctx, progress)
	}
	if saves.WhyReplaced(c.save.Store, c.save.Commit) == "" {
		reason := "it needs " + c.save.Outside
		if c.save.Outside == "" { // otherwise an installer could download an unrelated package of that name
			e, err := c.fromCommit(ctx, progress)
			if ctx.Err() != nil || !errors.Is(err, messages.Invalid) && !errors.Is(err, messages.NotFound) {
				return e, err
			}
			reason, _, _ = strings.Cut(err.Error(), "\n")
		}
		if err := c.save.Replace(reason); err != nil {
			return messages.Environment{}, err
		}
	}
	return c.inPlace(ctx, c.save.LastGood(), progress)
}

// incomplete matches the errors of a copy that lacks a module, a file or the right interpreter.
var incomplete = regexp.MustCompile(`(No module named|Cannot find (package|module)|[Nn]o such file or directory|ImportError|SyntaxError).*`)

func (c *savedCode) fromCommit(ctx context.Context, progress func(string)) (messages.Environment, error) {
	e, err := c.source.prepareCommit(ctx, c.processor, progress)
	e.Save = &messages.Save{Failed: func(output string) {
		if reason := incomplete.FindString(output); reason != "" && c.save.Has(saves.Served) {
			_ = c.save.Replace(reason) // the next worker fails and tries again
		}
	}}
	return e, err
}

// inPlace returns the environment that runs the working files of a save. It installs no dependency.
func (c *savedCode) inPlace(ctx context.Context, save *saves.Save, progress func(string)) (messages.Environment, error) {
	p := proto.CloneOf(c.processor)
	p.ResolvedCommit, p.App, p.Module, p.Python = save.Commit, save.App, save.Module, save.Interpreter
	checkout, e, err := c.source.checkOut(ctx, p, finderOf(save), progress)
	if err != nil {
		return e, err
	}
	e.Dir, e.Overrides = save.Dir, p.GetOverrides()
	e.Save = &messages.Save{Checkout: checkout.Dir, Root: save.Root, Sources: save.Sources(), Bytecode: filepath.Join(save.Store, "bytecode")}
	if save.Commit != c.save.Commit {
		e.Commit, e.Save.StandIn, e.Debug = c.save.Commit, save.Commit, c.source.debugSession(p, c.save.Commit)
	}
	code, err := c.source.languageOf(ctx, p, checkout.Module)
	if err != nil {
		return e, err
	}
	switch l := code.(type) {
	case nodejs.Language:
		if err := nodejs.LinkPackages(checkout.Dir, save.Dir, save.Root); err != nil {
			return e, messages.Errorf(messages.Unavailable, "link packages", p.Module, "%v", err)
		}
		err = l.PrepareInPlace(ctx, p, checkout, save.Kept(save.Dir), progress, &e)
	case python.Language:
		l.PrepareInPlace(ctx, p, checkout, &e)
	default:
		err = messages.Errorf(messages.Invalid, "read module", p.Module, "only Python, Node.js and Go can run in place")
	}
	return e, err
}

// prepareGo builds the newest save of a Go app in the developer's folder. The program is stored under
// its commit, so it keeps serving that save after the files have changed.
func (s *Source) prepareGo(ctx context.Context, p *messages.Processor, c build.Checkout, progress func(string), e *messages.Environment) error {
	var working golang.WorkingFiles
	if save := s.saveOf(p, c.Commit); save != nil && save.IsLive() && !save.Has(saves.Superseded) && save.Set(saves.Accepted) == nil {
		working = golang.WorkingFiles{Dir: save.Dir, NoWorkspace: save.NoWorkspace, Workspace: save.Workspace}
	}
	return golang.Prepare(ctx, &s.host, c, p.GetBuild(), working, progress, e)
}

// withoutWorkingFiles returns the environments with only the folders that belong to the node.
func withoutWorkingFiles(environments []messages.Environment) (own []messages.Environment) {
	for _, e := range environments {
		if e.Save == nil {
			own = append(own, e)
			continue
		}
		for _, e := range []messages.Environment{e, e.Save.Latest()} {
			if e.Save.Checkout != "" {
				e.Dir, e.Interpreter = e.Save.Checkout, ""
			}
			own = append(own, e)
		}
	}
	return own
}
