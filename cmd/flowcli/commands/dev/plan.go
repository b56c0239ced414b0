package dev

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/internal/code"
	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/module"
	"github.com/elasticcode/flow/internal/code/nodejs"
	"github.com/elasticcode/flow/internal/code/project"
	"github.com/elasticcode/flow/internal/code/python"
	"github.com/elasticcode/flow/internal/code/saves"
	"github.com/elasticcode/flow/messages"
)

// A plan describes how the current files would run.
type plan struct {
	module, goApp string // as selectCode returns them
	entry         string // the file that a node must find in the commit, if there is one
	environment   saves.Environment
	fingerprint   string      // identifies the inputs of the environment
	save          *saves.Save // nil if the files are copied
	programs      []string    // the files of a Node.js or Go app
	compiled      bool        // those are JavaScript files that git ignores
	outside       string      // a local dependency that the environment uses and a copy would lack
	scripts       []string    // the project's own scripts that only a copy would run
}

// A planner remembers the parts of a plan that are slow to compute.
type planner struct {
	environment saves.Environment
	checked     string   // the fingerprint of that environment
	rejected    string   // the fingerprint of an environment that has failed where a copy has worked
	sibling     string   // a declared dependency that a copy would lack, as of that check
	scripts     []string // as in plan
	goFiles     goFiles
}

// plan decides whether the files in the index can run in place.
func (d *development) plan(ctx context.Context, table *messages.Project) (p plan, err error) {
	if p.module, p.goApp, err = d.selectCode(ctx, table); err != nil {
		return p, err
	}
	target := targetOf(d.passed, p.module, p.goApp, table)
	files, err := d.listFiles(ctx)
	if err != nil {
		return p, err
	}
	if d.uploads {
		if err := d.checkEntryPoint(target, files); err != nil {
			return p, err
		}
	}
	found := d.findCode(target, files, &p)
	if found.Table != nil && found.Language != messages.Shell {
		d.planInPlace(ctx, target, found, &p)
	}
	if p.save == nil {
		return p, d.checkCopy(found, p)
	}
	return p, nil
}

// planInPlace adds the developer's environment to p, and a save if that environment is to run it.
func (d *development) planInPlace(ctx context.Context, target *messages.Processor, found module.Module, p *plan) {
	series := sha256.Sum256(fmt.Append(nil, []any{d.prefix, d.module, targetOf(d.passed, "", "", nil).Module}))
	save := &saves.Save{Store: d.store, Series: fmt.Sprintf("%x", series[:8]), Dir: d.dir, Root: d.root(), App: target.App, Module: target.Module}
	if found.Language == messages.Go {
		d.planGo(ctx, save, found, p)
	} else {
		p.environment, p.fingerprint = d.checkEnvironment(ctx, found)
		lacking := slices.DeleteFunc(slices.Clone(p.environment.Local), func(folder string) bool { return slices.Contains(p.environment.Absolute, folder) })
		p.outside, p.scripts, save.Sibling = d.firstOutside(lacking), d.planner.scripts, d.planner.sibling
	}
	save.Outside, save.Interpreter = cmp.Or(d.firstOutside(p.environment.Local), save.Sibling), p.environment.Interpreter
	// An environment that does not match is still better than a copy that downloads a local dependency.
	suits := p.environment.Usable() || p.outside != ""
	if suits && !d.copies && p.fingerprint != d.planner.rejected {
		p.save = save
	}
}

// root returns the root of the developer's repository.
func (d *development) root() string {
	ancestors := slices.Collect(worktree.Ancestors(d.dir))
	return ancestors[len(ancestors)-1]
}

// inRepository returns a module of the directory as part of the repository, and the directory's path in that.
func (d *development) inRepository(found module.Module) (c build.Checkout, below string) {
	root := d.root()
	below, _ = filepath.Rel(root, d.dir) // both are absolute
	below = filepath.ToSlash(below)
	found.File = path.Join(below, found.File)
	return build.Checkout{Dir: root, Module: found}, below
}

// findCode returns the module that a node will find, and adds its files to p. The result has no table
// if there is no such module. The node then reports the error.
func (d *development) findCode(target *messages.Processor, files []string, p *plan) module.Module {
	if target.App != messages.AppNodeJS {
		found, _ := code.FindLocal(d.dir, files, target)
		p.entry = found.File
		return found
	}
	programs := nodejs.AppFiles(d.dir, target.Module)
	first, _, _ := strings.Cut(target.Module, ",")
	found := module.Module{File: path.Clean("/" + first)[1:], Language: messages.NodeJS} // the output may not exist yet
	if existing, err := nodejs.FindApp(programs, target.Module); err == nil {
		found = existing
	}
	for _, name := range programs {
		p.programs = append(p.programs, filepath.Join(d.dir, name))
	}
	p.compiled = strings.HasSuffix(found.File, "js") && (!slices.Contains(files, found.File) || slices.Contains(d.links, found.File))
	found.Table, _ = project.Of(worktree.Reader(d.dir), found.File, found.Language)
	return found
}

func (d *development) planGo(ctx context.Context, save *saves.Save, found module.Module, p *plan) {
	folder := filepath.Join(d.dir, path.Dir(found.File))
	save.Workspace = goWorkspace(ctx, folder, d.dir)
	save.NoWorkspace = save.Workspace == ""
	p.environment, p.fingerprint = saves.Environment{Location: cmp.Or(save.Workspace, filepath.Join(folder, "go.mod"))}, folder
	p.programs = d.planner.goFiles.list(ctx, folder, found.Name, p.environment.Location, save.NoWorkspace)
	p.outside = d.firstOutside(d.planner.goFiles.paths)
}

// checkEnvironment compares the developer's packages with the project, unless neither has changed.
func (d *development) checkEnvironment(ctx context.Context, found module.Module) (_ saves.Environment, fingerprint string) {
	c, below := d.inRepository(found)
	folder, last := path.Join(below, path.Dir(found.Table.File)), &d.planner
	identify := func() string {
		return found.Table.File + path.Dir(c.Module.File) + d.watcher.add(last.environment.Inputs...)
	}
	if identify() == last.checked {
		return last.environment, last.checked
	}
	if copied := (build.Checkout{Dir: d.dir, Module: found}); found.Language == messages.NodeJS {
		last.environment, last.scripts = nodejs.CheckEnvironment(ctx, c, folder), nodejs.BuildScripts(copied)
	} else {
		last.environment, last.scripts = python.CheckEnvironment(ctx, c, folder, cmp.Or(d.c.Getenv("VIRTUAL_ENV"), d.c.Getenv("CONDA_PREFIX"))), python.BuildScripts(copied)
	}
	last.sibling, last.checked = d.missingSibling(found, true), identify()
	return last.environment, last.checked
}

// targetOf returns the code that spawn will select. passed has the flags of borrowFlags.
func targetOf(passed []string, module, goApp string, table *messages.Project) *messages.Processor {
	p := &messages.Processor{Module: cmp.Or(module, goApp)}
	kinds := map[string]string{"--app": messages.AppPython, "--django": messages.AppDjango, "--celery": messages.AppCelery}
	for _, argument := range passed {
		switch flag, value, _ := strings.Cut(argument, "="); {
		case kinds[flag] != "":
			p.App, p.Module = kinds[flag], value
		case flag == "--module-path" || flag == "--modulepath":
			p.Modulepath = value
		}
	}
	switch {
	case p.Module == "":
		p.App, p.Module = table.GetApp(), table.GetModule()
	case p.App == messages.AppPython && worktree.NamesNodeFiles(p.Module):
		p.App = messages.AppNodeJS
	case goApp != "" || p.App == messages.AppPython && worktree.NamesGoPackage(p.Module):
		p.App, p.Module = messages.AppGo, strings.TrimSuffix("./"+path.Clean(p.Module), "/.")
	}
	return p
}

// describe returns a line that says which environment runs the code. It is empty if there is none to choose.
func (d *development) describe(p plan, accepted bool) string {
	e, copied := p.environment, "Running a copy of your files"
	switch {
	case accepted && e.Problem != "":
		return fmt.Sprintf("warning: running in place with %s, because a copy would lack %s. That environment does not match the project: %s", e.Location, p.outside, e.Problem)
	case accepted && e.Override != "":
		return fmt.Sprintf("Running in place with %s, where %s", e.Location, e.Override)
	case accepted:
		return "Running in place with " + e.Location
	case d.copies:
	case p.save != nil:
		copied += ", because the node is isolated, or the processor has its own build settings"
	case e.Problem != "":
		copied += fmt.Sprintf(", because %s does not match the project: %s", e.Location, e.Problem)
	case p.outside == "":
		return ""
	}
	if p.outside != "" {
		copied += fmt.Sprintf("\nwarning: the copy lacks %s, which your environment uses. It gets the package that the project declares.", p.outside)
	}
	return copied
}
