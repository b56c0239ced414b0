package dev

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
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
}

// A planner remembers the parts of a plan that are slow to compute.
type planner struct {
	environment saves.Environment
	checked     string // the fingerprint of that environment
	rejected    string // the fingerprint of an environment that has failed where a copy has worked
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
	found := d.findCode(target, files, &p)
	if found.Table == nil || found.Language == messages.Shell {
		return p, nil
	}
	ancestors := slices.Collect(worktree.Ancestors(d.dir))
	series := sha256.Sum256(fmt.Append(nil, []any{d.prefix, d.module, targetOf(d.passed, "", "", nil).Module}))
	save := &saves.Save{Store: d.store, Series: fmt.Sprintf("%x", series[:8]), Dir: d.dir, Root: ancestors[len(ancestors)-1], App: target.App, Module: target.Module}
	if found.Language == messages.Go {
		d.planGo(ctx, save, found, &p)
	} else {
		p.environment, p.fingerprint = d.checkEnvironment(ctx, save.Root, found)
	}
	if at := slices.IndexFunc(p.environment.Local, func(folder string) bool { return !contains(d.dir, folder) }); at >= 0 {
		save.Outside = p.environment.Local[at]
	}
	if save.Interpreter = p.environment.Interpreter; p.environment.Usable() && p.fingerprint != d.planner.rejected {
		p.save = save
	}
	return p, nil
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
	workspace := workspaceOf(folder)
	save.NoWorkspace = workspace == "" && os.Getenv("GOWORK") == "" && !contains(d.dir, worktree.FolderWith(folder, "go.work"))
	p.environment, p.fingerprint = saves.Environment{Location: filepath.Join(folder, "go.mod")}, folder
	if workspace != "" {
		p.environment.Location = filepath.Join(workspace, "go.work")
	}
	p.programs = d.planner.goFiles.list(ctx, folder, found.Name, p.environment.Location, save.NoWorkspace)
}

// checkEnvironment compares the developer's packages with the project, unless neither has changed.
func (d *development) checkEnvironment(ctx context.Context, root string, found module.Module) (_ saves.Environment, fingerprint string) {
	below, _ := filepath.Rel(root, d.dir) // both are absolute
	folder, last := path.Join(filepath.ToSlash(below), path.Dir(found.Table.File)), &d.planner
	found.File = path.Join(filepath.ToSlash(below), found.File)
	identify := func() string {
		return found.Table.File + path.Dir(found.File) + d.watcher.add(last.environment.Inputs...)
	}
	switch c := (build.Checkout{Dir: root, Module: found}); {
	case identify() == last.checked:
	case found.Language == messages.NodeJS:
		last.environment = nodejs.CheckEnvironment(ctx, c, folder)
	default:
		last.environment = python.CheckEnvironment(ctx, c, folder, cmp.Or(d.c.Getenv("VIRTUAL_ENV"), d.c.Getenv("CONDA_PREFIX")))
	}
	last.checked = identify()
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

// description returns a line that says which environment runs the code. It is empty if there is none to choose.
func (p plan) description(accepted bool) string {
	switch e := p.environment; {
	case e.Problem != "":
		return fmt.Sprintf("Running a copy of your files, because %s does not match the project: %s", e.Location, e.Problem)
	case p.save == nil:
		return ""
	case accepted:
		return "Running in place with " + e.Location
	}
	return "Running a copy of your files, because the node is isolated or older, or the processor has its own build settings"
}
